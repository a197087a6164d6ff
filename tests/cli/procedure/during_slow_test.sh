#!/usr/bin/env bash
# ctx:during: a state that holds while a block runs, in a run, a resume, a rollback and `opshost cleanup`.
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# pool FIELDS [OPTIONS]: two hosts that are upgraded outside of their pool; further fields of the block, and of the fan-out.
pool() {
  rm -f broken-* drained-*
  procedure_2 'ctx:rolling({ "a", "b" }, { '"${2:-}"' }, function(name)
  local function is_healthy() return not machine.exists("broken-" .. name) end
  local function is_drained() return machine.exists("drained-" .. name) ~= nil end
  ctx:during("drained", { timeout = "50ms", every = "10ms", '"$1"'
    enter = function() sh("out-" .. name); machine.write_file("drained-" .. name, "") end,
    leave = function() sh("in-" .. name); machine.delete("drained-" .. name) end,
  }, function()
    ctx:step("upgrade", { run = function() sh("up-" .. name) end, undo = function() sh("down-" .. name) end })
    ctx:step("restart", function() sh("restart-" .. name) end)
  end)
end)'
}
a="out-a up-a restart-a in-a"
b="out-b up-b restart-b in-b"

pool 'verify = is_healthy,'
run plan --page p.lua
exits 10 "a plan"
holds "it has enter and leave" test "$(grep -c 'drained (enter)\|drained (leave)' "$TMPDIR/stdout")" -ge 2
logged ""
run run p.lua
exits 0 "a run"
logged "$a $b"
run plan --rollback last
holds "the plan of a rollback enters the block" grep -q 'undo: a/drained (enter) (2)' "$TMPDIR/stdout"
: >log
run resume last --rollback
exits 7 "a rollback enters each block"
logged "out-b down-b in-b out-a down-a in-a"
holds "enter and leave do not count as steps without an undo" test -z "$(grep -F '(enter)' "$TMPDIR/stderr")"

pool 'verify = is_healthy,'
run plan --save plan.json p.lua
touch fail-restart-b
run run --as-planned plan.json --yes --on-failure rollback
exits 2 "a saved plan allows the rollback"
logged "$a out-b up-b down-b in-b out-a down-a in-a"

echo "== a failed body"
pool 'verify = is_healthy,'
touch fail-restart-a broken-a
run run p.lua
exits 2 "the body fails"
mentions 'Still in effect: "a/drained"'
mentions 'Still in effect: "a/drained"'
mentions 'has more commands: --skip-host, cleanup.'
logged "out-a up-a"
run show last
holds "show names it" grep -qF 'a/drained: "drained" stays in effect' "$TMPDIR/stdout"
run cleanup last
exits 2 "a clean-up does not return a broken host"
run resume last --rollback
exits 2 "nor does a rollback"
logged "out-a up-a down-a"
rm broken-a
run resume last
exits 7 "the rollback leaves the block when the host is healthy"
logged "out-a up-a down-a in-a"

pool 'verify = is_healthy,'
touch fail-restart-a
run run p.lua
rm fail-restart-a
run resume last --in-doubt retry
exits 0 "a resume does not enter a block that is in effect"
logged "$a $b"

pool 'verify = is_healthy,'
touch fail-restart-a
run run p.lua
rm fail-restart-a
run cleanup last
exits 0 "a clean-up leaves the block of a healthy host"
asks '"a/drained/upgrade" had finished before "a/drained" was left' --in-doubt retry
answers keep
exits 0 "a resume enters it again, and keeps the finished step"
logged "out-a up-a in-a out-a restart-a in-a $b"

pool 'verify = is_healthy,'
touch broken-a
run run p.lua
exits 2 "verify fails"
logged "out-a up-a restart-a"
run abandon last --reason test
holds "abandon names it" grep -qF 'Still in effect: "a/drained"' "$TMPDIR/stdout"

pool ''
touch fail-restart-a
run run p.lua
run cleanup last --yes
exits 3 "without verify a clean-up asks"
mentions "cleanup $(basename state/runs/*) --answer 'a/drained (unverified)="
run resume last --rollback --yes
exits 3 "and so does a rollback, before its first undo"
logged "out-a up-a"
answers continue
exits 7 "the operator has checked the host"
logged "out-a up-a down-a in-a"

pool 'verify = is_healthy,' 'max_fail = 1'
touch fail-restart-a broken-a
run run p.lua
: >log
run resume last --rollback
exits 2 "a rollback begins with the host that is out, and enters no further block"
logged "down-a"
run resume last --rollback --skip-step 'a/drained (leave)'
exits 7 "the operator leaves that host out"
logged "down-a out-b down-b in-b"
rm broken-a
run resume last
exits 7 "and returns it later"
logged "down-a out-b down-b in-b in-a"

