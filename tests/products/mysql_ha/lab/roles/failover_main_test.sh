#!/usr/bin/env bash
# mysql_ha.failover and mysql_ha.rejoin.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

fresh
q db1 'CREATE DEFINER = app EVENT app.purge_old ON SCHEDULE EVERY 1 DAY DO DO 1'
refuses "a primary that works" "db2 still hears the primary db1" failover --old db1 --accept-loss

# db2 has applied more. db3 has received more, and both of its threads are stopped.
q db3 'STOP SLAVE SQL_THREAD'
insert db1 2
wait_until has_rows db2 1,2
q db2 'STOP SLAVE IO_THREAD'
insert db1 3
wait_until has_received db3 db1
q db3 'STOP SLAVE IO_THREAD'
refuses "a primary that answers" "the primary db1 answers" failover
crash db1
ha status --json
exits 2 "status"
mentions '"command":"opshost run mysql_ha.failover"'
refuses "a missing replica" "\`opshost run mysql_ha.failover --allow-async --servers db1,db3\`" failover --servers db1,db3
site "$LOGIN"
refuses "neither ssh nor lossless semi-sync, with --yes" "\`opshost run mysql_ha.failover --accept-loss\`" failover --yes
site "$LOGIN, lossless = true"
q db2 'SET GLOBAL rpl_semi_sync_master_timeout = 10000'
refuses "a fallback to asynchronous" "on db2, semi-sync falls back after 10 s" failover
q db2 'SET GLOBAL rpl_semi_sync_master_timeout = 4294967295'
ha failover --yes
exits 3 "--yes does not confirm the fence"
same "writable" "" "$(writers)"

site "$LOGIN, lossless = true, service = 'mysql'"
ha failover
exits 0 "a failover"
mentions "No acknowledged write is lost"
serves db3 1,2,3 db2
"$LAB_COMMAND" kill db1
"$LAB_COMMAND" start db1
holds "the fence survives a reboot" is_down db1

ha rejoin --target db1
exits 0 "the old primary rejoins"
serves db3 1,2,3 db1 db2
same "its event" ENABLED "$(q db3 'SELECT STATUS FROM information_schema.EVENTS')"
refuses "the primary as target" "db3 is the primary" rejoin --target db3

# The primary still runs, with a transaction that no replica has. Both replicas have errant ones.
ASYNC=yes fresh
site "$LOGIN, service = 'mysql'"
q db2 'STOP SLAVE IO_THREAD'
q db3 'STOP SLAVE IO_THREAD'
insert db1 4711
on_replica db3 'INSERT INTO app.t VALUES (3)'
on_replica db2 'INSERT INTO app.t VALUES (2), (4711)'
refuses "replicas that have diverged" "\`opshost run mysql_ha.failover --old db1 --to db2 --accept-loss\`" \
  failover --old db1 --accept-loss
ha failover --old db1 --to db2 --accept-loss --servers db1,db2
exits 0 "a primary that runs is killed, and its last transaction cannot be applied"
mentions "The binary log of db1 did not help"
mentions "may be lost"
same "writable" db2 "$(writers)"
ha rejoin --target db1 --save-to saved --servers db1,db2
exits 2 "extra transactions"
mentions "\`opshost run mysql_ha.rebuild --target db1 --servers db1,db2\`"
same "the saved rows" '@1=4711' "$(grep -ho '@1=[0-9]*' saved/db1-extra-*.sql)"
same "writable" db2 "$(writers)"
same "its source" "" "$(replica_status db1 '(Master|Source)_Host')"
finish
