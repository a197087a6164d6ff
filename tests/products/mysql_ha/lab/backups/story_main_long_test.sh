#!/usr/bin/env bash
# Clients write through a backup, a switchover, a failover and a DROP TABLE. Their ledger judges recoveries to ten
# points, of which every second one is killed on the way. SEED repeats the choices of an earlier run.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/support.sh"
echo "SEED=${SEED:=$RANDOM}"
RANDOM=$SEED
ledger() { /usr/bin/python3 "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/ledger.py" "$1" "$SEED"; }
has_rows() { (($(sql "$1" 'SELECT COUNT(*) FROM app.entry') >= $2)); }
writes_go_on() { wait_until has_rows "$1" $(($(sql "$1" 'SELECT COUNT(*) FROM app.entry') + 40)); }
succeeds() { ha "$@" && exits 0 "$*"; }

whole_cluster
sql db1 'CREATE TABLE app.entry (id INT PRIMARY KEY, value BIGINT); CREATE TABLE app.doomed (id INT PRIMARY KEY)'
ledger write &
clients=$!
trap 'touch stop' EXIT
writes_go_on db1
succeeds backup
touch backed-up
writes_go_on db1
succeeds archive_logs
succeeds switchover --to db2 --yes
writes_go_on db2
succeeds archive_logs
writes_go_on db2
crash db2
succeeds failover --to db1
writes_go_on db1
succeeds archive_logs
touch drop
wait_until test ! -e drop
writes_go_on db1
touch stop
wait $clients
sql db3 'STOP SLAVE; RESET SLAVE ALL'

ledger points >stops
same "the number of points" 10 "$(wc -l <stops)"
records() { cat state/runs/*/journal.jsonl 2>/dev/null | wc -l; }
while read -r -u 3 number option stop; do
  rm -rf state "$LAB_HA_DIR"/db3/var/lib/mysql.recover-*
  if ((number % 2 == 0)); then
    recover "$option" "$stop"
    length=$(records)
  else
    # Each record has at least two kill points.
    OPSHOST_KILL_AT=$((2 * (length / 5 + RANDOM % (length * 3 / 5)))) recover "$option" "$stop" 2>/dev/null
    exits 137 "recover $option $stop is killed"
    # The next run names the command that continues the killed one, unless that had changed nothing.
    recover "$option" "$stop"
    if read -ra words < <(grep -ohE 'opshost resume [0-9a-zA-Z-]+' "$TMPDIR/stderr" | head -n 1); then
      long "${words[@]:1}" --answers answers.json
    fi
  fi
  exits 0 "recover $option $stop, $(wc -l <"expected.$number") rows"
  same "the rows" "$(cat "expected.$number")" \
    "$(sql db3 "SHOW TABLES FROM app LIKE 'doomed'; SELECT id, value FROM app.entry ORDER BY id")"
done 3<stops
finish
