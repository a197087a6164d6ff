#!/usr/bin/env bash
# The refusals, answers and rollback of mysql_ha.prepare on MariaDB, and what it does on request.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/adopt/operator.sh"

servers db1 db2 db3
options db1 log_bin=bin binlog_format=ROW
# Without a last !includedir, opshost has to include its file itself.
printf '[mysqld]\nskip-read-only\n' >>"$LAB_HA_DIR/db3/etc/mysql/my.cnf"
start
replication_account db1
each unlogged 'GRANT ALL ON *.* TO app'
for host in db2 db3; do attach $host db1 "$(by_position db1)"; done
first_row
discover
start_client
export MYSQL_OPSHOST_PASSWORD="it's-for-opshost"
ACCOUNT=(--account 'opshost@10.93.0.%')
before=$(each picture)

MYSQL_REPLICATION_PASSWORD=not-this refused "a wrong password" "the replication account of the settings does not work"
refused "an account without a host" "write it as USER@HOST" --account opshost
q db3 'STOP SLAVE'
refused "a stopped replica" "the applier of db3 is stopped. Correct that by hand"
"$LAB_HA_ON" db3 service mysql stop
refused "a replica that is down" "db3 cannot be queried"
"$LAB_HA_ON" db3 service mysql start
catches_up db3
long run mysql_ha.prepare --yes
exits 3 "--yes does not answer"
mentions "These accounts can write in spite of read_only: app@%"

setting "lossless = true"
long plan --page --save plan.json --answers answers.json mysql_ha.prepare "${ACCOUNT[@]}"
exits 10 "the plan"
mentions "the primary db1 has to restart for log_slave_updates"
same "the servers until now" "$before" "$(each picture)"
long run --as-planned plan.json
exits 2 "the run keeps to its plan"
mentions "which takes a second run"
same "starts of the primary" 1 "$(starts_of db1)"
same "records with a password" "" "$(grep -rlF -e "$MYSQL_REPLICATION_PASSWORD" -e for-opshost "$OPSHOST_STATE" plan.json || true)"

long resume last --rollback --yes
exits 0 "a rollback"
same "the servers" "$before" "$(each picture)"
holds "the application writes" can_write

prepare "${ACCOUNT[@]}"
exits 2 "the first run again"
setting "administrators = { 'admin', 'opshost' }"
sed -i 's/"switch over"/"restart in place"/' answers.json
prepare
exits 0 "the second run, which restarts the primary in place"
same "the primary" db1 "$(writers)"
holds "the application writes" can_write
same "the options" "$(documented 'MariaDB options')" "$(cat "$LAB_HA_DIR/db3/etc/mysql/my-opshost.cnf")"
long plan mysql_ha.prepare
exits 0 "nothing is left to change"
works_with_least_privileges
stop_client db1 db2 db3
finish
