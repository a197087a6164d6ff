#!/usr/bin/env bash
# Journals of commit 8b391838: a pair without downtime is rolled back, until its switch.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"

upgrade=(hotdb.upgrade.pair --nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
state() { echo "$(holder) $(node hotdb1) $(node hotdb2) $(schema)"; }
after_rollback() { reset_schema && wait_until can_switch; }
wait_until can_switch
# Reload, dump, SQL, and seven steps for the backup.
LAST_STEP=10 rolls_back
finish
