#!/usr/bin/env bash
# mysql_ha.verify finds each kind of difference, finds none that writes only seem to cause, and changes nothing.
# shellcheck disable=SC2016 # backticks are SQL, or text
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
fresh
site "$LOGIN, max_lag = 1"

secretly() { on_replica "$1" "SET sql_log_bin = 0; USE app; $2"; }
position() { q "$1" "SELECT @@GLOBAL.$(is_mariadb && echo gtid_binlog_state || echo gtid_executed)"; }
in_sync() { [[ $(position db1) == "$(position db2)" && $(position db1) == "$(position db3)" ]]; }

q db2 "SET GLOBAL time_zone = '+05:00'"
q db1 "SET NAMES utf8mb4; USE app;
  CREATE TABLE digits (d INT); INSERT INTO digits VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9);
  CREATE TABLE hot (id INT PRIMARY KEY, n BIGINT NOT NULL DEFAULT 0);
  INSERT INTO hot (id) SELECT a.d + 10 * b.d + 100 * c.d FROM digits a, digits b, digits c;
  CREATE TABLE queue (id INT AUTO_INCREMENT PRIMARY KEY);
  CREATE TABLE \`odd\`\` ?name\` (k2 VARCHAR(9) CHARSET utf8mb4, k1 ENUM('z', 'a'), at TIMESTAMP(3) DEFAULT '2020-01-01',
    raw VARBINARY(4), v INT, PRIMARY KEY (k2, k1, at, raw));
  INSERT INTO \`odd\`\` ?name\` SELECT ELT(1 + a.d % 5, 'a', 'B', '''\\\\', 'é😀', ''), 1 + a.d DIV 5,
    '2021-03-04 05:06:07.5' + INTERVAL b.d HOUR, X'00ff27', 0 FROM digits a, digits b;
  CREATE TABLE kinds (id BIGINT UNSIGNED NOT NULL UNIQUE, f FLOAT, t VARCHAR(9), u VARCHAR(9), b LONGBLOB, j JSON, g POINT,
    bits BIT(9), at TIMESTAMP NULL, computed INT AS (id % 2) VIRTUAL);
  INSERT INTO kinds (id, f, t, u, b, j, g, bits, at) VALUES
    (18446744073709551615, 116.40739, 'a', NULL, REPEAT('x', 70000), '{\"a\": 1}', POINT(1, 2), 5, '2020-01-01');
  CREATE TABLE old (id INT PRIMARY KEY, v INT) ENGINE = MyISAM; INSERT INTO old SELECT d, d FROM digits;
  CREATE VIEW shown AS SELECT RAND()" --default-character-set=utf8mb4
wait_until in_sync

before=$(position db1)
ha verify --chunk-rows 7
exits 0 "equal servers"
prints "db2 is equal to db1: 7 of 7 tables are equal, with 1122 rows
db3 is equal to db1: 7 of 7 tables are equal, with 1122 rows"

# differs TABLE CHANGE UNDO TEXT
differs() {
  secretly db2 "$2"
  ha verify --tables "app.$1" --chunk-rows 7
  exits 2 "$2"
  mentions "- app.$1: $4"
  mentions "db3 is equal to db1"
  secretly db2 "$3"
}
ROW='the row `id` = 18446744073709551615 has other values'
differs kinds 'UPDATE kinds SET f = 116.4074' 'UPDATE kinds SET f = 116.40739' "$ROW"
differs kinds "UPDATE kinds SET t = 'A'" "UPDATE kinds SET t = 'a'" "$ROW"
differs kinds "UPDATE kinds SET t = NULL, u = 'a'" "UPDATE kinds SET t = 'a', u = NULL" "$ROW"
differs kinds "UPDATE kinds SET u = ''" 'UPDATE kinds SET u = NULL' "$ROW"
differs kinds "UPDATE kinds SET b = CONCAT(b, ' ')" 'UPDATE kinds SET b = LEFT(b, 70000)' "$ROW"
differs kinds 'UPDATE kinds SET g = POINT(2, 1)' 'UPDATE kinds SET g = POINT(1, 2)' "$ROW"
differs hot 'INSERT INTO hot VALUES (-1, 0), (1000, 0)' 'DELETE FROM hot WHERE id IN (-1, 1000)' \
  'the row `id` = -1 is not on db1; 2 chunks differ'
differs hot 'DELETE FROM hot WHERE id = 6' 'INSERT INTO hot VALUES (6, 0)' 'the row `id` = 6 is missing'
differs queue 'INSERT INTO queue VALUES (1)' 'DELETE FROM queue' 'the row `id` = 1 is not on db1'
differs 'odd` ?name' "UPDATE \`odd\`\` ?name\` SET v = 1 WHERE k2 = 'B' AND k1 = 'a'" 'UPDATE `odd`` ?name` SET v = 0' \
  "the row \`k2\` = 'B' AND \`k1\` = 2 AND \`at\` = '2021-03-04 "
