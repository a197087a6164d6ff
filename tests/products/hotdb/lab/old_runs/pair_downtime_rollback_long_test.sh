#!/usr/bin/env bash
# Journals of commit 8b391838: a pair with downtime is rolled back.
# opshost: 2 parts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"

upgrade=(hotdb.upgrade.pair --nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime)
state() { echo "$(holder) $(node hotdb1) $(node hotdb2) $(schema)"; }
before_rollback() { stop_new hotdb2 hotdb1; }
rolls_back
finish
