#!/usr/bin/env bash
# A fact of the script may have the path of any note of the engine: both keep their values, and nothing else changes.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# Each line has the name, the kind and the path of a note.
sed -nE 's/^notes\.(\w+) = (fact|mark)[ (]"([^"]*)".*/\1 \2 \3/p' \
  "$OPSHOST_SOURCE/stdlib/internal/journal/notes.lua" >declared
holds "the declarations are found" test "$(wc -l <declared)" -gt 80
same "notes that C++ declares differently" "" "$(
  sed -nE 's/^inline constexpr Note \w+\{"(\w+)", "(\w+)", "(.*)"\};/\2 \1 \3/p' \
    "$OPSHOST_SOURCE/host/runtime/journal/notes.hpp" | grep -vxFf <(sed 's/<[^>]*>$//' declared) || true
)"
same "code that uses a fact or a mark without its declaration" "" "$(
  grep -rnE '\.(recorded|append|record|record_value|record_failure)\("(fact|mark)"' \
    "$OPSHOST_SOURCE"/{stdlib,bindings,host} || true
)"

for key in work held copy before ""; do cut -d ' ' -f 3- declared | sed "s/<[^>]*>/$key/g"; done |
  grep . | sort -u >paths
printf '%s\n' "copy/before" "copy/ops.ensure backup" >>paths

cat >p.lua <<'LUA'
local machine = require "local"
local function take_facts(ctx, position)
  if os.getenv("FACTS") ~= position then return end
  for name in machine.read_file("../paths"):gmatch("[^\n]+") do
    local value = ctx:fact(name, function() return 3 end)
    assert(value == 3, name .. " has another value")
  end
end
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "destroy" }, run = function(ctx)
  take_facts(ctx, "first")
  require("ops.ensure").on(ctx, machine):file("config", "new\n", { name = "copy" })
  ctx:during("held", { enter = function() machine.write_file("held", "") end,
    leave = function() machine.delete("held") end }, function()
    ctx:step("work", { run = function() machine.write_file("work", "") end,
      undo = function() machine.delete("work") end, irreversible = "its log" })
    take_facts(ctx, "last")
    ctx:step("gate", { repeatable = true, run = function() assert(machine.exists("open"), "closed") end })
  end)
end }
LUA

# incident POSITION: all that a failed run, its resume and its rollback print, if the script takes its facts there.
incident() (
  rm -rf site state
  mkdir site && cd site
  echo old >config
  export FACTS=$1
  # The exit code is in letters, because numbers are hidden below.
  step() { "$OPSHOST" "$@" 2>&1 || echo "exit code $?" | tr 0-9 a-j; }
  {
    step run ../p.lua
    step show last
    touch open
    step resume last
    step show last
    step resume last --rollback --yes
    step show last
    ls && cat config
  } | sed -E 's/[0-9a-f]{24}/ID/; s/[0-9]{8}-[0-9]{6}-[0-9]+/RUN/g; s/[0-9]+/N/g; s/N(\.N)? ?m?s\b/TIME/g; s/ +/ /g'
)

expected=$(incident none)
holds "the run is rolled back" test "$("$OPSHOST" show --json last | jq -r .state)" = rolled_back
for position in first last; do
  same "with the facts $position" "$expected" "$(incident "$position")"
  same "its state" rolled_back "$("$OPSHOST" show --json last | jq -r .state)"
done

cat >last.lua <<'LUA'
return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx)
  local count = 0
  for _, value in pairs(ctx:last(os.getenv("BEFORE")).facts) do count = count + (value == 3 and 1 or 1000) end
  ctx:log(tostring(count))
end }
LUA
BEFORE=$PWD/p.lua run run last.lua
exits 0 "a later run gets the facts of the script, and no note"
prints "$(wc -l <paths)"

# The journal masks passwords wherever they appear, but a masked owner would make a resume read the fact again.
procedure 'require("ops").secret.env("PASSWORD")
ctx:log(ctx:fact("seen", function() return machine.read_file("seen") end) .. " script_fact")
ctx:step("gate", function() machine.write_file("seen", "second") assert(machine.exists("open")) end)'
printf first >seen
export PASSWORD=script_fact
run run p.lua
exits 1 "a password that equals the owner of facts"
prints "first ***"
touch open
run resume last
exits 0 "its resume"
same "the recorded values" '["first"]' "$("$OPSHOST" show --json last | jq -c '[.records[] | select(.k == "fact").value]')"

finish
