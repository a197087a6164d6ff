#!/usr/bin/env bash
# The report of a run that failed names what failed, and nothing that only failed on the way; and what `describe` finds.
# opshost: not portable
# shellcheck disable=SC2016  # for the shells that the runs begin
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

procedure 'ctx:try("probe", function() ctx:step("probe", { run = function() ctx:fail("not there") end }) end,
  { "procedure.failed" })
ctx:require("power", function() return false, "off" end)'
run run p.lua
exits 5 "a precondition, after a step that a try took"
hide_ids
says <<'SAYS'
opshost: p.lua:6: <*>"power"<*>"off"<*> [procedure.require]
The run RUN has changed nothing<*>
SAYS

procedure 'ctx:step("first", { run = function() machine.mkdir("made") end })
ctx:step("stop it", { run = function() machine.run({ "sh", "-c", "exit $(cat code)" }) end,
  retry = { times = 2, wait = "10ms" }, repeatable = true })' \
  'params = { target = require("ops.procedure").param.host { doc = "the host" } },'
echo 3 >code
run run p.lua --target web1
exits 2 "a step that failed twice"
hide_ids
says <<'SAYS'
opshost: p.lua:5: sh -c 'exit $(cat code)' ended with exit code 3; it wrote nothing [local.exit]
Step: stop it
The run RUN on web1 is not finished. To continue: opshost resume RUN
SAYS
run resume last --json
exits 2 "as JSON"
python3 - "$TMPDIR/stdout" <<'PY' || failures=$((failures + 1))
import json, sys
report = json.load(open(sys.argv[1]))
assert report["targets"] == ["web1"], report
assert report["step"]["path"] == "stop it", report
assert len(report["step"]["changes"]) == 4, report
PY

run abandon last --reason test

procedure 'ctx:step("query", { run = function() machine.run { "sh", "-c", "echo id \\| name; echo 7; exit 1" } end })'
run run p.lua
same "output with bars keeps its lines" "  stdout: id | name
          7" "$(sed -n 2,3p "$TMPDIR/stderr")"

procedure 'ctx:step("make", { run = function() machine.mkdir("large") end })
for i = 1, 1e9 do package.loaded[i] = ("x"):rep(1e5) .. i end'
run run --memory 8MiB p.lua
exits 1 "the script holds all memory"
hide_ids
same "the report needs no Lua" 'The run RUN is not finished. `opshost show RUN` shows its steps.
  to continue: opshost resume RUN' "$(tail -n 2 "$TMPDIR/stderr")"
procedure 'ctx:step("make", { run = function() machine.mkdir("larger") end })
for i = 1, 200 do package.loaded[i] = ("x"):rep(1e5) .. i end'
run run --memory 8MiB p.lua
run resume last
exits 1 "a resume has the run's limit"
run resume last --memory 1GiB
exits 0 "unless it gives one, even the default"

mkdir lib
cat >lib/parts.lua <<'LUA'
local parts = {}
function parts.drain(ctx) ctx:step("drain", { run = function() end }) end
return parts
LUA
cat >main.lua <<'LUA'
local parts = require "lib.parts"
return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx)
  ctx:confirm("sure", { text = "Sure?" })
  parts.drain(ctx)
end }
LUA
run describe main.lua
exits 0 "a procedure in two files"
hide_ids
prints 'main.lua: x
on failure: stop
uses nothing
no parameters
in its text
  confirm "sure"  (line 3)
in /PWD/lib/parts.lua
  step "drain"  (line 2)'
run describe --json main.lua
holds "as JSON" grep -q '{"method":"step","name":"drain","line":2,"file":"[^"]*/lib/parts.lua"}' "$TMPDIR/stdout"
cat >computed.lua <<'LUA'
return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx, db, list)
  ctx:step("stop " .. db.name .. " now", {})
  ctx:step(db.name .. " serves", {})
  ctx:group(("%s has %d%% of %s"):format(db.name, #list, db.disk), print)
  ctx:step("wait for " .. table.concat(list, ", "), {})
  ctx:step(db.name, {})
  ctx:step(db.is_up and "keep" or "start", {})
end }
LUA
run describe computed.lua
exits 0 "names that are computed"
prints 'computed.lua: x
on failure: stop
uses nothing
no parameters
in its text
  step "stop <db.name> now"  (line 2)
  step "<db.name> serves"  (line 3)
  group "<db.name> has <...>% of <db.disk>"  (line 4)
  step "wait for <...>"  (line 5)'
run describe --json computed.lua
holds "as JSON" grep -qF '{"method":"step","name":"stop ","line":2,"pattern":"stop <db.name> now"}' "$TMPDIR/stdout"
on_terminal describe ark.deployment.install
exits 0 "on a terminal"
same "lines of more than 80 columns" "" "$(grep -E '.{81}' "$TMPDIR/stdout" || true)"
holds "a flag has its text below it" grep -qx -- '  --target host (required)' "$TMPDIR/stdout"
run describe ark.maintenance.stop
exits 0 "one that is built in"
for line in 'in scripts/ark/lib/container_steps.lua' 'in scripts/ark/steps/drds.lua' '  manual '; do
  holds "it has: $line" grep -qF -- "$line" "$TMPDIR/stdout"
done
run describe ark.deployment.size
holds "a choice is shown by its words" grep -qE '^--mode +physical\|virtual +required' "$TMPDIR/stdout"
run help ark.recover
exits 0 "help with the name of a procedure"
prints 'ark.recover is a procedure: Find what is broken in an Ark site, and recover it
`opshost describe ark.recover` shows its parameters, steps and questions.'
finish
