#!/usr/bin/env bash
# The checks that protect an undo, whatever its command, and the one refusal of a rollback.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

IS_REPLICA="function() return not machine.exists 'shared/primary' end"
WIPE="ctx:step('load', { run = function() machine.write_file('a/data', '') end, undo = function() machine.delete 'a/data' end })"
# promoted BODY: the run succeeds, and the server becomes the primary afterwards.
promoted() {
  scenario "$1"
  run run p.lua
  touch shared/primary
}

for body in "ctx:guard('is a replica', $IS_REPLICA, function() $WIPE end)" \
  "ctx:require('is a replica', $IS_REPLICA, { in_rollback = true }) on:file('b/conf', 'new') $WIPE"; do
  promoted "$body"
  run plan --rollback last
  holds "the plan names the check" grep -qF 'protected by "is a replica"' "$TMPDIR/stdout"
  run resume last --rollback
  exits 3 "the rollback asks"
  holds "the data stays" test -e a/data
  run resume last --rollback --answer 'is a replica (rollback)=continue'
  exits 0 "the name of the check accepts it"
  holds "the data is gone" test ! -e a/data
done

for body in "ctx:guard('is a replica', $IS_REPLICA, function() $WIPE end, { in_rollback = false })" \
  "ctx:require('is a replica', $IS_REPLICA) $WIPE"; do
  promoted "$body"
  run resume last --rollback
  exits 0 "these protect only a restart"
done

scenario "deploy('a') ctx:step('migrate', { irreversible = 'the rows are merged',
  run = function() machine.write_file('shared/schema', '2') end })"
run run p.lua
echo foreign >a/conf
echo '-- a comment' >>p.lua
run resume last --rollback
exits 5 "an edited script, an obstacle and an irreversible step"
for reason in p.lua a/conf "the rows are merged"; do said "$reason"; done
line=$(grep -m 1 -o 'opshost resume .*--obstacles restore.*' "$TMPDIR/stderr")
eval "run ${line#opshost }"
exits 7 "one printed command accepts all three"
serves "old old old"
finish
