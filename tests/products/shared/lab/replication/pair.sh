# shellcheck shell=bash
# Sourced by the tests in this folder: db1 and db2 replicate from each other, and db3 belongs to nobody.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

# follow REPLICA ADDRESS
follow() {
  local gtids='MASTER_AUTO_POSITION = 1'
  ! is_mariadb || gtids='MASTER_USE_GTID = slave_pos'
  ! is_mariadb || q "$1" 'STOP SLAVE; SET GLOBAL gtid_slave_pos = @@gtid_current_pos'
  q "$1" "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '$2', MASTER_USER = 'repl',
    MASTER_PASSWORD = '$LAB_HA_REPLICATION_PASSWORD', $gtids; START SLAVE"
  wait_until is_connected "$1"
}
is_connected() { [[ $(replica_status "$1" '(Slave|Replica)_IO_State') == 'Waiting for '*' to send event' ]]; }
detach() { q "$1" 'STOP SLAVE; RESET SLAVE ALL'; }
has_error() { [[ $(replica_status "$1" Last_SQL_Errno) != 0 ]]; }

fresh_pair() {
  ASYNC=yes fresh
  detach db3
  follow db1 "$LAB_HA_DB2"
}

# Leaves the row 2 in the relay log of db2.
unapplied() {
  q db2 'STOP SLAVE SQL_THREAD'
  insert db1 2
  wait_until has_received db2 db1
}
conflict() {
  on_replica db2 'SET sql_log_bin = 0; INSERT INTO app.t VALUES (2)'
  insert db1 2
  wait_until has_error db2
}
