#!/usr/bin/env bash
# stop_replica kills an applier that waits for the rest of a transaction, but only if a saved plan has that KILL.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

on() {
  local socket=LAB_MYSQL_$1_SOCKET
  /usr/bin/mariadb --no-defaults --skip-ssl --user root --batch --skip-column-names --socket "${!socket}" --execute "$2"
}
threads() { on REPLICA "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'system user' AND STATE LIKE '$1'"; }
coordinator() { threads '%has read all relay log%'; }
has_stopped() { [[ -z $(threads '%') ]]; }
has_table() { on REPLICA 'SELECT 1 FROM partial.t' 2>/dev/null; }
is_stuck() {
  [[ -n $(coordinator) && $(on REPLICA "SELECT io.SERVICE_STATE, PROCESSING_TRANSACTION != ''
    FROM performance_schema.replication_connection_status io,
      performance_schema.replication_applier_status_by_coordinator") == $'OFF\t1' ]]
}
clean_up() {
  on REPLICA 'SET GLOBAL replica_max_allowed_packet = DEFAULT; START REPLICA'
  on PRIMARY 'DROP DATABASE partial'
}
trap clean_up EXIT
on PRIMARY 'CREATE DATABASE partial; CREATE TABLE partial.t (text LONGTEXT)'
wait_until has_table

cat >stop.lua <<LUA
local mysql, procedure = require "mysql", require "ops.procedure"
return procedure.define { summary = "Stop a replica", uses = { mysql = "change" },
  run = function(ctx)
    local db = mysql.connect { socket = "$LAB_MYSQL_REPLICA_SOCKET", user = "root" }
    ctx:step("stop", { run = function() db:stop_replica { timeout = "50s" } end })
  end }
LUA
run plan stop.lua --save healthy.plan
exits 10 "a plan for a healthy replica"

# A packet that is too large ends the I/O thread in mid-transaction, as the death of the primary would.
on REPLICA 'STOP REPLICA; SET GLOBAL replica_max_allowed_packet = 65536; START REPLICA'
on PRIMARY "BEGIN; INSERT INTO partial.t VALUES ('in part'); INSERT INTO partial.t VALUES (REPEAT('x', 200000)); COMMIT"
wait_until is_stuck
stuck=$(coordinator)
"$OPSHOST" run stop.lua --as-planned healthy.plan 2>warnings &
wait_until grep -q 'KILL would end it sooner, but is not in the saved plan' warnings
holds "a plan without the KILL leaves the applier running" \
  test -n "$(on REPLICA "SELECT ID FROM information_schema.PROCESSLIST WHERE ID = $stuck")"
on REPLICA "KILL $stuck"
holds "the run ends after the operator's own KILL" wait $!

on REPLICA 'START REPLICA'
wait_until is_stuck
run plan stop.lua --save stuck.plan
exits 10 "a plan for the stuck replica"
holds "it shows the KILL" grep -qF "KILL $(coordinator)" "$TMPDIR/stdout"
run run stop.lua --as-planned stuck.plan
exits 0 "the run with that plan, in less than MySQL's 60 s"
holds "the threads have stopped" has_stopped
same "no part of the transaction is applied" 0 "$(on REPLICA 'SELECT COUNT(*) FROM partial.t')"
finish
