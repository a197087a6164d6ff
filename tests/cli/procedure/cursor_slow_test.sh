#!/usr/bin/env bash
# ctx:batches: where a resume continues, when it starts again, and what stops it between two batches.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# copy [OPTIONS]: the batches 1 to 4.
copy() { echo "ctx:batches('copy', { from = 1, ${1:-} run = function(n) sh(tostring(n)) return n < 4 and n + 1 end })"; }
printed() { holds "it prints: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
killed_at() {
  touch "kill-$1"
  run run p.lua 2>/dev/null
  exits 137 "killed at $1"
}
resumes() {
  run resume last --verbose "${@:2}"
  exits 0 "$1"
}

procedure_2 "local result = $(copy 'undo = function(value) sh("undo-" .. tostring(value)) end,') ctx:log('last ' .. result.value)"
killed_at 3
run show last
holds "show has the cursor" grep -q '^  copy: begun, at batch 3, cursor 3' "$TMPDIR/stdout"
run plan --resume last --page
exits 10 "the plan of the resume"
holds "it begins at the cursor" grep -q 'copy: continues with batch 3, cursor 3' "$TMPDIR/stdout"
resumes "a resume repeats the unfinished batch without a question"
printed "last 4"
logged "1 2 3 3 4"
touch kill-undo-4
run resume last --rollback --yes 2>/dev/null
run resume last --rollback
exits 3 "the changes of the undo are not repeatable"
logged "1 2 3 3 4 undo-4"

procedure_2 "$(copy)"
fails_at 3
echo "-- edited" >>p.lua
resumes "an edit keeps the cursor" --edited
logged "1 2 3 4"
run resume last --rollback --yes
exits 7 "without an undo its changes remain"

procedure_2 "$(copy 'needs_no_undo = true,')"
fails_at 3
touch fail-1
run resume last --answer copy=restart
rm fail-1
resumes "the answer restart outlives a failure of the first batch"
logged "1 2 1 2 3 4"
run resume last --rollback --yes
exits 0 "needs_no_undo"

# Without a change in the step, the key of the answer stays the same.
# shellcheck disable=SC2016 # The script's own shell expands it.
procedure_2 'ctx:step("first", function() sh "first" end)
ctx:batches("compare", { from = 1, run = function(n)
  machine.read { "sh", "-c", "! test -e fail-$0 && echo $0 >>log", tostring(n) }
  return n < 4 and n + 1
end })'
touch fail-3
run run p.lua
run resume last --answer compare=restart
rm fail-3
resumes "the answer restart counts once"
logged "first 1 2 1 2 3 4"

procedure_2 "$(copy 'timeout = 0, verify = function() return machine.exists("good") ~= nil end,')"
run run p.lua
mentions "[procedure.goal]"
touch good
resumes "a resume only verifies again"
logged "1 2 3 4"

# Clean-ups and blocks ------------------------------------------------------------------------------------------------

cleanup='ctx:cleanup("drop", function() if not machine.exists("idle") then sh("drop", { repeatable = true }) end end)'
procedure_2 "$cleanup $(copy)"
fails_at 3
resumes "after a clean-up's change it starts again"
mentions 'the step "copy" starts at its first batch again, because a clean-up has sent a change since'
logged "1 2 drop 1 2 3 4 drop"

procedure_2 "$cleanup $(copy)"
killed_at 3
resumes "a pending clean-up has changed nothing"
logged "1 2 3 3 4 drop"

procedure_2 "$cleanup $(copy) ctx:step('swap', { repeatable = true, run = function() sh 'swap' end })"
fails_at swap
resumes "a finished step starts again, too"
logged "1 2 3 4 drop 1 2 3 4 swap drop"

procedure_2 "$cleanup $(copy)"
touch idle
fails_at 3
resumes "a clean-up without a change"
logged "1 2 3 4"
rm idle

block() {
  procedure_2 "ctx:during('triggers', { enter = function() sh 'on' end, leave = function() sh 'off' end, $1 },
    function() $(copy) end)"
  fails_at 3
}
block 'on_failure = "leave"'
run plan --resume last --page
holds "the plan says so" grep -q 'copy: starts at its first batch again' "$TMPDIR/stdout"
resumes "after a leave it starts again"
logged "on 1 2 off on 1 2 3 4 off"
block ''
resumes "the block has stayed in effect"
logged "on 1 2 3 4 off"
block 'on_failure = "leave", recheck = false'
resumes "the batches do not depend on a silence"
logged "on 1 2 off on 3 4 off"
block 'active = function() return machine.read_file("log"):find("on") ~= nil end'
: >log
resumes "somebody else has ended the state"
logged "on 1 2 3 4 off"

# Cursors and variables -----------------------------------------------------------------------------------------------

