#!/usr/bin/env bash
# skip_if_unplanned: a run that follows a saved plan makes such a step only if the plan has its change.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$TMPDIR/state

cat >p.lua <<'END'
local machine = require "local"
return require("ops.procedure").define { summary = "Tidy, then work", uses = { ["local"] = "change" },
  run = function(ctx)
    ctx:group("first", function()
      ctx:step("tidy", { skip_if_unplanned = true, done = function() return machine.exists "tidy" ~= nil end,
        run = function() machine.run { "touch", "tidy" } end })
    end)
    ctx:step("work", function() machine.run { "touch", "work" } end)
  end }
END
# leaves WHAT FILES ARGUMENT...: a run in an empty folder.
leaves() {
  rm -f tidy work
  run run "${@:3}"
  exits 0 "$1"
  same "its files" "$2" "$(find . -name tidy -o -name work | sort | xargs)"
}

run plan --save with.json p.lua
touch tidy
run plan --save without.json p.lua
leaves "no plan" "./tidy ./work" p.lua
leaves "a plan with the change" "./tidy ./work" --as-planned with.json
leaves "a plan without it" ./work --as-planned without.json

echo "== a library follows the plan of its older version"
cat >p.lua <<'END'
local library, machine = require "mysql_ha.library", require "local"
local former = ("# a long script\n"):rep(500) .. "touch tidy"
return require("ops.procedure").define { summary = "Work", uses = { ["local"] = "change" },
  run = function(ctx)
    ctx:step("work", function()
      machine.run { "sh", "-c", (os.getenv "OLDER" or library:is_planned(former)) and former or "touch work" }
    end)
  end }
END
OLDER=yes run plan --save older.json p.lua
run plan --save newer.json p.lua
leaves "no plan" ./work p.lua
leaves "the older plan" ./tidy --as-planned older.json
leaves "the newer plan" ./work --as-planned newer.json
finish
