#!/usr/bin/env bash
# Which later runs stand in the way of a resume or a rollback, and what an abandoned run leaves due.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

echo 'require("local").write_file("shared/by-hand", "")' >script.lua

scenario "ctx:each(p.hosts, {}, deploy)"
run run p.lua --hosts a
id=$(last_id)
run run p.lua --hosts b
run run p.lua --hosts a
run plan --rollback "$id"
exits 10 "runs on other hosts, and runs without changes, are not in the way"
TEXT=newer run run p.lua --hosts a
later=$(last_id)
run resume "$id" --rollback
exits 5 "a later change on the host is"
same "the message" "opshost: the rollback of the run $id could overwrite later changes [procedure.refused]:
  the run $later of $PWD/p.lua (done), for example: write a/conf
Nothing was changed. Roll back $later first, or check these changes and add --ignore-later-runs" \
  "$(head -n 3 "$TMPDIR/stderr")"
holds "the same refusal has the obstacle" grep -q "^Besides, .*a/conf" "$TMPDIR/stderr"
holds "and one command for both" grep -q -- "--rollback --ignore-later-runs --obstacles keep$" "$TMPDIR/stderr"
run resume "$id" --rollback --ignore-later-runs
exits 2 "with the override, a ready step still refuses the foreign file"
shown '.records[] | .ignored_runs | values' "[\"$later\"]" "$id"
echo new >a/conf
run resume "$id" --rollback
exits 0 "the override is journaled, and holds for the next attempt"

scenario "deploy('a') need('repaired') ctx:each({ 'b' }, {}, deploy)"
sed -i '/params =/d' p.lua
run run p.lua
id=$(last_id)
touch repaired
TEXT=newer run run p.lua
exits 5 "a stopped run without hosts locks the file that it has changed"
said "has changed $PWD/a/conf on"
TEXT=newer run run p.lua --if-locked beside
run resume "$id" --rollback --ignore-later-runs
exits 2 "the rollback stops at the foreign file, and has changed nothing"
run resume "$id"
exits 5 "the override for the rollback does not hold for a resume"
serves "newer newer old"
shown '[.commands[].command] | sort[:2] | join(", ")' \
  "opshost resume $id --ignore-later-runs, opshost resume $id --rollback" "$id"

scenario "ctx:each(p.hosts, {}, function(host)
  ctx:step('note', { undo = function() end, run = function()
    machine.mkdir('shared/notes', { parents = true })
    machine.write_file(os.getenv('NOTE') or 'shared/notes/' .. host, host)
  end })
end) need('repaired')"
run run p.lua --hosts a
id=$(last_id)
run run p.lua --hosts b
shown '[.commands[].command] | last' "opshost resume $id --rollback" "$id"
ln -s notes shared/link
for note in shared/notes/a shared/link/a "$PWD/shared//notes/../notes/a"; do
  NOTE=$note run run p.lua --hosts c --if-locked beside
  later=$(last_id)
  run resume "$id" --rollback
  exits 5 "a run on another host that has written the same local file is in the way"
  said "the run $later of"
  run abandon "$later" --reason test
done
run show "$id"
holds "show names it" grep -qF "  the run $later of $PWD/p.lua (abandoned), for example: " "$TMPDIR/stdout"
shown '[.commands[].command] | join(", ")' \
  "opshost resume $id --ignore-later-runs, opshost resume $id --rollback --ignore-later-runs" "$id"

scenario "deploy('a') need('repaired')"
sed -i '/params =/d' p.lua
run run p.lua
id=$(last_id)
run run script.lua
run plan --rollback "$id"
exits 10 "a repair by hand does not block an unfinished run"
said "could overwrite later changes"
touch repaired
TEXT=newer run run p.lua --if-locked beside
later=$(last_id)
run resume "$id" --rollback
exits 5 "a later procedure does"
run resume "$id"
exits 5 "it blocks a resume, too"
same "the message" "opshost: the resume of the run $id could overwrite later changes:
  the run $later of $PWD/p.lua (done), for example: write a/conf
Nothing was changed. Check these changes and add --ignore-later-runs, or abandon this run [procedure.refused]" \
  "$(head -n 3 "$TMPDIR/stderr")"
serves "newer old old"
run run script.lua
run plan --rollback "$later"
exits 10 "a script that has written another file does not block a finished run"
echo 'require("local").run { "true" }' >command.lua
run run command.lua
run plan --rollback "$later"
exits 10 "nor does a command, because no undo of that run sends one"

scenario "on:file('conf', 'new') need('repaired') on:file('version', 'new')"
sed -i '/params =/d' p.lua
cd a
run run ../p.lua
id=$(last_id)
cd ../b
touch repaired ../a/repaired
run run ../p.lua
cd ..
run resume "$id"
exits 0 "the same procedure in another directory of this machine is only a warning"
said "could overwrite later changes"

