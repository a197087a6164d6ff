#!/usr/bin/env bash
# Journals of commit 8b391838: a single node. A saved plan of that commit also holds a run.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"

upgrade=(hotdb.upgrade.node --target hotdb1 --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
state() { echo "$(node hotdb1) $(schema)"; }
before_rollback() { stop_new hotdb1; }
reset() { undo_finished; }
make_single hotdb1 hotdb2
resumes "MASTER ON 2.5.4 2.5.4"
reset
rolls_back
reset
follows_old_plan "MASTER ON 2.5.4 2.5.4"
finish
