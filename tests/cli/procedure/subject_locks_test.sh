#!/usr/bin/env bash
# A run locks what it has changed, also without hosts, and an urgent procedure passes such locks.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

# other NAME BODY [FIELDS]: a second procedure, on the host a.
other() {
  cat >"$1.lua" <<LUA
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "$1", uses = { ["local"] = "change" }, ${3:-} run = function(ctx) $2 end }
LUA
}
ON_A='params = { host = procedure.param.host { default = "a" } },'
HOTFIX="ctx:step('fix', function() machine.write_file('a/conf', 'hotfix') end)"

scenario "deploy('a') need('repaired')"
run run p.lua
other hotfix "$HOTFIX"
run run hotfix.lua
exits 5 "a procedure without hosts meets the file of a stopped run"
said "has changed $PWD/a/conf"
same "the file" new "$(cat a/conf)"
line=$(grep -m 1 -o 'opshost .* --if-locked beside:[0-9-]*' "$TMPDIR/stderr")
eval "run ${line#opshost }"
exits 0 "the printed command works beside that run"
same "the file" hotfix "$(cat a/conf)"
other note "ctx:step('note', function() machine.write_file('a/note', '') end)"
run run note.lua
exits 0 "another file is free"
echo 'require("local").write_file("a/conf", "by hand")' >script.lua
run run script.lua
exits 0 "a plain script is not bound"

scenario "deploy('a') need('repaired')" "replaceable = true,"
run run p.lua
run run hotfix.lua
exits 0 "a stopped replaceable run locks no file"

scenario "on:file('a/conf', 'new') ctx:step('nested', function()
  machine.run { 'sh', '-c', 'OPSHOST_STATE=$OPSHOST_STATE $OPSHOST run hotfix.lua 2>shared/said; echo \$? >shared/code' } end)"
run run p.lua
same "a live run locks its file" "5 new" "$(cat shared/code) $(cat a/conf)"
holds "it is named" grep -qF "is in use by the run" shared/said

scenario "on:file('b/conf', 'new') need('repaired') $HOTFIX"
run run p.lua
id=$(last_id)
other release "ctx:step('release', function() machine.write_file('a/conf', 'newer') end)"
run run release.lua
touch repaired
run resume "$id"
exits 5 "an own step of a resume stops before the work of a later run"
same "the file" newer "$(cat a/conf)"

scenario "deploy('a') need('repaired')"
run run p.lua
id=$(last_id)
other usual "$HOTFIX" "$ON_A"
run run usual.lua
exits 5 "the host is locked"
other failover "$HOTFIX ctx:step('end', function() machine.stat 'repaired' end)" "$ON_A urgent = {},"
run run failover.lua
exits 2 "an urgent procedure passes the lock"
said "the run $id of"
same "the file" hotfix "$(cat a/conf)"
other repair "$HOTFIX" "$ON_A urgent = {},"
run run repair.lua
exits 5 "but not another urgent one"

scenario "ctx:during('drained', { enter = function() machine.write_file('shared/out', '') end,
  leave = function() machine.delete 'shared/out' end }, function() need('repaired') end)"
run run p.lua
run run repair.lua
exits 5 "nor a block in effect"

scenario "on:file('a/conf', 'new') ctx:step('nested', function()
  machine.run { 'sh', '-c', 'OPSHOST_STATE=$OPSHOST_STATE $OPSHOST run note.lua' } end)"
other note "ctx:step('note', function() machine.write_file('a/note', '') end)" "$ON_A urgent = {},"
run run p.lua
exits 0 "it passes a live run"
holds "its change is made" test -e a/note
finish
