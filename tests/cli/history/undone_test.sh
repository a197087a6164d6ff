#!/usr/bin/env bash
# A failure offers its rollback. After it, the recap, `show` and the report have the steps as undone.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state NO_COLOR=1

cat >p.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
local function check() if os.getenv("BUG") then return #os.getenv("UNSET") end machine.run { "sh", "fails" } end
return procedure.define { summary = "x", api = 1, uses = { ["local"] = "change" }, run = function(ctx)
  ctx:each({ "eu/west", "us" }, { parallel = 1 }, function()
    ctx:step("conf/app.ini", { run = function() machine.run { "true" } end, undo = function() machine.run { "true" } end })
  end)
  ctx:step("check", { run = function() check() end })
end }
END
echo 'echo disk full >&2; exit 1' >fails
count() { grep -cE -- "$1" "${2:-$TMPDIR/stdout}" || true; }

BUG=1 on_terminal run --no-live p.lua
holds "a bug has its trace" test "$(count '^  p.lua:[0-9]')" -gt 0
on_terminal run --no-live p.lua
exits 2 "a failed step"
sed -n '/^opshost: p.lua/,$p' "$TMPDIR/stdout" >failure
same "the error, traces and offers of a rollback" "1 0 1" \
  "$(count 'disk full' failure) $(count '^  p.lua:[0-9]') $(count '^Or roll back with: opshost resume [0-9-]+ --rollback')"
run show last
same "show offers it" 1 "$(count '^or roll back with: ')"

TERM=xterm on_terminal resume last --rollback
exits 0 "the rollback"
holds "its recap" grep -qE '^  eu/west +1 undone' "$TMPDIR/stdout"
run show last
same "groups, undone steps and offers" "1 2 0" \
  "$(count '^  eu/west$') $(count '^    conf/app.ini: undone') $(count 'roll back with')"
run report last -
same "groups, undone steps, errors and advice in the report" "1 2 1 0" "$(count '<b>eu/west</b>') $(
  count '>undone</span> <span class="name">conf/app.ini<') $(count 'class="error"') $(count 'What to do')"
finish
