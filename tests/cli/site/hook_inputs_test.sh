#!/usr/bin/env bash
# Hooks get the parameters of their procedure; preconditions and the undos of manual tasks take hooks.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"

# site HOOKS_OF_P [FURTHER_FIELDS]
site() {
  cat >site.lua <<LUA
local function note(ctx, word)
  ctx:step("note", { needs_no_undo = true, run = function() require("local").append_file("log", word .. "\n") end })
end
return { uses = { ["local"] = "change" }, steps = { p = { $1 } }, ${2:-} }
LUA
}

cat >inner.lua <<'LUA'
local procedure = require "ops.procedure"
return procedure.define { summary = "inner", uses = {}, params = { release = procedure.param.string {} },
  run = function(ctx) ctx:step("inside", function() end) end }
LUA
procedure_2 'ctx:section("1", function() ctx:step("install", { run = function() sh "install" end, undo = function() end }) end)
ctx:call("inner", { release = "other" })' 'params = { release = require("ops.procedure").param.string {} },'
site 'begin = function(ctx, step) note(ctx, "begin-" .. step.params.release) end,
  ["section 1"] = { before = function(ctx, step) note(ctx, "section-" .. step.params.release) end },
  install = { run = function(_, step) require("local").append_file("log", "run-" .. step.params.release .. "\n") end,
    undo = function(_, step) require("local").append_file("log", "undo-" .. step.params.release .. "\n") end },
  inside = { after = function(ctx, step) note(ctx, "after-" .. step.params.release) end } },
  inner = { begin = function(ctx, step) note(ctx, "inner-" .. step.params.release) end'
run run p.lua --release 2
exits 0 "hooks with parameters"
logged "begin-2 section-2 run-2 inner-other after-2"
: >log
run resume last --rollback
logged "undo-2"

CHECKED='ctx:require("the clocks agree", function() return machine.exists "agree" ~= nil end)
ctx:step("install", { repeatable = true, needs_no_undo = true, run = function() sh "install" end })'
procedure_2 "$CHECKED"
site '["the clocks agree"] = { replace = function(ctx) note(ctx, "own-check") end }'
run run p.lua
exits 0 "a replaced precondition"
logged "own-check install"

procedure_2 "$CHECKED"
site '["the clocks *"] = { before = function(ctx) note(ctx, "before") end, after = function(ctx) note(ctx, "after") end }'
run run p.lua
exits 5 "a false precondition with hooks"
touch agree fail-install
run resume last
exits 2 "which then holds"
rm fail-install
run resume last
exits 0 "a resume repeats no hook"
logged "before after install"

procedure_2 "$CHECKED"
rm site.lua
fails_at install
site '["the clocks agree"] = { before = function(ctx) note(ctx, "late") end }'
asks 'The run has passed the step "the clocks agree" without the hook' --edited

procedure_2 'ctx:manual("drain", { text = "Drain it.", undo = "Put it back.", hook = "out", undo_hook = "back", args = "web1" })'
APPEND='function(host) require("local").append_file("log", "WORD-" .. host .. "\n") end'
site "" "hooks = { out = ${APPEND/WORD/out}, back = ${APPEND/WORD/back} }"
run run p.lua
run resume last --rollback
exits 0 "a task and its undo without a person"
logged "out-web1 back-web1"
: >log
site "" "hooks = { back = ${APPEND/WORD/back} }"
run run p.lua --answer drain=done
run resume last --rollback
exits 0 "only its undo"
logged "back-web1"
finish