differs digits 'UPDATE digits SET d = 11 WHERE d = 1' 'UPDATE digits SET d = 1 WHERE d = 11' \
  '10 rows, and db1 has 10 with other values'
differs old 'DELETE FROM old WHERE id = 9' 'INSERT INTO old VALUES (9, 9)' 'where `id` > 6 it has 2 rows, and db1 has 3'
differs t 'ALTER TABLE t ADD more INT' 'ALTER TABLE t DROP more' 'its columns have other names, types or collations'
mentions "it has \`more\` int where db1 has none"
mentions "rebuild --target db2 --from db1"
secretly db2 'RENAME TABLE t TO u'
ha verify
exits 2 "a renamed table"
prints 'db2 differs from db1: 6 of 7 tables are equal, with 1121 rows
- app.u: the table is not on db1
- app.t: the table is missing
If the data of db1 is right, replace that of db2 with `opshost run mysql_ha.rebuild --target db2 --from db3`
db3 is equal to db1: 7 of 7 tables are equal, with 1122 rows'
secretly db2 'RENAME TABLE u TO t'
for host in db1 db2 db3; do same "the GTIDs of $host" "$before" "$(position "$host")"; done

q db1 "CREATE TABLE app.typed (n INT, s VARCHAR(20), d DECIMAL(5,2), e ENUM('a(1)', 'b'), at DATETIME, y YEAR)"
wait_until in_sync
for change in 'n INT UNSIGNED/n INT' 's VARCHAR(200)/s VARCHAR(20)' 'd DECIMAL(12,2)/d DECIMAL(5,2)' \
  "e ENUM('a(2)', 'b')/e ENUM('a(1)', 'b')" 'at DATETIME(6)/at DATETIME'; do
  differs typed "ALTER TABLE typed MODIFY ${change%/*}" "ALTER TABLE typed MODIFY ${change#*/}" \
    "its columns have other names, types or collations: it has \`${change%% *}\` "
done
secretly db2 'ALTER TABLE typed MODIFY n INT(5)'
ha verify --tables app.typed
exits 0 "another display width"

# The key has the invalid value 0, a member that looks like a number, and members with a quote and a comma.
q db1 "USE app; SET sql_mode = ''; DROP TABLE typed;
  CREATE TABLE listed (k ENUM('z', '3', 'it''s', ''','''), id INT, v INT, PRIMARY KEY (k, id));
  INSERT INTO listed SELECT a.d % 5, a.d + 10 * b.d + 100 * c.d + 1000 * e.d, 0 FROM digits a, digits b, digits c, digits e;
  ANALYZE TABLE listed" >/dev/null
wait_until in_sync
reads() {
  q db1 "SHOW GLOBAL STATUS WHERE Variable_name IN ('Handler_read_next', 'Handler_read_rnd_next')" |
    awk '{ n += $2 } END { print n }'
}
before=$(reads)
ha verify --tables app.listed --chunk-rows 50
exits 0 "a key that begins with an ENUM"
mentions "db2 is equal to db1: 1 of 1 tables are equal, with 10000 rows"
count=$(($(reads) - before))
holds "the primary has read each row about twice: $count" test "$count" -lt 40000
for k in 0 4; do
  secretly db2 "UPDATE listed SET v = 1 WHERE id = 500$k"
  ha verify --tables app.listed --chunk-rows 1500
  mentions "- app.listed: the row \`k\` = $k AND \`id\` = 500$k has other values"
  secretly db2 'UPDATE listed SET v = 0'
done
q db1 'DROP TABLE app.listed'

