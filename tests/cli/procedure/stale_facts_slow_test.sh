#!/usr/bin/env bash
# A resume reads a stale fact again, accepts no `verify` without the state of its block, and lets no skipped host fall
# two loops behind.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

shows() { holds "it shows: $1" grep -qF -- "$1" <(tr -s ' \n' ' ' <"$TMPDIR/stdout"); }

# script BODY [FIELDS]: held(options, body) is a block that is in effect while the file `held` exists.
script() {
  rm -f held
  printf 3 >primary
  printf 3 >replica
  procedure_2 'local on = require("ops.ensure").on(ctx, machine)
local function held(options, body)
  options.active = function() return machine.exists "held" ~= nil end
  options.enter = function() machine.write_file("held", "") end
  options.leave = function() machine.run { "rm", "-f", "held" } end
  ctx:during("held", options, body)
end
local function position(options)
  local last = ctx:fact("position", function() return machine.read_file "primary" end, options)
  ctx:wait("in sync", function() return machine.read_file "replica" >= last end, { timeout = 0 })
  return last
end
local function use(name, last)
  ctx:step(name, { run = function() sh(name) sh(last) end, undo = function() sh("undo-" .. last) end })
end
assert(on and held and position and use)
'"$1" "${2:-}"
}
lags() {
  printf 2 >replica
  run run p.lua
  exits 2 "the replica lags"
}

echo "== no later change"
script 'held({}, function() on:file("mode", "read-only") use("promote", position()) end)'
lags
rm held && echo writable >mode && printf 9 >primary && printf 5 >replica
run plan --resume --page last
shows 'These finished steps no longer hold'
asks "These finished steps no longer hold"
answers repeat
exits 2 "the wait has the new position"
logged ""
printf 9 >replica
run resume last
run resume last --rollback --yes
logged "promote 9 undo-9"

script 'ctx:cleanup("open", function() sh("open", { repeatable = true }) end)
ctx:step("fence", { repeatable = true, run = function() sh "fence" end })
use("promote", position())'
lags
printf 9 >primary && printf 9 >replica
run plan --resume --page last
shows 'is read again, because the step "fence" was repeated'
run resume last
exits 0 "a step that a clean-up has reverted makes the fact stale"
logged "fence open fence promote 9 open"

for options in '{}, function() use("promote", position { recheck = false })' '{ recheck = false }, function() use("promote", position())'; do
  script "held($options end)"
  lags
  rm held && printf 9 >primary && printf 3 >replica
  run resume last
  logged "promote 3"
done

script 'held({}, function() use("promote", position()) end)'
touch held
lags
rm held && printf 9 >primary && printf 9 >replica
run resume last
logged "promote 9"

script 'local list = {}
held({}, function()
  ctx:fact("list", function() list[#list + 1] = machine.read_file "primary" end)
  position() use("promote", table.concat(list))
end)'
lags
rm held && printf 9 >primary && printf 9 >replica
run resume last
logged "promote 9"

echo "== after a later change"
after_change() {
  script 'held({}, function()
  local last = position()
  ctx:step("point", { done = function() return machine.exists "pointed" ~= nil end,
    run = function() machine.write_file("pointed", "") end, undo = function() machine.delete "pointed" sh("undo-" .. last) end })
  use("promote", last)
end)' "${1:-}"
  rm -f pointed && touch fail-promote
  run run --on-failure stop p.lua
  rm fail-promote held && printf 9 >primary
}
after_change
run plan --resume --page last --in-doubt retry
shows 'The fact "held/position" was read before "held" was entered again'
asks 'recorded: "3"' --in-doubt retry --yes
mentions 'now:      "9"'
holds "the question leaves the block again" test ! -e held
answers follow
exits 3 "the wait after the fact is repeated"
mentions '"held/in sync" no longer holds'
printf 9 >replica
run resume last --in-doubt retry
run resume last --rollback --yes
logged "promote 9 undo-3 undo-3"

script 'held({}, function()
  local last = position()
  ctx:step("promote", function() sh("promote-" .. last) end)
end)'
fails_at promote-3
rm held && printf 5 >primary
asks 'recorded: "3"' --answer held/promote@1=retry
answers follow
exits 3 "the wait after the fact is repeated"
printf 9 >primary && printf 9 >replica
run resume last
exits 0 "neither a value that has moved on nor the call that has it raises a further question"
logged promote-9

after_change
on_terminal resume last --in-doubt retry <<<keep
exits 0 "keep"
logged "promote 3"

after_change
rm primary
asks "cannot be read" --in-doubt retry
answers keep
logged "promote 3"

after_change 'on_failure = "rollback",'
printf 9 >replica && touch fail-promote
on_terminal resume last --in-doubt retry --on-failure rollback <<<follow
exits 2 "no undo gets the new value"
logged ""

script 'held({}, function() local last = position() on:file("mode", "read-only") use("point", last) end) use("end", "x")'
echo writable >mode
sed -i 's/ctx:step(name, { run/ctx:step(name, { done = function() return machine.read_file("log"):find(name) ~= nil end, run/' p.lua
fails_at end
echo writable >mode && printf 9 >primary && printf 9 >replica
asks "These finished steps no longer hold" --in-doubt retry
answers repeat
mentions 'The fact "held/position" was read before'
answers follow
exits 0 "a finished block that is entered again for one step"
same "the mode" read-only "$(cat mode)"

