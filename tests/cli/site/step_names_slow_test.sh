#!/usr/bin/env bash
# What `opshost check` says about the keys of step hooks.
# shellcheck disable=SC2016  # backquotes in messages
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

echo "== the options of a step"
procedure 'ctx:step("copy " .. os.getenv "HOME", { run = print, hook_names = { "copy a", "copy b" } })
  ctx:step("dump", { run = function() return 1 end, rollback_needs_value = true })'
own() { site "steps = { ['p.lua'] = { $1 } }" && run plan p.lua; }
own '["copy c"] = { before = print }'
said '"copy c" matches no step'
own 'dump = { run = print }'
said "a rollback needs the value of that step"
own '["copy a"] = { before = print }, dump = { before = print }'
exits 0 "a declared name"

echo "== a file with the comments of 0.8.0"
cat >old.lua <<'END'
return function(ctx)
  -- Step names: copy a
  ctx:step("copy " .. os.getenv "HOME", function() end)
  -- A rollback needs its value.
  ctx:step("dump", function() return 1 end)
end
END
procedure 'require "old"(ctx)'
site ''
for command in check run; do
  run $command p.lua
  exits 0 "$command only warns"
  said 'old.lua:2: this comment is no longer an option of its step. Replace it by `hook_names = '
  said 'old.lua:4: this comment is no longer an option of its step. Replace it by `rollback_needs_value = true`'
done
own 'dump = { run = print }'
exits 1 "the refusal stays"
said "a rollback needs the value of that step"
finish
