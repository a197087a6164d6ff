#!/usr/bin/env bash
# What an operator tries after a failure: a new run in place of a resume, and an edit for a rollback that is stuck.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

handled() {
  procedure "ctx:handler('restart', { run = function() machine.run { 'cp', 'conf', 'service/conf' } end, ${1:-} },
    function() require('ops.ensure').on(ctx, machine):file('conf', 'new') end)"
}

handled
run run p.lua
exits 2 "the restart fails"
first=$(basename state/runs/*)
mkdir service
message="the earlier run $first of this procedure is not finished, and a new run skips the handler \"restart\" for changes that are already made. Use \`opshost resume $first\`, with --rollback to undo it, or abandon that run"
run plan p.lua
said "$message"
run run p.lua
exits 2 "a new run is no success"
said "$message"
run resume last --rollback
said "The changes were made by the run $first (failed). To undo them: opshost resume $first --rollback"
run resume "$first"
exits 0 "the resume restarts"
run run p.lua
exits 0 "a new run after that"
says_nothing

run resume "$first" --rollback
exits 2 "the rollback of a first installation"
said "give the handler an \`undo\` and resume with --edited"
handled "running = function() return true end, stop = print, undo = function() machine.delete('service/conf') end"
run resume "$first" --edited
exits 0 "it continues although \`running\` is new"
holds "everything is undone" test ! -e conf -a ! -e service/conf

fresh
procedure "ctx:handler('reload', { run = function() machine.run { os.getenv('RELOAD') or 'true' } end },
  function() for name in os.getenv('FILE'):gmatch('%S+') do require('ops.ensure').on(ctx, machine):file(name, '') end end)"
touch z
FILE=x RELOAD=false run run p.lua
exits 2 "the reload for one file fails"
FILE=z run run p.lua
exits 0 "a step with another name"
says_nothing
FILE=y run run p.lua
exits 0 "a run for another file"
FILE=y run run p.lua
exits 0 "the failed run has not changed that file"
FILE=x run run --unchecked p.lua
exits 2 "later runs do not hide the failed one"
said 'a new run skips the handler "reload"'
FILE='x w' run run p.lua
FILE=x run run p.lua
exits 0 "unless one of them has reloaded with that file"
says_nothing

fresh
procedure "ctx:step('write', { done = function() return machine.exists('conf') ~= nil end, timeout = 0,
  run = function() machine.write_file('conf', '') end, verify = function() return false end })"
run run p.lua
exits 2 "a health check fails"
run run p.lua
exits 2 "a new run"
said "a new run skips the \`verify\` of \"write\""
finish
