#!/usr/bin/env bash
# The advice and the next commands of a failure fit its run, whatever the words of the message are.
# shellcheck disable=SC2016  # the backticks are those of messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# failing_with LUA: a procedure that makes one change, and then runs that.
failing_with() {
  rm -rf state made
  cat >p.lua <<LUA
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "destroy" },
  run = function(ctx)
    ctx:step("make", { run = function() machine.mkdir "made" end, undo = function() machine.delete "made" end })
    $1
  end }
LUA
}

for failure in 'ctx:fail("db2 is the primary. " .. procedure.abandon_advice "outdated")' \
  'ctx:require("db1 is the primary", function() return false, procedure.abandon_advice "outdated" end)' \
  'error(procedure.abandon_advice "outdated")' \
  'ctx:fail(ctx:fact("why", function() return procedure.abandon_advice "outdated" end))' \
  'ctx:each({ "a", "b" }, {}, function() ctx:fail(procedure.abandon_advice "outdated") end)'; do
  failing_with "$failure"
  run run p.lua
  holds "no resume after: $failure" test "$(grep -c resume "$TMPDIR/stderr")" = 0
  run resume last
  holds "nor after a resume" test "$(grep -c "opshost resume" "$TMPDIR/stderr")" = 0
  read -ra words < <(grep -oP -m1 '`opshost \Kabandon [^`]+' "$TMPDIR/stderr")
  run "${words[@]}"
  exits 0 "the printed command"
done

failing_with 'local _ = procedure.abandon_advice "outdated"; ctx:fail "End this run with `opshost abandon`, or not"'
run run p.lua
mentions "opshost resume"

failing_with 'require("ops.ensure").on(ctx, machine):file("bad", "x", { mode = "0644", validate = { "false", "%s" } })'
run run p.lua
mentions "What to do: correct the content or its template, then resume."
rm -r state made
run run --on-failure rollback p.lua
mentions "was rolled back"
holds "no advice to resume a run that is rolled back" test "$(grep -c resume "$TMPDIR/stderr")" = 0

cat >long.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" }, run = function(ctx)
  ctx:step("make", { run = function() machine.run { "true" } end, undo = function() machine.run { "false" } end })
  ctx:step("talk", { run = function() machine.run({ "sh", "-c", "seq 9000; exit 3" }, { max_output = "1KiB" }) end })
end }
LUA
run run --on-failure rollback long.lua
mentions "--answer 'undo: make@1=retry'"
finish
