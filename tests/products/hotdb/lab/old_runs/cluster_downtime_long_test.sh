#!/usr/bin/env bash
# Journals and a saved plan of commit 8b391838: a cluster with downtime, cut in every eighth step; STRIDE=1 takes all.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

upgrade=(hotdb.upgrade.cluster --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime)
state() { echo "$(members | cut -d ' ' -f 3,4 | paste -sd ' ') $(schema)"; }
before_rollback() { stop_new hotdb1 hotdb2 hotdb3; }
has_old_version() { [[ $(state) == "ON 2.5.3 ON 2.5.3 ON 2.5.3 2.5.3" ]]; }
reset() {
  undo_finished
  wait_until has_old_version
}
resumes "ON 2.5.4 ON 2.5.4 ON 2.5.4 2.5.4" 2 "${STRIDE:-8}"
reset
follows_old_plan "ON 2.5.4 ON 2.5.4 ON 2.5.4 2.5.4"
finish
