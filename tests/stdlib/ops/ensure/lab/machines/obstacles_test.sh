#!/usr/bin/env bash
# The rollback of accounts, services and kernel parameters that somebody else has changed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

there() { on node1 "$1"; }
place="require('ssh').connect { host = '$LAB_NODE1', user = '$LAB_NODES_SSH_USER', key = '$LAB_NODES_SSH_KEY',
  known_hosts = '$LAB_NODES_KNOWN_HOSTS', as_user = 'root' }"
TTL=/proc/sys/net/ipv4/ip_default_ttl UNIT=/etc/systemd/system/ob-gone.service CONFIG=/etc/ob-gone.conf
ttl=$(there "cat $TTL")
clean() {
  there "set +e; userdel ob-old; userdel ob-theirs; groupdel ob-new; rm -f $UNIT $CONFIG; echo $ttl >$TTL" >/dev/null 2>&1
  rm -rf "$scratch"
}
trap clean EXIT
picture() { there "getent passwd ob-old | cut -d: -f5,7; getent group ob-new | cut -d: -f1; cat $TTL" | xargs; }

there "useradd -M -c first -s /bin/sh ob-old; echo old >$CONFIG; printf '[Service]\nExecStart=sleep 5557\n' >$UNIT"
steps "on:service('ob-gone') on:group('ob-new') on:user('ob-old', { comment = 'second', shell = '/bin/bash' })
  on:sysctl('net.ipv4.ip_default_ttl', 65) on:file('$CONFIG', 'new')"
long run p.lua
exits 0 "the run"
there "systemctl stop ob-gone; rm $UNIT; systemctl daemon-reload; useradd -M -g ob-new ob-theirs
  usermod -s /bin/false ob-old; echo 66 >$TTL"
long resume --rollback last
exits 2 "the rollback"
for obstacle in "the service ob-gone" "it is the primary group of the user ob-theirs" "shell /bin/bash -> /bin/false" "65 -> 66"; do
  mentions "$obstacle"
done
same "the state" "second:/bin/false ob-new 66" "$(picture)"
same "a file that is only named like the service" new "$(there "cat $CONFIG")"
long resume --rollback --obstacles keep last
exits 7 "the rollback of the rest"
same "the state" "first:/bin/false ob-new 66" "$(picture)"

there "printf '[Service]\nExecStart=sleep 5557\n' >$UNIT; systemctl daemon-reload; systemctl start ob-gone"
steps "on:service('ob-gone', { state = 'stopped' }) on:absent('$UNIT')"
long run p.lua
there "systemctl daemon-reload"
long resume --rollback last
exits 0 "an earlier undo restores the unit"
same "the service" active "$(there "systemctl is-active ob-gone; systemctl stop ob-gone")"
finish
