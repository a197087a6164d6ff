#!/usr/bin/env bash
# A script that returns though items of its fan-outs failed: what it never looked at decides the exit code.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

# ends CODE "what" LUA: with `results` of two items, of which b is unreachable: no engine listens there.
cat >ends.lua <<LUA
local ops, data = require "ops", require "data"
local function look(item)
  if item == "a" then return 7 end
  require("docker").connect("unix://$PWD/none.sock"):ping()
end
return function() return ops.each({ "a", "b" }, { on_error = "collect" }, look) end, ops, data
LUA
ends() {
  printf 'local collect, ops, data = dofile "ends.lua" local results = collect()\n%s\n' "$3" >script.lua
  run run script.lua
  exits "$1" "$2"
}
ends 4 "it never looks" ''
says <<END
opshost: script.lua:1: 1 item failed, and the script did not check it:
  b: "$PWD/none.sock": no such file or directory; check that the engine is installed and runs [group.overlooked]
What to do: read \`.failed\` of what the call returned, or \`.ok\` of each item; or let the first error end the script: on_error = "stop".
END
ends 4 "it prints them" 'print(results) print(tostring(results)) ops.print(results) print(#results, results[1].value)'
ends 4 "it looks at another item" 'assert(results[1].ok and results.a.value == 7)'
ends 4 "it looks at one of two" 'assert(not results[2].ok) collect()'
for look in 'if #results.failed > 0 then return end' 'print(#results.succeeded)' 'print(results[2].ok)' \
  'print(results.b.error)' 'print(results.b.value)' 'for _, r in ipairs(results) do print(r.ok and r.value) end' \
  'for key in pairs(results) do print(key) end' 'for key in pairs(results[2]) do print(key) end' \
  'local r = results[2] assert(r.ok == false and r.error.code == "docker.unreachable" and r.value == nil and r.item == "b")' \
  'assert(data.to_json(results[2]):find([["ok":false]], 1, true))' 'os.exit(0)'; do
  ends 0 "it looks: $look" "$look"
  says_nothing
done
ends 1 "an error of its own counts" 'error("mine")'
ends 4 "the fields are there when they are looked at late" 'local r = results[2] assert(rawget(r, "ok") == nil and not r.ok and rawget(r, "ok") == false) collect()'

# One line a name, however often a script asks.
ends 1 "it asks for ever" 'results = results.failed
for _ = 1, 1000 do ops.each({ "x" }, { on_error = "collect" }, function() error("no", 0) end) end'
says <<'END'
opshost: script.lua:3: 1 item failed, and the script did not check it:
  x: no [group.overlooked]
What to do: read `.failed` of what the call returned, or `.ok` of each item; or let the first error end the script: on_error = "stop".
END

run eval 'require("ops").each({ "a", "b" }, { on_error = "collect" }, function(x) error("no " .. x, 0) end)'
exits 1 "eval"
prints $'a (1):\n  no a\nb (1):\n  no b'
says <<'END'
opshost: eval:1: 2 items failed, and the script did not check them:
  a: no a
  b: no b [group.overlooked]
What to do: read `.failed` of what the call returned, or `.ok` of each item; or let the first error end the script: on_error = "stop".
END

# A change that went out is in the journal, with the exit code.
ends 4 "a script that changes something" 'require("local").write_file("out.txt", "x")'
run runs --json
holds "the run is done, with the code of the failure" grep -q '"state":"done"' "$TMPDIR/stdout"

printf 'dofile("ends.lua")()\n' >planned.lua
run plan planned.lua
exits 4 "its plan"

cat >procedure.lua <<'LUA'
return require("ops.procedure").define {
  summary = "Looks at none", uses = { docker = "observe" }, run = function() dofile("ends.lua")() return 5 end,
}
LUA
run run procedure.lua
exits 4 "a procedure"
run run --json procedure.lua
exits 4 "a procedure, as JSON"
holds "its last line has the error" grep -q '"result":5,.*"error":{"code":"group.overlooked"' "$TMPDIR/stdout"

cat >each.lua <<'LUA'
return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx)
  local results = ctx:each({ "web1", "web2" }, { on_error = "collect" }, function(name)
    if name == "web2" then ctx:refuse("no") end
  end)
  if require("ops.version") == nil then return #results.failed end
end }
LUA
run run each.lua
exits 5 "a procedure that does not look at what ctx:each collected"
holds "it names the item" grep -q '^  web2: no' "$TMPDIR/stderr"
finish
