#!/usr/bin/env bash
# As in MySQL Shell's ReplicaSet, each replica has an account of its own, whose password nobody knows.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/adopt/operator.sh"

servers db1 db2
with_gtids
start
each unlogged "CREATE USER mysql_innodb_rs_2 IDENTIFIED BY 'generated'; GRANT REPLICATION SLAVE ON *.* TO mysql_innodb_rs_2"
q db2 "CHANGE MASTER TO MASTER_HOST = '$LAB_HA_DB1', MASTER_USER = 'mysql_innodb_rs_2', MASTER_PASSWORD = 'generated',
  MASTER_AUTO_POSITION = 1, GET_MASTER_PUBLIC_KEY = 1; START SLAVE; SET GLOBAL super_read_only = ON"
first_row
discover
start_client

long run mysql_ha.doctor
exits 2 "the doctor"
mentions "Check settings.mysql_ha.replication; a replica uses this account, so correct its password there. If that is unknown, name a new account there, and create it with \`opshost run mysql_ha.prepare\`"
refused "prepare" "Correct settings.mysql_ha.replication. If the password is unknown, name a new account there, which this procedure creates."
sed -i 's/mysql_innodb_rs_2/opshost_repl/' site.lua
satisfy_doctor
same "the commands" prepare "$followed"
client_tries_all
switch_over run mysql_ha.switchover
switch_over run mysql_ha.switchover
stop_client db1 db2
finish
