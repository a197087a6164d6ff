#!/usr/bin/env bash
# Ark opens a server whose partner is dead only after it has applied its relay log.
set -euo pipefail
HERE=$OPSHOST_SOURCE/tests/products/shared/lab/replication
source "$OPSHOST_SOURCE/tests/products/shared/lab/replication/pair.sh"

# open_db2 CODE WHAT ROWS_IF_OPEN
open_db2() {
  echo "return { settings = { ark = { times = { database_start = '${TIMEOUT:-1m}' }, commands = { database_client = {
    '/usr/bin/mariadb', '--no-defaults', '--skip-ssl', '-uroot', '-S$LAB_HA_DIR/db2/run/mysqld/mysqld.sock' } } } } }" >site.lua
  rm -rf "$OPSHOST_STATE"
  long run --scripts . "$HERE/open_alone.lua"
  exits "$1" "$2"
  same "read_only" "$(($1 != 0))" "$(q db2 'SELECT @@read_only')"
  [[ $1 != 0 ]] || same "its rows" "$3" "$(rows db2)"
}

fresh_pair
q db2 'STOP SLAVE'
open_db2 0 "stopped threads, and nothing to apply" 1

fresh_pair
unapplied
q db2 'STOP SLAVE'
if is_mariadb; then
  open_db2 2 "a relay log that a start would delete"
  mentions "MariaDB would delete it"
else
  open_db2 0 "both threads are stopped" 1,2
fi

fresh_pair
conflict
open_db2 2 "an applier that fails"
mentions "db2 stays read-only, because its relay log is not applied"
mentions "its applier has stopped with error 1062"

fresh_pair
workers() { q db2 "STOP SLAVE; SET GLOBAL slave_parallel_workers = $1; START SLAVE" && wait_until is_connected db2; }
workers 2
hold db2 'LOCK TABLES app.t READ'
insert db1 2
wait_until has_received db2 db1
TIMEOUT=3s open_db2 2 "a worker that waits for a lock"
mentions "a worker is in the state"
release db2
open_db2 0 "the worker has finished" 1,2
workers 0

fresh_pair
unapplied
crash db1
open_db2 0 "a stopped applier" 1,2
finish
