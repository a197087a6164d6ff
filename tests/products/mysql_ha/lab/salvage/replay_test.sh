#!/bin/bash
# Transactions of every kind come from a dead primary's binary log to a replica, once.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/salvage/support.sh"

begin 'CREATE TABLE app.u (id INT AUTO_INCREMENT PRIMARY KEY, b LONGBLOB, l VARCHAR(99) CHARACTER SET latin1);
  CREATE TABLE app.counted (n INT); INSERT INTO app.counted VALUES (0); CREATE TABLE app.plain (n INT) ENGINE = MyISAM;
  CREATE TRIGGER app.count AFTER INSERT ON app.t FOR EACH ROW UPDATE app.counted SET n = n + 1'
q db2 'SET GLOBAL max_allowed_packet = 1048576'
q db1 "BEGIN; INSERT INTO app.t VALUES (2); INSERT INTO app.t VALUES (3); COMMIT; INSERT INTO app.plain VALUES (1);
  INSERT INTO app.u (b) VALUES (REPEAT(X'00FF0D0A5C27', 400000)); CREATE DATABASE gone; USE gone; CREATE TABLE x (n INT);
  DROP DATABASE gone; FLUSH BINARY LOGS; ALTER TABLE app.u ADD d DATETIME(6)"
for format in STATEMENT MIXED; do
  q db1 "SET binlog_format = $format, time_zone = '+05:00', @v = 'x'; USE app; INSERT INTO t SELECT MAX(id) + 1 FROM t;
    INSERT INTO u (l, d) VALUES (CONCAT(@v, RAND()), NOW(6)); SET NAMES latin1;
    INSERT INTO u (l) VALUES ('$(printf 'caf\351\r\n# at 4\nCOMMIT/*!*/;\nDELIMITER ;')')" --binary-mode
done
q db1 'CREATE PROCEDURE app.p() BEGIN /* kept */ SELECT 1; END//' --comments --delimiter=//
q db1 "XA START 'done'; INSERT INTO app.u (l) VALUES ('xa'); XA END 'done'; XA PREPARE 'done'; XA COMMIT 'done';
  XA START 'one'; INSERT INTO app.u (l) VALUES ('one'); XA END 'one'; XA COMMIT 'one' ONE PHASE"
q db1 "XA START 'open'; INSERT INTO app.u (l) VALUES ('open'); XA END 'open'; XA PREPARE 'open'"
if is_mariadb; then
  q db1 "SET gtid_domain_id = 7; CREATE TABLE app.c AS SELECT * FROM app.t LIMIT 0; SET GLOBAL log_bin_compress = ON,
    GLOBAL log_bin_compress_min_len = 10; INSERT INTO app.u (b) VALUES (REPEAT('z', 999)); CREATE TABLE app.z (n INT)"
elif [[ $LAB_HA_VERSION != 5.7 ]]; then
  q db1 "CREATE TABLE app.c AS SELECT * FROM app.t; SET binlog_transaction_compression = ON;
    INSERT INTO app.u (b) VALUES (REPEAT('z', 999))"
fi
[[ $LAB_HA_VERSION != 8.4 ]] || q db1 "SET gtid_next = 'AUTOMATIC:tag'; INSERT INTO app.plain VALUES (2); FLUSH BINARY LOGS;
  SET gtid_next = 'AUTOMATIC:other'; INSERT INTO app.plain VALUES (3)"
insert db1 10
wanted=$(gtids db1) expected=$(data db1) name=$(last_log db1)
is_mariadb || uuid=$(q db1 'SELECT @@server_uuid')
wait_until has_gtids db3 "$wanted"
crash db1

call --inspect db1 --log-name "$name"
exits 0 "inspect a dead server"
same "what it finds" "$wanted||1|${uuid:-}|true|" \
  "$(field gtids)|$(field purged)|$(field server_id)|$(field server_uuid)|$(field is_complete)|$(field why)"

both=(--from db1 --wanted "$wanted" --has "$has" --to db2)
long plan --save plan.json "${CALL[@]}" "${both[@]}"
exits 10 "a plan"
same "files after the plan" "" "$(compgen -G 'saved*')"
long run --as-planned plan.json "${CALL[@]}" "${both[@]}"
exits 0 "save and apply, as planned"
same "files" "600 saved.sql 600 saved.sql.binlog" "$(stat -c '%a %n' saved* | xargs)"
judge() {
  same "GTIDs" "$wanted" "$(gtids db2)"
  same "data" "$expected" "$(data db2)"
  same "prepared" open "$(q db2 'XA RECOVER' | cut -f4)"
  same "settings" "1 1048576" "$(q db2 'SELECT @@read_only + 0, @@max_allowed_packet' | xargs)"
  same "source" 10.93.0.11 "$(replica_status db2 '(Master|Source)_Host')"
}
judge
same "comment in a routine" 1 "$(q db2 'SHOW CREATE PROCEDURE app.p' | grep -c kept)"
holds "rows are readable" grep -aq '^###   @1=10' saved.sql
call --to db2
exits 0 "apply again"
judge

q db2 "CHANGE MASTER TO MASTER_HOST = '10.93.0.13'; START SLAVE"
on_replica db3 "XA COMMIT 'open'; INSERT INTO app.t VALUES (11)"
holds "it replicates again, and fetches nothing twice" wait_until has_gtids db2 "$(gtids db3)"
same "data of the replica" "$(data db3)" "$(data db2)"

"$LAB_HA_ON" db1 service mysql start
on_replica db1 "XA COMMIT 'open'"
finish
