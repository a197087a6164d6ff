#!/usr/bin/env bash
# What `opshost check` says about the keys of step hooks.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

site 'steps = { ["hotdb.upgrade.pair"] = { ["start the compute node on *"] = { before = print } } }'
run check site.lua
exits 0 "check lists what a key matches"
printed "  start the compute node on * again"

# checked HOOKS: of hotdb.upgrade.pair.
checked() { site "steps = { ['hotdb.upgrade.pair'] = { $1 } }" && run check site.lua; }
checked '["the pair is well"] = { after = print },
  ["stop the compute node on *"] = { replace = function(ctx) ctx:step("ours", { run = print }) end }'
exits 0 "warnings"
said 'drops the undo of the step "stop the compute node on *"'
checked '["the pair is well"] = { after = print, always = true }, ["stop keepalived on *"] = { run = print },
  ["stop the compute node on *"] = { replace = function(ctx, _, original) ctx:step("ours", { run = print }) original() end }'
same "warnings of correct hooks" "" "$(cat "$TMPDIR/stderr")"
checked '["the pair is well"] = { run = print }'
exits 1 "a check has no action"
checked '["start the compute nod on *"] = { after = print }'
exits 1 "a misspelt key"
said 'so its hooks would not run; did you mean "start the compute node on *"?'
checked '["back up *"] = { run = print }'
exits 1 "a step whose value a rollback needs"
finish
