#!/usr/bin/env bash
# The name of every step of the libraries can be read from its source. If not, add a comment `-- Step names: a; b`.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

run scripts --json
while read -r name; do
  echo "require '$name'"
done < <(grep -oE '"name":"[^"]*","path":"built in","named_by":"","kind":"procedure"' "$TMPDIR/stdout" | cut -d '"' -f 4) >all.lua
run scripts --scripts . steps all
exits 0 "all procedures"
says <<'END'
HH:MM:SS warning: only a plan shows the names of other steps: ready steps
END
printed "run the installer"

run scripts steps ark.maintenance.stop
printed "hold back *"
same "steps of functions that it does not call" "" "$(grep '^probe of' "$TMPDIR/stdout")"
run scripts steps ark.recover
printed "copy the store of *"

site 'steps = { ["hotdb.upgrade.pair"] = { ["start the compute node on *"] = { before = print } } }'
run check site.lua
exits 0 "check lists what a key matches"
printed "  start the compute node on * again"

run scripts steps tianqing.upgrade
same "the order, and the mark of a check" "client updates,unpack the package,run the installer,the console answers  (check),all clients" \
  "$(grep -E '^(all clients|client|run the|the console|unpack)' "$TMPDIR/stdout" | paste -sd ,)"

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
finish
