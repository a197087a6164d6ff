#!/usr/bin/env bash
# The online schema change with awkward tables, a saved plan, a stopped replica, and changes that it must not make.
# shellcheck disable=SC2016  # the backticks are SQL
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/mysql/schema.sh"

objects() {
  sql "SHOW TABLES; SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = 'online'" | sort | paste -sd ,
}
mentions() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

# The id 0, ids beyond 2^53 and 2^63, a generated column, and names that need quotes.
TABLE='`my ``orders`` ?%s`'
sql "SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
  CREATE TABLE $TABLE (\`key\` BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, \`a@{b}\` VARCHAR(9), gone INT, price FLOAT,
    twice FLOAT AS (price * 2), changed TIMESTAMP DEFAULT '2020-01-01' ON UPDATE CURRENT_TIMESTAMP);
  INSERT INTO $TABLE (\`key\`, \`a@{b}\`, price) VALUES (0, 'é', 116.40739), (7, NULL, 1), (9007199254740993, '', 2);"
ALTER=(--table 'my `orders` ?%s' --alter "ADD note VARCHAR(9) DEFAULT 'why?', DROP gone" --batch-size 2)
run plan --save plan.json "${SCHEMA[@]}" "${ALTER[@]}"
exits 10 "the plan"
cp "$TMPDIR/stdout" plan.txt
for id in 8 9 9007199254740994 9223372036854775809 9223372036854775810 9223372036854775811 9223372036854775900; do
  sql "INSERT INTO $TABLE (\`key\`) VALUES ($id)"
done
sql "DELETE FROM $TABLE WHERE \`key\` = 9223372036854775900"
rows() { sql "SELECT \`key\`, HEX(\`a@{b}\`), price + 0e0, twice, changed FROM $TABLE ORDER BY 1"; }
expected=$(rows)
run run --as-planned plan.json
exits 0 "the saved plan runs, although rows have arrived"
same "the rows" "$expected" "$(rows)"
same "the new column" "why?" "$(sql "SELECT DISTINCT note FROM $TABLE")"
same "the next id" 9223372036854775901 "$(sql "INSERT INTO $TABLE () VALUES (); SELECT MAX(\`key\`) FROM $TABLE")"
same "what is left" '_my `orders` ?%s_old,my `orders` ?%s' "$(objects)"
run run "${SCHEMA[@]}" "${ALTER[@]}"
exits 5 "the old table stops a second run"
sql "DROP TABLE $TABLE, "'`_my ``orders`` ?%s_old`'

sql "CREATE TABLE t (id INT PRIMARY KEY, code VARCHAR(9)); INSERT INTO t VALUES (-5, 'a'), (1, 'b'), (2, 'c'), (3, 'd')"
rolls_back() {
  run resume last --rollback
  exits 0 "$1: the rollback"
  same "what is left" t "$(objects)"
}
run run "${SCHEMA[@]}" --table t --alter "ADD needed INT NOT NULL"
exits 2 "a column that needs a value fails before the triggers"
same "no trigger" _t_new,t "$(objects)"
rolls_back "a new column"

# While the replica is stopped, clients change rows before the copy has reached them.
stopped_before_copy() {
  on_replica sql "STOP REPLICA SQL_THREAD"
  "${WITH_SIGINT[@]}" "$OPSHOST" run "${SCHEMA[@]}" --table t --alter "$1" --batch-size 2 2>/dev/null &
  wait_until has_begun_copy
  kill -INT $!
  wait $! || true
  same "the rows that are copied while the replica is stopped" 0 "$(sql "SELECT COUNT(*) FROM _t_new")"
  on_replica sql "START REPLICA SQL_THREAD"
}
has_begun_copy() { "$OPSHOST" show last 2>/dev/null | grep '^ *copy the rows: begun' >/dev/null; }
stopped_before_copy "ADD UNIQUE (code)"
sql "INSERT INTO t VALUES (4, 'a')"
run resume last
mentions "[mysql.duplicate]"
rolls_back "a new unique key drops no row"

stopped_before_copy "MODIFY id BIGINT"
sql "UPDATE t SET id = 100 WHERE id = 1; UPDATE t SET code = 'e' WHERE id IN (2, 100); REPLACE INTO t VALUES (100, 'f');
  INSERT INTO t VALUES (-9, 'g'); DELETE FROM t WHERE id = 3"
run resume last
exits 0 "the resume"
same "the rows" "-9 g -5 a 2 e 4 a 100 f" "$(sql "SELECT * FROM t ORDER BY id" | xargs)"
sql "DROP TABLE _t_old"

stopped_before_copy "ENGINE = InnoDB"
sql "INSERT INTO t VALUES (500, 'h'); TRUNCATE t"
run resume last
mentions "have 0 rows in t and 1 in _t_new"
rolls_back "a TRUNCATE bypasses the triggers"
run run "${SCHEMA[@]}" --table t --alter "CONVERT TO CHARACTER SET latin1"
exits 0 "an empty table"
sql "DROP TABLE _t_old"

sql "CREATE TABLE child (id INT PRIMARY KEY, t BIGINT, FOREIGN KEY (t) REFERENCES t (id)); CREATE VIEW v AS SELECT 1;
  CREATE TABLE words (word CHAR(3) PRIMARY KEY); CREATE TABLE plain (id INT PRIMARY KEY, a INT)"
refuses() {
  run run "${SCHEMA[@]}" --table "$1" --alter "$2"
  exits 5 "$1 with $2 is refused"
  mentions "$3"
}
for table in t child; do refuses $table "ADD b INT" "foreign key"; done
refuses v "ADD b INT" "no plain InnoDB table"
refuses words "ADD b INT" "no primary key of one integer column"
for alter in "RENAME COLUMN a TO b" "RENAME TO other" "DROP PRIMARY KEY" 'DROP INDEX `PRIMARY`' "MODIFY id TEXT" \
  "ENGINE = MyISAM" "ADD FOREIGN KEY (a) REFERENCES child (id)"; do
  refuses plain "$alter" "a copy cannot make this"
done

finish
