#!/usr/bin/env bash
# What a plan of a procedure says of answers that a planned change may alter; and that an exact one is what the run sends.
# opshost: not portable
# shellcheck disable=SC2016  # for shells of the runs
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

sent() { changes_of last | wc -l; }

# A restart is a stop and a start ------------------------------------------------------------------------------------------

printf on >service
procedure 'local function is(state) return function() return machine.read_file("service") == state, state end end
ctx:step("stop", { done = is "off", run = function() machine.write_file("service", "off") end })
ctx:step("start", { done = is "on", run = function() machine.write_file("service", "on") end })
ctx:step("other", { done = function() return machine.exists("service") ~= nil and machine.exists("p.lua") ~= nil end,
  run = function() end })
ctx:step("unrelated", { done = function() return machine.exists("p.lua") ~= nil end, run = function() end })'
run plan p.lua
exits 10 "a step that is so already, behind a change of what it looks at"
prints 'stop:
  1. local.write_file("service", "off")  (p.lua:5)
start: already done ("on"); checked again after change 1
  2. local.write_file("service", "on"), unless already done by then  (p.lua:6)
other: already done; checked again after change 1
unrelated: already done
2 changes; the plan is not exact: 0 unknowns, 2 reads a change may alter'
run run p.lua
holds "the run sends both" test "$(sent)" = 2

# A command may alter anything, and a command that reads may look at anything.
procedure 'ctx:step("stop", { run = function() machine.run({ "true" }) end })
ctx:step("start", { done = function() return machine.exists("p.lua") ~= nil end,
  run = function() machine.run({ "touch", "started" }) end })'
run plan p.lua
exits 10 "behind a command"
prints 'stop:
  1. local.run({"true"})  (p.lua:4)
start: already done; checked again after change 1
  2. local.run({"touch", "started"}), unless already done by then  (p.lua:6)
2 changes; the plan is not exact: 0 unknowns, 1 read a change may alter'
run plan --json p.lua
exits 10 "as JSON"
holds "the change says so" grep -qF '"step":"start","unless_so":true' "$TMPDIR/stdout"
procedure 'ctx:step("write", { run = function() machine.write_file("x", "1") end })
ctx:step("look", { done = function() return machine.read({ "test", "-e", "x" }, { accept = { 0, 1 } }).exit_code == 0, "x" end,
  run = function() machine.run({ "touch", "x" }) end })'
run plan p.lua
exits 10 "what is not so yet, behind a change"
prints 'write:
  1. local.write_file("x", "1")  (p.lua:4)
look: not done now ("x"); checked again after change 1
  2. local.run({"touch", "x"})  (p.lua:6)
2 changes; the plan is not exact: 0 unknowns, 1 read a change may alter'

# An edit reads what it changes; that says nothing of other files.
procedure 'ctx:step("edit", { run = function()
  machine.edit("list", function(text) return text .. "line\n" end)
  return machine.read_file("service")
end })
ctx:require("it is off", function() return machine.read_file("service") == "off" end)'
printf "" >list
printf on >service
run plan p.lua
exits 5 "a precondition that no planned change can make true"

# A guard is asked before every change, and its own changes may have altered what it looks at.
procedure 'ctx:guard("it is on", function() return machine.read_file("service") == "on" end, function()
  ctx:step("off", { run = function() machine.write_file("service", "off") end })
  ctx:step("more", { run = function() machine.write_file("x", "2") end })
end)'
run plan p.lua
exits 10 "a guard that a change under it may alter"
prints 'off:
  1. local.write_file("service", "off")  (p.lua:5)
it is on: holds now; checked again after change 1
more:
  2. local.write_file("x", "2")  (p.lua:6)
2 changes; the plan is not exact: 0 unknowns, 1 read a change may alter'

# The script goes by a value that was read behind a change.
procedure 'local step = ctx:step("write", { run = function()
  machine.write_file("service", "off")
  local now = machine.read_file("service")
  return now
end })
if step.value == "off" then ctx:step("more", { run = function() machine.write_file("x", "2") end }) end'
run plan p.lua
exits 10 "a value that a planned change alters"
prints 'write:
  1. local.write_file("service", "off")  (p.lua:5)
  as read before change 1: local.read_file("service")  (p.lua:6)
write: its result is used as before change 1
1 change; the plan is not exact: 0 unknowns, 1 read a change may alter'

# What opshost works out by itself is no read, so nothing is said of a goal that only the time can reach.
procedure 'ctx:step("write", { done = function() return ops.duration_text(90) == "2m" end,
  run = function() machine.write_file("x", "1") end })'
run plan p.lua
exits 10 "a goal without a read"
prints 'write:
  1. local.write_file("x", "1")  (p.lua:5)
1 change; the plan is exact'

# Guards and preconditions ---------------------------------------------------------------------------------------------------

printf on >service
off='local function off() return machine.read_file("service") == "off", "service" end
ctx:step("stop", { run = function() machine.write_file("service", "off") end })'
for asked in 'ctx:require("it is off", off)
ctx:step("work", { run = function() machine.write_file("data", "2") end })' \
  'ctx:guard("it is off", off, function()
  ctx:step("work", { run = function() machine.write_file("data", "2") end })
end)'; do
  procedure "$off