pool 'verify = is_healthy,' 'serial = 2'
run run p.lua
: >log
run resume last --rollback
exits 7 "hosts of one batch are rolled back one at a time"
same "the log" "out down in out down in" "$(cut -d- -f1 log | xargs)"

for catch in 'ctx:try("may fail", block, { "local.exit" })' 'pcall(block)'; do
  procedure_2 'ctx:rolling({ "a", "b" }, {}, function(name)
  local function block()
    ctx:during("drained", { enter = function() sh("out-" .. name) end, leave = function() sh("in-" .. name) end },
      function() ctx:step("upgrade", function() sh("up-" .. name) end) end)
  end
  '"$catch"'
end)'
  touch fail-up-a
  run run p.lua
  exits 2 "the host counts as failed inside ${catch%%(*}"
  logged out-a
  rm fail-up-a
  run resume last --in-doubt retry
  logged "out-a up-a in-a out-b up-b in-b"
done

procedure_2 'ctx:during("drained", { enter = function() sh "out" end, leave = function() sh "in" end },
  function() require("ops.ensure").on(ctx, machine):file("conf", "new") end)'
run run p.lua
# An edit in the same moment as the run's last command could be that command's work, and is found only inside the block.
is_predicted() { printf edited >conf && run plan --rollback --page last && grep -q '! obstacle: ' "$TMPDIR/stdout"; }
wait_until is_predicted
run resume last --rollback
holds "an undo refuses to overwrite an edit" grep -qF '[ensure.changed]' "$TMPDIR/stderr"
logged "out in"

echo "== what keeps a block in effect"
# blocks BODY: state(NAME) is a block without verify, and step(NAME) a step with an undo.
blocks() {
  procedure_2 'local function state(name, body)
  ctx:during(name, { enter = function() sh("enter-" .. name) end, leave = function() sh("leave-" .. name) end }, body)
end
local function step(name) ctx:step(name, { run = function() sh(name) end, undo = function() sh("un" .. name) end }) end
'"$1"
}
blocks 'state("out", function() ctx:cleanup("start", function() sh("start", { repeatable = true }) end); step "stop" end)'
touch fail-start
run run p.lua
exits 2 "a failed clean-up in the body"
logged "enter-out stop"
rm fail-start
run resume last
exits 0 "the resume repeats the clean-up, and leaves"
logged "enter-out stop start leave-out"

blocks 'for _, wave in ipairs { "one", "two" } do
  ctx:group(wave, function() ctx:rolling({ "a" }, { max_fail = 1 }, function() state("out", function() step(wave) end) end) end)
end'
touch fail-one
run run p.lua
exits 2 "a later block does not return a failed host"
logged enter-out

blocks 'ctx:try("tolerant", function()
  ctx:rolling({ "a" }, { max_fail = 1 }, function() state("out", function() step "up" end) end)
end, { "local.exit" })'
touch fail-up
run run p.lua
rm fail-up
run resume last --in-doubt retry
exits 0 "a try around a tolerant loop leaves the host to the resume"
logged "enter-out up leave-out"

blocks 'state("out", function() state("stopped", function() step "up" end) end)'
run run p.lua
: >log
touch fail-leave-stopped
run resume last --rollback
run resume last --rollback --skip-step 'out/stopped (leave)'
exits 7 "an outer block stays with the inner one"
logged "enter-out enter-stopped unup"

blocks 'state("out", function() ctx:step("up", { run = function() sh "up" end, undo = function() sh "drop"; sh "load" end }) end)'
run run p.lua
touch fail-load
run resume last --rollback
run resume last --rollback --skip-step out/up
exits 3 "after a skipped undo that has begun, the rollback asks"

blocks 'state("out", function() step "up" end)'
touch fail-leave-out
run run p.lua
rm fail-leave-out
run resume last --rollback
exits 3 "a leave that has failed comes before another enter"
run resume last --rollback --in-doubt retry
logged "enter-out up leave-out enter-out unup leave-out"

procedure_2 'ctx:cleanup("start", function() sh("start", { repeatable = true }) end)
ctx:during("frozen", { enter = function() sh "stop"; sh "snapshot" end, leave = function() end }, function() end)'
touch fail-snapshot
run run p.lua
run resume last --in-doubt retry
exits 3 "enter does not continue by itself after a clean-up"

echo "== active"
procedure_2 'ctx:try("may fail", function()
  ctx:during("out", { active = function() return true end, enter = function() end, leave = function() end },
    function() ctx:step("up", function() sh "up" end) end)
