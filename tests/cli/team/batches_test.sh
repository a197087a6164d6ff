#!/usr/bin/env bash
# A takeover continues ctx:batches at the cursor in the copy of the journal.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/team/team.sh"

mkdir -p origin/.git
echo 'journal_copy = "ops1"' >origin/opshost.toml
cat >origin/copy.lua <<LUA
local machine = require "local"
return require("ops.procedure").define { summary = "Copy", uses = { ["local"] = "change" }, run = function(ctx)
  ctx:batches("copy", { from = 1, run = function(n)
    machine.append_file("$team/log", n .. "\n")
    if n == 3 and machine.exists("kill") then machine.read { "sh", "-c", "kill -s KILL \$PPID" } end
    return n < 4 and n + 1
  end })
end }
LUA

new_team
as alice
touch kill
run run copy.lua 2>/dev/null
exits 137 "the first machine is lost"
id=$(newest_run)
wait_until is_disconnected "$id"
as bob
run resume --take-over "$id" --yes
exits 0 "a colleague finishes the run"
made "1 2 3 3 4"

finish
