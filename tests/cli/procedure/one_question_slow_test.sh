#!/usr/bin/env bash
# A stopped run ends with the printed command, or with one resume at a terminal. An answer stays with its question.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
sorted_log() { same "the log" "$1" "$(sort log | xargs)"; }

hosts='ctx:rolling({ "x", "y" }, { serial = 2 }, function(name)
  ctx:step("s", function() sh(name .. 1); if not machine.exists("made") then sh(name .. 2) end; sh(name .. 3) end)
end)'
both_fail() {
  procedure_2 "$hosts"
  touch fail-y2 && fails_at x2 && rm fail-y2
}
both_fail
answers x/s@2=skip
exits 0 "an answer for one host does not reach the other"
sorted_log "x1 x3 y1 y2 y3"

both_fail
asks '"x/s"'
asks '"x/s"' --answer y/s=skip-rest
touch made
asks "and is now" --answer x/s@2=retry
rm made
run resume last
exits 0 "an answer is recorded"
sorted_log "x1 x2 x3 y1"

both_fail
touch made
answers retry
answers resend
exits 0 "the questions of parallel hosts come together"
sorted_log "x1 x2 x3 y1 y2 y3"
rm made

procedure_2 'ctx:step("s", function() sh "a" end)'
touch fail-a
run run p.lua
run resume last --answer s@1=retry
rm fail-a
asks "s@2=retry" --answer s@1=retry
logged ""

procedure_2 'ctx:step("s", function() sh("a", { repeatable = true }) end)'
fails_at a
run resume last --answer s@1=skip
exits 5 "a skip without a question stops its step"
logged ""
run resume last
exits 0 "and is not kept"

procedure_2 'ctx:choose("s", { text = "And the rest?", choices = { "do", "skip" } }) ctx:step("s", function() sh "a" end)'
touch fail-a
run run p.lua --answer s=skip
rm fail-a
run resume last --answer s=skip --in-doubt retry
exits 0 "the answer to a question is none for a step of the same name"
logged a

procedure_2 'ctx:during("out", { enter = function() sh "out" end, leave = function() sh "in" end }, function()
  ctx:step("s", function() sh "a" end)
end)'
touch fail-in && fails_at a
answers continue
exits 2 "the printed rollback leaves a block without verify"
rm fail-in
answers retry
exits 7 "its failed leave has only one question"
logged "out in"

echo "== at a terminal"
switch='ctx:step("stop", { run = function() sh "stop" end, undo = function() sh "start" end })
ctx:step("promote", { run = function() sh "promote" end })
ctx:rolling({ "x", "y" }, {}, function(name) ctx:step("s", function() sh(name) end) end)'
for way in "retry 0 x y" "skip 0 y" "skip-host 7 y" "rollback 7 start" "stop 5"; do
  read -r word code rest <<<"$way"
  procedure_2 "$switch"
  fails_at x
  mentions 'Or roll back ("promote" has no undo, and stays)'
  on_terminal resume last <<<"$word"
  exits "$code" "the answer $word"
  shows 'undo the run; "promote" has no undo, and stays'
  logged "stop promote${rest:+ $rest}"
done
on_terminal resume last --rollback <<<n
exits 5 "a rollback past that step asks"

has_shown() { (($(grep -cF -- "$1" "$TMPDIR/stdout") >= ${2:-1})); }
looks_around() {
  wait_until has_shown "stop? " && echo repl
  wait_until has_shown "repair>" && echo '"host " .. name'
  wait_until has_shown "host x" && wait_until prompts_again && printf '\4'
  wait_until has_shown "stop? " 2 && echo retry
}
prompts_again() { sed -n '/host x/,$p' "$TMPDIR/stdout" | grep -q "repair>"; }
with_person looks_around resume last
exits 0 "the prompt returns to the question"

procedure_2 "${switch/promote\" end/promote\" end, needs_no_undo = true}"
fails_at x
on_terminal resume last --rollback </dev/null
exits 7 "a harmless step is no question"

procedure_2 'ctx:step("s", function() machine.run { "sh", "-c", "test -e second || ! touch second" } end)'
on_terminal run p.lua --on-failure ask <<<retry
exits 0 "--on-failure ask can retry"

echo "== a host enters its block again after another has sent a change"
procedure_2 'ctx:rolling({ "x", "y" }, { serial = 2, max_fail = 1 }, function(name)
  local function active()
    local function has_left() return machine.exists("x-has-left") ~= nil end
    if name == "y" and machine.exists("fail-x2") then ops.wait_until(has_left) end
    return false
  end
  ctx:during("out", { active = active, on_failure = "leave", enter = function() sh(name .. "-out") end,
    leave = function() machine.write_file(name .. "-has-left", "") end }, function()
    ctx:step("s", function() sh(name .. 1) end)
    ctx:step("t", function() sh(name .. 2) end)
  end)
end)'
touch fail-y1 && fails_at x1 && rm fail-y1 x-has-left
touch fail-x2
run resume last --answer x/out/s@1=retry --answer y/out/s@1=retry
exits 2 "the work of this process is no early question"
sorted_log "x-out x-out x1 y-out y-out y1 y2"

echo "== a hung command"
# The journal has the command too, so the pattern must not match itself.
# shellcheck disable=SC2016  # the variable is for the shell of the step
procedure_2 'ctx:step("s", { undo = function() sh "undo" end, run = function()
  machine.run { "sh", "-c", "until grep -rqs key[^.]:.tracked state; do sleep 0.02; done; kill -9 $PPID; sleep 50" }
end })'
run run p.lua 2>/dev/null
"$OPSHOST" resume last --rollback 2>waiting &
wait_until grep -q "to stop it: " waiting
eval "$(sed -n 's/.*on this machine; to stop it: //p' waiting)"
holds "the printed kill lets the rollback go on" wait $!
logged undo
finish