counting='local sum, seen = 0, {}
ctx:batches("copy", { run = function(at)
  at = at or { n = 1, id = ops.int64("9007199254740993") }
  sum, seen[#seen + 1] = sum + at.n, at.n
  sh(tostring(at.n))
  return at.n < 4 and { n = at.n + 1, id = at.id + 2 } or ctx:log("id " .. tostring(at.id))
end })
ctx:step("after", { repeatable = true, run = function() sh "after" end })
ctx:log("sum " .. sum .. " of " .. table.concat(seen, " "))'
procedure_2 "$counting"
killed_at 2
touch fail-4
run resume last
mv fail-4 fail-after
run resume last
printed "id 9007199254740999"
rm fail-after
resumes "each batch counts once in the variables"
printed "sum 10 of 1 2 3 4"
procedure_2 "$cleanup $counting"
fails_at 3
resumes "and so it does after a new start"
printed "sum 10 of 1 2 3 4"
procedure_2 "$counting"
touch fail-3
on_terminal run p.lua --on-failure repl <<<$'!rm fail-3\nretry()'
exits 0 "and after a retry at the prompt"
printed "sum 10 of 1 2 3 4"
procedure_2 "$counting"
fails_at 3
rm "$OPSHOST_STATE"/runs/*/variables-*
asks "has set variables that cannot be restored"

procedure_2 'ctx:batches("copy", { run = function() return print end })'
run run p.lua
mentions "[procedure.not_data]"
procedure_2 'ctx:batches("copy", { run = function() ctx:step("inner", function() end) end })'
run check p.lua
mentions "so the step ends after its first batch"
mentions "steps cannot be nested"

# Stops ---------------------------------------------------------------------------------------------------------------

in_background() {
  procedure_2 "$(copy 'pause = machine.exists("fast") and 0 or "1h",')"
  rm -f fast
  "${WITH_SIGINT[@]}" "$OPSHOST" run p.lua 2>"$TMPDIR/stopped" &
  wait_until grep -qs batch_cursor -r "$OPSHOST_STATE/runs"
}
ends_with() {
  status=0
  wait $! || status=$?
  exits "$1" "$2"
  touch fast
  resumes "its resume"
  logged "1 2 3 4"
}
in_background
run pause last
ends_with 5 "opshost pause ends the wait between two batches"
holds "it says so" grep -qF 'paused the run before the next batch of "copy"' "$TMPDIR/stopped"
in_background
kill -INT $!
ends_with 130 "Ctrl-C"

procedure_2 "$(copy 'pause = "3h",')"
run run p.lua --until "$(date -d '+2 hours' +%H:%M)"
mentions 'leaves no time for the next batch of "copy"'
logged "1"

procedure_2 'ctx:each({ "a", "b" }, {}, function(name)
  ctx:batches("copy", { pause = "10ms", run = function(n)
    if name == "a" and n == 3 then ctx:fail "broken" end
    sh(name)
    return (n or 0) + 1
  end })
end)'
run run p.lua
exits 2 "the failure of one item stops the endless batches of another"

# The live line -------------------------------------------------------------------------------------------------------

procedure_2 'ctx:batches("copy", { from = 0, pause = "10ms", run = function(id)
  if id == 3000 then ctx:wait("go", function() return machine.exists("go") ~= nil, "lag" end, { every = "10ms" }) end
  return id < 5000 and id + 1000
end })'
has_line() { grep -qE 'batch 4, cursor 3000 \(\+[0-9]+/s\), [0-9.]+ batches/s; waits' "$TMPDIR/stdout"; }
watch_line() { wait_until has_line && touch saw; touch go; }
with_person watch_line run p.lua
holds "the live line has the cursor and the rate" test -e saw

# A large journal -----------------------------------------------------------------------------------------------------

procedure_2 'local sum = 0
ctx:batches("copy", { from = 1, undo = function() sh "undo" end, run = function(n)
  if n % 1000 == 0 then sum = sum + n sh(tostring(n)) end
  machine.write_file("same", "x", { mode = "0600" })
  return n < 3000 and n + 1
end })
ctx:log("sum " .. sum)'
state=$OPSHOST_STATE
OPSHOST_STATE=$(mktemp -d -p "$([[ -w /dev/shm ]] && echo /dev/shm || echo "$PWD")")
trap 'rm -rf "$memory"' EXIT
memory=$OPSHOST_STATE
killed_at 3000
run plan --resume last --page
printed "continues with batch 3000"
passed=$(echo "$OPSHOST_STATE"/runs/*/passed-batches)
same "most of the journal is left out, in a few parts" true \
  "$(jq -s '.[0].bytes as $all | .[2:] | length < 20 and (map(.to - .from) | add) > 0.95 * $all' "$passed")"
touch fail-3000
run resume last
run resume last
offered=$(grep -o 'copy@[0-9]*=skip-rest' "$TMPDIR/stderr")
run show last
printed "$offered"
same "its key is that of the last change" "copy@3004=skip-rest" "$offered"
rm fail-3000
sed -i '$s/"from":./"from":9/' "$passed"
resumes "a damaged list of them is made again"
printed "sum 6000"
logged "1000 2000 3000 3000"
same "show --json has all changes" 3006 "$("$OPSHOST" show --json last | jq '[.records[] | select(.k == "intent")] | length')"
run show last
printed "... 2986 further changes, which --json lists"
run resume last --rollback --yes
exits 0 "its rollback"
OPSHOST_STATE=$state

# Hooks ---------------------------------------------------------------------------------------------------------------

hooks() {
  procedure_2 "$(copy 'undo = function() sh "undo" end,')"
  printf '%s\n' "local function add(word) require('local').append_file('log', word .. '\n') end
    local function step(name) return function(ctx) ctx:step(name, { needs_no_undo = true, run = function() add(name) end }) end end
    return { uses = { ['local'] = 'change' }, steps = { p = { copy = { $1 } } } }" >site.lua
}
hooks 'before = step "before", after = step "after"'
fails_at 3
resumes "hooks surround all batches"
logged "before 1 2 3 4 after"
hooks 'run = function() add "own" return 1 end'
run run p.lua
exits 0 "the hook run replaces all batches"
run resume last --rollback --yes
logged "own undo"

finish
