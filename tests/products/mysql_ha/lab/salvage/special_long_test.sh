#!/bin/bash
# Half a transaction in a relay log, and logs that cannot be read or replayed.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/salvage/support.sh"

# The I/O threads fail at the large row, after they have stored the small one.
begin 'CREATE TABLE app.big (b LONGBLOB)'
for host in db2 db3; do
  q "$host" "STOP SLAVE; SET GLOBAL slave_max_allowed_packet = 16384; $([[ $host == db2 ]] || echo 'CHANGE MASTER TO MASTER_DELAY = 3600;')
    START SLAVE"
done
q db1 "BEGIN; INSERT INTO app.t VALUES (2); INSERT INTO app.big VALUES (REPEAT('x', 3000000)); COMMIT"
wanted=$(gtids db1)
is_stopped() { [[ $(replica_status "$1" '(Slave|Replica)_IO_Running') == No ]]; }
wait_until is_stopped db2
wait_until is_stopped db3
call --from db3 --log relay --wanted "$wanted" --has "$has"
exits 0 "half a transaction"
same "saved" "" "$(field saved)"
q db3 'SET GLOBAL slave_max_allowed_packet = 1073741824; START SLAVE IO_THREAD'
wait_until has_received db3 db1
call --from db3 --log relay --wanted "$wanted" --has "$has" --to db2 --seconds 40
exits 0 "it is fetched again, and the candidate has its first half"
same "GTIDs and data" "$wanted $(data db1)" "$(gtids db2) $(data db2)"

echo 5 >five
q db1 "SET GLOBAL local_infile = ON"
q db1 "SET binlog_format = STATEMENT; LOAD DATA LOCAL INFILE 'five' INTO TABLE app.t" --local-infile
call --from db1 --wanted "$(gtids db1)" --has "$wanted"
fails "LOAD DATA" "has LOAD DATA as a statement"

etc=$LAB_HA_DIR/db1/etc/mysql
# The lab's other servers do not start with these plugins.
if [[ $LAB_HA_VERSION == 10.11 ]]; then
  echo "1;$(printf '%064d' 7)" >"$etc/keys"
  options=(plugin_load_add=file_key_management file_key_management_filename=/etc/mysql/keys encrypt_binlog)
elif [[ $LAB_HA_VERSION == 8.0 ]]; then
  options=(early_plugin_load=keyring_file.so keyring_file_data=/var/lib/mysql/keyring binlog_encryption=ON)
fi
if [[ -v options ]]; then
  printf '%s\n' '[mysqld]' "${options[@]}" >"$etc/conf.d/salvage.cnf"
  "$LAB_HA_ON" db1 service mysql restart
  begin
  insert db1 2
  wanted=$(gtids db1)
  PATH=$OWN_PROGRAMS call --from db1 --wanted "$wanted" --has "$has" --to db2
  exits 0 "the encrypted log of a running server"
  same "rows" 1,2 "$(rows db2)"
  "$LAB_HA_ON" db1 service mysql stop
  call --inspect db1
  same "that of a stopped one" " false" "$(field gtids) $(field is_complete)"
  mentions "is encrypted, and only a running server can read it"
  call --from db1 --wanted "$wanted" --has "$has"
  fails "it is not saved" "is encrypted, and only a running server can read it"
  "$LAB_COMMAND" mend
fi
finish