scenario "on:file('shared/notes', '') need('repaired') deploy('a')"
sed -i '/params =/d' p.lua
run run p.lua
id=$(last_id)
touch repaired
TEXT=newer run run p.lua
later=$(last_id)
run resume "$id"
exits 5 "a resume stops before a file of a later run that it had not reached"
said "the step \"conf\" would overwrite a change of the later run $later: write a/conf"
said "opshost resume $id --ignore-later-runs"
serves "newer old old"

scenario "ctx:each({ 'a', 'b' }, {}, deploy)"
sed -i '/params =/d' p.lua
dies b
run run p.lua
id=$(last_id)
run resume "$id" --skip-host b
returns b
echo newer >b/conf
TEXT=newer run run p.lua
later=$(last_id)
run resume "$id"
exits 5 "a resume stops before a file that a later run of its procedure has found as it wanted"
said "the step \"b/conf\" would overwrite the wanted state of the later run $later: $PWD/b/conf"
same "the file" newer "$(cat b/conf)"
run resume "$id" --ignore-later-runs
exits 0 "the override"

scenario "on:file('a/etc/conf', 'new')"
sed -i '/params =/d' p.lua
run run p.lua
id=$(last_id)
mkdir a/etc
run run p.lua
run resume "$id"
exits 5 "a run that has failed before its first change"
said "To continue anyway: opshost resume $id --ignore-later-runs"

scenario "ctx:each(p.hosts, {}, deploy) ctx:step('check', { run = function() machine.run { 'true' } end })"
run run p.lua --hosts a
id=$(last_id)
run run p.lua --hosts b
run run p.lua --hosts a
idle=$(last_id)
for way in "plan 0" "resume 7"; do
  read -r command code <<<"$way"
  run "$command" --rollback last
  exits "$code" "$command --rollback with nothing to undo"
  same "it names the run with the changes" "warning: the run $idle made no changes in steps with an \`undo\`, so there is nothing to undo.
  The changes were made by the run $id (done). To undo them: opshost resume $id --rollback" "$(head -n 2 "$TMPDIR/stderr" | sed '1s/^[0-9:]* //')"
  holds "it claims no rollback" test "$(grep -c 'Rolling it back' "$TMPDIR/stderr")" = 0
done
run resume "$id" --rollback
exits 7 "that command works"
serves "old new old"

scenario "need('repaired') deploy('a')"
run run p.lua
id=$(last_id)
touch repaired
run run p.lua
TEXT=newer run resume "$id"
exits 5 "a run that had not yet locked or changed anything"
TEXT=newer run resume "$id" --ignore-later-runs
run resume last --rollback
exits 5 "an earlier run that was resumed later is in the way, too"

scenario "deploy('a') need('repaired') deploy('b')"
sed -i '/params =/d' p.lua
run run p.lua
id=$(last_id)
TEXT=newer run run p.lua --if-locked beside
later=$(last_id)
touch repaired
run resume "$id" --ignore-later-runs
TEXT=newer run resume "$later" --ignore-later-runs
for one in "$id" "$later"; do
  run plan --rollback "$one"
  cat "$TMPDIR/stderr" >>advice
done
holds "two runs do not send the operator to each other" test "$(grep -c 'Roll back .* first' advice)" -le 1

scenario "ctx:each(p.hosts, { parallel = 1 }, function(host) need('repaired') deploy(host) end)"
run run p.lua
id=$(last_id)
touch repaired
run resume "$id" --skip-host c
TEXT=newer run run p.lua --hosts a
run resume "$id"
exits 0 "a later run on other hosts does not block pending work"
serves "newer new new"

scenario "ctx:each(p.hosts, {}, function(host)
  ctx:handler('reload', { run = function() machine.write_file(host .. '/served', 'new') end }, function()
    on:file(host .. '/conf', 'new') need('repaired') end) end)"
run run p.lua --hosts a
touch repaired
run abandon last --reason again
holds "abandon names the handler" grep -qF 'The handler "a/reload" has not finished' "$TMPDIR/stdout"
run run p.lua --hosts b
says_nothing
run run p.lua --hosts a
exits 7 "the next run on that host"
said 'the handler "a/reload" is still due'
run run p.lua --hosts a
says_nothing

# Runs for different hosts share a directory and a scratch file on this machine.
cat >export.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "destroy" },
  params = { hosts = procedure.param.hosts {} }, run = function(ctx, p)
    local on = require("ops.ensure").on(ctx, machine)
    on:directory "exported"
    on:file("exported/" .. p.hosts[1], "")
    ctx:step("clear", function() machine.run { "rm", "-f", "scratch" } end)
    ctx:step("check", { repeatable = true, run = function() machine.run { "test", "-e", "exported/y" } end })
  end }
END
run run export.lua --hosts x
exits 2 "the export of x"
first=$("$OPSHOST" show --json last | jq -r .run)
run run export.lua --hosts y
run resume "$first"
exits 0 "the run for another host does not block it"
finish
