#!/usr/bin/env bash
# mysql_ha.heal reopens a primary that has only restarted, and no other.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
SETTINGS="$LOGIN, lossless = true, service = 'mysql'"

start() { "$LAB_HA_ON" "$1" service mysql start; }
restarts() { crash "$1" && start "$1"; }
runs() { "$OPSHOST" runs --json | jq length; }
# stays WHAT TEXT: heal refuses, and stores no run.
stays() {
  local before
  before=$(runs)
  ha heal "${@:3}"
  exits 5 "$1"
  mentions "$2"
  same "writable" "" "$(writers)"
  same "runs" "$before" "$(runs)"
}
is_quiet() {
  local before
  before=$(runs)
  ha heal
  exits 0 "$1"
  same "its output" "" "$(cat "$TMPDIR/stdout" && seen_stderr)"
  same "runs" "$before" "$(runs)"
}
# boots_with OPTION...: db1 restarts with these further options.
boots_with() {
  printf '%s\n' '[mysqld]' "$@" >"$LAB_HA_DIR/db1/etc/mysql/conf.d/test.cnf"
  restarts db1
}

fresh
is_quiet "a healthy cluster"
q db1 'SET GLOBAL read_only = ON'
stays "a deliberate read_only" "Not healed: db1 stays read-only: somebody has set read_only since its start. \`opshost run mysql_ha.status\` names the next command"
crash db1
stays "a dead primary" "db1 does not answer"
start db1

site "$SETTINGS, heal = { max_uptime = '0s' }"
wait_until is db1 "SELECT SLEEP(1)" 0
stays "a start long ago" "(settings.mysql_ha.heal.max_uptime)"
site "$SETTINGS"
sed 's/^db1 .*/& mysql_maintenance=true/' "$LAB_HA_INVENTORY" >marked.ini
LAB_HA_INVENTORY=marked.ini stays "a maintenance mark" "db1 has mysql_maintenance"
chmod a-x "$LAB_HA_DIR/db1/etc/init.d/mysql"
stays "a fence" "db1 is fenced"
chmod a+x "$LAB_HA_DIR/db1/etc/init.d/mysql"
stays "no replica among the servers" "the replicas do not show which server was the primary" --servers db1
crash db3
stays "a silent replica" "db3 does not answer"
start db3

cat >hold.lua <<'END'
local procedure = require "ops.procedure"
return procedure.define { summary = "Hold a server", urgent = {}, uses = { ["local"] = "change" },
  params = { host = procedure.param.host { doc = "the server" } },
  run = function(ctx)
    ctx:step("begin", { run = function() require("local").write_file("begun", "") end })
    ctx:wait("released", function() return require("local").exists("released") ~= nil end, { timeout = "5m", every = "50ms" })
    ctx:fail("it has failed")
  end }
END
"$OPSHOST" run --inventory "$LAB_HA_INVENTORY" hold.lua --host db2 2>/dev/null &
wait_until test -e begun
stays "a running run" "holds the servers (running)"
touch released && { wait $! || true; }
stays "an unfinished run" "holds the servers (failed)"
"$OPSHOST" abandon last --reason test >/dev/null

rm released
site "$SETTINGS, zookeeper = '$LAB_ZK_CONNECT'"
ZK="require('zk').connect { hosts = '$LAB_ZK_CONNECT' }"
has_holders() { [[ $("$OPSHOST" eval "print(#$ZK:children '/locks/mysql_ha')" 2>/dev/null) == "$1" ]]; }
"$OPSHOST" eval "$ZK:lock('/locks/mysql_ha', {}, function()
  require('ops').wait_until(function() return require('local').exists('released') ~= nil end, { timeout = '5m' })
end)" &
wait_until has_holders 1
stays "the lock of another machine" "another run has the lock"
touch released && wait $!

long plan --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.heal
exits 10 "a plan"
same "writable" "" "$(writers)"
OPSHOST_KILL_AT=3 ha heal 2>/dev/null
exits 137 "a call that is killed"
wait_until has_holders 0
ha heal
exits 0 "the next call"
prints "db1 has restarted read-only, and has all transactions of its replicas. Allowing writes."
serves db1 1 db2 db3
is_quiet "the call after it"
ha switchover --to db2
exits 0 "no call holds the servers against a switchover"
ha switchover --to db1
site "$SETTINGS"

restarts db1
q db1 'SET GLOBAL read_only = ON'
stays "read_only, set just after the start" "somebody has set read_only"

restarts db1
for host in db2 db3; do q $host 'STOP SLAVE IO_THREAD; START SLAVE IO_THREAD'; wait_until has_received $host db1; q $host 'STOP SLAVE'; done
stays "stopped replicas" "somebody has stopped the replicas that would acknowledge"
q db2 'START SLAVE'
q db3 'START SLAVE SQL_THREAD'
ha heal
exits 0 "one replica is enough"
holds "the other one stays stopped" is_deaf db3
q db3 'START SLAVE'
serves db1 1 db2 db3

boots_with innodb_flush_log_at_trx_commit=2
stays "commits that are not on disk" "a crash can lose rows whose GTIDs it still has"
boots_with sync_binlog=0
q db3 'STOP SLAVE; RESET SLAVE ALL'
stays "a detached server" "db3 does not replicate from it, and may have been the primary"

# Somebody has promoted db2 by hand while db1 was down, and db2 has restarted since.
fresh
on_replica db2 'INSERT INTO app.t VALUES (2)'
restarts db1
stays "writes that only a replica has" "db2 has transactions of its own"

# A switchover of another machine has ended after it has turned the replication around.
fresh
restarts db2
q db1 'SET GLOBAL read_only = ON'
q db2 'STOP SLAVE; RESET SLAVE ALL'
how='MASTER_AUTO_POSITION = 1, GET_MASTER_PUBLIC_KEY = 1'
! is_mariadb || how='MASTER_USE_GTID = current_pos'
for host in db1 db3; do
  q $host "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '$LAB_HA_DB2', MASTER_USER = 'repl', MASTER_PASSWORD = 'lab-repl', $how; START SLAVE"
done
stays "half a promotion" "db2 stays read-only: it has run a RESET statement since its start"

# A power failure takes what was not on disk: db1 returns with its files from before the row 2.
ASYNC=yes fresh
site "$LOGIN, service = 'mysql'"
"$LAB_HA_ON" db1 sh -c 'service mysql stop && cp -a /var/lib/mysql /var/lib/mysql.before && service mysql start'
ha heal
exits 0 "a clean restart, without semi-sync"
insert db1 2
for host in db2 db3; do wait_until has_rows $host 1,2; done
crash db1
"$LAB_HA_ON" db1 sh -c 'rm -r /var/lib/mysql && mv /var/lib/mysql.before /var/lib/mysql && service mysql start'
stays "lost transactions" "the last primary db1 lacks transactions of other servers"
if is_mariadb; then
  insert db1 3
  stays "a lost GTID that is used again" "it has logged transactions since its start"
else
  q db1 "SET GLOBAL super_read_only = OFF; INSERT INTO app.t VALUES (3)"
  stays "a write of an administrator" "somebody has set read_only"
fi
finish
