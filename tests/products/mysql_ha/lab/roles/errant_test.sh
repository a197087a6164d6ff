#!/usr/bin/env bash
# mysql_ha.declare_harmless ends errant statements that change no data, and no others. errant_main_long_test.sh has more.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

fresh
on_replica db2 'ANALYZE TABLE app.t; FLUSH PRIVILEGES'
follows "They leave no difference in the data"
exits 0 "the command that status names"
ha switchover --to db2
exits 0 "a switchover to that server"
serves db2 1 db1 db3

on_replica db3 'DELETE FROM app.t; ANALYZE TABLE app.t'
refuses "a DELETE before an ANALYZE" "changes data (row changes in app.t)" declare_harmless --target db3 --yes
finish
