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
finish
