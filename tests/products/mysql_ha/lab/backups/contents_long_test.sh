#!/usr/bin/env bash
# What a log can contain, which times it keeps, and how `backups` finds an accident in it.
# shellcheck disable=SC2317  # run_cases calls the functions
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/traps.sh"

odd_rows() { sql "$1" 'SELECT COUNT(*), SUM(CRC32(CONCAT(id, bytes))) FROM app.odd'; }

unusual_transactions() {
  sql db1 'CREATE TABLE app.odd (id INT PRIMARY KEY AUTO_INCREMENT, bytes LONGBLOB)'
  succeeds backup
  local format='' other one last expected hammer
  ! is_mariadb || format='SET binlog_format = STATEMENT;'
  printf "INSERT INTO app.odd (bytes) VALUES (_binary'a\0b\r\n\377\032')" |
    /usr/bin/mariadb --no-defaults --skip-ssl --binary-mode -h "$LAB_HA_DB1" -uadmin -plab-admin
  sql db1 "$format CREATE TEMPORARY TABLE app.scratch (n INT); INSERT INTO app.scratch VALUES (1), (2);
    FLUSH LOCAL BINARY LOGS; INSERT INTO app.odd (bytes) SELECT n FROM app.scratch"
  seq 5000 >numbers
  /usr/bin/mariadb --no-defaults --skip-ssl --local-infile -h "$LAB_HA_DB1" -uadmin -plab-admin -e "$format
    SET GLOBAL local_infile = ON; LOAD DATA LOCAL INFILE 'numbers' INTO TABLE app.odd (bytes)"
  sql db1 "SET binlog_format = ROW; INSERT INTO app.odd (bytes) SELECT REPEAT('x', 3e6) FROM app.odd LIMIT 7"
  sql db1 "XA START 'x'; INSERT INTO app.item (text) VALUES ('xa'); XA END 'x'; XA PREPARE 'x'"
  sql db1 "FLUSH LOCAL BINARY LOGS"
  wait_until sql db1 "XA COMMIT 'x'"
  # Other domains and tags have their own numbers, in between those of the usual one.
  if is_mariadb; then other='SET gtid_domain_id = 7;'; elif [[ $LAB_HA_VERSION == 8.4 ]]; then
    other="SET gtid_next = 'AUTOMATIC:batch';"
  fi
  sql db1 "${other:-} INSERT INTO app.item (text) VALUES ('c')"
  add db1 d >/dev/null
  one=$(commit db1 "${other:-} INSERT INTO app.item (text) VALUES ('e')")
  add db1 f >/dev/null
  expected=$(odd_rows db1)
  sql db1 "XA START 'y'; INSERT INTO app.item (text) VALUES ('open'); XA END 'y'; XA PREPARE 'y'"
  last=$(add db1 g)
  wait_until sql db1 "XA ROLLBACK 'y'"

  # On MariaDB a write before the replay would take the GTID of an archived transaction.
  rm -f stop
  while [[ ! -e stop ]]; do
    /usr/bin/mariadb --no-defaults --skip-ssl -h "$LAB_HA_DB3" -uapp -p"$LAB_HA_APP_PASSWORD" \
      -e "INSERT INTO app.item (text) VALUES ('intruder')" 2>/dev/null || true
    sleep 0.1
  done &
  hammer=$!
  recover --before "$last"
  touch stop && wait $hammer
  exits 0 "recover while a client tries to write"
  same "the rows" a,b,xa,c,d,e,f "$(items db3)"
  same "the unusual rows" "$expected" "$(odd_rows db3)"
  recovers a,b,xa,c,d --before "$one"
}

# stops_before GTID TIME
stops_before() {
  long plan mysql_ha.recover --target db3 --until "$2"
  exits 10 "a plan until $2"
  same "the first transaction that is left out" "$1" "$(cat "$TMPDIR"/std{out,err} | grep -m 1 -o 'LEFT OUT.*' | awk '{print $4}')"
}

times() {
  succeeds backup
  local first second third c d e
  first=$(next_second)
  c=$(add db1 c)
  sql db1 "SET TIMESTAMP = UNIX_TIMESTAMP() + 86400; INSERT INTO app.item (text) VALUES ('future')"
  sql db1 "SET TIMESTAMP = 1000000000; INSERT INTO app.item (text) VALUES ('past')"
  second=$(next_second)
  d=$(add db1 d)
  # The session that fills a log gives its own time to the rotation.
  sql db1 "SET GLOBAL max_binlog_size = 4096; SET TIMESTAMP = $first;
    INSERT INTO app.item (text) VALUES ('long') /* $(printf '%05000d' 0) */; SET GLOBAL max_binlog_size = DEFAULT"
  next_second >/dev/null
  succeeds archive_logs
  stops_before "$c" "$(utc "$first")"
  stops_before "$d" "$(TZ=Asia/Kolkata date -d "@$second" +%FT%T%:z)"
  refuses "has no time zone" --until "$(date -d "@$second" '+%F %T')"

  # Only a replica that has applied them late still has these transactions.
  wait_until has_items db2 a,b,c,future,past,d,long
  sql db2 'STOP SLAVE SQL_THREAD'
  add db1 late >/dev/null
  sql db1 'CREATE TABLE app.late (id INT PRIMARY KEY)'
  third=$(next_second)
  e=$(add db1 e)
  next_second >/dev/null
  sql db2 'START SLAVE SQL_THREAD'
  wait_until has_items db2 a,b,c,future,past,d,long,late,e
  purge db1
  succeeds archive_logs
  stops_before "$e" "$(utc "$third")"
  recovers a,b,c,future,past,d,long,late --until "$(utc "$third")"
}

search() {
  succeeds backup
  local by_rows by_statement logs
  by_rows=$(commit db1 "SET binlog_format = ROW; DELETE FROM app.item WHERE id = 1")
  by_statement=$(commit db1 "SET binlog_format = STATEMENT; USE app; DELETE FROM item WHERE id = 2")
  sql db1 "CREATE TABLE app.items (id INT PRIMARY KEY); INSERT INTO app.items VALUES (1); DELETE FROM app.items"
  sql db1 'FLUSH LOCAL BINARY LOGS'
  add db1 c >/dev/null
  logs=$(sql db1 'SHOW BINARY LOGS'; find "$REPOSITORY" -type f -exec cksum {} +)
  long plan mysql_ha.archive_logs
  exits 10 "the plan of archive_logs"
  mentions "unknown from here"
  long run --observe-only mysql_ha.backups --table app.item
  exits 0 "backups --table, observing only"
  mentions "Newer logs were not searched"
  same "the logs and the repository" "$logs" "$(sql db1 'SHOW BINARY LOGS'; find "$REPOSITORY" -type f -exec cksum {} +)"
  succeeds backups --table app.item --match delete --since 1h --json
  same "the deletions" "$by_rows $by_statement" "$(json '[.transactions[].gtid] | join(" ")')"
  recovers a,b --before "$by_rows"

  use_repository "host = 'db3'"
  "$LAB_COMMAND" kill db3
  succeeds status
  mentions "Backups: "
  succeeds status --prometheus
  mentions 'mysql_ha_backup_repository_up{cluster="@mysql"} 0'
  "$LAB_COMMAND" start db3
  wait_until answers db3
}

run_cases unusual_transactions times search
