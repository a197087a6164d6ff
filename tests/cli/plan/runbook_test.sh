#!/usr/bin/env bash
# The change ticket: a plan under the sections of its manual.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

printed() { holds "it prints: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
lacks() { same "it does not print: $1" "" "$(grep -F -- "$1" "$TMPDIR/stdout")"; }
# under HEADING TEXT: the text follows this heading before the next one.
under() {
  same "the heading of: $2" "$1" "$(awk -v text="$2" '{ sub(/^## /, "") } /^(Section|Outside) / { heading = $0 }
    index($0, text) { print heading; exit }' "$TMPDIR/stdout")"
}

cat >p.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "Move the shop", uses = { ["local"] = "change" },
  params = { name = procedure.param.string { default = "shop" } },
  run = function(ctx, p)
    local function touch(file) return function() machine.run { "touch", file } end end
    ctx:section("1", { title = "Prepare" }, function()
      ctx:require("there is room", function() return true, "17 GB free" end)
      ctx:confirm("begin", { text = "Begin with " .. p.name .. "?" })
    end)
    ctx:section("2", { title = "Move", deviation = "Both at once." }, function()
      ctx:section("2.1", function()
        ctx:each({ "a", "b" }, {}, function(item)
          ctx:section("2.1.1", function()
            ctx:step("copy", { run = touch(p.name .. "-" .. item), undo = print, undo_title = "delete the copy" })
          end)
        end)
      end)
      ctx:manual("tell", { text = "Tell the team.", undo = "Tell them again." })
    end)
    ctx:point_of_no_return("switch", "clients write")
    ctx:step("finish", touch "finished")
    ctx:section("3", function()
      local result = ctx:step("ask", function() return machine.run { "hostname" } end)
      if result.value.stdout == "x" then ctx:step("never", print) end
    end)
  end }
END

has_all() {
  under "Section 1: Prepare" "requires: there is room"
  under "Section 2: Move" "deviation: Both at once."
  under "Section 2.1" "touch store-"
  under "Section 2: Move (continued)" "undo, by hand: Tell them again."
  under "Outside of the manual's sections" "POINT OF NO RETURN"
  under "Outside of the manual's sections" "undo: none"
  under "Section 3" "the plan leaves this section before its end"
  for line in "(in parallel)" "@ Section 2.1.1" "undo: delete the copy" "Begin with store?" "This plan is incomplete"; do
    printed "$line"
  done
}

run scripts runbook p.lua --name store
exits 10 "with a parameter, the runbook is a plan"
has_all
printed 'holds now: "17 GB free"'
cp "$TMPDIR/stdout" ticket.txt
run plan --runbook p.lua --name store
same "plan --runbook" "$(cat ticket.txt)" "$(cat "$TMPDIR/stdout")"
run scripts --markdown runbook p.lua --name store
printed "## Section 2: Move"
has_all
holds "nothing has changed" test ! -e store-a -a ! -e finished

echo "== a saved plan"
run scripts runbook p.lua --name store --save plan.json
run scripts runbook plan.json --markdown
exits 0 "its runbook"
has_all
printed "What the run is held to"
lacks "17 GB"

echo "== the other forms stay"
run plan --page p.lua
lacks Section
lacks "undo: "
run scripts --scripts . runbook p.lua --markdown
exits 0 "without parameters"
printed "1: Prepare"
lacks touch
finish
