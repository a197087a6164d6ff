#!/usr/bin/env bash
# The released scripts save a plan and begin its run, which is killed after a change. Today's scripts finish that run, and
# are held to the plan.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/released.sh"

# continued PROCEDURE FLAGS...
continued() {
  local argv=(--inventory "$LAB_ARK_INVENTORY" --yes --answers answers.json "$@") pid
  use_released
  long plan --save "$1.json" "${argv[@]}"
  exits 10 "$1: the released plan"
  remove_inputs_from_plan "$1.json"
  : >points
  OPSHOST_KILL_LOG=$PWD/points "$OPSHOST" run --as-planned "$1.json" "${argv[@]}" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  pid=$!
  if grep -qx change.answered <(tail -n +1 -f --pid "$pid" points); then kill -KILL "$pid"; fi
  status=0
  wait "$pid" 2>/dev/null || status=$?
  exits 137 "$1: the released scripts are killed"
  use_current
  resume last
  exits 0 "$1: resumed"
}

use_current
usual_answers
lasting_facts ark3 >before.txt
continued ark.maintenance.stop --target ark1 --writable-side outage
continued ark.maintenance.start --target ark1
for fault in container-dead replication-stopped zk-process-dead; do "$LAB_COMMAND" break ark "$fault" >/dev/null; done
continued ark.recover
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
finish
