#!/usr/bin/env bash
# mysql_ha.rebuild on real servers, with the product's own method and with a dump.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/rebuild.sh"

diverge
run run --yes mysql_ha.rebuild --target db1
exits 5 "the primary"
sql db2 'STOP SLAVE'
run run --yes mysql_ha.rebuild --target db3
exits 5 "the last acknowledging replica"
mentions "commits on db1 need 1 semi-synchronous replicas, and 0 would remain"
run run --yes mysql_ha.rebuild --target db3 --from db2 --allow-stall
exits 5 "a stopped donor"
sql db2 'START SLAVE'
wait_until has_field db2 Seconds_Behind_Master 0
run plan --yes mysql_ha.rebuild --target db3
exits 10 "a plan"
holds "it changes nothing" has_old_data

if [[ $METHOD != dump ]]; then
  long run --yes mysql_ha.rebuild --target db3
  exits 0 "a rebuild"
  mentions "db3 is seeded from db2 by $METHOD"
  is_rebuilt "after $METHOD"
  holds "the old data is kept" test -d "$LAB_HA_DIR/db3/var/lib/mysql.rebuild-1/old/stray"
  long resume last --rollback --yes
  exits 0 "its rollback"
  holds "the old data is back" has_old_data
  same "what is left" mysql "$(cd "$LAB_HA_DIR/db3/var/lib" && echo mysql*)"
fi

sql db1 "CREATE EVENT app.sweep ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM app.item"
sql db3 'STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 1'
long run --yes mysql_ha.rebuild --target db3 --from db1
exits 0 "a donor with an enabled event"
is_rebuilt "after a dump"
same "the event is disabled" 1 "$(sql db3 "SELECT status LIKE '%SIDE_DISABLED' FROM information_schema.events")"
same "the delay" 1 "$(replica_field db3 SQL_Delay)"
holds "the old data is kept" zgrep -q "only on db3" db3-*-old.sql.gz
same "the dumps" 1 "$(compgen -G '*.gz' | wc -l)"
run resume last --rollback --yes
mentions procedure.no_return
finish
