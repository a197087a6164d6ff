#!/bin/bash
# What the binary log of a dead server proves, also if it is cut or damaged, and after a reboot.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/salvage/support.sh"

# finds WHAT GTIDS COMPLETE [WHY [ARGUMENT...]]
finds() {
  call --inspect db1 "${@:5}"
  exits 0 "$1"
  same "GTIDs and completeness" "$2 $3" "$(field gtids) $(field is_complete)"
  [[ -z ${4:-} ]] || mentions "$4"
}
OPTIONS=$LAB_HA_DIR/db1/etc/mysql/conf.d/salvage.cnf
trap 'rm -f "$OPTIONS"' EXIT

begin 'CREATE TABLE app.plain (n INT) ENGINE = MyISAM; FLUSH BINARY LOGS'
name=$(last_log db1) ends=() states=()
file=$LAB_HA_DIR/db1/var/lib/mysql/$name
for statement in 'INSERT INTO app.t VALUES (2)' 'CREATE TABLE app.c AS SELECT * FROM app.t' 'CREATE TABLE app.d (n INT)' \
  'INSERT INTO app.plain VALUES (1)' "XA START 'a'; INSERT INTO app.t VALUES (3); XA END 'a'; XA PREPARE 'a'" "XA COMMIT 'a'" \
  'SET binlog_format = STATEMENT; BEGIN; INSERT INTO app.t VALUES (4); SAVEPOINT s; INSERT INTO app.t VALUES (5); COMMIT' \
  'BEGIN; INSERT INTO app.t VALUES (6); INSERT INTO app.t VALUES (7); COMMIT'; do
  [[ $LAB_HA_VERSION == 8.* ]] || statement=${statement/AS SELECT \* FROM/LIKE}
  q db1 "$statement"
  states+=("$(gtids db1)")
  ends+=("$(q db1 "SHOW BINLOG EVENTS IN '$name'" | awk -F '\t' '$3 != "Binlog_checkpoint" { end = $5 } END { print end }')")
done
run run --jit "$HERE/cuts.lua" "$file" "${ends[*]}"
exits 0 "a log that is cut or damaged at every offset"
prints "8 transactions"

crash db1
cp "$file" whole
truncate --size=$((ends[7] - 5)) "$file"
finds "a torn transaction" "${states[6]}" true
call --from db1 --wanted "${states[7]}" --has "$has" --to db2
exits 0 "it is not applied"
same "rows" 1,2,3,4,5 "$(rows db2)"
printf damage | dd of="$file" bs=1 seek=$((ends[2] + 25)) conv=notrunc status=none
finds "damage" "${states[2]}" false "$name on db1 is damaged at byte ${ends[2]}"
call --from db1 --wanted "${states[7]}" --has "$has"
fails "it is not saved" "$name on db1 is damaged"
cat whole >"$file"
finds "a replica has read a later file" "${states[7]}" false "but the binary log of db1 ends with $name" --log-name bin.000099

printf '[mysqld]\nsync-binlog = 0\n' >"$OPTIONS"
finds "no reboot" "${states[7]}" true
chmod a-x "$LAB_HA_DIR/db1/etc/init.d/mysql"
"$LAB_COMMAND" kill db1
finds "a host that is down" "" false "the binary log of db1 cannot be read" --seconds 1
"$LAB_COMMAND" start db1
finds "a reboot" "${states[7]}" false "has rebooted since $name was begun, and with sync_binlog = 0"
chmod a+x "$LAB_HA_DIR/db1/etc/init.d/mysql"
"$LAB_HA_ON" db1 service mysql start
finds "a start after the reboot" "${states[7]}" false "has rebooted since $name was begun" --log-name "$(last_log db1)"
rm "$OPTIONS"
finds "a reboot with sync_binlog = 1" "${states[7]}" true
finish
