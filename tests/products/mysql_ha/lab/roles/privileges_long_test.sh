#!/usr/bin/env bash
# The GRANT that mysql_ha prints is enough for a switchover, also through a role, and for a failover.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/checks.sh"

fresh
site "$LOGIN, lossless = true, service = 'mysql', administrators = { 'admin' }"
replicated "CREATE USER operator IDENTIFIED BY '$LAB_HA_ADMIN_PASSWORD'; SET GLOBAL event_scheduler = ON;
  CREATE EVENT app.tick ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1"
sed 's/^mysql_user=admin/mysql_user=operator/' "$LAB_HA_INVENTORY" >inventory.ini
LAB_HA_INVENTORY=$PWD/inventory.ini
# shellcheck disable=SC2016 # quotes of SQL
GRANTS='GRANT [^;]* TO `operator`@`%`'

doctor_finds "privileges on db1 differs" "switchover privileges on db2 differs" "replay privileges on db3 differs" \
  "events on db2 is unknown" "memory tables on db1 is unknown"
refuses "an account without privileges" "opshost's account lacks privileges" switchover
grants=$(printed "$GRANTS")
if [[ $LAB_HA_VERSION == 5.7 ]]; then
  replicated "$grants"
elif is_mariadb; then
  replicated "CREATE OR REPLACE ROLE dba; ${grants//\`operator\`@\`%\`/dba} GRANT dba TO operator; SET DEFAULT ROLE dba FOR operator"
else
  replicated "CREATE ROLE dba; ${grants//\`operator\`@\`%\`/dba} GRANT dba TO operator; SET DEFAULT ROLE dba TO operator"
fi
hold db1 'DO 1'
ha switchover --to db2
exits 0 "a switchover with the printed privileges"
holds "the session of root is ended" wait_until is db1 \
  "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'SELECT SLEEP%'" 0
release db1
serves db2 1 db1 db3
same "the event" $'root@localhost\tON' \
  "$(q db2 "SELECT DEFINER, @@event_scheduler FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'")"

doctor_finds "replay privileges on db1 differs"
replicated "$(printed "$GRANTS") GRANT REFERENCES ON *.* TO operator" db2
site "$LOGIN, lossless = true, administrators = { 'admin' }"
ha doctor
exits 0 "the doctor, with the printed privileges"
site "$LOGIN, lossless = true, service = 'mysql'"
q db1 'STOP SLAVE IO_THREAD'
q db3 'STOP SLAVE IO_THREAD'
insert db2 2 2>/dev/null &
wait_until is db2 "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'INSERT%' AND TIME > 0" 1
crash db2
wait
q db1 'START SLAVE'
q db3 'START SLAVE'
ha failover --to db1
exits 0 "a failover that applies the binary log of the old primary"
serves db1 1,2 db3
! is_mariadb || q db1 'DROP ROLE dba'
finish
