#!/usr/bin/env bash
# A user's own ready step. Its things are JSON files, so the test reads their state without opshost.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state NEW_PASSWORD=summer-2031

cat >account.lua <<'END'
local data, ensure, machine, ops = require "data", require "ops.ensure", require "local", require "ops"
local function apply(directory, name, wanted, current)
  local path, fields = directory .. "/" .. name, {}
  if wanted == ensure.absent then return machine.delete(path) end
  if machine.exists "ignores" then return machine.write_file("ignored", "") end
  for _, state in ipairs { current, wanted } do
    for attribute, value in pairs(state) do fields[attribute] = value ~= ensure.absent and value or nil end
  end
  fields.size = fields.size and fields.size - fields.size % 1024
  local password = fields.pin
  fields.pin = nil
  machine.write_file(path, data.to_json(fields))
  if machine.exists "fails" then error "the second attribute was refused" end
  if password then machine.write_file(path .. ".pin", password) end
end
return ensure.define { kind = "account", secret = { "pin" }, apply = apply,
  restore = os.getenv "RESTORES" and function(directory, name, before, current)
    apply(directory, name, before, current)
    machine.write_file(directory .. "/" .. name .. ".pin", ops.secret.env "RESTORES")
  end,
  read = function(directory, name)
    local path = directory .. "/" .. name
    if not machine.exists(path) then return ensure.absent end
    local fields = data.from_json(machine.read_file(path))
    fields.pin = machine.exists(path .. ".pin") and machine.read_file(path .. ".pin") or nil
    return fields
  end }
END
steps() {
  rm -rf state things ignores fails
  mkdir things
  echo '{"quota":10,"shell":"sh"}' >things/ann
  cat >p.lua <<LUA
local account, ensure, ops = require "account", require "ops.ensure", require "ops"
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "destroy" },
  run = function(ctx) $1 return ensure and ops and nil end }
LUA
}
things() { for file in things/*; do [[ ! -e $file || $file == *.pin ]] || echo "${file#*/} $(jq -cS . "$file")"; done | paste -sd ' '; }
are() { same "$1" "$2" "$(things)"; }
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr"; }
first='ann {"quota":10,"shell":"sh"}'

three_steps='account(ctx, "things", "ann", { quota = 20, shell = ensure.absent, room = "b" })
  account(ctx, "things", "bob", { quota = 1 })
  account(ctx, "things", "bob", { quota = 2 }, { name = "more" })'
steps "$three_steps"
goal='ann {"quota":20,"room":"b"} bob {"quota":2}'
run plan --page p.lua
exits 10 "a plan"
shows "account ann: quota 10 -> 20, room absent -> b, shell sh -> absent"
shows "account bob: create, quota 1"
shows "account bob: quota 1 -> 2"
are "it changes nothing" "$first"
OPSHOST_KILL_LOG=points run run p.lua
exits 0 "the run"
are "the goal" "$goal"
run plan --page --rollback last
shows "account bob: remove"
echo '{"quota":30,"room":"b"}' >things/ann
run resume last --rollback
exits 2 "an undo stops at somebody else's change"
shows "cannot restore the account ann on things: it has changed since the step: quota 20 -> 30 [ensure.changed]"
echo '{"quota":20,"room":"b","note":"theirs"}' >things/ann
run resume last --rollback
exits 0 "other attributes do not stop it"
are "only its own work is undone" 'ann {"note":"theirs","quota":10,"shell":"sh"}'

steps 'account(ctx, "things", "ann", { quota = 20 }) account(ctx, "things", "bob", { quota = 1 })'
for answer in "keep 7 30" "restore 0 10"; do
  read -r choice code quota <<<"$answer"
  echo '{"quota":10}' >things/ann
  run run p.lua
  echo '{"quota":30}' >things/ann
  run resume last --rollback
  are "an obstacle is found before the first change" 'ann {"quota":30} bob {"quota":1}'
  run resume last --rollback --obstacles "$choice"
  exits "$code" "the answer $choice"
  are "the state" "ann {\"quota\":$quota}"
done
same "what it has saved" 30 "$(jq -r .attributes.quota state/runs/*/saved-*.json)"
steps "$three_steps"