end, { "local.exit" })'
touch fail-up
run run p.lua
exits 2 "a host that somebody else has drained counts as failed, too"

pool 'active = is_drained,'
touch drained-a
run run p.lua
exits 0 "a state that somebody else has set stays"
mentions '"a/drained" is already in effect, and not by this run'
run resume last --rollback
logged "up-a restart-a $b out-b down-b in-b down-a"

pool 'active = is_drained,'
touch fail-restart-a
run run p.lua
rm fail-restart-a drained-a
asks "its result may be outdated" --in-doubt retry
answers keep
exits 0 "a state that has ended is entered again, and left once"
logged "out-a up-a out-a restart-a in-a $b"

echo "== values, and on_failure"
silence() {
  procedure_2 'ctx:during("silence", { '"$1"'
  enter = function() sh "silence"; return #machine.read_file("log") end,
  leave = function(id) sh("expire-" .. id) end,
}, function() ctx:step("work", function() sh "one"; sh "two" end) end)'
}
silence 'on_failure = "leave",'
touch fail-two
run run p.lua
exits 2 "a silence ends after a failure"
logged "silence one expire-8"
rm fail-two
run resume last --in-doubt retry
exits 3 "a function does not continue by itself after a leave"
mentions '`leave` of "silence" has run since'
: >log
answers continue
exits 0 "the operator lets it continue"
logged "silence two expire-8"

silence 'active = function() return false end,'
touch fail-two
run run p.lua
rm fail-two
run resume last --in-doubt retry
exits 0 "each value gets its leave"
logged "silence one silence two expire-20 expire-8"

silence ''
touch kill-silence
run run p.lua 2>/dev/null
run resume last --rollback
exits 3 "leave never gets an invented value"
mentions 'needs the value of `enter`'
answers skip-rest
exits 0 "the operator ends that state"
logged silence

procedure_2 'ctx:during("outer", { on_failure = "leave", enter = function() sh "silence" end, leave = function() sh "expire" end },
  function()
    ctx:during("inner", { enter = function() sh "out" end, leave = function() sh "in" end, verify = function() return true end },
      function()
        ctx:handler("restart", { run = function() sh "restart" end }, function()
          ctx:step("up", { run = function() sh "up" end, undo = function() sh "down" end })
        end)
      end)
  end)'
touch fail-restart
run run p.lua
rm fail-restart
run resume last --rollback
exits 0 "blocks nest, and a handler inside runs before leave"
logged "silence out up expire silence down restart in expire"

procedure_2 'ctx:cleanup("flag", function() sh("unflag", { repeatable = true }) end)
ctx:during("drained", { enter = function() sh "out" end, leave = function() sh "in" end },
  function() ctx:step("up", { repeatable = true, run = function() sh "up" end }) end)
ctx:step("last", { repeatable = true, run = function() sh "last" end })'
touch fail-last
run run p.lua
rm fail-last
run resume last
exits 0 "a step that an outer clean-up has reopened runs inside the block"
logged "out up in unflag out up in last unflag"

procedure_2 'local name = machine.read_file("name")
ctx:during("silence", { on_failure = "leave",
  enter = function() return require("data").from_json(machine.run({ "echo", [[{"id": "seven"}]] }).stdout).id end,
  leave = function(id) sh("expire-" .. id) end,
}, function() ctx:step("work", function() sh(name) end) end)'
printf planned >name
run plan --save plan.json p.lua
printf other >name
run run --as-planned plan.json --yes
exits 5 "the run leaves its saved plan"
logged expire-seven

echo "== killed at every point"
for direction in "" --rollback; do
  point=0 code=137
  while ((code == 137)); do
    point=$((point + 1))
    procedure_2 'ctx:during("drained", { repeatable = true, verify = function() return true end,
  enter = function() machine.write_file("pool", "out") end, leave = function() machine.write_file("pool", "in") end,
}, function()
  local function install(version) machine.write_file("host", version .. " while " .. machine.read_file("pool")) end
  ctx:step("up", { run = function() install("new") end, undo = function() install("old") end })
end)'
    printf in >pool
    printf 'old while out' >host
    OPSHOST_KILL_AT=$point run run p.lua 2>/dev/null
    code=$status
    ((code == 137)) || break
    grep -qs '"k":"start"' state/runs/*/journal.jsonl || continue
    run resume last $direction
    same "killed at point $point, then resume $direction" "in $([[ $direction ]] && echo old || echo new) while out" \
      "$(cat pool) $(cat host)"
    run runs
    holds "the run is finished" grep -qE ' (done|rolled_back) ' "$TMPDIR/stdout"
  done
  holds "it was killed at many points" test "$point" -gt 10
done
finish
