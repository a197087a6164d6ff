#!/usr/bin/env bash
# Journals of commit 8b391838: a pair without downtime is resumed.
# opshost: 2 parts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"

upgrade=(hotdb.upgrade.pair --nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
state() { echo "$(holder) $(node hotdb1) $(node hotdb2) $(schema)"; }
reset() { "$LAB_HOTDB_FORM" pair >form.log && wait_until can_switch; }
wait_until can_switch
resumes "hotdb2 BACKUP OFF 2.5.4 MASTER ON 2.5.4 2.5.4"
finish
