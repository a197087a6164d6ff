#!/usr/bin/env bash
# The hooks `run` and `undo`, the option `always`, and what a rollback does about a `replace` or a `before`.
# shellcheck disable=SC2016  # backquotes in messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

cat >add.lua <<'END'
return function(line) require("local").run { "sh", "-c", '[ ! -e "fail.$0" ] && echo "$0" >>trace', line } end
END
hooks() { fresh && site "steps = { ['p.lua'] = { $1 } }" && sed -i '1i local add = require "add"' site.lua; }
OURS='run = function() add "x" add "y" add "+b" end'

echo "== run keeps the goal and the undo"
steps 'mark(ctx, "a") mark(ctx, "b") mark(ctx, "c")'
hooks "b = { $OURS }"
run plan --save plan.json p.lua
touch fail.y
run run --as-planned plan.json p.lua
exits 2 "its second command fails"
rm fail.y
run resume last --in-doubt retry
exits 0 "the resume"
run resume last --rollback
exits 0 "the rollback"
traced "+a x y +b +c -c -b -a"

hooks "b = { $OURS, undo = function() add 'u' add '-b' end }"
touch fail.c
run run --on-failure rollback p.lua
traced "+a x y +b u -b -a"

echo "== the step's timeout holds, but neither its title nor its promise to be repeatable"
steps 'ctx:step("b", { title = "theirs", repeatable = true, timeout = "10ms", done = function() return false end, run = print })'
hooks "b = { $OURS }"
run plan p.lua
printed "+b"
run run p.lua
said "waited 10ms"
run resume last
exits 3 "the resume asks"
traced "x y +b"

steps 'ctx:log(ctx:step("b", { assume = "x", run = function() return "x" end }).value)'
hooks "b = { $OURS }"
run plan p.lua
holds "the plan finds a missing value" grep -q 'has no value' "$TMPDIR/stdout" "$TMPDIR/stderr"

steps 'ctx:handler("h", { run = function() require "add" "theirs" end, repeatable = true }, function() mark(ctx, "a") end)'
hooks 'h = { run = function() add "ours" end }'
run run p.lua
run resume last --rollback
traced "+a ours -a ours"

steps 'mark(ctx, "b on h2")' 'params = { hosts = require("ops.procedure").param.hosts {} },'
hooks '["b *"] = { run = function(_, step) add("+b on " .. step.host) end }'
run run p.lua --hosts h1,h2
traced "+b on h2"

echo "== replace without an undo"
steps 'mark(ctx, "a") mark(ctx, "b") mark(ctx, "c")'
for is_in_effect in yes ""; do
  hooks 'b = { replace = function(ctx, step) ctx:step("ours", { done = step.done, run = function() add "+b" end }) end }'
  run plan p.lua
  said 'drops the undo of the step "b"'
  touch fail.c
  run run p.lua
  [[ -n $is_in_effect ]] || echo -b >>trace
  run resume last --rollback
  if [[ -n $is_in_effect ]]; then
    exits 7 "its change is still in effect"
    said 'the step "b": its `replace`'
    said 'has no undo, and its goal still holds'
  else
    exits 7 "an operator has taken it back"
  fi
done

echo "== hooks of a check"
steps 'ctx:wait("well", function() return true end) mark(ctx, "c")'
AROUND='before = function(ctx) mark(ctx, "x") end, after = function(ctx) mark(ctx, "z") end'
hooks "well = { $AROUND }"
run run p.lua
says_nothing
traced "+x +z +c"
hooks "well = { $AROUND, always = false }"
run run p.lua
traced "+c"
hooks "well = { $AROUND, always = true }"
run plan --save plan.json p.lua
touch fail.z
run run --as-planned plan.json p.lua
rm fail.z
run resume last
run resume last --rollback
traced "+x +z +c -c -z -x"

echo "== hooks that cannot work are refused before the first change"
procedure 'ctx:step("a", function() machine.write_file("trace", "+a") end)
  ctx:step("dump", { run = function() return "path" end, undo = function(path) print(path) end })
  require("ops.ensure").on(ctx, machine):file("made", "") ctx:step("restart " .. "app", function() end)'
hooks 'dump = { run = print }'
run run p.lua
exits 1 "the undo needs the value"
said '"dump" has `run` for the step "dump", but a rollback needs the value of that step. Give the key an `undo` too'
traced ""
hooks '["stop app"] = { before = print }'
run run p.lua
exits 1 "an outdated name"
said '"stop app" matches no step of p.lua, so its hooks would not run'
traced ""
site 'step = { ["p.lua"] = { dump = { before = print } } }'
run run p.lua
exits 1 "a misspelt key"
traced ""
hooks 'dump = { run = print, undo = print }, ["file made"] = { after = print }, ["restart *"] = { after = print }'
run run p.lua
exits 0 "its own undo, a ready step, and a computed name"
steps 'ctx:step(os.getenv("STEP"), function() end)'
hooks 'smoke = { after = print }'
STEP=smoke run run p.lua
exits 0 "a name that only the run knows"
STEP=other run run p.lua
exits 2 "the run has had no such step"
said '"smoke" matched no step of p.lua in this run, so its hooks have not run'
site 'steps = { ["hotdb.upgrade.pair"] = { ["back up *"] = { run = print } } }'
STEP=other run run p.lua
exits 0 "the hooks of another procedure"
run plan --scripts . hotdb.upgrade.pair
said 'a rollback needs the value of that step. Put your commands into `before` or `after`'

echo "== a before hook after the point of no return"
steps 'mark(ctx, "a") ctx:point_of_no_return("p", "gone") ctx:wait("b", function() return true end) mark(ctx, "c")'
for step in b c; do
  hooks "$step = { always = true, before = function(ctx) mark(ctx, 'x') ctx:step('dump', function() add 'y' end) end }"
  touch fail.y
  run run p.lua
  run resume last --rollback
  if [[ $step == b ]]; then traced "+a +x -x -a"; else exits 5 "a step after the point has begun"; fi
done

echo "== a procedure that a run allows beside it"
fresh && rm site.lua
TARGET='params = { target = require("ops.procedure").param.host { default = "h" } },'
steps 'mark(ctx, "e")' "$TARGET" && cp p.lua emergency.lua && mv p.lua other.lua
steps 'mark(ctx, "a") mark(ctx, "b") ctx:allow_beside { "emergency" } mark(ctx, "c") mark(ctx, "d")' "$TARGET"
touch fail.b fail.d hold.c
run run p.lua
run run emergency.lua
exits 5 "before that point"
rm fail.b
begin resume last
wait_until test -e in.c
for state in running stopped; do
  run run other.lua
  exits 5 "another procedure, beside the $state run"
  run run emergency.lua
  exits 0 "the allowed one"
  [[ $state == stopped ]] || { rm hold.c && await; }
done
rm fail.d
run resume "$("$OPSHOST" runs | awk '/ failed/ { print $1; exit }')"
exits 0 "the resume"
run run other.lua
exits 0 "the host is free"
traced "+a +b +e +c +d"
finish
