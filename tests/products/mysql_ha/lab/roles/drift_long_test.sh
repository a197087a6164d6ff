#!/usr/bin/env bash
# Replicas with other settings or skipped errors, and the rotation of a large binary log before a switchover.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
fresh
OPTIONS=$LAB_HA_DIR/db2/etc/mysql/conf.d/zz-drift.cnf
restart_db2() {
  "$LAB_HA_ON" db2 service mysql restart >/dev/null
  q db2 'START SLAVE'
  wait_until has_received db2 db1
}
# choice: the server that a switchover would promote.
choice() {
  long plan --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.switchover
  grep -oE 'db[0-9] is the primary now|db[0-9] has all transactions' "$TMPDIR/stdout" | head -n 1 | cut -d' ' -f1
}
log_of() { q "$1" 'SHOW BINARY LOGS' | tail -n 1 | cut -f1; }
grow_logs() { for _ in 1 2 3; do q "$1" "INSERT INTO app.big VALUES (NULL, REPEAT('x', 2000000))"; done; }

q db2 "SET GLOBAL time_zone = '$(date +%:z)'"
[[ $(date -d 'Jan 15' +%z) == "$(date -d 'Jul 15' +%z)" ]] || q db2 'SET GLOBAL time_zone = SYSTEM'
ha status --json
same "warnings about another name of the same time zone" null "$(jq .warnings "$TMPDIR/stdout")"
same "the choice among equal replicas" db2 "$(choice)"

# The doctor cannot read the options of the lab's MariaDB 11, which a loader starts.
declare -A usual=([status]=0 [doctor]=0)
[[ $LAB_HA_VERSION != 11.8 ]] || usual[doctor]=2
q db2 "SET GLOBAL time_zone = '+12:34', GLOBAL max_connections = 20"
for command in status doctor; do
  ha "$command"
  exits "${usual[$command]}" "$command with other settings"
  mentions "Warning: db2 has time_zone=+12:34 (db1 has SYSTEM/"
  mentions "Warning: db2 has max_connections=20 (db1 has 100)."
done
same "the choice" db3 "$(choice)"
long plan --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.switchover --to db2
mentions "Warning: db2 has max_connections=20"

q db1 'CREATE TABLE app.big (id INT AUTO_INCREMENT PRIMARY KEY, v LONGTEXT)'
long plan --save small.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.switchover --to db2
run show small.json
mentions "max_connections=20"
grow_logs db1
wait_until is db2 'SELECT COUNT(*) FROM app.big' 3
before=$(log_of db2)
long run --as-planned small.json
exits 0 "a plan from before the log grew"
mentions "Warning: db2 has max_connections=20"
same "the log of db2" "$before" "$(log_of db2)"
before=$(log_of db1)
hold db1 'BEGIN; SELECT COUNT(*) FROM app.t'
ha switchover --to db1
exits 0 "a switchover to a server with a large log and an open transaction"
release db1
holds "db1 has rotated its log" test "$before" != "$(log_of db1)"
serves db1 1 db2 db3
ha status
exits 0 "no errant transaction"

cat >rotate.lua <<'END'
return require("ops.procedure").define { summary = "Rotate", uses = { mysql = "change" }, run = function(ctx)
  local db = require("mysql").connect { host = "10.93.0.12", user = "app", password = "lab-app" }
  require("mysql_ha.lib.server.log_rotation").rotate(ctx, { name = "db2", db = db })
end }
END
run run rotate.lua
exits 0 "a rotation that the server refuses"
mentions "The outage may be longer, because the log rotation on db2 did not finish: "

# The lab saves the memory of MySQL's error counts, which are on by default.
printf '[mysqld]\nslave_skip_errors=1062\nloose_performance_schema_error_size=10000\n' >"$OPTIONS"
restart_db2
ha status
exits 0 "a skip list that has not been used"
mentions "Warning: db2 ignores replication errors ("
on_replica db2 'SET sql_log_bin = 0; INSERT INTO app.t VALUES (2)'
q db1 'INSERT INTO app.t VALUES (2), (3)'
insert db1 4
wait_until is db2 'SELECT MAX(id) FROM app.t' 4
if [[ $LAB_HA_VERSION != 5.7 ]]; then
  for command in status doctor; do
    ha "$command"
    exits 2 "$command after a skipped error"
    mentions "_skip_errors=1062), so its rows may differ. Compare them with \`opshost run mysql_ha.verify\`. Then remove"
  done
  if [[ $LAB_HA_VERSION == 10.11 ]]; then  # the other groups need more setup for a copy
    long plan --page --yes --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.rebuild --target db3
    mentions "copy db1 to"
  fi
  sed 's/^db2 .*/& mysql_promotion=prefer/' "$LAB_HA_INVENTORY" >hosts.ini
  same "the choice against a preference" db3 "$(LAB_HA_INVENTORY=hosts.ini choice)"
  ha switchover --to db2
  exits 2 "a switchover to the damaged replica"
  mentions "the new primary db2 has skipped 1 error ("
  same "writable" db2 "$(writers)"
fi

rm "$OPTIONS"
"$LAB_HA_ON" db2 service mysql restart >/dev/null
finish
