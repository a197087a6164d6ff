#!/usr/bin/env bash
# What the fields of a step, a fact and a clean-up do, each by itself; and what a definition must not say.
# shellcheck disable=SC2016  # the backquotes are part of what opshost says, and for shells of the runs
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# Retry -----------------------------------------------------------------------------------------------------------------

# Succeeds the third time; what it knows of itself is written down.
procedure 'ctx:step("try it", { retry = { times = 3, wait = "20ms", max_wait = "30ms" }, repeatable = true,
  run = function(s)
    ctx:log(("%d %s"):format(s.attempt, s.in_doubt))
    local stamp = ctx:fact("stamp", function() return s.attempt end)
    ctx:log("stamp " .. stamp)
    machine.run({ "sh", "-c", "echo x >>tries; test $(wc -l <tries) -ge 3" })
  end })'
run run p.lua
exits 0 "a step that succeeds the third time"
prints $'1 false\nstamp 1\n2 false\nstamp 1\n3 false\nstamp 1'
rm tries
sed -i 's/-ge 3/-ge 4/' p.lua
run run p.lua
exits 2 "three times are all"
holds "no more" test "$(wc -l <tries)" = 3
run resume last
exits 0 "a resume has attempts of its own"
prints "4 false"

# Not sent again: what failed is not the change's, and what must not be sent twice.
procedure 'ctx:step("wrong", { retry = { times = 3, wait = "1h" }, run = function() machine.mkdir("a", { mod = 1 }) end })'
run run p.lua
exits 1 "a mistake of the script is not retried"
procedure 'ctx:step("once", { retry = { times = 3, wait = "1h" },
  run = function() machine.run({ "sh", "-c", "echo x >>once; exit 9" }) end })'
run run p.lua
exits 2 "nor a command that ran and must not be run twice"
holds "it ran once" test "$(wc -l <once)" = 1

# The journal is waited for, which is not possible everywhere in Lua.
procedure 'local _ = ("a"):gsub("a", function() ctx:step("inside", { run = function() machine.mkdir("never") end }) end)'
run run p.lua
exits 1 "a step in a callback of string.gsub"
holds "it says why" grep -qF "a string.gsub callback or a metamethod: collect the results first, then sort or replace [script.cannot_wait]" "$TMPDIR/stderr"
holds "it changed nothing" test ! -e never

# In doubt --------------------------------------------------------------------------------------------------------------

procedure 'ctx:step("begun", { run = function(s)
  ctx:log(("%d %s %s"):format(s.attempt, s.in_doubt, s.began ~= nil))
  machine.run({ "sh", "-c", "echo x >>begun; exit $(cat code)" })
end })'
echo 5 >code
run run p.lua
exits 2 "fails"
echo 0 >code
run resume last --in-doubt retry
exits 0 "sent again, as said"
prints "2 true true"

# Plans -----------------------------------------------------------------------------------------------------------------

procedure 'local made = ctx:step("make", { assume = "/srv/x", run = function() return machine.run({ "mktemp", "-d" }).stdout end })
ctx:step("use", { run = function() machine.mkdir(made.value .. "/sub") end })
local other = ctx:step("more", { run = function() return machine.run({ "date" }).stdout end })
local size = ctx:fact("size", function() return #other.value end, { assume = 7 })
local way = ctx:choose("way", { text = "Which?", choices = { "a", "b" }, assume = "b" })
if size == 7 and way == "b" then ctx:step("last", { run = function() machine.mkdir("last") end }) end'
run plan p.lua
exits 10 "with what it is to assume"
prints 'make:
  1. local.run({"mktemp", "-d"})  (p.lua:4)
make: value assumed: "/srv/x"
use:
  2. local.mkdir("/srv/x/sub")  (p.lua:5)
more:
  3. local.run({"date"})  (p.lua:6)
size: fact assumed: 7
way: question (choose): Which?; assumed answer: "b"
last:
  4. local.mkdir("last")  (p.lua:9)
4 changes; the plan is exact'

# Sensitive -------------------------------------------------------------------------------------------------------------

procedure 'ctx:step("open", { run = function() machine.write_file("seen", "plain body\n")
  machine.run({ "echo", "plain-word" }) end, repeatable = true })
