#!/usr/bin/env bash
# SQL, shells and names on real servers.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
export OPSHOST_STATE=$PWD/state OPSHOST_INVENTORY=$LAB_HA_INVENTORY

run sql @mysql 'SELECT @@server_id AS id, NULL AS n, "a,b" AS t' --csv
prints $'host,id,n,t\ndb1,1,,"a,b"\ndb2,2,,"a,b"\ndb3,3,,"a,b"'
run sql db1 'SELECT "=1+1" AS f, -1.50 AS d' --csv --escape-formulas
prints $'host,f,d\ndb1,\'=1+1,-1.50'
run sql db1 'SELECT "=1+1" AS f' --csv --keep-formulas
prints $'host,f\ndb1,=1+1'
run sql db1 'SELECT "+49 30 1234" AS f UNION ALL SELECT "=1+1"' --csv
exits 2 "a formula without an option"
prints $'host,f\ndb1,+49 30 1234'
holds "it names both options" grep -qF "the output is incomplete: a value of the column \"f\" is a formula, which a \
spreadsheet would run. Add --keep-formulas for exact output, or --escape-formulas to put ' before each formula" "$TMPDIR/stderr"
run sql db1 'CREATE TEMPORARY TABLE app.f (f TEXT); INSERT INTO app.f VALUES ("=1") RETURNING f' --csv
holds "a change is not taken for failed" grep -qF 'the statement has succeeded, but the output is' "$TMPDIR/stderr"
run sql db1 'SELECT 9007199254740993 AS id, NULL AS n' --json
prints '{"host":"db1","row":{"id":9007199254740993,"n":null}}'
run sql db1 'SELECT seq FROM mysql.seq_1_to_1000000'
holds "a million rows are cut" grep -q 'the result is cut on db1' "$TMPDIR/stdout"
exits 2 "and a file must not take them for all"
run sql db1 'SELECT seq FROM mysql.seq_1_to_1000000' --max-rows 5
exits 0 "unless the limit was chosen"
for format in --csv --json --diff; do
  hosts=db1 && [[ $format != --diff ]] || hosts=db1,db2
  run sql $hosts "SELECT CONCAT('/reset?token=abcdef123456&s=', @@server_id) AS url, CONCAT('hunter2', @@server_id) AS password" $format --masked
  exits 0 "sql $format --masked"
  same "the lines with the values" 0 "$(grep -c 'abcdef123456\|hunter2' "$TMPDIR/stdout")"
  run sql $hosts "SELECT CONCAT('/reset?token=abcdef123456&s=', @@server_id) AS url, CONCAT('hunter2', @@server_id) AS password" $format
  exits 0 "sql $format"
  holds "has the values" grep -q 'abcdef123456.*hunter2' "$TMPDIR/stdout"
done
run sql --observe-only db1 'SET GLOBAL max_connections = 99'
holds "--observe-only refuses a change" grep -qF gate.observe_only "$TMPDIR/stderr"
for sql in "SELECT GET_LOCK('a', 0)" 'SELECT NEXT VALUE FOR app.s'; do
  run sql --observe-only db1 "$sql"
  holds "it is a change: $sql" grep -qF gate.observe_only "$TMPDIR/stderr"
done
run sql db1 "SELECT GET_LOCK('a', 0) AS got" --csv
prints $'host,got\ndb1,1'
run show "$(basename "$(find state/runs -mindepth 1 -maxdepth 1 -type d | sort | tail -n 1)")"
holds "show names the server" grep -q '  db1: .*GET_LOCK' "$TMPDIR/stdout"

# rolls_back COUNT SQL: the number of messages about the open transaction.
rolls_back() {
  run sql db1 "$2"
  same "messages after $2" "$1" "$(grep -c 'rolled back the open transaction on db1' "$TMPDIR/stderr")"
}
rolls_back 0 'CREATE TABLE app.t (id INT); SET autocommit = 0; INSERT INTO app.t VALUES (1); ALTER TABLE app.t ADD n INT'
rolls_back 0 'BEGIN; INSERT INTO app.t (id) VALUES (2); CREATE TABLE app.t (id INT)'
rolls_back 1 'BEGIN; INSERT INTO app.t (id) VALUES (3); SELECT missing; COMMIT'
rolls_back 1 'BEGIN; INSERT INTO app.t (id) VALUES (4); SELECT seq FROM mysql.seq_1_to_1000000'
exits 2 "changes without COMMIT"
rolls_back 0 'START TRANSACTION READ ONLY; SELECT id FROM app.t'
exits 0 "reads without COMMIT"
same "the committed rows" 1,2 "$("$LAB_HA_SQL" db1 'SELECT GROUP_CONCAT(id ORDER BY id) FROM app.t')"

printf '%s\n' '[mysql:vars]' opshost_site=shop opshost_production=true | cat "$LAB_HA_INVENTORY" - >shop.ini
chmod go-w shop.ini
export OPSHOST_INVENTORY=$PWD/shop.ini
on_terminal sql db1 'SET GLOBAL max_connections = 99' <<<no
holds "the question names the host" grep -q '^  db1: .*max_connections' "$TMPDIR/stdout"
same "the refused setting" 100 "$("$LAB_HA_SQL" db1 'SELECT @@max_connections')"
on_terminal hosts run db1 -- touch /refused <<<no
holds "hosts run asks" test "$status" != 0 -a ! -e "$LAB_HA_DIR/db1/refused"

open_screen 80 40 repl
enters ':sql @mysql SHOW PROCESSLIST'
sees 'cut to fit'
enters 'mysql_ha.status()'
sees '└─ db3'
prompts
types 'db1.mysql:replica_sta'
completes 'db1.mysql:replica_status'
keys C-u
enters ':ssh db2'
enters y
sees '@db2'
types $'exit 3\r'
sees 'the shell on db2 ended with exit code 3'
enters ':watch 200ms :sql db1 SELECT NOW() AS now'
sees '* 2'
keys C-c
enters ':sql db1 SELECT seq FROM mysql.seq_1_to_100'
sees 'Enter: next page'
keys q Enter
sees 'lines not shown'
enters ':sql db1'
sees 'shop sql:db1>'
types $'SELECT 40 + 2 AS answer\\G\r'
sees 'answer: 42'
finish
