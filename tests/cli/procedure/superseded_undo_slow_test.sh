#!/usr/bin/env bash
# An operator reverts the last step by hand and skips its undo. The earlier undos run, and then the pending one.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# skip_last STEPS COMMAND: the step to skip has the name "last", and COMMAND is the operator's work.
skip_last() {
  rm -rf "$OPSHOST_STATE" data
  mkdir data
  echo old >data/rows
  cat >p.lua <<END
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
return procedure.define { summary = "Skip", uses = { ["local"] = "destroy" }, run = function(ctx)
  local on, data, last = ensure.on(ctx, machine), "$PWD/data", { name = "last" }
  local rows = data .. "/rows"
  $1
end }
END
  run run p.lua
  exits 0 "the run"
  sh -c "$2"
  run resume last --rollback --skip-step last
  exits 7 "the rollback with a skip"
}

ends_as_before() {
  run resume last
  exits 0 "$1"
  same "the content" old "$(cat data/rows)"
}

for content in two old; do
  skip_last "on:file(rows, 'one\n') on:file(rows, '$content\n', last)" 'echo one >data/rows'
  ends_as_before "a file that the last step has set to $content"
  skip_last "on:absent(data, { recursive = true }) on:directory(data) on:file(rows, '$content\n', last)" 'rm data/rows'
  ends_as_before "a recreated directory, whose file the last step has set to $content"
done

skip_last "on:file(rows, 'one\n') on:file(rows, 'two\n', last)" 'echo one >data/rows'
echo foreign >data/rows
run resume last
exits 2 "a later edit by somebody else"
same "the edit" foreign "$(<data/rows)"
finish
