# shellcheck shell=bash
# Sourced by the tests in this folder.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
HERE=$OPSHOST_SOURCE/tests/products/mysql_ha/lab/salvage
CALL=(--scripts . --inventory "$LAB_HA_INVENTORY" "$HERE/call.lua")
# For calls without ssh. The others use MariaDB's client also for MySQL.
OWN_PROGRAMS=$LAB_HA_DIR/db1/opt/mysql/$LAB_HA_VERSION/bin:$PATH
export OWN_PROGRAMS

call() {
  rm -rf "$OPSHOST_STATE"
  long run "${CALL[@]}" "$@"
}
field() { cat "$TMPDIR/stdout" "$TMPDIR/stderr" | sed -nE "s/^(.* )?$1=//p"; }
gtids() {
  if is_mariadb; then q "$1" 'SELECT @@gtid_binlog_state'; else q "$1" 'SELECT @@GLOBAL.gtid_executed'; fi |
    sed 's/\\n//g' | tr , '\n' | LC_ALL=C sort | paste -sd,
}
has_gtids() { [[ $(gtids "$1") == "$2" ]]; }
data() {
  local table
  for table in $(q "$1" 'SHOW TABLES FROM app'); do
    echo "$table $(q "$1" "SELECT * FROM app.$table" --max-allowed-packet=1G | LC_ALL=C sort | cksum)"
  done
}
last_log() { q "$1" 'SHOW BINARY LOGS' | tail -n 1 | cut -f1; }
# begin [STATEMENTS]: an asynchronous group, in which db2 receives nothing after the statements. $has: its GTIDs.
begin() {
  ASYNC=yes fresh
  [[ -z ${1:-} ]] || q db1 "$1"
  has=$(gtids db1)
  wait_until has_gtids db2 "$has"
  wait_until has_gtids db3 "$has"
  q db2 'STOP SLAVE IO_THREAD'
}
fails() {
  exits 2 "$1"
  mentions "$2"
}