$asked"
  run plan p.lua
  exits 10 "a question that a planned change may answer"
  at=$(grep -n '"data"' p.lua | cut -d: -f1)
  prints "stop:
  1. local.write_file(\"service\", \"off\")  (p.lua:5)
it is off: does not hold now (\"service\"); checked again after change 1
work:
  2. local.write_file(\"data\", \"2\")  (p.lua:$at)
2 changes; the plan is not exact: 0 unknowns, 1 read a change may alter"
  run run p.lua
  exits 0 "the run is not refused"
  holds "it sends both" test "$(sent)" = 2
  printf on >service
done

guarded='ctx:guard("a replica is there", function() return machine.exists("replica") ~= nil end, function()
  ctx:step("stop", { done = function() return machine.exists("stopped") ~= nil end,
    run = function() machine.write_file("stopped", "") end })
end)'
procedure "$guarded"
run plan p.lua
exits 5 "a guard that does not hold, and nothing may alter that"
first_line 'opshost: p.lua:6: the guard "a replica is there" does not allow local.write_file("stopped", ""); nothing was sent. Make its condition true, then plan again [procedure.guard]'
same "its advice is not repeated" 1 "$(grep -c 'then plan again' "$TMPDIR/stderr")"
touch stopped
run plan p.lua
exits 0 "a guard asks nothing where there is nothing to change"
prints 'stop: already done
no changes; the plan is exact'
run run p.lua
exits 0 "nor in the run"
touch replica
rm stopped
run plan p.lua
prints 'stop:
  1. local.write_file("stopped", "")  (p.lua:6)
1 change; the plan is exact'

procedure 'ctx:require("room", function() return false, "full" end)'
run plan p.lua
exits 5 "a precondition that does not hold: a plan leaves nothing to resume"
says <<'END'
opshost: p.lua:4: <*>"room"<*>"full"<*>then plan again [procedure.require]
END

# Clean-ups are planned --------------------------------------------------------------------------------------------------------

printf on >service
procedure 'ctx:group("upgrade", function()
  ctx:cleanup("service off", function() machine.write_file("service", "off") end)
end)
ctx:step("service on", { done = function() return machine.read_file("service") == "on" end,
  run = function() machine.write_file("service", "on") end })'
run plan p.lua
exits 10 "a clean-up changes what a later step looks at"
prints 'clean-up: upgrade/service off:
  1. local.write_file("service", "off")  (p.lua:5)
service on: already done; checked again after change 1
  2. local.write_file("service", "on"), unless already done by then  (p.lua:8)
2 changes; the plan is not exact: 0 unknowns, 1 read a change may alter'
run run p.lua
holds "the run sends both" test "$(sent)" = 2
procedure 'ctx:cleanup("c", function() ctx:fail("stuck") end)
ctx:cleanup("waits", function() machine.mkdir("made") ops.sleep("1h") end)'
run plan p.lua
exits 10 "clean-ups that fail or wait"
prints 'clean-up: waits:
  1. local.mkdir("made")  (p.lua:5)
clean-up: c:
  unknown from here, because stuck  (p.lua:4)
1 change; the plan is not exact: 1 unknown, 0 reads a change may alter'

# The script goes by the result of such a step.
printf on >service
procedure 'ctx:step("write", { run = function() machine.write_file("service", "on") end })
local on = ctx:step("on", { done = function() return machine.read_file("service") == "on" end,
  run = function() machine.write_file("service", "on") end })
if on.changed then ctx:step("reload", { run = function() machine.mkdir("reloaded") end }) end'
run plan p.lua
exits 10 "a step for what another one has changed"
prints 'write:
  1. local.write_file("service", "on")  (p.lua:4)
on: already done; checked again after change 1
  2. local.write_file("service", "on"), unless already done by then  (p.lua:6)
on: its result is used as before change 1
reload:
  3. local.mkdir("reloaded")  (p.lua:7)
3 changes; the plan is not exact: 0 unknowns, 1 read a change may alter'
run run p.lua
holds "the run does not come by it" test ! -e reloaded

# What the script goes by -------------------------------------------------------------------------------------------------------

echo 1 >count
procedure 'ctx:step("count", { run = function() machine.run({ "sh", "-c", "echo 2 >count" }) end })
local count = ctx:fact("count", function() return tonumber(machine.read_file("count")) end)
ctx:step("edit", { run = function() machine.edit("count", function(text) return text .. "x\n" end) end })
if count == 1 then ctx:step("one", { run = function() machine.mkdir("one") end }) end
ctx:group("fails", function() ctx:fail("not " .. count) end)
ctx:step("last", { run = function() machine.mkdir("last") end })'
run plan p.lua
exits 10 "what is read behind a change is told where it is read"
prints 'count:
  1. local.run({"sh", "-c", "echo 2 >count"})  (p.lua:4)
count: as read before change 1
edit:
  as read before change 1: local.read_file("count")  (p.lua:6)
  2. local.write_file("count", "1\nx\n")  (p.lua:6)
     --- count
     +++ count (new)
     @@ -1 +1,2 @@
      1
     +x
one:
  3. local.mkdir("one")  (p.lua:7)
fails:
  unknown from here, because it fails in the current state: not 1  (p.lua:8)
last:
  4. local.mkdir("last")  (p.lua:9)
4 changes; the plan is not exact: 1 unknown, 2 reads a change may alter'

# What an error is to the script it is to its plan: the script goes on after it.
procedure 'ctx:step("make", { run = function() machine.run({ "true" }) end })
local function there() return (ops.try(function() return machine.read_file("missing") end, { "local.*" })) ~= nil end
ctx:step("missing", { done = there, run = function() machine.write_file("missing", "") end })
local text, failure = ctx:try("read", function() return machine.read_file("missing") end, { "local.not_found" })
ctx:step("say", { run = function() machine.write_file("said", text or failure.code) end })'
run plan p.lua
exits 10 "reads that fail behind a command, and are caught"
prints 'make:
  1. local.run({"true"})  (p.lua:4)
missing: not done now; checked again after change 1
  2. local.write_file("missing", "")  (p.lua:6)
as read before change 1: local.read_file("missing")  (p.lua:7)
say:
  3. local.write_file("said", "local.not_found")  (p.lua:8)
3 changes; the plan is not exact: 0 unknowns, 2 reads a change may alter'

# The run tries again, so its plan does, too.
procedure 'ctx:step("twice", { retry = { times = 2, wait = "1ms" }, run = function(s)
  machine.write_file("first", "")
  if s.attempt == 1 then machine.stat("missing") end
  machine.write_file("second", "")
end })'
run plan p.lua
exits 10 "a step whose first attempt fails"
prints 'twice:
  1. local.write_file("first", "")  (p.lua:5)
  2. local.write_file("first", "")  (p.lua:5)
  3. local.write_file("second", "")  (p.lua:7)
