#!/usr/bin/env bash
# The plan page of ark.recover for three faults at once.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/plan_page.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

trap '"$LAB_COMMAND" mend ark >/dev/null' EXIT
for fault in mysqld-dead duplicate-key broker-down; do "$LAB_COMMAND" break ark "$fault" >/dev/null; done
recover plan --page
exits 10 "the plan"
changes_fit 60
finish
