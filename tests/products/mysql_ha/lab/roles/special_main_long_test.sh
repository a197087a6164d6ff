#!/usr/bin/env bash
# The cases of mysql_ha that need restarts and timeouts.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

fresh
ha doctor
exits 0 "the doctor"
printf '[mysqld]\nread_only = OFF\nloose_super_read_only = OFF\n' >"$LAB_HA_DIR/db2/etc/mysql/conf.d/writable.cnf"
ha doctor
exits 2 "a server that would start writable"
mentions "boot on db2 differs"
crash db2
refuses "is not started" "its options lack read_only" rejoin --target db2
rm "$LAB_HA_DIR/db2/etc/mysql/conf.d/writable.cnf"

crash db1
wait_until is_deaf db3
site "$LOGIN, lossless = true"
refuses "a dead replica may have the only copy" "db2 does not answer" failover
"$LAB_HA_ON" db2 service mysql start
refuses "and so may a restarted one" "db2 has restarted" failover
crash db2
site "$LOGIN, lossless = true, service = 'mysql'"
ha failover --allow-async
exits 0 "one server is left"
insert db3 2
ha rejoin --target db2
exits 0 "a rejoin switches semi-sync on again"
serves db3 1,2 db2

fresh
if is_mariadb; then
  q db3 "CHANGE MASTER 'other' TO MASTER_HOST = '$LAB_HA_DB2'"
  refuses "a second source" "multi-source" switchover
  q db3 "RESET SLAVE 'other' ALL"
elif [[ $LAB_HA_VERSION != 5.7 ]]; then
  q db3 "CHANGE MASTER TO MASTER_HOST = '$LAB_HA_DB2' FOR CHANNEL 'other'"
  refuses "a second source" "multi-source" switchover
  q db3 "RESET SLAVE ALL FOR CHANNEL 'other'; SET PERSIST_ONLY read_only = OFF"
  refuses "a persisted read_only = OFF" "RESET PERSIST read_only" switchover
fi

fresh
# shellcheck disable=SC2016 # expanded on the host
"$LAB_HA_ON" db1 sh -c 'kill -STOP "$(cat /run/mysqld/child)"'
wait_until is_deaf db2
wait_until is_deaf db3
ha failover
exits 0 "a frozen primary"
holds "cannot thaw" is_down db1
serves db2 1 db3

# The operator leaves the question open, and the primary comes back.
fresh
site "$LOGIN, lossless = true"
crash db1
wait_until is_deaf db2
wait_until is_deaf db3
ha failover
exits 3 "the question of the fence"
"$LAB_HA_ON" db1 service mysql start
wait_until has_received db2 db1
echo '{"fence": "fenced"}' >answers.json
long resume last --answers answers.json
exits 5 "a resume reads the roles again"
mentions "hears the primary db1"
same "changes" 0 "$(changes)"
finish