3 changes; the plan is exact'
run run p.lua
exits 0 "the run comes to its end"
holds "it sends all of them" test "$(sent)" = 3

# But not after a change that the run does not repeat.
procedure 'ctx:step("once", { retry = { times = 2, wait = "1ms" }, run = function()
  machine.edit("file", function(text) return text .. "x" end)
  machine.stat("missing")
end })'
printf a >file
run plan p.lua
exits 10 "a plan with an edit before the failure"
holds "it lists the edit once" grep -qx '1 change; the plan is not exact: 1 unknown, 0 reads a change may alter' "$TMPDIR/stdout"
run run p.lua
exits 2 "the run fails"
holds "the edit was made once" test "$(cat file)" = ax

# A result that may differ is reported as used by who reads it as data, too.
procedure 'local on = { done = function() return machine.exists("on") ~= nil end, run = function() machine.write_file("on", "") end }
ctx:step("off", { run = function() machine.run({ "rm", "on" }) end })
local result = ctx:step("on", on)
local was = ctx:fact("was", function() return result end)
if was.changed ~= nil then ctx:step("more", { run = function() machine.write_file("more", "") end }) end'
touch on
run plan p.lua
holds "a fact of it has its fields" grep -qx 'more:' "$TMPDIR/stdout"
holds "and its use is told" grep -qx 'on: its result is used as before change 1' "$TMPDIR/stdout"

# Answers that the run will get are known.
procedure 'local which = ctx:choose("which", { text = "Which?", choices = { "a", "b" }, assume = "a" })
local what = ctx:input("what", { text = "What?" })
ctx:step("write", { run = function() machine.write_file(which, what) end })
ctx:confirm("sure", { text = "Sure?" })'
printf '{"which":"b","what":"text"}' >answers.json
run plan p.lua --answers answers.json
exits 10 "a plan with answers"
prints 'which: question (choose): Which?; answered "b"
what: question (input): What?; answered "text"
write:
  1. local.write_file("b", "text")  (p.lua:6)
sure: question (confirm): Sure?; assumed answer: "yes"
1 change; the plan is exact'
printf '{"which":"b","what":"text","sure":"no"}' >answers.json
run plan p.lua --answers answers.json
exits 5 "an answer that ends the run ends its plan"

# Fan-outs -----------------------------------------------------------------------------------------------------------------------

# The later an item, the sooner its reads are answered.
procedure 'local function work(name)
  machine.read({ "sleep", 0.2 / name })
  ctx:step("work", { run = function() machine.mkdir("work" .. name) end })
  ctx:step("more", { run = function() machine.mkdir("more" .. name) end })
end
ctx:each({ 1, 2, 3 }, {}, work)
ctx:rolling({ 4, 5, 6 }, { serial = 2 }, work)'
run plan p.lua
exits 10 "hosts that are worked on at once"
same "the changes in the order of the hosts" "work1 more1 work2 more2 work3 more3 work4 more4 work5 more5 work6 more6" \
  "$(grep -o 'mkdir("[a-z0-9]*' "$TMPDIR/stdout" | cut -d'"' -f2 | xargs)"
finish
