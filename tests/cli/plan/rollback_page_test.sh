#!/usr/bin/env bash
# The page of `plan --rollback`: shared lines, the order of the undos, what remains, and an undo in doubt.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# write_procedure BODY
write_procedure() {
  cat >p.lua <<END
local machine, ops = require "local", require "ops"
return require("ops.procedure").define { summary = "s", uses = { ["local"] = "change" }, run = function(ctx)
  local done = {}
  local function change() machine.run { "true" } end
  local function step(name, item, after)
    if after and not ctx.planning then
      ops.wait_until(function() return done[after] == true end, { every = 0.01, timeout = 30 })
    end
    ctx:step(name, { run = change, undo = function() machine.run { "rm", name .. "." .. item } end })
    done[name .. "." .. item] = true
  end
  $1
end }
END
}
page_is() {
  run plan --page --rollback last
  exits 10 "the plan of its rollback"
  same "its page" "$(cat)" "$(tail -n +4 "$TMPDIR/stdout")"
}

write_procedure 'step("lock", "all")
  ctx:step("mail", { title = "Tell the owner", run = change })
  ctx:rolling({ "n1", "n2" }, { serial = 2 }, function(name)
    step("stop", name, name == "n2" and "stop.n1")
    step("start", name, name == "n1" and "stop.n2" or "start.n1")
    ctx:step("mail", { title = "Tell the owner", run = change })
  end)'
run run p.lua
exits 0 "a run whose items have overtaken each other"
page_is <<'END'
this machine
  > undo: start   run rm start.n2
  > undo: start   run rm start.n1
  > undo: stop    run rm stop.n2
  > undo: stop    run rm stop.n1
  > undo: lock    run rm lock.all

A rollback does not undo
  Tell the owner (mail)
  n1, n2: Tell the owner (mail)

5 changes.
END

write_procedure 'ctx:each({ "a", "b" }, { parallel = 1 }, function(name) step("stop", name) step("start", name) end)'
run run p.lua
exits 0 "a run of one item at a time"
touch start.b
run resume --rollback last
exits 2 "its second undo fails"
page_is <<'END'
this machine
  > undo: stop    run rm stop.b
  > undo: start   run rm start.a
  > undo: stop    run rm stop.a

May have been applied already; the rollback asks before it sends them again
  b: undo: stop

3 changes.
END

write_procedure 'for _, name in ipairs { "schema", "data", "index", "grants" } do
    ctx:group(name, function() step("x", name) step("y", "all") end)
  end
  ctx:manual("swap the disk", { text = "Swap the disk." })'
echo '{ "swap the disk": "done" }' >answers.json
run abandon last --reason "the next test"
run run --answers answers.json p.lua
exits 0 "a run of groups and a manual task"
page_is <<'END'
this machine, for each {name} of grants, index, data, schema (one at a time)
  > undo: y   run rm y.all (in {name})
  > undo: x   run rm x.{name}

A rollback does not undo
  by hand: swap the disk

8 changes.
END
finish
