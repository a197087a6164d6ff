#!/usr/bin/env bash
# Journals and a saved plan of commit 8b391838: the config database alone, while the pair serves.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"

upgrade=(hotdb.upgrade.config_db --target hotdb1 --to 2.5.4 --sql "$(sql_file 2.5.4)")
state() { schema; }
reset() { reset_schema; }
follows_old_plan 2.5.4
reset
resumes 2.5.4
finish
