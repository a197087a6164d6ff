#!/usr/bin/env bash
# A rebuild by dump that fails never leaves a server that claims transactions without their rows.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/rebuild.sh"
REBUILD=(run --yes mysql_ha.rebuild --target db3 --method dump)
gtids() { sql db3 "SELECT $(is_mariadb && echo 'CONCAT(@@gtid_binlog_state, @@gtid_slave_pos)' || echo @@gtid_executed)"; }

diverge
sql db1 "CREATE TABLE app.big (text LONGTEXT); INSERT INTO app.big VALUES (REPEAT(CHAR(39), 200000))"
has_long_row() { [[ $(sql "$1" 'SELECT COUNT(*) FROM app.big' 2>&1) == 1 ]]; }
wait_until has_long_row db2
wait_until has_long_row db3
sql db3 'STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 1; START SLAVE'
packet=$(sql db3 'SELECT @@GLOBAL.max_allowed_packet')
sql db3 'SET GLOBAL max_allowed_packet = 262144'
settings "times = { statement = '3s' }"
long "${REBUILD[@]}"
exits 2 "a dump that the target would refuse"
mentions "max_allowed_packet is 262144"
holds "the data is untouched" has_old_data
holds "it still replicates" has_field db3 Slave_IO_Running Yes
same "the marker" "" "$(marker db3)"

sql db3 "SET GLOBAL max_allowed_packet = $packet"
sql db3 "BEGIN; SELECT 1 FROM app.item; SELECT SLEEP(600) AS held" &>/dev/null &
holder() { sql db3 "SELECT id FROM information_schema.processlist WHERE info = 'SELECT SLEEP(600) AS held'" | grep .; }
wait_until holder >/dev/null
long resume last --yes
exits 2 "a drop that waits for a lock"
same "the marker" opshost_rebuilding "$(marker db3)"
same "the GTIDs" "" "$(gtids)"
sql db3 "KILL $(holder)"
wait $! || true

run abandon last --reason "a new rebuild"
settings ""
long "${REBUILD[@]}"
exits 0 "a second rebuild"
is_rebuilt "after the second rebuild"
same "the delay" 1 "$(replica_field db3 SQL_Delay)"
holds "the old data is kept" zgrep -q "only on db3" db3-1-old.sql.gz
same "the dumps of old data" 1 "$(compgen -G '*-old.sql.gz' | wc -l)"
finish
