#!/usr/bin/env bash
# A run with hooks is killed at each point. A resume or a rollback then makes each change once, in order.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

steps 'mark(ctx, "a") ctx:try("t", function() mark(ctx, "b") end, {}) mark(ctx, "c")'
site 'steps = { p = { b = { before = function(ctx) mark(ctx, "x") end, after = function(ctx) mark(ctx, "z") end,
  replace = function(ctx, _, original) mark(ctx, "y") original() end } } }'
# Otherwise the answer `retry` would also repeat a change that was made.
sed -i 's/^    done = /    trust_done = true,\n&/' marks.lua
# A command of the killed process may still be about to write its line.
no_command_runs() { ! pgrep -f '^sh -c echo .* >>trace [+]' >/dev/null; }
for ((point = 1; ; point++)); do
  for how in resume rollback; do
    fresh
    { OPSHOST_KILL_AT=$point run run p.lua; } 2>/dev/null
    ((status != 0)) || break 2
    wait_until no_command_runs
    [[ -e trace ]] || continue
    if [[ $how == resume ]]; then
      run resume last --in-doubt retry
      traced "+a +x +y +b +z +c"
    else
      undone=$(tac trace | tr + -)
      run resume last --rollback
      exits 0 "rollback after point $point"
      same "the undos" "$undone" "$(grep -Fx -e "$undone" trace)"
    fi
  done
done
holds "it was killed in every step" test "$point" -gt 30

# The first command kills opshost, after it has reached the goal or before. `done` must not hide the second one.
steps 'mark(ctx, "b")'
# shellcheck disable=SC2016  # for the command's shell
for first in 'echo +x >>trace; kill -KILL $PPID' 'kill -KILL $PPID'; do
  fresh
  site "steps = { p = { b = { before = function(ctx)
    local machine = require 'local'
    ctx:step('two', { done = function() return machine.exists('trace') ~= nil end, run = function()
      machine.run { 'sh', '-c', '$first' }
      machine.run { 'sh', '-c', 'echo +y >>trace' }
    end })
  end } } }"
  { run run p.lua; } 2>/dev/null
  exits 137 "killed in the first command"
  run resume last
  exits 3 "the resume asks"
  if [[ -e trace ]]; then
    run plan --resume last --answer 'site: before b/two@1=skip'
    printed "echo +y"
    run resume last --answer 'site: before b/two@1=skip'
    exits 0 "it continues with the second command"
    traced "+x +y +b"
  else
    traced ""
  fi
done

# If the reply to that change is lost, the run stops, and sends nothing more.
fresh
steps 'ctx:step("b", function() end)'
site 'steps = { p = { b = { before = function(ctx)
  local machine = require "local"
  ctx:step("two", { done = function() return machine.read { "state" }.stdout == "made" end, run = function()
    machine.run { "first" }
    machine.run { "second" }
  end })
end } } }'
cat >lost_test.lua <<'END'
local t = require "ops.test"
t.test("the first command is sent once", function(site)
  local sent = {}
  site:at("local"):on("read", function() return { stdout = sent[1] and "made" or "" } end)
  site:at("local"):on("run", function(command)
    table.insert(sent, command[1])
    return {}
  end)
  site:at("local"):on("run", { "first" }, t.error("local.timeout", { applied = true }))
  site:run("p.lua", { fails = "local.timeout" })
  t.equal(sent, { "first" })
end)
END
run test lost_test.lua
exits 0 "a lost reply with the goal reached"
finish
