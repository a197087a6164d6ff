#!/usr/bin/env bash
# A program on this machine goes on when opshost is killed: nothing that comes next goes on beside it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

cat >migrate.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"

return procedure.define {
  summary = "A migration that takes its time",
  uses = { ["local"] = "change" },
  run = function(ctx)
    ctx:cleanup("serve again", function() machine.write_file("log", machine.read_file("log") .. "serves\n") end)
    ctx:step("migrate", {
      timeout = "20s",
      run = function()
        machine.run { "sh", "-c", "echo begins >>log; until [ -e go ]; do sleep 0.05; done; echo ends >>log" }
      end,
      undo = function() machine.run({ "sh", "-c", "echo taken back >>log" }, { repeatable = true }) end,
    })
  end,
}
LUA

killed_in_migration() {
  rm -rf state log go
  "$OPSHOST" run migrate.lua &
  local child=$!
  wait_until grep -qs begins log
  wait_until grep -qs '"key":"tracked"' state/runs/*/journal.jsonl
  kill -s KILL "$child"
  wait "$child" 2>/dev/null || true
}
# Lets the program end once opshost waits for it.
let_go_soon() { (sleep 1 && touch go) & }

killed_in_migration
let_go_soon
run resume --in-doubt=retry last
exits 0 "a resume"
holds "waited for the one that still ran" test "$(tr '\n' ' ' <log)" = "begins ends begins ends serves "

killed_in_migration
run resume --in-doubt=retry last <<<""  # nobody lets it go
exits 2 "a resume that waited as long as the step may take"
holds "began no second one" test "$(tr '\n' ' ' <log)" = "begins "
holds "and names the one" grep -Eq 'waited 20s for process [0-9]+ \(sh\), which still runs' "$TMPDIR/stderr"

"$OPSHOST" resume --rollback last 2>waiting &
wait_until grep -qF 'the command of the step "migrate" has not ended yet; waiting up to 20s for it' waiting
kill -s TERM $!
wait $! || status=$?
exits 143 "a rollback that is interrupted in this wait"
same "leaves the run open" '["failed",true]' "$("$OPSHOST" show --json last | jq -c '[.state, .unfinished]')"
holds "and runs no clean-up beside the command" test "$(cat log)" = begins

let_go_soon
run resume --rollback last
exits 0 "a rollback"
holds "took back what had ended" test "$(tr '\n' ' ' <log)" = "begins ends serves taken back "

killed_in_migration
let_go_soon
run cleanup last
exits 0 "a clean-up"
holds "came after the end" test "$(tr '\n' ' ' <log)" = "begins ends serves "
touch go
finish
