#!/usr/bin/env bash
# Units, kernel parameters and accounts in the less common states, and what a change of one does to others. Only
# parameters of the machine's own network namespace are set.
# shellcheck disable=SC2016  # lines for the shell of the machine
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

there() { on node1 "$1"; }
place="require('ssh').connect { host = '$LAB_NODE1', user = '$LAB_NODES_SSH_USER', key = '$LAB_NODES_SSH_KEY',
  known_hosts = '$LAB_NODES_KNOWN_HOSTS', as_user = 'root' }"
forwarding=$(there 'cat /proc/sys/net/ipv4/ip_forward')
clean() {
  there "set +e; systemctl stop 'fx-*'; find /etc/systemd/system /lib/systemd/system /etc/init.d /opt /run /etc/sysctl.d \
    -maxdepth 2 -name '*fx-*' -delete; systemctl daemon-reload; userdel fx-old; groupdel fx-numbered
    echo $forwarding >/proc/sys/net/ipv4/ip_forward" >/dev/null 2>&1
  rm -rf "$scratch"
}
trap clean EXIT
there 'cat >/etc/init.d/fx-legacy; chmod +x /etc/init.d/fx-legacy' <<'END'
#!/bin/sh
. /lib/lsb/init-functions
case $1 in
  start) start-stop-daemon -Sbmp /run/fx-legacy.pid -a /bin/sleep -- 5555;;
  stop) start-stop-daemon -Kop /run/fx-legacy.pid --remove-pidfile;;
  status) kill -0 "$(cat /run/fx-legacy.pid)" || exit 1;;
esac
END
there 'cd /lib/systemd/system
  unit() { printf "[Unit]\n$2\n[Service]\nExecStart=sleep 5556\n${3:-}\n" >$1.service; }
  install="[Install]\nWantedBy=multi-user.target"
  unit fx-db ""; unit fx-app Requires=fx-db.service; unit fx-part PartOf=fx-app.service; unit fx-cache ""; unit fx-old ""
  unit fx-new "Wants=fx-cache.service\nConflicts=fx-old.service"; unit fx-real "" "$install"; unit fx-manual ""
  unit /opt/fx-linked "" "$install"; unit /opt/fx-spare "" "$install"; ln -s fx-real.service fx-alias.service
  printf "[Service]\nType=oneshot\nExecStart=sh -c \"echo >>/run/fx-once\"\n" >fx-once.service
  ln -s $PWD/fx-manual.service /etc/systemd/system/multi-user.target.wants/
  ln -s /dev/null /etc/systemd/system/fx-masked.service
  systemctl link /opt/fx-spare.service; systemctl enable /opt/fx-linked.service
  systemctl start fx-app fx-part fx-old fx-linked fx-legacy
  groupadd -g 4321 fx-numbered; useradd -M fx-old
  cd /proc/sys/net/ipv4; echo 0 >ip_forward; echo 0 >conf/all/accept_redirects; echo 1 >conf/eth0/forwarding' >/dev/null 2>&1

running() { there 'systemctl list-units --plain --no-legend --state=active "fx-*"' | sed 's/^fx-//; s/\..*//' | xargs; }
reset() { :; }
picture() {
  running
  there 'find /etc/systemd/system -name "fx-*" -printf "%p %l\n" | sort; cat /etc/group; cd /proc/sys/net/ipv4
    grep . conf/*/forwarding conf/all/accept_redirects ip_local_reserved_ports ip_default_ttl'
}
is_right() {
  tr -s '\n ' ' ' <page >words
  holds "the plan names the dependents" grep -qF "also stops fx-app.service, fx-part.service" words
  holds "and the dependencies" grep -qF "also stops fx-old.service; also starts fx-cache.service" words
  holds "and the coupled parameters" grep -qF "the kernel also sets net.ipv4.conf.all.forwarding" words
  same "the running units" "cache legacy new" "$(running)"
  same "those that start at a boot" "fx-real.service fx-spare.service" \
    "$(there 'cd /etc/systemd/system/multi-user.target.wants; echo fx-*')"
  same "the parameters" "1 8080,9000-9002 65" \
    "$(there 'cd /proc/sys/net/ipv4; cat ip_forward ip_local_reserved_ports ip_default_ttl' | xargs)"
  same "the groups" "fx-old fx-numbered fx-own:x:fx-own" "$(there 'id -Gn fx-old; getent group fx-own | cut -d: -f1,2,4' | xargs)"
}
steps "on:sysctl('net.ipv4.ip_forward', 1) on:sysctl('net.ipv4.conf.lo.forwarding', 1)
  on:sysctl('net.ipv4.ip_local_reserved_ports', '9000,9001,9002,8080') on:sysctl('net/ipv4/ip_default_ttl', 65)
  on:user('fx-old', { groups = { '4321' } }) on:user('fx-own', { groups = { 'fx-own' }, create_home = false })
  on:service('fx-db', { state = 'stopped' }) on:service('fx-new')
  on:service('fx-linked', { state = 'stopped', enabled = false }) on:service('fx-manual', { enabled = false })
  on:service('fx-spare', { enabled = true }) on:service('fx-alias', { enabled = true })
  on:service('fx-masked', { enabled = false }) on:service('fx-cache', { enabled = false })"
keeps_promises is_right

for bad in "fx-masked|it is masked" "fx-db|it is static"; do
  steps "on:service('${bad%|*}', { enabled = true })"
  run run p.lua
  mentions "${bad#*|}"
done

there 'kill $(cat /run/fx-legacy.pid); echo "net/ipv4/ip_default_ttl = 70" >/etc/sysctl.d/zzz-fx-late.conf'
is_dead() { ! there 'pgrep -fx "/bin/sleep 5555"' >/dev/null; }
wait_until is_dead
steps "on:service('fx-legacy') on:service('fx-once') on:sysctl('net.ipv4.ip_default_ttl', 65)"
long run p.lua
exits 5 "a parameter that a later file sets"
mentions "/etc/sysctl.d/zzz-fx-late.conf sets it to 70, which overrides /etc/sysctl.d/zz-opshost.conf"
there 'rm /etc/sysctl.d/zzz-fx-late.conf'
long resume last
exits 0 "a dead daemon and a oneshot unit"
same "the daemon's processes, and the unit's runs" "1 1" "$(there 'pgrep -cfx "/bin/sleep 5555"; wc -l </run/fx-once' | xargs)"
long resume last --rollback --yes
exits 0 "their rollback"

sleeper() { printf '[Service]\\nExecStart=/bin/sleep %s\\n' "$1"; }
there "printf '$(sleeper 5601)' >/etc/systemd/system/fx-edited.service; systemctl daemon-reload; systemctl start fx-edited"
steps "ctx:handler('restart', { run = function() require('ops.service').restart(place, 'fx-edited', { as_user = 'root' }) end },
  function() on:file('/etc/systemd/system/fx-edited.service', '$(sleeper 5602)') end)"
run plan --save unit.json p.lua
long run --as-planned unit.json p.lua
exits 0 "a restart after the unit file has changed"
holds "it has the new settings" there 'pgrep -fx "/bin/sleep 5602"'
long resume last --rollback --yes
holds "and the old ones after the rollback" there 'pgrep -fx "/bin/sleep 5601"'
there 'systemctl stop fx-edited'
finish
