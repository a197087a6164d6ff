#!/usr/bin/env bash
# What a person does in a run's name is done: the run is unfinished, later runs see it, nobody is asked to do it twice.
# opshost: not portable
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

answer() { echo "$1" >answers.json; }

on_host='params = { target = require("ops.procedure").param.host { doc = "the host" } },'
procedure 'local seen = ctx:fact("seen", function() return "before" end)
local way = ctx:choose("capacity", { text = "Is there room?", choices = { "room", "stand-in" } })
ctx:manual("scale down", { text = "Scale it down.", answer = "down" })
ctx:require("room", function() return machine.exists("room") ~= nil, way end)
ctx:step("mark", { run = function() machine.write_file("mark", seen .. " " .. way) end })' "$on_host"

run run p.lua --target a
exits 3 "a question"
run run p.lua --target a
exits 3 "nothing was done, so that a new run may begin"

answer '{"capacity": "room", "scale down": "down"}'
run run p.lua --target a --answers answers.json
exits 5 "refused after a person has done something"
hide_ids
says <<'SAYS'
opshost: p.lua:7: <*>"room"<*>"room"<*> [procedure.require]
Done by hand: "scale down"
The run RUN on a is not finished. To continue: opshost resume RUN
SAYS
run runs --json
holds "the list says so too" grep -q '"unfinished":true' "$TMPDIR/stdout"
run run p.lua --target a
exits 5 "a new run on the host"
first_line 'opshost: the run RUN of /PWD/p.lua on a is not finished (refused) [procedure.unfinished]'

cat >after.lua <<'LUA'
local last
return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx)
  last = ctx:last(os.getenv("BEFORE"), { target = "a" })
  ctx:log(last == nil and "none" or last.state .. " " .. last.facts.seen)
end }
LUA
BEFORE=$PWD/p.lua run run after.lua
exits 0 "another procedure asks for the last run"
prints "refused before"

touch room
rm answers.json
run resume last
exits 5 "the latest is the other one"
id=$("$OPSHOST" runs --json | python3 -c 'import json, sys; print(next(run["run"] for run in json.load(sys.stdin) if run["unfinished"]))')
run resume "$id"
exits 3 "a task with its own answer is checked again"
holds "it is not ordered again" grep -q '"scale down" needs an answer: This task was already confirmed' "$TMPDIR/stderr"
answer '{"scale down": "down"}'
run resume "$id" --answers answers.json
exits 0 "the way taken is not asked again: it was acted upon"
holds "it ends as it was decided" grep -qx 'before room' mark

# A rollback takes back what was sent, and says what it cannot.
procedure 'ctx:step("make", { run = function() machine.mkdir("made") end,
  undo = function() machine.run({ "rmdir", "made" }) end })
ctx:manual("cable", { text = "Plug it in.", answer = "plugged" })
ctx:step("fail", { run = function() ctx:fail("no") end })'
answer '{"cable": "plugged"}'
run run p.lua --answers answers.json
exits 2 "fails at its end"
run show last
holds "shown" grep -q '^  cable: "plugged" (manual, by --answers)' "$TMPDIR/stdout"
run resume last --rollback
exits 7 "rolled back"
hide_ids
says <<'SAYS'
opshost: the run RUN is rolled back, except for manual steps: "cable". Undo them by hand
SAYS
holds "what was sent is taken back" test ! -e made

# A function of the site that a person's work is left to may wait for what the plan only lists.
echo 'return { hooks = { ["lamps.green"] = function() return false end } }' >site.lua
export OPSHOST_SCRIPTS=$PWD
lamps='ctx:manual("lamps", { text = "Are they green?", answer = "green", hook = "lamps.green" })'
procedure 'ctx:step("make", { run = function() machine.mkdir("made") end })'"
$lamps"
run plan p.lua
exits 10 "a plan whose change may be what the function waits for"
prints 'make:
  1. local.mkdir("made")  (p.lua:4)
lamps:
  unknown from here, because before these changes the site'\''s function lamps.green returned false  (p.lua:5)
1 change; the plan is not exact: 1 unknown, 0 reads a change may alter'
run run p.lua
exits 2 "the run"
first_line 'opshost: p.lua:5: "lamps" is not done: the site'\''s function lamps.green returned false [procedure.goal]'
procedure "$lamps"
run plan p.lua
exits 2 "a plan without a change, which the run would not get past either"
finish
