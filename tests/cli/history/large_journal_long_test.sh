#!/usr/bin/env bash
# The check for later runs sees each change of a large journal.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/large_journal.sh"

for names in 5 1100; do
  rm -rf "${OPSHOST_STATE:?}"/*
  stopped_run "shared$names"
  LETTERS=500 NAMES=$names TOUCHES=$PWD/shared$names run run procedure.lua
  exits 1 "a large procedure with $names different calls"
  holds "its journal is large" test "$(cat "$OPSHOST_STATE"/runs/*/journal.jsonl | wc -c)" -gt 1100000
  run resume "$id" --rollback
  exits 5 "its one change is in the way of a rollback"
  holds "that change is named" grep -q "write_file.*shared$names" "$TMPDIR/stderr"
done

cat >steps.lua <<'LUA'
local machine = require "local"
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" }, run = function(ctx)
  for i = 1, 1100 do
    local file = i == 1050 and os.getenv "TOUCHES" or "other"
    ctx:step(("w"):rep(200) .. i, { run = function() machine.write_file(file, "new") end })
  end
  error "on purpose"
end }
LUA
rm -rf "${OPSHOST_STATE:?}"/*
stopped_run of_a_step
TOUCHES=$PWD/of_a_step run run steps.lua
exits 1 "a procedure with many steps"
same "its state" "failed true" "$("$OPSHOST" runs --json | jq -r '.[0] | "\(.state) \(.unfinished)"')"
run resume "$id" --rollback
exits 5 "one of its late steps is in the way of a rollback"
holds "that step's change is named" grep -q "write_file.*of_a_step" "$TMPDIR/stderr"

finish
