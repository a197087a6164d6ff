#!/usr/bin/env bash
# Starts and rollbacks of a unit that has crashed, and the rollback of a service that its package has started.
# shellcheck disable=SC2016  # lines for the shell of the machine
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

there() { on node1 "$1"; }
place="require('ssh').connect { host = '$LAB_NODE1', user = '$LAB_NODES_SSH_USER', key = '$LAB_NODES_SSH_KEY',
  known_hosts = '$LAB_NODES_KNOWN_HOSTS', as_user = 'root' }"
clean() {
  there 'set +e; systemctl stop fragile; systemctl reset-failed fragile; dpkg --purge lab-web lab-web-common
    rm -rf /etc/systemd/system/fragile.service /etc/fragile /etc/lab-web.conf /etc/apt/sources.list.d/web.list /tmp/web
    rm -f /run/systemd/system/multi-user.target.wants/fragile.service
    systemctl daemon-reload' >/dev/null 2>&1
  rm -rf "$scratch"
}
trap clean EXIT
there 'cat >/etc/systemd/system/fragile.service' <<'END'
[Unit]
StartLimitIntervalSec=1h
StartLimitBurst=3
[Service]
ExecStart=/bin/sh /etc/fragile
ExecReload=/bin/sh -c 'kill -KILL $MAINPID'
Restart=on-failure
END
has() { [[ $(there "systemctl show --value -p $1 fragile") == "$2" ]]; }
repair() { there 'echo "exec sleep 6666" >/etc/fragile'; }
reset() {
  repair
  there 'systemctl reset-failed fragile 2>/dev/null || :; systemctl restart fragile'
}
reach_limit() {
  there 'echo "exit 1" >/etc/fragile; systemctl restart fragile'
  wait_until has ActiveState failed
  repair
}
is_up() { holds "the service runs" has SubState running; }
restart="function() require('ops.service').restart(place, 'fragile') end"

for verb in restart reload; do
  afresh
  steps "ctx:handler('apply', { run = function() require('ops.service').$verb(place, 'fragile') end },
    function() on:file('/etc/fragile', 'exit 1') end)"
  run plan --save "$verb.json" p.lua
  run run --as-planned "$verb.json" p.lua
  exits 2 "a $verb that kills the service"
  [[ $verb == reload ]] || mentions "has failed after its restart"
  wait_until has ActiveState failed
  run plan --page --rollback last
  shows "reset the start limit of the service fragile"
  shows "restart the service fragile"
  run resume --rollback last
  exits 0 "the rollback of a $verb that began a crash loop"
  is_up
done

afresh
for restarts in 1 2; do
  there 'systemctl kill -s KILL fragile'
  wait_until has NRestarts "$restarts"
  wait_until has SubState running
done
steps "ctx:step('restart', { run = $restart })"
run run p.lua
exits 0 "a unit that runs, and has used its last start"
is_up

run plan --save healthy.json p.lua
reach_limit
run run --as-planned healthy.json p.lua
exits 2 "a saved plan without the reset"
same "the changes" 1 "$(changes_sent)"
mentions "the service fragile has crashed, and its start limit was not reset: the saved plan does not have that change. If it does not start, run \`systemctl reset-failed fragile\` on host $LAB_NODE1, then resume"
run abandon last --reason "the next run resets the limit"

steps "on:service('fragile')"
run plan --save crashed.json p.lua
run run --as-planned crashed.json --record crashed.rec p.lua
exits 0 "a saved plan with the reset"
same "the changes" "$(grep -c '"function"' crashed.json)" "$(changes_sent)"
is_up
cat >offline_test.lua <<END
local t = require "ops.test"
t.test("the model gets the changes of the real unit", function(site)
  site:replay "crashed.rec"
  site:host("$LAB_NODE1").services.fragile = "failed"
  site:run "p.lua"
  t.equal(site:differences(), {})
end)
t.test("a reset that sudo refuses does not prevent the start", function(site)
  local host = site:host "$LAB_NODE1"
  host.services.fragile = "failed"
  host:on("run", t.like "^systemctl reset", t.error "ssh.as_user")
  site:run "p.lua"
  t.equal(host.services.fragile, "running")
end)
END
run test offline_test.lua
exits 0 "the model"

reach_limit
run eval "require('ops.service').start($place, 'fragile')"
exits 0 "a start outside of a step"
is_up

reach_limit
steps "ctx:step('start', { run = function()
  require('ops.service').reset_start_limit(place, 'fragile')
  place:run { 'systemctl', 'start', 'fragile' }
end })"
run run p.lua
exits 0 "a start with a command of the procedure"
is_up

