#!/usr/bin/env bash
# opshost: one version
# A MySQL switchover under a ZooKeeper lock is killed, resumed and rolled back. The rollback holds the lock once for all
# its undos, and the password of replication is in no file of the journal.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
procedure=$OPSHOST_SOURCE/tests/bindings/zk/lab/cli/procedures/promote.lua

# role SERVER: "read_only, state of replication"
role() {
  "$OPSHOST" eval "local db = require('mysql').connect { socket = os.getenv 'LAB_MYSQL_$1_SOCKET', user = 'root' }
    print(db:variables('read_only').read_only .. ', ' .. (db:replica_status() or { io = 'none' }).io)"
}
roles() { echo "$(role PRIMARY); $(role REPLICA)"; }
is_connected() { [[ $(role "$1") == *running ]]; }

run plan "$procedure"
exits 10 "its plan"
OPSHOST_KILL_AT=40 run run "$procedure"
exits 137 "killed in its middle"
run resume last
exits 0 "resumed"
wait_until is_connected PRIMARY
same "the roles are swapped" "ON, running; OFF, none" "$(roles)"
token_of_run=$(sed -n '$s/.*token //p' "$TMPDIR/stdout")

run plan --rollback last
exits 10 "the plan of its rollback"
holds "shows the statement without the password" grep -qE 'CHANGE MASTER.*<\*\*\*>' "$TMPDIR/stdout"

"$OPSHOST" eval 'require("zk").connect { hosts = os.getenv "LAB_ZK_CONNECT" }:lock("/promote/lock", function()
  require("local").write_file("held", "")
  require("ops").wait_until(function() return require("local").exists("release") ~= nil end, { every = "20ms" })
end)' &
holder=$!
wait_until test -e held
"$OPSHOST" resume last --rollback >undone 2>"$TMPDIR/stderr" &
rollback=$!
is_queued() { [[ $("$OPSHOST" eval '#require("zk").connect { hosts = os.getenv "LAB_ZK_CONNECT" }:contenders("/promote/lock")') == 2 ]]; }
holds "the rollback waits for another holder of the lock" wait_until is_queued
same "and changes nothing meanwhile" "ON, running; OFF, none" "$(roles)"
touch release
wait "$holder"
status=0
wait "$rollback" || status=$?
exits 0 "rolled back"
wait_until is_connected REPLICA
same "the roles are as before" "OFF, none; ON, running" "$(roles)"
same "four undos under one lock" "4 undo: 1 holder" "$(uniq -c undone | sed 's/^ *//; s/, token.*//')"
holds "with the token of that holder" test "$(sed -n '1s/.*token //p' undone)" != "$token_of_run"
holds "the password is not in the journal" test -z "$(grep -rlF -- "$LAB_MYSQL_REPLICATION_PASSWORD" state)"
finish