ctx:step("hidden", { sensitive = true, run = function() machine.run({ "echo", "hidden-word" }) end })'
run run p.lua
exits 0 "a step whose changes are not written down"
holds "those of others are" grep -q plain-word state/runs/*/journal.jsonl
holds "its are not" bash -c '! grep -rq hidden-word state'
run show last
exits 0 "shown"
holds "with what it did" grep -q 'hidden: done' "$TMPDIR/stdout"

for failing in 'run = function() machine.run(words) end' \
  'run = function() machine.run(ops.shell "false hidden-word") end' \
  'run = function() ops.secret.command(words) end' \
  'run = function() ctx:fact("seen", function() return machine.read(words).stdout end) end' \
  'run = function() end, done = function() return machine.read(words).stdout == "" end'; do
  procedure 'local words = { "false", "hidden-word" }
ctx:step("hidden", { sensitive = true, '"$failing"' })'
  rm -rf state failed.log
  run run --log failed.log p.lua
  exits 2 "a command fails in such a step: $failing"
  holds "the error names its program" grep -Eq '(false|/bin/sh) \*\*\*(: it)? ended with exit code 1' "$TMPDIR/stderr"
  holds "nothing has its arguments" bash -c '! grep -r hidden-word state failed.log "$1"' bash "$TMPDIR/stderr"
done
rm -rf state

procedure 'ctx:step("hidden", { sensitive = true, run = function()
  machine.edit("seen", function() return "hidden-word\n" end)
end })'
run plan p.lua
exits 10 "its plan has the path, and neither text nor diff"
prints 'hidden:
  1. local.write_file("seen", ***)  (p.lua:5)
1 change; the plan is exact'
run run --log hidden.log p.lua
exits 0 "its run"
holds "logs no diff" bash -c '! grep -q hidden-word hidden.log'
procedure 'ctx:step("open", { run = function()
  machine.edit("seen", function() return "other-word\n" end, { sensitive = true, backup = ".bak" })
end })'
run plan p.lua
exits 10 "a sensitive edit in another step"
holds "shows neither text" bash -c '! grep -e -word "$1"' bash "$TMPDIR/stdout"

# Clean-ups -------------------------------------------------------------------------------------------------------------

procedure 'ctx:cleanup("slow", function() ops.sleep("1h") end, { timeout = "50ms" })
ctx:step("go", { run = function() machine.mkdir("go") end })'
run run p.lua
exits 6 "a clean-up that takes too long is owed"
hide_ids
says <<'SAYS'
opshost: the run RUN is done, but has the pending clean-up "slow". Run it with: opshost cleanup RUN
  slow: the deadline of 50ms was reached while waiting for ops.sleep [deadline.exceeded]
SAYS
procedure 'ctx:cleanup("twice", function() machine.run({ "true" }) end)
ctx:step("go", { run = function() machine.mkdir("went") end })'
run run p.lua
exits 6 "one that could not be run again"
hide_ids
says <<'SAYS'
HH:MM:SS warning: p.lua:4:33: perhaps a mistake: machine.run is not repeatable, so a clean-up refuses it; set repeatable = true if sending it twice ends in the same state
opshost: the run RUN is done, but has the pending clean-up "twice". Run it with: opshost cleanup RUN
  twice: local.run({"true"}) is not repeatable, and a clean-up may run again; set repeatable = true if sending it twice ends in the same state, or use another change [gate.not_repeatable]
SAYS

# Nested procedures -----------------------------------------------------------------------------------------------------

mkdir lib
cat >lib/inner.lua <<'LUA'
local machine = require "local"
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" }, on_failure = "stop",
  run = function(ctx)
    ctx:step("make", { run = function() machine.mkdir("inner") end, undo = function() machine.run({ "rmdir", "inner" }) end })
    ctx:step("fail", { run = function() ctx:fail("no") end })
  end }
LUA
procedure 'ctx:call("lib.inner", {})' 'on_failure = "rollback",'
run run p.lua
exits 2 "what follows a failure is the root's word"
holds "it was taken back" test ! -e inner
cat >observes.lua <<'LUA'
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "observe" },
  run = function(ctx) ctx:call("lib.inner", {}) end }
LUA
run run observes.lua
exits 1 "a callee that may do more than its caller"
holds "its change is not sent" test ! -e inner
first_line 'opshost: observes.lua:2: the called procedure uses local = "change", which its caller does not declare; add it to the caller'"'"'s `uses` [gate.undeclared]'

# Definitions -----------------------------------------------------------------------------------------------------------

refused() {
  run run p.lua
  exits 1 "$1"
  first_line "opshost: $2"
}
for name in help json yes answers edited inventory limit in_doubt; do
  procedure '' "params = { [\"$name\"] = require(\"ops.procedure\").param.string { doc = \"x\" } },"
  refused "a parameter called $name" "p.lua: a parameter must not be called \"$name\": that is an option of opshost itself [procedure.definition]"
done
procedure 'print(p["until"])' 'params = { ["until"] = require("ops.procedure").param.string { doc = "x" } },'
sed -i 's/function(ctx)/function(ctx, p)/' p.lua
run run p.lua --until tomorrow
exits 0 "a parameter called until"
prints tomorrow
run run --until noon p.lua --until tomorrow
exits 1 "before the procedure's name, --until is the deadline"
procedure '' 'params = { Target = 1 },'
refused "a name that makes no flag" 'p.lua: the name of a parameter must be lower-case words joined by _, got "Target" [procedure.definition]'
procedure '' 'params = { target = 1 },'
refused "a parameter of no kind" 'p.lua: the parameter "target" is number, expected param.string{...} or another kind of procedure.param [procedure.definition]'
procedure '' 'retires = 1,'
refused "an unknown field" 'p.lua:2:91: unknown field "retires" of Procedure [script.mistake]'

procedure 'ctx:log("x")' 'params = { id = require("ops.procedure").param.integer { doc = "x" } },'
sed -i 's/run = function(ctx)/run = function(ctx, p)/; s/ctx:log("x")/ctx:log(tostring(p.id))/' p.lua
run run p.lua --id 9007199254740993
exits 0 "a long number"
prints 9007199254740993
run show --json last
holds "with all its digits" grep -q '"params":{"id":9007199254740993}' "$TMPDIR/stdout"

# The first process rounds the names of its steps. Both ids have the same rounded text.
procedure_2 'local data, ids = require "data", { 1234567890123456, 1234567890123457 }
local total, seen = 0, {}
for _, id in ipairs(ids) do
  ctx:step("add " .. ops.float(id), function()
    total, seen[id] = total + id, true
    machine.run { "sh", "-c", "echo $0 >>added", id }
  end)
end
ctx:step("report", function()
  local none, id = machine.list("nothing"), data.from_json(machine.read_file("id")).id
  machine.run({ "sh", "-c", "echo $0 >>reported", data.to_json { none, seen[id], total } }, { env = none })
  machine.run({ "test", "-e", "go on" }, { repeatable = true })
end)'
mkdir nothing
echo '{"id": 1234567890123456}' >id
run run p.lua
holds "rounded names collide" grep -q procedure.path_used "$TMPDIR/stderr"
sed -i 's/ops.float(id)/id/' p.lua
run resume last --edited
exits 2 "exact names continue the run"
touch "go on"
run resume last
exits 0 "long ids and an empty list in the reads and variables of a resume"
same "each id is added once" "1234567890123456 1234567890123457" "$(xargs <added)"
same "the report is sent once" "[[],true,2469135780246913]" "$(cat reported)"

procedure_2 'ctx:step("move 1.2345678901235e+15 to 2234567890123456 at 1.2345678901235e+18", function()
  machine.run { "sh", "-c", "echo x >>moved" }
end)
ctx:require("allowed", function() return machine.exists("allowed") ~= nil end)'
run run p.lua
sed -i 's/1.2345678901235e+15/1234567890123456/; s/1.2345678901235e+18/1234567890123456789/' p.lua
touch allowed
run resume last --edited
exits 0 "a name with rounded and exact integers"
same "its step is not repeated" x "$(cat moved)"

finish
