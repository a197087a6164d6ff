#!/usr/bin/env bash
# restart and rebuild wait for the ZooKeeper lock of another operator before they stop or empty a server.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/rebuild.sh"
settings "zookeeper = '$LAB_ZK_CONNECT'"

ZK="require('zk').connect { hosts = '$LAB_ZK_CONNECT' }"
has_contenders() { [[ $("$OPSHOST" eval "print(#$ZK:children '/locks/mysql_ha')" 2>/dev/null) == "$1" ]]; }

# while_locked CHECK WORDS...: the check holds while that run waits for the lock; then the run finishes.
while_locked() {
  rm -f released
  "$OPSHOST" eval "$ZK:lock('/locks/mysql_ha', {}, function()
    require('ops').wait_until(function() return require('local').exists('released') ~= nil end, { timeout = '5m' })
  end)" &
  local holder=$!
  wait_until has_contenders 1
  { long "${@:2}" && exit "$status"; } &
  local runner=$!
  wait_until has_contenders 2
  holds "nothing is disturbed before the lock" "$1"
  touch released
  wait "$holder"
  status=0
  wait "$runner" || status=$?
}

diverge
is_untouched() { has_old_data && has_field db3 Slave_IO_Running Yes; }
has_dumped() { is_untouched && test -s db3-1-seed.sql.gz; }
while_locked has_dumped run --yes mysql_ha.rebuild --target db3 --method dump
exits 0 "a rebuild, which copies without the lock"
is_rebuilt "after the lock"

process=$(on db2 cat /run/mysqld/child)
still_runs() { [[ $(on db2 cat /run/mysqld/child) == "$process" ]] && has_field db2 Slave_IO_Running Yes; }
while_locked still_runs run --yes mysql_ha.restart --to db2
exits 0 "a restart, whose switchover takes the lock too"
is_healthy "after the restart" db2
finish
