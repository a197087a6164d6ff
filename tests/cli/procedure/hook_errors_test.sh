#!/usr/bin/env bash
# No ctx:try swallows the errors of a site's hooks.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"

# library BODY HOOK: a procedure whose function `switch` catches every failure of its step, which has that hook.
library() {
  procedure_2 "local function switch(name)
  local _, failure = ctx:try('switch', function() ctx:step('move', function() sh('move-' .. name) end) end, { 'local.*' })
  if failure then ctx:step('reopen', function() sh('reopen-' .. name) end) end
end
$1" "${3:-}"
  cat >site.lua <<END
local function sh(name) require("local").run { "sh", "-c", [[! test -e "fail-\$0" && echo "\$0" >>log]], name } end
return { steps = { ["p.lua"] = { move = { $2 } } } }
END
}
check="after = function(ctx) ctx:step('check', function() sh 'first' sh 'second' end) end"
continue_run() { run resume last --answer "$(grep -o "[^']* (hook)=skip" "$TMPDIR/stderr" | head -n 1)"; }

library "ctx:step('move', function() sh 'move' end)" "$check"
fails_at second
run resume last --in-doubt retry
exits 0 "a hook's step with two commands"
logged "move first second"

library "switch 'a'" "$check"
touch fail-second
run run p.lua
exits 2 "a caught error at the end of a run"
mentions 'the hook "switch/site: after move" has failed'
logged "move-a first reopen-a"
same "which is done, and locks nothing" "done" "$("$OPSHOST" runs --json | jq -r '.[0].state')"

library "ctx:rolling({ 'a', 'b' }, {}, switch)" "$check"
fails_at second
logged "move-a first reopen-a"
run resume last
exits 3 "a resume before the next host"
mentions "has failed, and does not run again"
continue_run
exits 0 "the operator accepts it"
logged "move-a first reopen-a move-b first second"

library "switch 'a' ctx:raise_hook_errors() ctx:step('next', function() sh 'next' end)" \
  "before = function() require('local').read { 'false' } end"
run run p.lua
exits 2 "a hook without a step"
logged reopen-a
run resume last
exits 3 "its resume"
continue_run
logged "reopen-a next"

library "switch 'a' ctx:raise_hook_errors()" "replace = function(_, _, original) return original() end"
touch fail-move-a
run run p.lua
exits 0 "the failure of the original is the library's own"
logged reopen-a

library "switch 'a'" "$check" "after_rollback = function() return 'now start it again' end,"
run run p.lua
run resume last --rollback
mentions "warning: now start it again"
finish
