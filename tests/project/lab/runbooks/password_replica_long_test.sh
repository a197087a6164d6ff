#!/usr/bin/env bash
# The password runbook where node2 reads a lagging replica, and the user has two host parts and a role.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/password.sh"

readonly SETTINGS=/etc/mysql/mariadb.conf.d/99-replication.cnf
readonly ACCOUNTS="api1@localhost, api2@localhost, api1@'10.94.%', api2@'10.94.%'"
replica() { on node2 'mariadb -NB' <<<"$1"; }
clean_up() {
  replica "STOP SLAVE; RESET SLAVE ALL; RESET MASTER; SET GLOBAL gtid_slave_pos = '';
    DROP DATABASE IF EXISTS shop; DROP USER IF EXISTS operator, app"
  for node in node1 node2; do
    on $node "mariadb; rm $SETTINGS; systemctl restart mariadb" <<<"DROP USER IF EXISTS $ACCOUNTS; DROP ROLE reader; RESET MASTER"
  done
}
trap clean_up EXIT
for id in 1 2; do
  on node$id "printf '[mariadbd]\nserver_id = $id\nlog_bin = bin\nuserstat = ON\n' >$SETTINGS; systemctl restart mariadb"
done
on node1 mariadb <"$OPSHOST_SOURCE/tests/lab/shop/database.sql"
sql "DROP USER api1; CREATE ROLE reader; GRANT SELECT ON shop.* TO reader;
  CREATE USER api1@localhost IDENTIFIED BY 'lab-api1', api1@'10.94.%' IDENTIFIED BY 'lab-api1' PASSWORD EXPIRE NEVER;
  GRANT reader TO api1@'10.94.%'; SET DEFAULT ROLE reader FOR api1@'10.94.%'"
replica "CHANGE MASTER TO MASTER_HOST = '$LAB_NODE1', MASTER_USER = 'operator', MASTER_PASSWORD = '$LAB_SHOP_PASSWORD',
  MASTER_DELAY = 5; START SLAVE; DO MASTER_GTID_WAIT('$(sql 'SELECT @@gtid_binlog_pos')', 60)"
on node2 "sed -i 's/^host = .*/host = $LAB_NODE2/' /etc/api.cnf; systemctl reload api"
sed '/^node2 /s/$/ mysql_via=ssh mysql_user=operator mysql_password=env:LAB_SHOP_PASSWORD/' "$LAB_SHOP_INVENTORY" >shop.ini
export OPSHOST_INVENTORY=shop.ini
start_client "http://$LAB_NODE1:9000/" "http://$LAB_NODE2:9000/"

long run "${ROTATE[@]}"
exits 5 "a replica that is not listed"
mentions "--replicas lacks 1 of the replicas"

long plan --save plan.json "${ROTATE[@]}" --replicas node2
long run --as-planned plan.json
exits 0 "the rotation"
same "the accounts in use" "api2 api2" "$(in_use)"
holds "the other host part is locked" grep -q 'ACCOUNT LOCK' <<<"$(replica 'SHOW CREATE USER api1@localhost')"
holds "the expiry is copied" grep -q 'EXPIRE NEVER' <<<"$(replica "SHOW CREATE USER api2@'10.94.%'")"
long resume last --rollback --yes
exits 0 "its rollback"
same "the accounts in use" "api1 api1" "$(in_use)"

sed -i 's/quiet_time = p.quiet_time,/& timeout = 4,/' password.lua
grep -q 'timeout = 4' password.lua
long run password.lua --hosts node1 --database node1 --replicas node2 --quiet-time 3s
exits 2 "a forgotten client of the replica"
same "the accounts in use" "api2 api1" "$(in_use)"
stop_client
finish
