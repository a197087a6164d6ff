#!/usr/bin/env bash
# A million rows are copied under writing clients, and the run is killed five times. Each client's transaction also
# writes to a second table, which the run does not touch, so that one shows what the altered table must contain.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/mysql/schema.sh"

readonly ROWS=1000000 BATCH=2000 KILLS=5

# The ids are even, and have a gap of ten million in their middle.
sql "CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY, total INT NOT NULL, state CHAR(8));
  CREATE TABLE expected LIKE orders; CREATE TABLE thousand (n INT PRIMARY KEY);
  INSERT INTO thousand VALUES $(seq -f '(%g)' -s , 0 999);
  INSERT INTO orders SELECT 2 + 2 * (a.n * 1000 + b.n) + IF(a.n < 500, 0, 10000000), b.n, 'new'
    FROM thousand a STRAIGHT_JOIN thousand b;
  INSERT INTO expected SELECT * FROM orders"
patiently() { for _ in {1..10}; do ! wait_until "$@" >/dev/null || return 0; done; false; }
patiently has_on_replica "SELECT COUNT(*) > 0 FROM expected" 1

# writer SEED: inserts, updates, deletes and moves rows until the file `stop` exists. The client sends each transaction
# as one query, so a deadlock ends all of it.
writer() {
  awk -v seed="$1" -v q="'" 'BEGIN {
    srand(seed)
    print "DELIMITER //"
    change[1] = "UPDATE %s SET total = total + 1, state = NULL WHERE id = %d"
    change[2] = "DELETE FROM %s WHERE id = %d"
    change[3] = "UPDATE %s SET id = 12000003 - id WHERE id = %d"
    while ((getline line <"stop") < 0) {
      id = 2 + 2 * int(rand() * 500000) + (rand() < 0.5 ? 0 : 11000000)
      kind = int(rand() * 4)
      both = kind ? sprintf(change[kind] "; " change[kind], "orders", id, "expected", id) \
        : sprintf("INSERT INTO orders (total) VALUES (%d); INSERT INTO expected VALUES (LAST_INSERT_ID(), %d, NULL)", id, id)
      print "START TRANSACTION; " both "; COMMIT; SELECT " q "committed" q " FROM DUAL WHERE SLEEP(0.005) = 0//"
    }
  }' | client --database online --force >"commits-$1" 2>"errors-$1" || true
}
for seed in 1 2 3; do writer "$seed" & done
stop_writers() {
  echo >stop
  wait
}
trap 'stop_writers; clean_up' EXIT

copies() { sql "SHOW GLOBAL STATUS LIKE 'Com_insert_select'" | cut -f 2; }
before=$(copies) began=$SECONDS
has_copied() { (($(copies) - before >= $1)) || ! kill -0 "$run" 2>/dev/null; }
command=(run "${SCHEMA[@]}" --table orders --alter "MODIFY id BIGINT AUTO_INCREMENT, ADD note TEXT" --batch-size "$BATCH")
for ((kill = 1; kill <= KILLS; ++kill)); do
  "$OPSHOST" "${command[@]}" 2>"$TMPDIR/stderr" &
  run=$!
  patiently has_copied $((kill * ROWS / BATCH / (KILLS + 1)))
  kill -KILL "$run" || true
  status=0
  { wait "$run" || status=$?; } 2>/dev/null
  exits 137 "kill $kill"
  command=(resume last)
done
long resume last
exits 0 "the last resume"
took=$((SECONDS - began))
# The server has counted the statements. One is the trial of the shadow table.
sent=$(($(copies) - before - 1))

stop_writers
commits=$(cat commits-* | wc -l) deadlocks=$(cat errors-* | grep -c '^ERROR 1213' || true)
same "the errors of the clients, except deadlocks" "" "$(cat errors-* | grep '^ERROR' | grep -v '^ERROR 1213' | head -n 5)"
holds "the clients have written" test "$commits" -gt 1000

"$OPSHOST" show --json last >run.json
batches=$(jq '[.records[] | select(.path == "cursor of copy the rows")] | length + 1' run.json)
commits_sent=$(jq '[.records[] | select(.k == "intent" and .step == "copy the rows")] | length' run.json)
echo "$batches batches, $commits_sent commits and $sent copy statements in $took s; the clients: $commits commits, $deadlocks deadlocks"
holds "at most one batch is repeated for each kill" test $((sent - batches)) -le "$KILLS"
holds "the batches have covered the table" test "$batches" -ge $((ROWS * 9 / 10 / BATCH))

content() { client --database online --quick --execute "SELECT id, total, state FROM $1 ORDER BY id" | sha256sum; }
expected=$(content expected)
same "the altered table" "$expected" "$(content orders)"
same "its new column" note "$(sql "SHOW COLUMNS FROM orders LIKE 'note'" | cut -f 1)"
sql "DROP TABLE thousand"
patiently has_on_replica "SHOW TABLES LIKE 'thousand'" ""
same "the table on the replica" "$expected" "$(on_replica content orders)"
echo "$(sql "SELECT COUNT(*) FROM orders") rows"

finish
