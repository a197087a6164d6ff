#!/usr/bin/env bash
# A rollback takes back what stands behind a `try` that failed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# A step behind a group with a failed `try` is taken back, too.
printf old >word
procedure 'ctx:group("first", function()
  ctx:try("tried", function() ctx:step("fails", { run = function() machine.stat("missing") end }) end, { "local.not_found" })
end)
ctx:step("write", {
  run = function() machine.write_file("word", "new") end,
  undo = function() machine.write_file("word", "old") end,
})
ctx:step("fails too", { run = function() machine.stat("missing") end })'
run run p.lua
exits 2 "the run"
run resume last --rollback
exits 0 "its rollback"
same "the word" old "$(cat word)"
finish
