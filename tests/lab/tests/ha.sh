#!/bin/bash
# The group ha: its service, a boot, and both resets.
set -euo pipefail
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
trap '"$LAB" down >/dev/null' EXIT

prepared ssh-keys mysql-datadir
up ha

check_sh "a write on db1 is acknowledged by a replica, and the replicas refuse writes" '
  $LAB_HA_SQL db1 "CREATE TABLE app.t (id INT PRIMARY KEY)"
  [[ $($LAB_HA_SQL db1 "SHOW STATUS LIKE \"Rpl_semi_sync_master_yes_tx\"") == *1 ]]
  [[ $(mariadb --no-defaults -h $LAB_HA_DB2 -uapp -p$LAB_HA_APP_PASSWORD -e "CREATE TABLE app.u (id INT)" 2>&1) == *read-only* ]]'
check_sh "a disabled service stays down after a boot; an enabled one starts read-only" '
  ssh -F none -n -o BatchMode=yes -o UserKnownHostsFile=$LAB_HA_DIR/known_hosts -i $LAB_HA_DIR/key root@$LAB_HA_DB2 \
    "service mysql stop && update-rc.d mysql disable"
  $LAB_COMMAND restart db1
  $LAB_COMMAND restart db2
  [[ $($LAB_HA_SQL db1 "SELECT @@read_only") == 1 && $($LAB_HA_ON db2 service mysql status) == "mysql is stopped" ]]'
check_sh "the quick reset starts what is down, and restores data and variables" '
  $LAB_HA_SQL db3 "SET GLOBAL max_connections = 50"
  $LAB_HA_RESET --primary db2
  [[ $($LAB_HA_SQL db2 "SELECT @@read_only; SHOW TABLES IN app") == 0 && $($LAB_HA_SQL db3 "SELECT @@max_connections") == 100 ]]'
check_sh "files of a host are its own, and mend restores them" '
  $LAB_HA_ON db1 touch /etc/lab-mark /usr/lab-mark
  [[ ! -e /etc/lab-mark && ! -e /usr/lab-mark && ! -e $LAB_HA_DIR/db2/etc/lab-mark && -e $LAB_HA_DIR/db1/etc/lab-mark ]]
  $LAB_COMMAND mend
  [[ ! -e $LAB_HA_DIR/db1/etc/lab-mark && $($LAB_HA_SQL db1 "SELECT @@read_only") == 0 ]]'
finish