mapfile -t changes < <(grep -n '^change' points | cut -d: -f1)
same "the changes of the run" 3 "${#changes[@]}"
for point in "${changes[@]}"; do
  for way in "" --rollback; do
    rm -rf state things/*
    echo '{"quota":10,"shell":"sh"}' >things/ann
    (OPSHOST_KILL_AT=$((point + 1)) "$OPSHOST" run p.lua || true) >/dev/null 2>&1
    run resume last $way
    exits 0 "killed at $point: resume $way"
    if [[ $way ]]; then are "the first state" "$first"; else are "the goal" "$goal"; fi
  done
done

steps 'ctx:handler("reload", { run = function() require("local").write_file("things/reloaded.pin", "") end }, function()
  account(ctx, "things", "ann", { quota = "10" }) end)'
run run p.lua
holds "a number equals its text, so no handler runs" test ! -e things/reloaded.pin

stops() {
  local found
  found=$(things)
  run resume last --rollback --edited
  exits 2 "$1"
  shows "$2"
  are "it changes nothing" "$found"
}
steps 'account(ctx, "things", "bob", { id = 1700000000000001 }, { name = "new" })'
run run p.lua
echo '{"id":1700000000000001,"note":"theirs"}' >things/bob
stops "a new thing that has got another attribute" "note absent -> theirs"
sed -i 's/"bob"/"ann"/' p.lua
stops "an edit that gives the step another subject" "the step began with the account bob on things"

steps 'account(ctx, "things", "ann", { quota = 1700000000000002 })'
echo '{"quota":1700000000000001}' >things/ann
run plan --page p.lua
shows "quota 1700000000000001 -> 1700000000000002"

steps 'account(ctx, "things", "ann", ensure.absent)'
RESTORES=winter-2030 run run p.lua
echo '{"note":"theirs"}' >things/ann
RESTORES=winter-2030 stops "a removed thing that exists again" "it exists again"

steps 'account(ctx, "things", "ann", ensure.absent)'
RESTORES=winter-2030 run run p.lua
are "a removal" ""
RESTORES=winter-2030 run resume last --rollback
are "its undo" "$first"

steps 'account(ctx, "things", "ann", { quota = 20 })'
touch ignores
run run p.lua
exits 2 "an apply without effect"
shows "cannot change the account ann on things: this had no effect: quota 10 -> 20 [ensure.failed]"

steps 'account(ctx, "things", "ann", { size = 5000 }, { name = "set" })'
run run p.lua
shows "cannot change the account ann on things: it now has size 4096 instead of 5000; if the target rounds or rewrites values, request one that it keeps [ensure.failed]"
sed -i 's/size = 5000/size = 8192, quota = 20/' p.lua
run resume last --edited
exits 0 "a second attempt with other attributes"
run resume last --rollback
are "the rollback of both attempts" "$first"

for cause in rounds fails; do
  steps 'account(ctx, "things", "ann", { size = 5000 })'
  touch $cause
  run run p.lua
  rm $cause
  echo '{"quota":10,"shell":"sh","size":2048}' >things/ann
  stops "neither the requested nor the stored value" "it has changed since the step: size 5000 -> 2048"
  echo '{"quota":10,"shell":"sh","size":4096}' >things/ann
  run resume last --rollback
  are "the rollback of a step that $cause" "$first"
done

steps 'account(ctx, "things", "ann", { pin = ops.secret.env "NEW_PASSWORD" })'
printf winter-2030 >things/ann.pin
chmod 600 things/ann.pin
export RESTORES=winter-2030
run plan --page p.lua
shows "account ann: pin (secret)"
cp "$TMPDIR/stdout" page
run run p.lua
same "a secret attribute" summer-2031 "$(cat things/ann.pin)"
printf rotated >things/ann.pin
stops "a secret that somebody else has changed" "it has changed since the step: pin (secret)"
printf summer-2031 >things/ann.pin
run resume last --rollback
same "its own restore" winter-2030 "$(cat things/ann.pin)"
unset RESTORES
run run p.lua
run resume last --rollback --json
same "without one it has no undo" '["account ann on things"]' "$(jq -c .not_undone "$TMPDIR/stdout")"
same "files with a secret" "" "$(grep -rlE 'summer-2031|winter-2030' state page || true)"
finish
