#!/usr/bin/env bash
# A failure offers its rollback. After it, the recap, `show` and the report have the steps as undone.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state NO_COLOR=1

cat >p.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
local function check() if os.getenv("BUG") then return #os.getenv("UNSET") end machine.run { "sh", "fails" } end
return procedure.define { summary = "x", replaceable = true, uses = { ["local"] = "change" }, run = function(ctx)
  ctx:each({ "eu/west", "us" }, { parallel = 1 }, function()
    ctx:step("conf/app.ini", { run = function() machine.run { "true" } end, undo = function() machine.run { "true" } end })
  end)
  ctx:step("check", { run = function() check() end })
end }
END
echo 'echo disk full >&2; exit 1' >fails
count() { grep -cE -- "$1" "$TMPDIR/stdout" || true; }

BUG=1 on_terminal run --no-live p.lua
holds "a bug has its trace" test "$(count '^  p.lua:[0-9]')" -gt 0
on_terminal run --no-live p.lua
exits 2 "a failed step"
same "the error, traces and offers of a rollback" "1 0 1" \
  "$(count 'disk full') $(count '^  p.lua:[0-9]') $(count '^Or roll back with: opshost resume [0-9-]+ --rollback')"
run show last
same "show offers it" 1 "$(count '^or roll back with: ')"

TERM=xterm on_terminal resume last --rollback
exits 7 "the rollback"
holds "its recap" grep -qE '^  eu/west +1 undone' "$TMPDIR/stdout"
run show last
same "groups, undone steps and offers" "1 2 0" \
  "$(count '^  eu/west$') $(count '^    conf/app.ini: undone') $(count 'roll back with')"
run report last -
same "groups, undone steps, errors and advice in the report" "1 2 1 0" "$(count '<b>eu/west</b>') $(
  count '>undone</span> <span class="name">conf/app.ini<') $(count 'class="error"') $(count 'What to do')"

cat >ready.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", replaceable = true, uses = { ["local"] = "change" }, run = function(ctx)
  local on = require("ops.ensure").on(ctx, machine)
  ctx:step("drain", { title = "Drain the shop", repeatable = true, run = function() machine.run { "true" } end,
    undo = function() machine.run { "test", "-e", "repaired" } end })
  for i = 1, 11 do on:link("link" .. i, "target") end
  on:file("hidden", "text", { sensitive = true })
  ctx:each({ "a" }, {}, function() on:file("bad", "x", { mode = "0644", validate = { "sh", "fails", "%s" } }) end)
end }
END
on_terminal run --no-live ready.lua
exits 2 "a failed ready step"
same "errors, descriptions and internal calls" "1 1 0" \
  "$(count 'disk full') $(count '^  failed: write bad \(mode 0644\)$') $(count ops.ensure)"
on_terminal show last
same "errors, descriptions, titles and internals in show" "1 11 1 0" "$(count 'disk full') $(
  count '^    link link[0-9]+ to target: sent') $(count '^  drain \(Drain the shop\): done') $(count 'ops.ensure|sha256')"
run show --json last
same "descriptions of an ordinary and a sensitive step" "1 0" \
  "$(count '"description": ?"write bad') $(count '"description": ?"write hidden')"
run report last -
same "advice, errors and internal exit codes in the report" "1 1 0" \
  "$(count 'What to do: correct the content') $(count 'class="error"') $(count 'exit code 72')"

on_terminal resume --no-live --rollback last
exits 2 "a failed undo"
same "the list of undone steps is short" 1 "$(count '^Undone: .* and 3 more$')"
touch repaired
in_terminal 'stty rows 80 cols 100; ' resume --no-live last
exits 0 "the resumed rollback"
same "its heading, and the steps that were undone earlier" "1 11" \
  "$(count '^ready.lua  rolling back') $(count '^  link link[0-9]+ +undone')"

cat >left.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", replaceable = true, uses = { ["local"] = "change" }, run = function(ctx)
  ctx:group("a", function() require("ops.ensure").on(ctx, machine):directory("data") end)
  ctx:step("a/fill", { run = function() machine.write_file("data/row", "") end })
  ctx:manual("cable", { text = "Move the cable." })
  ctx:each({ "other" }, { on_error = "collect" }, function()
    ctx:step("probe", { run = function() error("full", 0) end })
  end)
  ctx:each({ "web" }, {}, function()
    ctx:step("start", { run = function() machine.run { "sh", "fails" } end, undo = function() end })
  end)
end }
END
printf 'echo first line >&2; echo disk full >&2; exit 1\n' >fails
echo '{ "cable": "done" }' >answers.json
in_terminal 'stty rows 80 cols 100; ' run --no-live --answers answers.json left.lua
exits 2 "two lines of stderr, and an error that is a part of another"
same "the error, the other one, and a step with the name of a group" "1 1 1" \
  "$(count 'disk full') $(count 'probe: failed: full') $(count '^  a/fill +done')"
on_terminal show last
same "the same in show" "1 1 1" \
  "$(count '^ +web: .*disk full') $(count '^ +full \[script.error') $(count 'see the error above \[local.exit')"
in_terminal 'stty rows 80 cols 100; ' resume --no-live --rollback last
exits 7 "a rollback that leaves changes"
same "the failed step is undone" 1 "$(count '^ +web +1 undone')"
on_terminal show last
same "what remains in show" "1 1" "$(count '^  a/fill: no undo ran') $(count '^  a/directory data: .*data')"
run report last -
same "what remains, and the undone steps in the report" "3 2 1" \
  "$(count '^<li>(a/fill|a/directory data|cable): ') $(count '>undone</span> <span class="name">') $(count '2 undone')"

for call in 'run { "false" }' 'write_file("missing/file", "")'; do
  sed "s|run { \"sh\", \"fails\" }|$call|" left.lua >other.lua
  run run --answers answers.json other.lua
  exits 2 "an item fails without output: $call"
  run report last -
  same "its error in the report" 1 "$(count 'it wrote nothing|does not exist')"
done
finish
