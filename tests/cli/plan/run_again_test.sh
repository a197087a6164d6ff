#!/usr/bin/env bash
# The command of a saved plan, given again in one state directory. tests/stdlib/teams has new runners.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"

release() {
  procedure_2 "local mode = ctx:choose('mode', { text = 'Which?', choices = { 'fast', 'slow' } })
ctx:step('migrate', { run = function() sh 'migrate' end, undo = function() sh 'revert' end })
ctx:step('start', { repeatable = true, needs_no_undo = true, run = function() sh('start-' .. mode) end })
ctx:confirm('announce', { text = 'Announce it?' })"
  run plan --save plan.json p.lua --answer mode=fast --answer announce=yes
  touch fail-start-fast
  run run --as-planned plan.json
  exits 2 "the first job fails"
  rm fail-start-fast
}

release
run run --as-planned plan.json p.lua
exits 5 "a whole command line may have other parameters, so it continues no run"
run run --as-planned plan.json --unchecked --note again --json
exits 0 "the same command continues the run, with the answers of the plan"
logged "migrate start-fast"
id=$(jq -r .run "$TMPDIR/stdout")
run run --as-planned plan.json --json
exits 0 "and then has nothing to do"
prints "{\"run\":\"$id\",\"state\":\"done\"}"
run resume --as-planned plan.json --rollback
exits 0 "a rollback finds the run by its plan"
run run --as-planned plan.json
exits 5 "after which the plan stays used"
logged "migrate start-fast revert"

release
touch fail-revert
run resume last --rollback
run run --as-planned plan.json
exits 5 "a job does not report the end of a rollback as its success"
mentions "is rolling back"

procedure_2 "ctx:step('start', { repeatable = true, run = function() sh 'start' end })"
run plan --save plan.json p.lua
run resume --as-planned plan.json
exits 1 "a plan without a run"
mentions "has no run with changes"
run run --as-planned plan.json
CI=true run run --as-planned plan.json
exits 0 "a plan without an unrepeatable change runs again"
logged "start start"
holds "a job names its run" grep -qE 'the run [0-9-]+ ends: done$' "$TMPDIR/stderr"
finish
