#!/usr/bin/env bash
# The hooks of a section, and `begin` and `end` of a procedure, are planned, resumed and rolled back like other steps.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

hooks() { site "steps = { ['p.lua'] = { $1 } }"; }
# does NAME: a hook whose step has no goal, so that the trace would show a repetition.
does() { echo "function(ctx) ctx:step('$1', function() mark.add('$1') end) end"; }
sed -i 's/^return function(ctx, name)/local function mark(_, ctx, name)/' marks.lua
echo 'return setmetatable({ add = add }, { __call = mark })' >>marks.lua

steps 'mark(ctx, "a")
local one, two = ctx:section("3.5", function()
  mark(ctx, "b")
  ctx:group("g", function() ctx:section("3.5", { deviation = "nested" }, function() mark(ctx, "c") end) end)
  return 1, 2
end)
mark(ctx, "d") ctx:log(one .. two)'
all='begin = function(ctx) mark(ctx, "B") end, ["end"] = function(ctx) mark(ctx, "E") end,
  ["section 3.5"] = { before = function(ctx) mark(ctx, "x") end, after = function(ctx) mark(ctx, "y") end }'
hooks "$all"
run plan --save plan.json p.lua
exits 10 "a plan"
for group in begin "before section 3.5" "after section 3.5" end; do printed "site: $group"; done
run run p.lua --as-planned plan.json
exits 0 "its run"
prints 12
run resume last --rollback
exits 0 "its rollback"
traced "+B +a +x +b +c +y +d +E -E -d -y -c -b -x -a -B"

fresh
touch fail.c
run run p.lua
run resume last --rollback
exits 0 "the rollback of half a section"
traced "+B +a +x +b -b -x -a -B"

fresh
hooks "begin = $(does B), ['end'] = $(does E), ['section 3.*'] = { before = $(does x), after = $(does y) }"
touch fail.{a,c,d}
run run p.lua
for name in a c d; do
  rm "fail.$name"
  run resume last
done
exits 0 "three resumes"
traced "B +a x +b +c y +d E"
run run p.lua
traced "B +a x +b +c y +d E B x y E"

# holds_state NAME: a hook that keeps a state until its clean-up runs.
holds_state() {
  echo "function(ctx) ctx:cleanup('lift', function() require('local').run({ 'sh', '-c', 'echo /$1 >>trace' }, { repeatable = true }) end)
    ctx:step('hold', { run = function() mark.add('$1') end, repeatable = true, needs_no_undo = true }) end"
}
fresh
hooks "begin = $(holds_state B), ['end'] = $(does E), ['section 3.5'] = { before = $(holds_state x), after = $(does y) }"
run plan --save plan.json p.lua
run run p.lua --as-planned plan.json
exits 0 "hooks that hold a state"
prints 12
traced "B +a x +b +c y /x +d E /B"
run resume last --rollback
traced "B +a x +b +c y /x +d E /B -d -c -b -a"
fresh
touch fail.{c,d}
run run p.lua
traced "B +a x +b /x /B"
rm fail.c
run resume last
traced "B +a x +b /x /B B x +c y /x /B"
rm fail.d
run resume last
exits 0 "each resume holds the states that it needs"
traced "B +a x +b /x /B B x +c y /x /B B +d E /B"
fresh
touch hold.c
begin run p.lua
wait_until test -e in.c
kill -KILL "$background"
await
rm hold.c
run resume last --rollback
exits 0 "the rollback after a kill ends them, too"
traced "B +a x +b /x /B -c -b -a"

fresh
rm site.lua
touch fail.c
run run p.lua
hooks "$all"
rm fail.c
touch fail.d
run resume last --edited --on-failure rollback
exits 3 "a resume asks about a hook whose place the run has passed"
said 'The run has passed the beginning of its procedure without the hook "begin"'
answers start
exits 3 "and about the next one"
said 'the beginning of section 3.5 without the hook "before section 3.5"'
traced "+a +b +B"
answers skip
rm fail.d
run resume last
exits 0 "the answers hold, and a hook whose place is still ahead needs none"
run resume last --rollback
traced "+a +b +B +c +y +d +E -E -d -y -c -B -b -a"

fresh
rm site.lua
steps 'ctx:try("t", function() ctx:section("1", function() mark(ctx, "a") end) end, { "local.*" }) mark(ctx, "b")'
touch fail.b
run run p.lua
rm fail.b
hooks "['section 1'] = { after = $(does y) }"
run resume last --edited
exits 3 "a hook in a ctx:try that has ended"
answers skip
traced "+a +b"

refused() {
  fresh
  hooks "$1"
  run run p.lua
  said "$2"
  traced ""
}
steps 'ctx:section("3.5", function() ctx:step("a", function() mark.add "a" end) end)'
refused "['section 3.6'] = { before = print }" 'so its hooks would not run; it has "section 3.5"'
refused "['section 3.5'] = { replace = print }" "is a section, which takes only"
refused "begin = { before = print }" 'give a function in place of the table: ["begin"] = function(ctx)'
refused "a = print" "must be a table"
echo 'return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx) ctx:wait("b", next) end }' >inner.lua
steps 'ctx:step("a", function() mark.add "a" end) ctx:call("inner")'
site "steps = { inner = { c = { before = print } } }"
run run p.lua
said '"c" matches no step of inner'
traced ""

fresh
steps 'if ctx:fact("no", function() return false end) then ctx:section("1", print) end
ctx:step("begin", function() mark.add "step" end)
for _ = 1, 2 do ctx:section("2", function() end) end'
hooks "begin = { after = $(does z) }, ['*'] = { before = $(does any) }, ['section 1'] = { after = print },
  ['section 2'] = { after = $(does two) }"
run run p.lua
exits 0 "a step with the name begin, and a section that is entered twice"
traced "any step z two two"
said '"section 1" matched no step'

fresh
echo 'return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" },
  run = function(ctx) ctx:section("1", function() end) end }' >inner.lua
steps 'ctx:rolling({ "h1", "h2" }, { max_fail = 1 }, function(host) mark(ctx, host) ctx:call("inner") end)'
site "steps = { inner = { begin = $(does i) }, ['p.lua'] = { ['end'] = $(does E),
  ['section 1'] = { after = function(ctx, step) ctx:step('say', function() mark.add(step.host) end) end } } }"
touch fail.h1
run run p.lua
traced "+h2 i h2"
rm fail.h1
run resume last
exits 0 "the end waits for a failed host"
traced "+h2 i h2 +h1 i h1 E"

fresh
steps 'ctx:manual("ask", { text = "Do it" })' 'forbid_until = "it must not be cut short",'
hooks 'ask = { after = function(ctx, _, result) ctx:log("changed: " .. tostring(result.changed)) end }'
run run p.lua --answer ask=done
prints "changed: true"
run run p.lua --answer ask=done --until 05:00
exits 5 "forbid_until"
said "does not take --until: it must not be cut short"
finish