afresh
there 'systemctl stop fragile; echo "sleep 0.3; exit 1" >/etc/fragile
  sed -i "s/^Restart=.*/&\nRestartSec=1h/" /etc/systemd/system/fragile.service; systemctl daemon-reload'
steps "on:service('fragile')"
run run p.lua
exits 2 "a service that dies after systemctl has returned"
mentions "it has failed after its start"

afresh
# systemd unloads a stopped unit that nothing refers to.
there 'systemctl stop fragile; systemctl --runtime add-wants multi-user.target fragile'
steps "on:service('fragile')"
run plan --save fresh.json p.lua
there 'echo "Nice=1" >>/etc/systemd/system/fragile.service'
run run --as-planned fresh.json p.lua
exits 2 "a stale unit that the saved plan does not reload"
mentions "the service was not started [service.stale_unit]"
holds "it stays down" has SubState dead

afresh
steps "ctx:handler('apply', { run = $restart },
  function() on:line('/etc/systemd/system/fragile.service', 'LimitNOFILE=999') end)"
run run p.lua
there 'cat >/usr/local/bin/systemctl; chmod +x /usr/local/bin/systemctl' <<'END'
#!/bin/sh
[ "$1" != daemon-reload ] && exec /usr/bin/systemctl "$@"
END
run resume --rollback last
there 'rm /usr/local/bin/systemctl'
exits 7 "a rollback that cannot reload the restored unit"
is_up

there "printf '[Service]\nType=oneshot\nExecStart=sh -c \"echo bad directive; exit 1\"\n' >/run/systemd/system/dying.service
  systemctl daemon-reload"
for call in "restart(place, 'dying')" "wait_running(place, 'dying', { timeout = 0 })" "" \
  "with_log(place, 'dying', function() place:run { 'systemctl', 'start', 'dying' } end)"; do
  afresh
  steps "on:service('dying')"
  [[ -z $call ]] || steps "ctx:step('start', { run = function() require('ops.service').$call end })"
  run run p.lua
  mentions "Its last log lines:"
  mentions "]: bad directive"
  same "advice that does not fit" "" "$(grep -F '`accept`' "$TMPDIR/stderr" || true)"
done
echo "require('ops.service').restart($place, 'dying')" >plain.lua
run run --unchecked plain.lua
mentions "]: bad directive"
there 'systemctl reset-failed dying; rm /run/systemd/system/dying.service'

# As with Debian's nginx, the unit belongs to a dependency.
there 'mkdir -p /tmp/web; cd /tmp/web; mkdir -p lab-web/DEBIAN lab-web-common/DEBIAN lab-web-common/lib/systemd/system
  printf "[Service]\nExecStart=sleep 5555\n" >lab-web-common/lib/systemd/system/httpish.service
  for script in postinst:start prerm:stop; do
    printf "#!/bin/sh\nsystemctl ${script#*:} httpish\n" >lab-web/DEBIAN/${script%:*}
  done
  chmod +x lab-web/DEBIAN/*
  echo "Depends: lab-web-common" >lab-web/DEBIAN/control
  for name in lab-web lab-web-common; do
    printf "Package: $name\nVersion: 1\nArchitecture: all\nMaintainer: lab\nDescription: test\n" >>$name/DEBIAN/control
    dpkg-deb -b $name >/dev/null
    cat $name/DEBIAN/control
    printf "Filename: ./$name.deb\nSize: $(stat -c %s $name.deb)\nSHA256: $(sha256sum <$name.deb | cut -c-64)\n\n"
  done >Packages
  echo "deb [trusted=yes] file:/tmp/web ./" >/etc/apt/sources.list.d/web.list
  apt-get -qq update -o Dir::Etc::SourceList=sources.list.d/web.list -o Dir::Etc::SourceParts=-'
picture() { there 'dpkg -l | grep "^i.*lab-web" || :; pgrep -cfx "sleep 5555" || :; find /etc -name lab-web.conf'; }
afresh
before=$(picture)
steps "on:package('lab-web')
  ctx:handler('restart', { run = function() require('ops.service').restart(place, 'httpish') end, timeout = 0,
    verify = function() return place:exists('/etc/lab-web.conf') ~= nil end,
  }, function() on:file('/etc/lab-web.conf', '') end)"
run run p.lua
exits 0 "a first installation"
run plan --rollback last
exits 10 "the plan of its rollback"
rolls_back "a service that its package has started"

afresh
steps "on:package('lab-web')"
run run p.lua
backup=/var/lib/opshost-backups/$(latest_run)
there "mv $backup /tmp/web/moved; dpkg --unpack /tmp/web/lab-web.deb" >/dev/null
run resume --rollback last
exits 2 "a half-installed package without its backup"
mentions "[ensure.no_backup]"
there "mv /tmp/web/moved $backup"
rolls_back "with its backup"
finish
