#!/usr/bin/env bash
# mysql_ha.upgrade from MySQL 8.0 to 8.4, by an archive of conda-forge's build, while a client writes.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
tar -C "$(readlink "$LAB_DIR/artefacts/conda-mysql84")" -cf mysql.tar usr/{bin/mysqld,lib,share/mysql}
UPGRADE=(mysql_ha.upgrade --version 8.4.2 --archive mysql.tar --to db2)

new_data
run run --yes mysql_ha.upgrade --version 9.1.0 --archive mysql.tar
exits 5 "a version that skips 8.4"
run run --yes mysql_ha.upgrade --version 8.0.20 --archive mysql.tar
exits 5 "a downgrade"
run run --yes "${UPGRADE[@]}" --only db1
exits 5 "the primary alone"
sql db1 "CREATE USER legacy IDENTIFIED WITH mysql_native_password BY 'old'"
run run --yes "${UPGRADE[@]}"
exits 5 "an account that 8.4 would lock out"
mentions "these accounts use mysql_native_password, which 8.4 disables: legacy@%"

options 'loose_mysql_native_password = ON' 'expire_logs_days = 3'
long plan --yes "${UPGRADE[@]}"
exits 10 "a plan"
mentions "db2/first start (point of no return)"
long run --yes "${UPGRADE[@]}"
exits 5 "an option that 8.4 has removed"
mentions "unknown variable 'expire_logs_days=3'"
long resume last --rollback --yes
exits 0 "a rollback before the first start"
same "the versions" "8.0.33 8.0.33 8.0.33" "$(versions)"
is_healthy "after the rollback" db1

options 'loose_mysql_native_password = ON'
sql db1 "ALTER USER app IDENTIFIED WITH mysql_native_password BY '$LAB_HA_APP_PASSWORD'"
start_client
killed_in db2/start run --yes "${UPGRADE[@]}"
run resume last --rollback --yes
mentions procedure.no_return
long resume last --yes
exits 0 "a resume"
stop_client db2
same "the versions" "8.4.2 8.4.2 8.4.2" "$(versions)"
is_healthy "after the upgrade" db2
run plan --yes mysql_ha.upgrade --version 8.4.2 --archive mysql.tar
exits 0 "nothing is left to do"
finish
