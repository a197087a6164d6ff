#!/usr/bin/env bash
# One list says what a run has left otherwise than its operator wanted, and decides the exit code.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

MIGRATE="run = function() machine.write_file('shared/schema', '2') end"

scenario "ctx:step('migrate', { $MIGRATE }) deploy('a')"
run run p.lua
exits 0 "a release"
shown .left null
run resume last --rollback --json
exits 7 "its rollback leaves the migration"
same "the list" '[{"kind":"not_undone","what":"migrate"}]' "$(jq -c '.left | map({kind, what})' "$TMPDIR/stdout")"
serves "old old old"
run run p.lua
exits 0 "that entry locks nothing"

scenario "ctx:step('migrate', { needs_no_undo = true, $MIGRATE }) deploy('a')"
run run p.lua
run resume last --rollback
exits 0 "a step that needs no undo is no entry"

scenario "on:copy('shared/source', 'a/conf') need('repaired')"
echo one >shared/source
run run p.lua
echo two >shared/source
touch repaired
run resume last --edited
exits 7 "old content"
shown '[.state, .left[].kind] | join(" ")' "done old_content"
run show last
holds "show names it" grep -qF "keep the old content" "$TMPDIR/stdout"
run resume last --rollback
exits 0 "a rollback cures it"
shown .left null

scenario "deploy('a') deploy('b')"
sed -i 's/{ name = "conf" }/{ name = "conf " .. host }/; s/"restart", {/"restart " .. host, {/' p.lua
run run p.lua
echo hotfix >a/conf
run resume last --rollback
exits 2 "an obstacle"
echo hotfix >b/conf
run resume last --rollback --obstacles restore
exits 2 "the answer does not cover one that the operator has not seen"
said "b/conf"
run resume last --rollback --obstacles restore
exits 0 "until it is listed"
run run p.lua
echo hotfix >a/conf
echo "-- edited" >>p.lua
run resume last --rollback
exits 5 "an obstacle among other reasons"
echo hotfix >b/conf
run resume last --rollback --edited --obstacles restore
exits 2 "that list counts too"

scenario "ctx:step('create', function() machine.run { 'true' } machine.write_file('gone/file', '') end) deploy('a')"
run run p.lua
holds "the first failure offers no skip" test -z "$(grep skip-rest "$TMPDIR/stderr")"
run resume last
said "Or, if you have done all of \"create\" by hand: opshost resume $(last_id) --answer create@1=skip-rest"
run resume last --answer create@1=skip-rest
exits 0 "a step that fails again can be left behind"
serves "new old old"
finish
