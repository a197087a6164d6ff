# shellcheck shell=bash
# What the tests of mysql_ha.rebuild share.
METHOD=dump
# The lab has mariadb-backup only for 10.11.
[[ $LAB_HA_VERSION != 10.11 ]] || METHOD=mariadb-backup
! is_mysql8 || METHOD=clone

# Gives db3 a row and a database that the others lack.
diverge() {
  new_data
  [[ $METHOD != clone ]] || sql db1 'GRANT BACKUP_ADMIN ON *.* TO repl'
  locally db3 "UPDATE app.item SET text = 'only on db3' WHERE id = 1; CREATE DATABASE stray"
}
has_old_data() { [[ $(sql db3 "SELECT text FROM app.item WHERE id = 1") == 'only on db3' ]]; }

marker() { sql "$1" "SHOW DATABASES LIKE 'opshost_rebuilding'"; }

is_rebuilt() {
  same "$1: the marker" "" "$(marker db3)"
  same "$1: databases of the old data" "" "$(sql db3 "SHOW DATABASES LIKE 'stray'")"
  is_healthy "$1" db1
  run run mysql_ha.status
  exits 0 "$1: the status"
}
