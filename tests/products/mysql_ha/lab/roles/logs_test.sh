#!/usr/bin/env bash
# mysql_ha.failover takes the old primary's transactions from the logs that have them, and no others.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

# Asynchronous, and only the dead primary has the last rows. The more advanced replica has a wrong DELETE.
ASYNC=yes fresh
site "$LOGIN, service = 'mysql'"
q db2 'STOP SLAVE IO_THREAD'
insert db1 2
wait_until has_rows db3 1,2
q db3 'STOP SLAVE IO_THREAD'
on_replica db3 'DELETE FROM app.t'
insert db1 3
crash db1
refuses "the errant replica" "db3 has the errant transactions" failover --to db3
mentions "db2 is the better choice: \`opshost run mysql_ha.failover --to db2\`"
long plan --save plan.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.failover --save-to saved
exits 10 "a plan"
long run --as-planned plan.json --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.failover --save-to saved
# In strict mode, MariaDB's errant replica cannot apply the next transaction, which the failover reports.
exits "$(is_mariadb && echo 2 || echo 0)" "a failover without --accept-loss, as planned"
mentions "No acknowledged write is lost"
same "writable" db2 "$(writers)"
same "its rows" 1,2,3 "$(rows db2)"
holds "they were saved" test -s saved/db1-binary-log-*.sql
ha rejoin --target db1
exits 0 "the old primary has nothing extra"
insert db2 4
holds "it replicates" wait_until has_rows db1 1,2,3,4

# The primary's host is off. Only a delayed replica has the last row, in its relay log. The other has purged its logs.
fresh
site "$LOGIN, lossless = true, service = 'mysql'" '["mysql_ha.fence"] = function() end'
delay db3 3600
insert db1 2
wait_until has_rows db2 1,2
purge db2
q db2 'STOP SLAVE IO_THREAD'
insert db1 3
"$LAB_COMMAND" kill db1
wait_until is_deaf db3
refuses "no replica can follow" "it first has to apply its relay log, which db2 cannot send again" failover
follows "the primary db1 is down"
exits 0 "a failover with a row from a relay log"
mentions "Semi-sync covers the acknowledged writes, unless"
mentions "db3 is left behind"
same "writable" db2 "$(writers)"
same "its rows" 1,2,3 "$(rows db2)"
insert db2 4
same "the source of the delayed replica" "$LAB_HA_DB1" "$(replica_status db3 '(Master|Source)_Host')"
same "its rows" 1 "$(rows db3)"
finish
