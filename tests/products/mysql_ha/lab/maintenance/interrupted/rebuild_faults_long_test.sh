#!/usr/bin/env bash
# mysql_ha.rebuild with kills, full disks and a dead target.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/rebuild.sh"
DB3=$LAB_HA_DIR/db3
REBUILD=(mysql_ha.rebuild --target db3)

for step in "old data/drop" "new data/restore"; do
  diverge
  killed_in "$step" run --yes "${REBUILD[@]}" --method dump
  long resume last --yes
  exits 0 "a resume of a dump, after a kill in $step"
  is_rebuilt "$step"
done
[[ $METHOD != dump ]] || { finish; exit; }

# Old binary logs outside of the data directory must not give the copy their GTIDs.
on db3 sh -c 'service mysql stop && install -d -o mysql /var/log/binary && rm /var/lib/mysql/bin.*'
printf '[mysqld]\nlog_bin = /var/log/binary/bin\n' >"$DB3/etc/mysql/conf.d/test.cnf"
for step in copy swap start; do
  diverge
  sql db3 "SET GLOBAL read_only = OFF; CREATE DATABASE errant; SET GLOBAL read_only = ON"
  logs=$(sql db3 'SHOW BINARY LOGS' | head -n 1 | cut -f 1)
  killed_in $step run --yes "${REBUILD[@]}"
  long resume last --rollback --yes
  exits 0 "a rollback after a kill in $step"
  holds "the old data is back" has_old_data
  holds "the old log is back" grep -q errant "$DB3/var/log/binary/$logs"
  killed_in $step run --yes "${REBUILD[@]}"
  long resume last --yes
  exits 0 "a resume after a kill in $step"
  is_rebuilt "$step"
  holds "the old log is kept" grep -q errant "$DB3/var/log/binary/bin.old-1/$logs"
  rm -rf "$DB3"/var/lib/mysql.rebuild-1 "$DB3"/var/log/binary/bin.old-1
done

diverge
run run mysql_ha.switchover --to db2
exits 0 "a second primary in the history"
start_client
long run --yes "${REBUILD[@]}"
exits 0 "a rebuild while a client writes"
stop_client db2
run run mysql_ha.switchover --to db3
exits 0 "the rebuilt server as the primary"
is_healthy "after the switchover" db3

diverge
run plan --yes --save plan.json "${REBUILD[@]}"
long run --yes --as-planned plan.json "${REBUILD[@]}"
exits 0 "a saved plan"

diverge
rm -rf "$DB3"/var/lib/mysql.rebuild-*
fallocate -l 400M "$DB3/var/lib/mysql/stray/big"
fallocate -l "$(($(df -Pk "$DB3" | awk 'NR == 2 { print $4 }') - 20000))K" "$DB3/filler"
mv "$DB3/var/lib/mysql/stray/big" "$DB3/big"
run run --yes "${REBUILD[@]}"
exits 5 "no room even without the old data"
rm "$DB3/big"
locally db3 "CREATE TABLE stray.big (text LONGBLOB) ENGINE = MyISAM"
fallocate -l 400M "$DB3/var/lib/mysql/stray/big.MYD"
run run --yes "${REBUILD[@]}"
mentions 'the question "the old data" needs an answer'
holds "--yes deletes nothing" has_old_data
echo '{ "the old data": "delete it" }' >answers.json
long resume last --yes --answers answers.json
exits 0 "room only without the old data"
is_rebuilt "after the deletion"
rm -rf "$DB3/filler" "$DB3"/var/lib/mysql.rebuild-*

diverge
on db3 sh -c 'service mysql stop && rm -r /var/lib/mysql/*'
run run --yes "${REBUILD[@]}" --data-directory /var/lib
exits 5 "a directory that is no data directory"
long run --yes "${REBUILD[@]}" --data-directory /var/lib/mysql
if is_mariadb; then
  exits 0 "a server whose data is lost"
  is_rebuilt "after the loss"
else
  exits 5 "a server that does not run"
fi
finish
