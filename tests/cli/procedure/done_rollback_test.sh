#!/usr/bin/env bash
# A run that is done can be rolled back, unless a later run worked on the same host.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

cat >p.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { host = procedure.param.host { doc = "x" }, word = procedure.param.string { doc = "x" } },
  run = function(ctx, p)
    local before = ctx:fact("before", function() return machine.read_file(p.host) end)
    ctx:cleanup("tidy", function() machine.write_file(p.host .. ".tidied", p.word) end)
    ctx:step("write", { done = function() return machine.read_file(p.host) == p.word end,
      run = function() machine.write_file(p.host, p.word) end,
      undo = function() machine.write_file(p.host, before) end })
  end }
LUA
printf old >a
printf old >b
run run p.lua --host a --word new
exits 0 "a run"
rm a.tidied
run resume last --rollback
exits 0 "rolled back after its end"
holds "the file is as before, and no clean-up runs again" test "$(cat a)" = old -a ! -e a.tidied
run resume last --rollback
exits 5 "rolled back once"

run run p.lua --host a --word first
first=$(basename "$(printf '%s\n' state/runs/* | tail -n 1)")
run run p.lua --host b --word other
run run p.lua --host a --word second
second=$(basename "$(printf '%s\n' state/runs/* | tail -n 1)")
run resume "$first" --rollback
exits 5 "a later run worked on the same host"
holds "it is named" grep -qF "Roll back $second first" "$TMPDIR/stderr"
on_terminal resume "$second" --rollback
exits 0 "the later one"
holds "a terminal is told what was undone" grep -qF "the run $second is rolled back: \"write\"" "$TMPDIR/stdout"
run resume "$first" --rollback
exits 0 "then the earlier one"
holds "the other host keeps its state" test "$(cat a b)" = oldother

# A run without hosts may have worked anywhere.
cat >q.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "destroy" },
  run = function(ctx)
    local old = machine.read_file("old.conf")
    ctx:step("write", { run = function() machine.write_file("new.conf", old) end,
      undo = function() machine.delete("new.conf") end })
    ctx:step("delete", { run = function() machine.delete("old.conf") end,
      undo = function() machine.write_file("old.conf", old) end })
  end }
LUA
printf x >old.conf
run run q.lua
first=$(basename "$(printf '%s\n' state/runs/* | tail -n 1)")
printf y >old.conf
run run q.lua
run resume "$first" --rollback
exits 5 "a later run of no host"

# Without the steps nothing registers their undo.
for again in "" " again"; do
  run resume last --rollback
  exits 2 "a procedure that fails before its steps now$again"
  holds "the reason is told$again" grep -qF '"old.conf" does not exist' "$TMPDIR/stderr"
done
holds "nothing was undone" test -e new.conf -a ! -e old.conf
# What a run that was rolled back still owes is a clean-up, not a resume.
cat >owes.lua <<'LUA'
local machine = require "local"
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" },
  on_failure = "rollback",
  run = function(ctx)
    ctx:cleanup("tidy", function() machine.write_file("missing/tidied", "") end)
    ctx:step("write", { run = function() machine.write_file("written", "") end, undo = function() end })
    ctx:step("fail", { run = function() machine.run({ "false" }) end })
  end }
LUA
run run --json owes.lua
id=$(basename "$(printf '%s\n' state/runs/* | tail -n 1)")
holds "the document has the command" grep -qF "\"command\":\"opshost cleanup $id\"" "$TMPDIR/stdout"
holds "so has the text" grep -qF "was rolled back, except for the steps without an \`undo\`. Run its pending clean-ups: opshost cleanup $id" "$TMPDIR/stderr"
run show "$id"
holds "and so has show" grep -qF "opshost cleanup $id" "$TMPDIR/stdout"

finish
