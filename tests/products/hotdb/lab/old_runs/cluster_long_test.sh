#!/usr/bin/env bash
# Journals of commit 8b391838: a cluster without downtime, cut in every twelfth step, resumed, and rolled back.
# STRIDE=1 takes all steps from the fourth on.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

# The old scripts refuse this upgrade without a build date.
switch_on reports-build
upgrade=(hotdb.upgrade.cluster --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
state() { members | cut -d ' ' -f 3,4 | paste -sd ' '; }
has_old_version() { [[ $(state) == "ON 2.5.3 ON 2.5.3 ON 2.5.3" ]]; }
reset() {
  undo_finished
  reset_schema
  wait_until has_old_version
}
resumes "ON 2.5.4 ON 2.5.4 ON 2.5.4" 4 "${STRIDE:-12}"
finish
