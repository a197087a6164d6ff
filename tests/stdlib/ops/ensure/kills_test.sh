#!/usr/bin/env bash
# A sample of kills_long_test.sh: undos that need the effect of the undo before them, in a rollback that is killed at each
# of its points.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"

steps "on:link(dir .. '/current', 'shared') on:absent(dir .. '/old', { recursive = true })"
rollback_survives_every_kill
steps "on:line(dir .. '/env', 'A=5', { match = '^A=' }) on:block(dir .. '/env', 'C=3\n') on:absent(dir .. '/env')"
rollback_survives_every_kill

steps "on:file(dir .. '/motd', 'second\n') on:absent(dir .. '/env')"
afresh
run run p.lua
: >points
until grep -q '^change' points; do killed_at_new_point resume --rollback last; done
echo "a colleague's" >"$dir/motd"
edited=$(picture)
run resume --rollback last
exits 2 "a real obstacle after the interrupted undo"
mentions "it has changed since the step"
same "it is found before the first change" "$edited" "$(picture)"
finish
