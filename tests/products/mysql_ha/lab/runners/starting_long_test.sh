#!/usr/bin/env bash
# A server that is starting is not stopped: it is fenced, and it is not started twice.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

control() {
  cat >control.lua <<LUA
local group = require "mysql_ha.lib.group"
return require("ops.procedure").define {
  summary = "Start or stop db3", uses = group.USES,
  run = function(ctx)
    local control = group.open { "db3" }:get("db3"):control()
    ctx:step("command", { run = function() control:$1(10) end })
  end,
}
LUA
  long run --scripts . --inventory "$LAB_HA_INVENTORY" control.lua --yes
}
on_db3() { "$LAB_HA_ON" db3 "$@"; }
# A real server that listens on no port, as during crash recovery.
start_without_port() {
  on_db3 setsid --fork sh -c "exec mariadbd --user=mysql --skip-networking --skip-slave-start --port=$1 >/dev/null 2>&1"
  wait_until on_db3 pgrep -f '^mariadbd' >/dev/null
}
is_gone() { ! on_db3 pgrep -f '^mariadbd' >/dev/null; }
kill_server() { on_db3 kill -KILL "$(on_db3 pgrep -f '^mariadbd')" && wait_until is_gone; }
plan_failover() {
  long plan --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.failover --old db1 --to db2 --accept-loss --allow-async
  cat "$TMPDIR/stdout" "$TMPDIR/stderr" >plan.txt
}

fresh
on_db3 service mysql stop
crash db1
site "$LOGIN, commands = { start = 'touch /run/started', stop = 'exit 7' }"
start_without_port 3307
control stop
exits 0 "the server of another port does not count"
plan_failover
mentions "Power off db1"
same "fences of a stopped server" 0 "$(grep -c "fence db3" plan.txt || true)"
kill_server

start_without_port 3306
control start
exits 0 "a start"
holds "the site's command is not run again" on_db3 test ! -e /run/started
control stop
exits 2 "a stop command that fails"
mentions "ended with exit code 7"
plan_failover
mentions "fence db3"
kill_server

"$OPSHOST_SOURCE/tests/lab/lib/small-host-docker.sh" db3
on_db3 docker run --detach --name db --label com.docker.compose.project=shop --restart always -v /usr:/usr:ro \
  lab/host:1 false
# Docker doubles the pause before each restart.
has_restarted() { [[ $(on_db3 docker inspect --format '{{.RestartCount}}' db) -ge $1 ]]; }
for count in {1..8}; do wait_until has_restarted "$count"; done
site "$LOGIN, container = 'db'"
plan_failover
mentions "fence db3/fence by ssh/kill"
echo '{ "fence": "fenced" }' >answers.json
ha failover --old db1 --to db2 --accept-loss --allow-async --answers answers.json
exits 0 "a failover"
mentions "the fence of db3 does not stop Compose"
same "the container" exited "$(on_db3 docker inspect --format '{{.State.Status}}' db-opshost-fence-always)"
finish
