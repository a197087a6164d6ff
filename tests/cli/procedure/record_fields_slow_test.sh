#!/usr/bin/env bash
# A record raises for a name that its type lacks, wherever a procedure gets it from.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# Prints what reading `mood` gives: the start of the error, or the value.
readonly TRY='local function try(what, value)
  local ok, failure = pcall(function() return value.mood end)
  print(what .. ": " .. (ok and tostring(failure) or failure.message:match("^[^;]*")))
end
'
procedure_2 "$TRY"'local fact = ctx:fact("mixed", function()
  return { file = machine.stat("."), own = { size = 1 }, list = { machine.read { "true" }, {}, machine.stat(".") },
    rows = require("ops.text").columns("NAME  STATE\nweb   up\ndb    down\n") }
end)
try("fact", fact.file) try("own table", fact.own) try("row", fact.rows[2])
for i, element in ipairs(fact.list) do try("element " .. i, element) end
print("optional: " .. tostring(fact.list[1].signal))
try("try", (ctx:try("attempt", function() return machine.stat(".") end, { "local.*" })))
try("item", ctx:each({ "one" }, function() end)[1])
local step = ctx:step("first", { done = function() return true, nil, machine.stat(".") end, run = print })
try("step", step) try("value", step.value)
ctx:step("last", { run = function() sh "last" end })'
readonly SEEN='fact: a FileInfo has no field "mood"
own table: nil
row: the row has no column "mood"
element 1: a CommandResult has no field "mood"
element 2: nil
element 3: a FileInfo has no field "mood"
optional: nil
try: a FileInfo has no field "mood"
item: an ItemResult has no field "mood"
step: a StepResult has no field "mood"
value: a FileInfo has no field "mood"'
seen() { same "the reads" "$SEEN" "$(cat "$TMPDIR/stdout" "$TMPDIR/stderr" | grep -oE '[a-z][a-z0-9 ]*: (an? |the row|nil).*')"; }
run plan p.lua
exits 10 "a plan"
seen
fails_at last
seen
run resume last --in-doubt retry
exits 0 "a resume"
seen

procedure_2 "$TRY"'ctx:step("several", { run = function()
  local read, made = machine.stat("."), sh "first"
  local edited = machine.edit("log", function(text) return text .. "edited\n" end)
  sh "second"
  try("read", read) try("change", made) try("helper", edited)
end })'
fails_at second
run resume last --in-doubt retry
exits 0 "a function that continues gets recorded results"
logged "first edited second"
prints 'read: a FileInfo has no field "mood"
change: a CommandResult has no field "mood"
helper: an EditResult has no field "mood"'

procedure_2 'ctx:step("make", { run = function() return sh "make" end,
  undo = function(made) if made.rc ~= 0 then sh "wrong" end sh "unmake" end })
ctx:step("last", { run = function() sh "last" end, undo = function() end })'
fails_at last
run resume last --rollback
exits 1 "an undo raises, too"
mentions 'a CommandResult has no field "rc"; it has stdout, '
logged "make"
sed -i 's/made\.rc/made.exit_code/' p.lua
run resume last --rollback --edited
exits 0 "the corrected undo"
logged "make unmake"

# The shapes of this value are longer than a record of the journal.
procedure_2 "$TRY"'local file = machine.stat(".")
local list = ctx:step("long", { done = function()
  local all = {}
  for i = 1, 10000 do all[i] = i % 2 == 0 and file or {} end
  return true, nil, all
end, run = print }).value
ctx:step("last", { run = function() sh "last" end })
try("odd", list[9999]) try("even", list[10000])'
fails_at last
run resume last --in-doubt retry
exits 0 "a long value"
prints $'odd: nil\neven: a FileInfo has no field "mood"'

echo 'web1 role=web' >hosts.ini
procedure_2 'ctx:step("last", { run = function() sh "last" end })
print(require("ops.inventory").host("web1").role)'
touch fail-last
run run p.lua -i hosts.ini
rm fail-last
run resume last --in-doubt retry
exits 1 "a recorded host of the inventory"
mentions 'an InventoryHost has no field "role"'

for call in 'ops.print(rows, options)' 'data.to_csv(rows, options)'; do
  run eval 'local rows, options = ops.text.columns "Name  Phone\nann   1\n", { columns = { "name", "Phone" } } '"$call"
  exits 1 "a chosen column that no row has: $call"
  mentions 'no row has the column "Phone"; they have name, phone'
done
finish
