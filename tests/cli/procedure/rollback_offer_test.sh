#!/usr/bin/env bash
# ctx:offer_rollback_if: no report offers a rollback that the undos would refuse.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# upgrade [FIELDS]: its undo refuses once the file `served` exists.
upgrade() {
  rm -f served
  procedure_2 'ctx:step("stop", { run = function() sh "stop" end, undo = function()
    if machine.exists "served" then ctx:refuse "clients are served" end
    sh "undo"
  end })
  ctx:step("copy", { run = function() sh("copy", { repeatable = true }) end, undo = function() end })
  ctx:offer_rollback_if(function() return not machine.exists "served" end)
  ctx:step("start", { run = function() sh("start", { repeatable = true }) end, undo = function() end })' "${1:-}"
}
# offers WHAT COUNT: how many of the report, `show` and `show --json` have the rollback.
offers() {
  local count=0 text
  for text in "$(cat "$TMPDIR/stderr")" "$("$OPSHOST" show last)" "$("$OPSHOST" show last --json)"; do
    [[ $text != *' --rollback'* ]] || count=$((count + 1))
  done
  same "offers of the rollback $1" "$2" "$count"
}

upgrade && touch served
fails_at copy
offers "before the condition" 3

upgrade && touch served
fails_at start
offers "while the condition is false" 0
rm served
touch fail-start
run resume last
offers "once it holds" 3
run resume last --rollback
logged "stop copy undo"

upgrade && touch kill-start
{ run run p.lua; } 2>/dev/null
offers "after a kill" 0
run resume last --rollback
exits 0 "a rollback that is not offered still works"

upgrade && touch kill-start
sed -i 's/exists "served" end)/exists "served" end, { after_kill = true })/' p.lua
{ run run p.lua; } 2>/dev/null
offers "with after_kill, where a killed run has no report" 2
run resume last --rollback

upgrade 'on_failure = "rollback",' && touch served
touch fail-start
run run p.lua
mentions "clients are served"
offers "after its refusal" 0
mentions "To continue"
finish
