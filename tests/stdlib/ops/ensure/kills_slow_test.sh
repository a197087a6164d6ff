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

# A real obstacle still stops the rollback before its next change: that of a later undo, and that of the interrupted one.
steps "on:file(dir .. '/motd', 'second') on:file(dir .. '/new', 'x') on:file(dir .. '/real.cnf', 'x')"
for file in motd real.cnf; do
  afresh
  run run p.lua
  : >points
  until grep -q '^journal.before_write acted' points; do killed_at_new_point resume --rollback last; done
  echo "a colleague's" >"$dir/$file"
  edited=$(picture)
  run resume --rollback last
  exits 2 "$file was edited meanwhile"
  mentions "it has changed since the step"
  same "the state" "$edited" "$(picture)"
  run resume --rollback --obstacles keep last
  exits 7 "the answer ends the rollback"
  same "the kept file" "a colleague's" "$(cat "$dir/$file")"
  holds "the rest is undone" test ! -e "$dir/new"
done
finish
