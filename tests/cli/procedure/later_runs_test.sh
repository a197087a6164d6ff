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
same "the message" "opshost: the rollback of the run $id could overwrite later changes:
  the run $later of $PWD/p.lua (done), for example: write a/conf
Nothing was changed. Roll back $later first, or check these changes and add --ignore-later-runs [procedure.refused]" \
  "$(head -n 3 "$TMPDIR/stderr")"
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
  NOTE=$note run run p.lua --hosts c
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
TEXT=newer run run p.lua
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
run resume "$later" --rollback
exits 5 "a script blocks a finished run"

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
TEXT=newer run run p.lua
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
exits 0 "the next run on that host"
said 'the handler "a/reload" is still due'
run run p.lua --hosts a
says_nothing
finish
