#!/usr/bin/env bash
# A resume asks before a renamed or moved step does its work a second time, and not for a step that was added.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# edited BODY EDIT: the run fails at its end, or where a file fail-WORD says so. EDIT is a script for sed.
edited() {
  procedure_2 'local on = require("ops.ensure").on(ctx, machine)
'"$1"'
ctx:step("check", { repeatable = true, run = function() sh("check") end })'
  touch fail-check "fail-${3:-check}"
  run run p.lua
  exits 2 "the run fails"
  rm fail-*
  : >log
  sed -i "$2" p.lua
  run resume last --edited
}
asks() {
  exits 3 "$1"
  logged ""
}

MIGRATE='ctx:step("migrate", function() sh("migrate") sh("index") end)'
edited "$MIGRATE" 's/step("migrate"/step("migrate db"/'
asks "the old name is still a word of the command"
answers continue
exits 0 "the operator wants it again"
logged "migrate index check"
edited "$MIGRATE" 's/^ctx:step("migrate".*/ctx:group("db", function() & end)/'
asks "a step that was moved into a group"
edited "$MIGRATE" 's/step("migrate"/step("convert"/' index
asks "a step that is half finished"
edited "$MIGRATE" 's/^ctx:step("migrate".*/ctx:step("backup", function() sh("backup") end) &/'
exits 0 "an added step"
logged "backup check"

mkdir data
edited 'on:absent("data", { recursive = true })
ctx:step("load", function() machine.run { "sh", "-c", "mkdir data; echo new >data/rows" } end)' 's|absent("data"|absent("./data"|'
asks "a step that would remove what a later one has made"
same "the data" new "$(<data/rows)"

edited 'ctx:handler("restrat", { repeatable = true, run = function() sh("restart") end },
  function() on:file("conf", "x", { name = "confgi" }) end)' 's/restrat/restart/; s/confgi/config/' restart
exits 3 "a restart that no handler would make"

edited 'for _, name in ipairs { "index", "column" } do ctx:step(name, function() sh(name:sub(1, 3)) end) end' 's/"index", //'
touch fail-check
answers continue
exits 2 "one step of a loop is dropped"
: >log
sed -i 's/"column"/"col"/' p.lua
run resume last --edited
asks "that answer does not hold for the next edit"
finish
