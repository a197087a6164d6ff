#!/usr/bin/env bash
# A rollback is as safe as the run: it has the run's deadlines and guards, reaches every change or refuses, can be planned,
# and asks before it undoes a run that succeeded.
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

fresh() { rm -rf state a b c open; }
# step NAME: a step that writes "new" into the file NAME, with an undo that writes "old".
step() {
  echo "ctx:step('$1', { run = function() machine.write_file('$1', 'new') end, undo = function() machine.write_file('$1', 'old') end })"
}
FAILS="ctx:step('fails', { run = function() machine.stat('missing') end })"
has() { [[ $(cat "$1") == "$2" ]]; }
said() { grep -qF -- "$1" "$TMPDIR/stderr"; }

# Guards ----------------------------------------------------------------------------------------------------------------
procedure "ctx:guard('open', function() return machine.exists('open') ~= nil, 'closed' end, function() $(step a) end, { in_rollback = true })
  ctx:guard('forward only', function() return machine.exists('open') ~= nil end, function() $(step b) end, { in_rollback = false }) $FAILS"
touch open
run run p.lua
rm open
run plan --rollback last
exits 5 "the plan of a rollback checks a guard with in_rollback"
run resume last --rollback
exits 5 "so does the rollback"
holds "it names the guard" said 'the guard "open" does not allow local.write_file("a", "old")'
holds "a guard with in_rollback = false is not checked" has b old
holds "the guarded undo was not sent" has a new
touch open
run resume last
exits 0 "a resume continues the rollback"
holds "to its end" has a old

# Deadlines -------------------------------------------------------------------------------------------------------------
fresh
procedure "ops.deadline('2s', function() $(step a) ops.sleep('1h') end)" 'on_failure = "rollback",'
run run p.lua
holds "a deadline that has ended the run begins again for the undo" has a old
fresh
procedure "ops.deadline('2s', function() ctx:step('a', { run = function() machine.write_file('a', 'new') end,
  undo = function() ops.sleep('1h') end }) end) $FAILS" 'on_failure = "rollback",'
run run p.lua
holds "an undo that hangs ends at its step's deadline" said '[deadline.exceeded]'

# verify_undo -----------------------------------------------------------------------------------------------------------
fresh
procedure "ctx:step('a', { done = function() return machine.exists('a') ~= nil end, timeout = '200ms', every = '20ms',
  run = function() machine.write_file('a', 'new') return 'kept' end, undo = function() machine.write_file('a', 'old') end,
  verify_undo = function(value) return value == 'kept' and machine.exists('open') ~= nil, 'not open' end }) $FAILS"
run run p.lua
run resume last --rollback
holds "the rollback waits for verify_undo" said "for its \`verify_undo\` to be true; last seen: \"not open\""
touch open
run resume last
exits 0 "and ends when it holds, although done is still true"

# A procedure that is newer than the journal ----------------------------------------------------------------------------
NEW="ctx:require('new', function() return false end) ctx:confirm('sure', { text = '?' }) ctx:manual('by hand', { text = '!' })
  ctx:cleanup('tidy', function() machine.write_file('c', 'tidied') end) $(step c)"
each() { echo "ctx:each({ 'x' }, {}, function() $1 end)"; }
fresh
procedure "$(step a) $(each "$(step b)") $FAILS"
run run p.lua
procedure "$NEW $(step a) ctx:group('added', function() $NEW end) $(each "$NEW $(step b) ctx:require('late', function() return false end)") $FAILS"
run resume last --rollback --edited
exits 0 "a rollback skips checks, questions, clean-ups and steps that the journal lacks"
holds "and undoes everything" test "$(cat a b)" = oldold
holds "without running the new ones" test ! -e c

fresh
procedure "ctx:each({ 'x', 'y' }, { on_error = 'collect' }, function(item) ctx:require('fine', function() return item == 'x' end) end)
  $(step a) $FAILS"
run run p.lua
run resume last --rollback
exits 0 "a rollback after a fan-out in which an item failed"
holds "reaches the steps after it" has a old

