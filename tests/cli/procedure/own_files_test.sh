#!/usr/bin/env bash
# A resume, a clean-up and a rollback use the run's own script folders and options, from any directory, or they refuse.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state
top=$PWD
mkdir elsewhere

procedure "local function note(what) machine.stat('repaired') machine.write_file(what, require('hotdb.site').root .. require('helper')) end
  local _ = require('hotdb.site'), require('helper')
  ctx:cleanup('tidy', function() note('cleaned') end)
  ctx:step('first', { run = function() machine.write_file('first', '') end, undo = function() note('undone') end })
  ctx:step('second', { run = function() note('resumed') end })"
# failed_run OPTION...: a run that has failed, and whose cause is repaired.
failed_run() {
  cd "$top"
  rm -rf state own moved repaired cleaned undone resumed "$HOME/.config"
  mkdir -p own/hotdb
  echo 'return { root = "/opt/own" }' >own/hotdb/site.lua
  echo 'return "!"' >own/helper.lua
  run run "$@" p.lua
  exits 2 "the run fails"
  touch repaired
  cd elsewhere
}
has_own() { [[ $(cat "$top/$1") == '/opt/own!' ]]; }

failed_run --scripts own
read -ra printed < <(sed -n 's/.*To continue: opshost //p' "$TMPDIR/stderr")
run "${printed[@]}"
exits 0 "the printed command, in another directory"
holds "has the site's settings and modules" has_own resumed

OPSHOST_SCRIPTS=own failed_run
run cleanup last
holds "cleanup has those of OPSHOST_SCRIPTS" has_own cleaned
run resume last --rollback
exits 0 "a rollback after it"
holds "too" has_own undone

failed_run --scripts own
mv ../own ../moved
run resume last
exits 5 "a folder that is gone: refused"
first_line "opshost: these files of the run are missing:"
holds "it names them" grep -qx '  /PWD/own/hotdb/site.lua' <(sed "s|$top|/PWD|" "$TMPDIR/stderr")
run resume --scripts ../moved last
exits 0 "the same files in another folder are accepted"
holds "and used" has_own resumed

failed_run --scripts own
mkdir -p ../moved/hotdb
echo 'return { root = "/opt/other" }' >../moved/hotdb/site.lua
run resume --scripts ../moved last
exits 3 "another folder with other settings needs --edited"
holds "it names the file" grep -qF "$top/moved/hotdb/site.lua" "$TMPDIR/stderr"

cd "$top"
rm -rf state repaired
procedure "local root = require('hotdb.site').root ctx:step('first', { run = function() machine.write_file('first', root) end })
  ctx:step('second', { run = function() machine.stat('repaired') machine.write_file('resumed', tostring(require('ffi').sizeof('int'))) end })"
run run --unsafe-lua p.lua
touch repaired
mkdir -p "$HOME/.config/opshost/scripts/hotdb"
echo 'return { root = "/opt/mine" }' >"$HOME/.config/opshost/scripts/hotdb/site.lua"
run resume last
exits 3 "so does a new file in place of a built-in one that the run used"
rm -r "$HOME/.config"
run resume last
exits 0 "a resume has --unsafe-lua of its run"

rm -rf state repaired
OPSHOST_STATE=state run run --unsafe-lua p.lua
advice=$(sed -n 's/.*To continue: //p' "$TMPDIR/stderr")
touch repaired
cd elsewhere
holds "the printed command finds a relative state folder" env OPSHOST_STATE=state PATH="${OPSHOST%/*}:$PATH" sh -c "${advice:-false}"
finish
