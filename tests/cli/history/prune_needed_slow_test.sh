#!/usr/bin/env bash
# Pruning and a retention take nothing away that protects a resume or a rollback, or that ctx:last needs.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# scene NAME: a new project with its own state.
top=$PWD
scene() {
  mkdir "$top/$1"
  cd "$top/$1"
  export OPSHOST_STATE=$PWD/state
  touch opshost.toml
  cat >status.lua <<'LUA'
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "observe" }, run = function() end }
LUA
  for name in a b; do
    cat >$name.lua <<LUA
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "$name", uses = { ["local"] = "change" },
  params = { file = procedure.param.string { default = "conf", doc = "x" },
    first = procedure.param.string { default = "", doc = "x" } },
  run = function(ctx, p)
    local on = require("ops.ensure").on(ctx, machine, { backups = "$PWD/backups" })
    if p.first == "ask" then ctx:confirm("window", { text = "Now?" }) end
    if p.first == "change" then on:file("$PWD/first", "$name") end
    assert(not os.getenv "FAILS")
    on:file("$PWD/" .. p.file, "$name")
  end }
LUA
  done
}
latest() { find state/runs -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | tail -n 1; }
began() {
  run run "${@:2}"
  exits "$1" "run ${*:2}"
  id=$(latest)
}
prune() {
  run runs --prune 2200-01-01 --yes "$@"
  exits 0 "pruning"
}
is_after() { (($(date +%s) > $1)); }

scene retention
began 3 a.lua --first ask
waiting=$id
FAILS=yes began 1 a.lua --first change
failed=$id
began 0 b.lua
hotfix=$id
began 0 b.lua --file other
mkdir below
(cd below && "$OPSHOST" run ../status.lua)
id=$(latest)
printf '[retention]\nruns = "1s"\n' >opshost.toml
wait_until is_after $(($(date +%s) + 1))
run run status.lua
holds "the retention deletes a run that began in a subdirectory" test ! -e "state/runs/$id"
holds "a run that waits for an answer stays" test -d "state/runs/$waiting"
prune
holds "--prune says why runs stay" grep -qF "1 is waiting for an answer or paused, 1 may be in the way" "$TMPDIR/stdout"
run resume "$failed"
exits 5 "a resume still sees the later change"
same "which stays" b "$(cat conf)"
run abandon "$failed" --reason x
prune
holds "abandoning releases the later run" test ! -e "state/runs/$hotfix" -a -d "state/runs/$waiting"
prune --state "waiting for an answer"
holds "the waiting run goes on request" test ! -e "state/runs/$waiting"

scene no_change_yet
FAILS=yes began 1 a.lua
failed=$id
began 0 b.lua
began 0 b.lua --file other
prune --procedure b.lua
run resume "$failed"
exits 5 "a run without changes cannot see the deleted change"
same "which stays" b "$(cat conf)"

scene resumed_later
FAILS=yes began 1 a.lua --first change
failed=$id
began 0 b.lua
between=$id
run resume "$failed" --ignore-later-runs
exits 0 "the earlier run is resumed"
began 0 a.lua --file other
prune
holds "and deleted" test ! -e "state/runs/$failed"
run resume "$between" --rollback --yes
exits 5 "its change still counts as later"
holds "for that reason" grep -qE "^  runs up to [0-9-]+ were deleted" "$TMPDIR/stderr"
run resume "$id" --rollback --yes
exits 0 "but not for a run after it"

scene stale_index
FAILS=yes began 1 a.lua
failed=$id
began 0 status.lua
# More than the latest runs, which every query compares with their journals.
for number in $(seq 100 169); do cp -r "state/runs/$id" "state/runs/$id-$number"; done
run runs
# An older opshost writes the journal, and leaves the index as it is.
cp state/index stale
run resume "$failed"
exits 0 "an older opshost resumes the run"
cat stale >state/index
same "ctx:last finds it" "$failed" "$("$OPSHOST" eval "print((require('ops.procedure').last('$PWD/a.lua') or {}).run)")"
cat stale >state/index
prune
holds "and pruning keeps it" test -d "state/runs/$failed"
finish
