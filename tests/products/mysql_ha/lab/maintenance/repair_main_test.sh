#!/usr/bin/env bash
# mysql_ha.repair on real servers.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
has_stopped() { has_field "$1" Slave_SQL_Running No; }

new_data
run run mysql_ha.repair
exits 0 "healthy servers"
sql db2 'STOP SLAVE'
sql db3 "STOP SLAVE; CHANGE MASTER TO MASTER_PASSWORD = 'expired'"
run plan mysql_ha.repair
exits 10 "a plan"
holds "it starts nothing" has_stopped db2
sql db3 'START SLAVE'
wait_until has_field db3 Last_IO_Errno 1045
echo '{ "start db2": "leave it" }' >answers.json
run run --answers answers.json mysql_ha.repair
exits 2 "a wrong password, and an applier that has to stay stopped"
holds "it stays stopped" has_stopped db2
run run --yes mysql_ha.repair
exits 3 "no default starts an applier that somebody has stopped"
holds "it is still stopped" has_stopped db2
run resume last --answer "start db2=start it"
exits 0 "a stopped replica"
is_healthy "after the start" db1

sql db2 'STOP SLAVE SQL_THREAD'
sql db1 "INSERT INTO app.item (text) VALUES ('undamaged')"
wait_until grep -qs undamaged "$LAB_HA_DIR"/db2/var/lib/mysql/relay.0*
relay=$(grep -l undamaged "$LAB_HA_DIR"/db2/var/lib/mysql/relay.0*)
printf damage | dd of="$relay" bs=1 seek="$(grep -abo undamaged "$relay" | tail -n 1 | cut -d: -f1)" conv=notrunc status=none
sql db2 'START SLAVE SQL_THREAD'
wait_until has_stopped db2
run run mysql_ha.repair
exits 0 "a damaged relay log"
is_healthy "after fetching it again" db1

new_data
sql db1 'CREATE TABLE app.tag (id INT PRIMARY KEY, text CHAR(9))'
wait_until sql db3 'SELECT 1 FROM app.tag' 2>/dev/null
locally db3 "INSERT INTO app.item VALUES (7, 'shown'); INSERT INTO app.tag VALUES (1, 'not shown')"
sql db1 "BEGIN; INSERT INTO app.item VALUES (7, 'new'); INSERT INTO app.tag VALUES (1, 'new'); COMMIT"
wait_until has_stopped db3
settings 'repair = { most_saved = "1KiB" }'
run run mysql_ha.repair
exits 2 "tables that are too large for a copy"
mentions "too much for a copy"
settings ""
run run --yes mysql_ha.repair
mentions "db3 has: text = shown"
same "the runs that lock a server while the question is open" 0 \
  "$("$OPSHOST" eval 'print(#require("ops.procedure").unfinished { "db3" })')"
same "--yes overwrites nothing" shown "$(sql db3 'SELECT text FROM app.item WHERE id = 7')"
echo '{ "repair db3/replication of db3, 1/the refused row": "replace" }' >answers.json
killed_in "repair db3/replication of db3, 1/copies/save app.tag in db3" run --answers answers.json mysql_ha.repair
run resume last --answers answers.json
exits 0 "a duplicate key, after a kill"
same "the saved rows" $'shown\tnot shown' \
  "$(sql db3 'USE opshost_saved; SELECT a.text, b.text FROM 1_app_item a, 1_app_tag b WHERE a.id = 7')"
same "the mode" STRICT "$(sql db3 'SELECT @@slave_exec_mode')"
is_mariadb || same "super_read_only" 1 "$(sql db3 'SELECT @@super_read_only')"
is_healthy "after the repair" db1

locally db3 'DELETE FROM app.item WHERE id = 1'
sql db1 "UPDATE app.item SET text = 'c' WHERE id = 1"
wait_until has_stopped db3
run run mysql_ha.repair
exits 2 "a missing row"
mentions "It lacks a row that the primary has changed, so its data differs. Skipping the transaction would hide that; run \`opshost run mysql_ha.rebuild --target db3\`"
holds "nothing is skipped" has_stopped db3

new_data
on db1 service mysql restart
on db3 service mysql stop
echo "return { settings = { mysql_ha = { lossless = true } } }" >site.lua
run run --yes mysql_ha.repair
exits 5 "a server that may be the primary does not answer"
mentions "\`opshost run mysql_ha.repair --accept-loss\`"
same "the writable servers" "" "$(writers 2>/dev/null | sed 's/db3//')"
settings ""
run run --yes mysql_ha.repair
exits 2 "its binary log shows that it has nothing more"
mentions "db3 is down"
on db3 service mysql start
holds "semi-sync is on again" grep -q ON <(sql db1 "SHOW STATUS WHERE Variable_name REGEXP 'semi_sync_(master|source)_status'")
is_healthy "after the reopening" db1

sql db1 'SET GLOBAL read_only = ON'
sql db2 "SET GLOBAL read_only = OFF; INSERT INTO app.item (text) VALUES ('only here')"
run run --yes mysql_ha.repair
exits 5 "the primary lacks a write that a writable server has acknowledged"
same "the writable servers" db2 "$(writers)"
sql db1 'SET GLOBAL read_only = OFF'
sql db2 'SET GLOBAL read_only = OFF'
run run --yes mysql_ha.repair
exits 5 "two writable servers"
finish