script 'ctx:rolling({ "a", "b" }, { serial = 2 }, function(name)
  if name == "b" then return use("promote", position()) end
  ctx:cleanup("open", function() sh("open", { repeatable = true }) end)
  ctx:step("fence", { repeatable = true, run = function() machine.write_file("fenced", "") end })
  ctx:require("ready", function() return not machine.exists "fail-promote" end)
end)'
fails_at promote
printf 9 >primary
run resume last --in-doubt retry
exits 0 "a repeated step of another host makes no fact stale"

echo "== a state that expires"
firewall() {
  script 'held({ timeout = 0, '"${2:-}"' verify = function() return machine.read_file "live" == "good" end }, function()
  '"${1:-ctx:step(\"load\", { repeatable = true, run = load, undo = function() sh \"unload\" end \})}"'
end)
use("save", "rules")'
  sed -i 's/^assert(on and/local function load() sh "load" machine.run { "cp", "candidate", "live" } end\n&/' p.lua
  printf bad >candidate && printf good >live
  run run p.lua
  exits 2 "the rules lock us out"
  rm -f held && printf good >live
}
for body in "" 'ctx:handler("load", { repeatable = true, run = load }, function() on:file("rules", "new") end)'; do
  for options in "" 'on_failure = "leave",'; do
    rm -f rules
    firewall "$body" "$options"
    run plan --resume --page last
    shows 'The state of "held" has ended'
    asks 'The state of "held" has ended' --yes
    answers repeat
    exits 2 "the body is repeated, and fails again"
    logged "load load"
  done
done
firewall
run cleanup last
exits 0 "a clean-up ends the block"
asks 'The state of "held" has ended'
printf good >candidate
answers repeat
exits 0 "the corrected rules"
logged "load load save rules"

firewall
on_terminal resume last <<<keep
logged "load save rules"

firewall
run resume last --rollback
exits 0 "a rollback enters the block again"
logged "load unload"

firewall 'ctx:step("load", load)'
asks 'The state of "held" has ended'
answers repeat
mentions "It is not repeatable"
logged "load"

expires='held({ verify = function() return true end }, function() ctx:step("s", { repeatable = true,
  run = function() if machine.exists "fast" then machine.delete "held" else sh "s" end end,
  undo = function() machine.delete "held" end }) end)'
script "$expires"
touch fast
run run p.lua
exits 2 "the state expires in the first process"
mentions 'of "held" does not count'
run resume last --rollback
exits 3 "and in the rollback"
answers continue
exits 0 "which then ends"

procedure_2 'ctx:during("held", { active = function() return machine.exists "held" ~= nil end, leave = function() sh "leave" end,
  enter = function() sh "enter" if not machine.exists "ready" then ctx:fail "not ready" end end }, function() end)'
rm -f held
run run p.lua
touch ready
run plan --resume last
holds "the plan enters a state that has ended after an unfinished enter" grep -qF "held (enter) (2)" "$TMPDIR/stdout"

echo "== a skipped host"
phases='for _, phase in ipairs { "trust", "use" } do
  ctx:group(phase, function() ctx:rolling({ "a", "b", "c" }, {}, function(name)
    ctx:require("the others are healthy", function() return not machine.exists("sick-" .. name) end)
    ctx:step("s", { repeatable = true, run = function() sh(phase .. "-" .. name) end })
  end) end)
end'
for ending in repair continue; do
  procedure_2 "$phases"
  fails_at trust-b
  mentions "--skip-host b"
  asks 'b has not finished "trust/b"' --skip-host b --yes --answer "half changed=yes"
  logged "trust-a trust-c"
  if [[ $ending == continue ]]; then
    answers continue
    exits 7 "the operator accepts it"
    logged "trust-a trust-c use-a use-c"
  else
    run resume last
    logged "trust-a trust-c trust-b use-a use-b use-c"
  fi
done
procedure_2 "$phases"
touch sick-b
run run p.lua
same "offers to skip a host that has not failed" 0 "$(grep -c -- --skip-host "$TMPDIR/stderr")"

script 'ctx:rolling({ "a", "b" }, {}, function(name) ctx:step("s", { repeatable = true, run = function() sh(name) end })
  on:file("shared", name) end)
on:file("shared", "all", { name = "last" })'
fails_at b
run resume last --skip-host b --answer "half changed=yes"
run resume last
exits 2 "the late host overwrites a later step"
mentions "its order has given these steps a wrong result"

echo "== a fact of built-in code"
for recheck in nil true; do
  script 'held({}, function() ctx:fact("clock", ops.now, { recheck = '$recheck' }) use("promote", "3") position() end)'
  lags
  rm held && printf 3 >replica
  asks 'The step "held/promote" had finished before'
  answers keep
  [[ $recheck == true ]] || exits 0 "keeps its value by default"
done
exits 3 "is read again with recheck"
mentions 'The fact "held/clock" was read before "held" was entered again'

echo "== a repeated step that finds nothing to change"
script 'held({}, function() ctx:step("upgrade", { repeatable = true, run = function()
  if not machine.exists "upgraded" then sh("upgrade") machine.write_file("upgraded", "") end
  machine.stat "booted"
end }) end)'
run run p.lua
exits 2 "the step fails after its changes"
rm held
touch booted
run resume last
exits 0 "the resume ends"
logged upgrade

finish