fresh
procedure "ctx:cleanup('tidy', function() machine.stat('open') machine.write_file('c', 'tidied') end) $FAILS"
run run p.lua
touch open
procedure "ctx:require('new', function() return false end) ctx:cleanup('tidy', function() machine.write_file('c', 'tidied') end) $FAILS"
run cleanup last --edited
holds "opshost cleanup skips a new check, too" has c tidied

fresh
procedure "$(step a) $(step b) $FAILS"
run run p.lua
procedure "$(step a) assert(ctx:fact('new', function() return 1 end, { if_unrecorded = false }) == false) $(step b) $FAILS"
run resume last --rollback --edited
exits 0 "a new fact with if_unrecorded has that value in the rollback of an older run"
holds "which undoes both steps" test "$(cat a b)" = oldold

for change in "a fact:$(step a) ctx:fact('new', function() return 1 end) $(step b)" "a renamed step:$(step a) $(step c)"; do
  fresh
  procedure "$(step a) $(step b) $FAILS"
  run run p.lua
  procedure "${change#*:} $FAILS"
  run resume last --rollback --edited
  exits 5 "${change%%:*} hides a recorded change: refused"
  holds "it names the step" said 'the step "b" made changes, but the procedure did not reach it this time'
  holds "nothing is undone" test "$(cat a b)" = newnew
  procedure "$(step a) $(step b) $FAILS"
  run resume last --rollback --edited
  exits 0 "the run is still open for a rollback with the right file"
  holds "which undoes both" test "$(cat a b)" = oldold
done

# Changes that remain ---------------------------------------------------------------------------------------------------
WITHOUT_UNDO="ctx:step('b', { run = function() machine.write_file('b', 'new') end })"
fresh
procedure "$(step a) $WITHOUT_UNDO $FAILS"
run run --json --on-failure rollback p.lua
hide_ids
same "the last line" 'The run RUN was rolled back, except for the steps without an `undo`.' "$(tail -n 1 "$TMPDIR/stderr")"
holds "and the JSON" grep -qF '"changes_remain":true' "$TMPDIR/stdout"
fresh
procedure "$(step a) $FAILS"
run run --json --on-failure rollback p.lua
holds "not if everything is undone" grep -qF '"changes_remain":false' "$TMPDIR/stdout"

# A run that succeeded --------------------------------------------------------------------------------------------------
fresh
procedure "$(step a) $WITHOUT_UNDO $(step c)"
run run p.lua
before=$(find state -type f -exec sha256sum {} + | sort)
run plan --rollback last
exits 10 "plan --rollback"
same "lists the undos, latest first" 'local.write_file("c", "old")
local.write_file("a", "old")' "$(grep -o 'local.write_file([^)]*)' "$TMPDIR/stdout")"
holds "and the changes that would remain" grep -qF 'has no `undo`, so its changes remain' "$TMPDIR/stdout"
holds "it changes no file" test "$(cat a b c)" = newnewnew
same "and no journal" "$before" "$(find state -type f -exec sha256sum {} + | sort)"
run plan --rollback --save plan.json last
exits 1 "it cannot be saved"

on_terminal resume last --rollback <<<n
exits 5 "at a terminal the rollback of a run that succeeded asks"
holds "with its name and age" grep -qE 'The run [0-9-]+ of .*p.lua succeeded .+ ago\.' "$TMPDIR/stdout"
same "a no leaves the journal as it is" "$before" "$(find state -type f -exec sha256sum {} + | sort)"
on_terminal resume last --rollback <<<y
exits 7 "a yes"
holds "undoes it" test "$(cat a c)" = oldold
run run p.lua
on_terminal resume last --rollback --yes </dev/null
exits 7 "--yes asks nothing"
run run p.lua
run resume last --rollback
exits 7 "neither does a script"
holds "but it is told which run that is" grep -qE '^The run [0-9-]+ of .*p.lua succeeded .+ ago\. .b. has no undo, .* Rolling it back\.$' "$TMPDIR/stderr"
finish
