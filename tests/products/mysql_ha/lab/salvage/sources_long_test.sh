#!/bin/bash
# Transactions come from running replicas, in the states in which a failover leaves one behind.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/salvage/support.sh"

# brings WHAT ROWS ARGUMENT...: from db3 to db2.
brings() {
  call --from db3 --wanted "$wanted" --has "$(gtids db2)" --to db2 "${@:3}"
  exits 0 "$1"
  same "rows" "$2" "$(rows db2)"
  same "GTIDs" "$wanted" "$(gtids db2)"
}
errant() { on_replica db3 "$(is_mariadb && echo 'SET gtid_domain_id = 9;') INSERT INTO app.t VALUES ($1)"; }
relay_logs() { cat "$LAB_HA_DIR"/db3/var/lib/mysql/relay.0* | cksum; }

begin
insert db1 2
wait_until has_rows db3 1,2
errant 50
q db3 'FLUSH BINARY LOGS'
insert db1 3
wanted=$(gtids db1)
insert db1 4
wait_until has_rows db3 1,2,3,4,50
hold db3 'FLUSH TABLES WITH READ LOCK'
"$LAB_COMMAND" fill db3
brings "a locked and full replica, without its own transaction and the unwanted one" 1,2,3
"$LAB_COMMAND" empty db3
release db3
call --from db3 --wanted "$wanted" --has "$wanted" --to db2
exits 0 "nothing is lacking"
same "saved" "" "$(field saved)"

wanted=$(gtids db1)
site "$LOGIN"
PATH=$OWN_PROGRAMS brings "without ssh" 1,2,3,4
call --from db3 --log relay --wanted "$wanted" --has "$has"
fails "a relay log without ssh" "caught mysql.dump: the relay log of db3 can only be read over ssh"

is_purged() { q db3 "PURGE BINARY LOGS TO '$(last_log db3)'" && [[ $(q db3 'SHOW BINARY LOGS' | wc -l) == 1 ]]; }
wait_until is_purged
rm saved.sql*
for service in "" ", service = 'mysql'"; do
  site "$LOGIN$service"
  call --from db3 --wanted "$wanted" --has "$has"
  fails "purged$service" "caught mysql.dump: db3 has purged the binary logs with"
  same "files" "" "$(compgen -G 'saved*')"
done

begin 'CREATE TABLE app.big (id INT PRIMARY KEY, b BLOB)'
q db3 'STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 3600; SET GLOBAL max_relay_log_size = 4096; START SLAVE'
q db1 "BEGIN; $(for i in 1 2 3 4 5; do echo "INSERT INTO app.big VALUES ($i, REPEAT('x', 3000));"; done) COMMIT"
wait_until has_received db3 db1
q db3 'STOP SLAVE IO_THREAD; START SLAVE IO_THREAD'
q db1 'INSERT INTO app.t VALUES (2); FLUSH BINARY LOGS; CREATE TABLE app.late (n INT); INSERT INTO app.t VALUES (3)'
wait_until has_received db3 db1
q db3 'STOP SLAVE IO_THREAD'
wanted=$(gtids db1) before=$(relay_logs)
brings "the relay log of a delayed replica" 1,2,3 --log relay
same "data" "$(data db1)" "$(data db2)"
same "relay log" "$before" "$(relay_logs)"

many() { for i in $(seq "$1" "$2"); do echo "INSERT INTO app.t VALUES ($i);"; done; }
begin "$(many 2 400)"
q db1 "$(many 401 800)"
wanted=$(gtids db1)
q db1 "$(many 801 1200)"
all=$(gtids db1) file=$LAB_HA_DIR/db1/var/lib/mysql/$(last_log db1)
wait_until has_gtids db3 "$all"
call --inspect db1
same "a log that is large enough for Perl" "$all true" "$(field gtids) $(field is_complete)"
call --from db3 --wanted "$wanted" --has "$has" --to db2
exits 0 "its middle"
same "GTIDs and rows" "$wanted 800" "$(gtids db2) $(q db2 'SELECT COUNT(*) FROM app.t')"
crash db1
cp "$file" whole
printf damage | dd of="$file" bs=1 seek=100000 conv=notrunc status=none
call --inspect db1
mentions "on db1 is damaged at byte"
cat whole >"$file"
"$LAB_HA_ON" db1 mv /usr/bin/perl /usr/bin/perl.away
call --inspect db1
"$LAB_HA_ON" db1 mv /usr/bin/perl.away /usr/bin/perl
same "without Perl" "$all true" "$(field gtids) $(field is_complete)"

begin
insert db1 2
wait_until has_rows db3 1,2
q db3 'STOP SLAVE; RESET SLAVE; CHANGE MASTER TO MASTER_DELAY = 3600; START SLAVE'
insert db1 3
wait_until has_received db3 db1
call --from db3 --log relay --wanted "$(gtids db1)" --has "$has"
fails "a relay log that begins too late" "lacks"

if is_mariadb; then
  begin
  for host in db1 db2 db3; do q "$host" 'SET GLOBAL gtid_strict_mode = OFF'; done
  q db1 'SET gtid_seq_no = 100; INSERT INTO app.t VALUES (2); SET server_id = 8, gtid_seq_no = 20;
    INSERT INTO app.t VALUES (3); SET gtid_domain_id = 4; INSERT INTO app.t VALUES (4)'
  wanted=$(gtids db1)
  wait_until has_gtids db3 "$wanted"
  brings "GTIDs out of order" 1,2,3,4
  same "position" "$(q db3 'SELECT @@gtid_slave_pos')" "$(q db2 'SELECT @@gtid_slave_pos')"

  begin 'CREATE TABLE app.plain (n INT) ENGINE = MyISAM'
  q db1 'SET binlog_format = STATEMENT; BEGIN; INSERT INTO app.t VALUES (2); INSERT INTO app.plain VALUES (1); COMMIT;
    DELETE FROM app.t WHERE id = 77'
  call --from db1 --wanted "$(gtids db1)" --has "$has" --to db2
  exits 0 "statements on two engines, and one that changes nothing"
  same "GTIDs and data" "$(gtids db1) $(data db1)" "$(gtids db2) $(data db2)"

  insert db1 3
  wanted=$(gtids db1)
  q db1 'CREATE TABLE app.c AS SELECT * FROM app.t; INSERT INTO app.t VALUES (4)'
  call --from db1 --wanted "$(gtids db1)" --has "$has" --to db2
  fails "CREATE TABLE ... SELECT" "MariaDB cannot replay a CREATE TABLE ... SELECT under one GTID"
  same "GTIDs" "$wanted" "$(gtids db2)"
fi
finish
