#!/usr/bin/env bash
# Journals and a saved plan of commit 8b391838: two rooms, cut in every tenth step; STRIDE=1 takes all.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"

upgrade=(hotdb.upgrade.rooms --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime)
state() { echo "$(node hotdb1) $(node hotdb2) $(node hotdb3)"; }
reset() { "$LAB_HOTDB_FORM" rooms >form.log; }
reset
follows_old_plan "MASTER ON 2.5.4 BACKUP OFF 2.5.4 MASTER OFF 2.5.4"
reset
resumes "MASTER ON 2.5.4 BACKUP OFF 2.5.4 MASTER OFF 2.5.4" 2 "${STRIDE:-10}"
finish
