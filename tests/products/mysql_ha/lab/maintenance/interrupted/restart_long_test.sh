#!/usr/bin/env bash
# mysql_ha.restart on real servers.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
starts_of() { grep -c 'mysqld: ready for connections\|mariadbd: ready for connections' "$LAB_HA_DIR/$1/var/log/mysql/error.log"; }
starts() { echo "$(starts_of db1) $(starts_of db2) $(starts_of db3)"; }

new_data
same "starts at first" "1 1 1" "$(starts)"
sql db2 'STOP SLAVE'
run run --yes mysql_ha.restart
exits 5 "a stopped replica"
mentions "opshost run mysql_ha.repair"
sql db2 'START SLAVE'
wait_until has_field db2 Seconds_Behind_Master 0
printf '[mysqld]\nread_only = OFF\nloose_super_read_only = OFF\n' >"$LAB_HA_DIR/db3/etc/mysql/conf.d/test.cnf"
run run --yes mysql_ha.restart
exits 5 "a server that would start writable"
printf '[mysqld]\nskip_slave_start\n' >"$LAB_HA_DIR/db3/etc/mysql/conf.d/test.cnf"
run plan --yes mysql_ha.restart
exits 10 "a plan"
mentions "db1/stop"
same "starts until now" "1 1 1" "$(starts)"

killed_in db3/start run --yes mysql_ha.restart --to db3
long resume last --yes
exits 0 "a resume"
same "each server has restarted once" "2 2 2" "$(starts)"
is_healthy "after the restart" db3
finish
