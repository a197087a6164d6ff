#!/usr/bin/env bash
# A replacing run keeps the way back to the state before the run that it has replaced.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

# corrected BODY: a broken release stops, and a corrected one replaces it.
corrected() {
  scenario "$1 ctx:each({ 'a' }, {}, deploy) need('repaired')" "replaceable = true,"
  TEXT=broken run run p.lua
  old=$(last_id)
  touch repaired
  TEXT=good run run p.lua --if-locked replace
  exits 0 "the corrected release"
  serves "good old old"
}

corrected ""
run resume last --rollback
exits 0 "its rollback"
serves "old old old"
restarts "3 0 0"

corrected ""
run resume "$old" --rollback
exits 0 "the rollback of the replaced run is the same"
serves "old old old"

corrected "ctx:step('count', { repeatable = true, run = function() machine.write_file('shared/count', '1') end,
  undo = function() machine.write_file('shared/count', '0') end })"
run resume last --rollback
exits 7 "an own step of the old run is not undone"
said "except for this work of a replaced run; undo it by hand: \"count (run $old)\""
shown '.left[].what' "count (run $old)"
serves "old old old"

scenario "ctx:require('is open', function() return not machine.exists 'shared/closed' end) deploy('a') need('repaired')" \
  "replaceable = true,"
run run p.lua
old=$(last_id)
touch shared/closed
run run p.lua --if-locked replace
exits 5 "a replacing run is refused before its first change"
run resume "$old" --rollback --answer 'is open (rollback)=continue'
exits 0 "the old run can still be rolled back"
serves "old old old"
finish
