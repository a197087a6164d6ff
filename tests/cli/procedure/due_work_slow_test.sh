#!/usr/bin/env bash
# What a later process must not lose: the due handlers of a replaced run, the hosts' place in the inventory, and variables.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

nightly() {
  rm -f certificate
  procedure_2 "ctx:step('first', function() sh('first', { repeatable = true }) end)
ctx:handler('reload', { $1 }, function()
  require('ops.ensure').on(ctx, machine):file(os.getenv 'PWD' .. '/certificate', 'new')
end)" 'replaceable = true, params = { host = require("ops.procedure").param.host { default = "localhost", doc = "x" } },'
}

nightly "run = function() sh 'reload' end"
fails_at reload
touch fail-first
run run p.lua --if-locked replace
exits 2 "the second night fails before the handler"
mentions 'Inherited, and still due: "reload"'
rm fail-first
run run p.lua --if-locked replace
exits 0 "the third night"
logged "first first reload"
run run p.lua --if-locked replace
logged "first first reload first"

nightly "repeatable = false, run = function() sh 'migrate' sh 'reload' end"
fails_at reload
run run p.lua --if-locked replace
exits 7 "a handler that has sent an unrepeatable change"
mentions "these handlers are still due, because a replaced run has left them"
logged "first migrate first"

departed() {
  procedure_2 'ctx:rolling({ "@web" }, {}, function(name) ctx:step("deploy", function() sh(name) end) end)'
  printf '[web]\nweb1\nweb2\nweb3\n' >hosts.ini
  touch fail-web2
  run run -i hosts.ini p.lua
  rm fail-web2
  sed -i "/$1/d" hosts.ini
  run resume last --in-doubt retry
}

departed web3
exits 3 "a host has left the inventory"
mentions "have left the inventory since the run began, and the run has work left there: web3"
logged web1
run resume last --in-doubt retry --skip-host web3
exits 7 "it is left out"
logged "web1 web2"
run resume last --edited
exits 0 "or accepted"
mentions "which have left the inventory: web3"

departed web1
exits 0 "a finished host has left the inventory"

has_variables() { compgen -G "$OPSHOST_STATE/runs/*/variables-*" >/dev/null; }
lacks_variables() { ! has_variables; }
with_variable() {
  procedure_2 "local old
ctx:step('other', { run = function() sh 'other' end, undo = function() sh 'undo-other' end })
ctx:step('switch', { run = function() old = 'one' sh 'switch' end, undo = function() sh('back-to-' .. tostring(old)) end })
ctx:step('last', function() sh 'last' end)"
}

with_variable
run run p.lua
holds "a done run keeps its variables for a rollback" has_variables
run resume last --rollback
exits 7 "its rollback"
logged "other switch last back-to-one undo-other"
holds "which deletes them" lacks_variables

with_variable
fails_at last
run abandon last --reason test
holds "so does abandon" lacks_variables

procedure_2 "local seen ctx:step('look', function() seen = 'x' end) ctx:log(seen)"
run run p.lua
holds "and the end of a run without changes" lacks_variables
run resume last --rollback
exits 0 "whose rollback asks nothing"

with_variable
run run p.lua
mv "$OPSHOST_STATE"/runs/*/variables-* .
run resume last --rollback
exits 5 "a rollback without the variables"
mentions 'the undo of "switch" lacks old'
holds "the other undo is not named" test "$(grep -c 'undo of "other"' "$TMPDIR/stderr")" = 0
: >log
run resume last --rollback --answer "$(grep -o "switch (variables)@[0-9a-f]*=continue" "$TMPDIR/stderr" | head -n 1)"
exits 5 "no answer calls that undo"
logged ""
eval "run $(sed -n 's/^To roll back the rest now.*: opshost //p' "$TMPDIR/stderr")"
exits 7 "the printed command leaves it pending"
mv variables-* "$OPSHOST_STATE"/runs/*/
run resume last
mentions "is rolled back"
logged "undo-other back-to-one"

with_variable
fails_at last
rm "$OPSHOST_STATE"/runs/*/variables-*
touch fail-last
: >log
run resume last --in-doubt retry
run resume last --in-doubt retry --on-failure rollback --answer "$(grep -om 1 "switch (variables)@[0-9a-f]*=continue" "$TMPDIR/stderr")"
mentions 'the undo of "switch" lacks old'
logged ""

procedure_2 "local old
ctx:step('block', function() machine.run { 'sh', '-c', 'cd \"\$OPSHOST_STATE\"/runs/*/ && mkdir variables-\$(id -u)' } end)
ctx:step('switch', function() old = 'one' sh 'switch' end) ctx:log(old)"
run run p.lua
exits 0 "variables that cannot be stored"
mentions 'the variables of "switch" could not be stored'

with_variable
run check p.lua
says_nothing
mkdir -p "$OPSHOST_STATE" && chmod 2770 "$OPSHOST_STATE"
run check p.lua
mentions "Colleagues cannot read your variables"
run run p.lua
same "in a shared directory they are private" 600 "$(stat -c %a "$OPSHOST_STATE"/runs/*/variables-*)"
rm -r "$OPSHOST_STATE/runs"
touch "$OPSHOST_STATE/share-variables"
run check p.lua
says_nothing
run run p.lua
same "unless its owner shares them" 640 "$(stat -c %a "$OPSHOST_STATE"/runs/*/variables-*)"
finish
