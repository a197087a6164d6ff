#!/usr/bin/env bash
# `runs --prune --containers` deletes the containers that pruned runs kept, and none that another run needs.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/containers/containers.sh"

upgrade() {
  steps "$(container "image = '$next', grace = '0s', env = { MODE = '$1' }")"
  long run p.lua
  exits 0 "the upgrade to $1"
}
old_ones() { engine ps -aq --no-trunc --filter name=shop.old | sort | xargs; }

afresh
upgrade a
second=$(engine inspect -f '{{.Id}}' shop)
upgrade b
long resume last --rollback
exits 0 "the second container is back"
upgrade c

run runs --prune 2999-01-01 --plan
shows "The stopped containers that 2 runs kept for a rollback stay; --containers deletes them."
same "two old containers" 2 "$(old_ones | wc -w)"
run runs --prune 2999-01-01 --containers --yes
exits 0 "pruned"
shows "deleted 2 runs"
same "only the container that the last run has replaced stays" "$second" "$(old_ones)"
long resume last --rollback
exits 0 "so that run can be rolled back"
same "with its data" "2 a kept data" "$(picture | tail -n 1)"
finish