q db1 "CREATE TABLE app.wide (id INT PRIMARY KEY, v VARBINARY(20000)); INSERT INTO app.wide VALUES (1, REPEAT('a', 15000))"
wait_until in_sync
secretly db2 "UPDATE wide SET v = REPEAT('b', 15000)"
for host in db1 db2; do q $host 'SET GLOBAL max_allowed_packet = 16384'; done
ha verify --tables app.wide
exits 2 "a row that has no digest"
mentions "- not compared: app.wide: a row is too large for max_allowed_packet"
for host in db1 db2; do q $host 'SET GLOBAL max_allowed_packet = DEFAULT'; done
q db1 'DROP TABLE app.wide'

ha verify --tables app.misspelt
exits 1 "an unknown table"
q db1 "CREATE USER few IDENTIFIED BY 'lab-admin'; GRANT SELECT (id) ON app.hot TO few;
  GRANT REPLICATION CLIENT$(! is_mariadb || echo ', SLAVE MONITOR') ON *.* TO few"
wait_until in_sync
sed 's/mysql_user=admin/mysql_user=few/' "$LAB_HA_INVENTORY" >few.ini
run run --inventory few.ini mysql_ha.verify
exits 1 "an account that sees only a part"
mentions "opshost's account may not see all tables of db1; grant it SELECT ON *.*"

# Two rows change all the time, and others come and go. db3 gets them through db2.
q db3 "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '10.93.0.12'; START SLAVE"
/usr/bin/python3 - <<'END' &
import pathlib, pymysql, random
connection = pymysql.connect(host="10.93.0.11", user="app", password="lab-app", database="app", autocommit=True)
while not pathlib.Path("enough").exists():
    connection.query(f"UPDATE hot SET n = n + 1 WHERE id IN (3, 500, {random.randrange(900)})")
    connection.query("INSERT INTO queue VALUES ()")
    connection.query("DELETE FROM queue WHERE id < LAST_INSERT_ID()")
END
writer=$!
wait_until is db3 'SELECT n > 0 FROM app.hot WHERE id = 3' 1
for size in 100 10000; do
  ha verify --tables app.hot,app.queue --chunk-rows "$size"
  exits 0 "equal under writes, in chunks of $size"
done
secretly db3 'UPDATE hot SET n = -1 WHERE id = 950'
ha verify --tables app.hot,app.queue --json
exits 2 "a difference under writes"
same "the differences" '[[],["the row `id` = 950 has other values"]]' \
  "$(jq -c '[.replicas[] | [.different[].text, .not_compared[].text]]' "$TMPDIR/stdout")"
secretly db3 'UPDATE hot SET n = 0 WHERE id = 950'
touch enough
holds "no statement of the writer has failed" wait "$writer"
wait_until in_sync

hold db3 'LOCK TABLES app.queue READ'
q db1 'SET TIMESTAMP = UNIX_TIMESTAMP() - 100; INSERT INTO app.queue VALUES ()'
is_behind() { (($(replica_status db3 'Seconds_Behind_(Master|Source)') > 1)); }
wait_until is_behind
: >"$TMPDIR/stdout"
(ha verify && exit "$status") &
verifier=$!
holds "it waits for a replica that lags" wait_until grep -q 'db3 is [0-9]* s behind; waiting' "$TMPDIR/stdout"
release db3
holds "and continues afterwards" wait "$verifier"

q db3 'STOP SLAVE SQL_THREAD'
ha verify
exits 2 "a stopped replica"
mentions "db3 is not fully compared with db1: 0 of 7 tables are equal, with 0 rows"
mentions "- not compared: its replication is stopped"
q db3 'STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 3600; START SLAVE'
ha verify
mentions "- not compared: db3 is a delayed replica"
crash db3
ha verify
exits 2 "a replica that is down"
mentions "- not compared: db3 cannot be queried: "

q db2 "STOP SLAVE; CHANGE MASTER TO $(is_mariadb && echo MASTER_USE_GTID = no || echo MASTER_AUTO_POSITION = 0),
  MASTER_LOG_FILE = '$(q db1 'SHOW BINARY LOGS' | tail -n 1 | cut -f1)', MASTER_LOG_POS = $(binlog_end db1); START SLAVE"
q db1 'UPDATE app.hot SET n = 0'
secretly db2 'DELETE FROM t'
ha verify --servers db1,db2
exits 2 "by file and position"
mentions "db2 differs from db1: 6 of 7 tables are equal"

finish
