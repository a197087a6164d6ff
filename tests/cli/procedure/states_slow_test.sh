#!/usr/bin/env bash
# A refusal changes nothing, only a verified end is an end, and a point of no return ends the way back.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

GUARDED="ctx:guard('open', function() return machine.exists('shared/closed') == nil end, function() deploy('a') end,
  { in_rollback = true })"
scenario "$GUARDED ctx:step('mark', { run = function() machine.write_file('shared/mark', '') end,
  undo = function() if machine.exists('repaired') then machine.delete('shared/mark') end end }) need('repaired') deploy('b')"
run run p.lua
touch shared/closed
run resume last --rollback
exits 5 "a guard refuses the first change of a rollback"
id=$(last_id)
same "the last lines" "Nothing was undone.
The run $id on a, b, c is not finished. To try the rollback again: opshost resume $id --rollback
Or go forward instead: opshost resume $id
Or roll back without this step: opshost resume $id --rollback --skip-step conf" "$(tail -n 4 "$TMPDIR/stderr")"
shown .state failed
run run p.lua
exits 5 "the run keeps its locks"
touch repaired
sed -i "s/deploy('b')/on:file('b\/served', 'new\\\\n')/" p.lua
run resume last --edited
exits 0 "and its way forward"
serves "new new old"
run report last -
exits 0 "its report"
rm shared/closed
run resume last --rollback
exits 0 "a later rollback"
holds "runs the undo again that had found nothing to do" test ! -e shared/mark

scenario "deploy('a')"
run run p.lua
id=$(last_id)
sed -i 's/handler(.restart./handler("renamed"/' p.lua
run resume last --rollback --edited
exits 5 "the rollback of a finished run does not find a step"
shown '[.state, .unfinished]' '["done",false]'
run show last
holds "the run keeps its result" grep -qE '^result +"result"' "$TMPDIR/stdout"
run run p.lua
exits 0 "and its hosts are free"

scenario "deploy('a') if machine.exists('shared/hang') then print('waiting') require('ops').sleep('1h') end need('repaired')"
run run p.lua
touch shared/hang
"$OPSHOST" resume last --rollback >shared/output 2>&1 &
wait_until grep -q waiting shared/output
kill -TERM $!
wait $! || status=$?
exits 143 "a signal in the replay of a rollback"
shown '[.state, .unfinished]' '["failed",true]'

scenario "ctx:step('mark', { run = function() machine.write_file('shared/mark', '') end,
  undo = function() machine.read { 'sh', '-c', 'kill -KILL \$PPID' } end })"
run run p.lua
run resume last --rollback
exits 137 "a rollback is killed before its first change"
shown '[.state, .unfinished, .commands[].action]' '["done",false,"rollback"]'
run run p.lua
exits 0 "the hosts of the finished run stay free"

# The point of no return -----------------------------------------------------------------------------------------------
POINT="ctx:point_of_no_return('convert', 'version 1 cannot read the data')"
CONVERT="ctx:step('convert', { run = function() machine.write_file('shared/converted', '') end })"
scenario "deploy('a') $POINT need('repaired') $CONVERT" 'on_failure = "rollback",'
touch repaired
run plan --page p.lua
holds "the page draws it" grep -qF "= POINT OF NO RETURN: convert =" "$TMPDIR/stdout"
holds "and does not promise a rollback" grep -qF "After the point of no return, a rollback is refused." "$TMPDIR/stdout"
rm repaired
run run p.lua
exits 2 "a failure before the first change after it"
shown .state rolled_back

scenario "ctx:cleanup('tidy', function() machine.write_file('shared/tidied', '') end)
  deploy('a') ctx:group('inner', function() $POINT end) $CONVERT need('repaired')" 'on_failure = "rollback",'
run run p.lua
exits 2 "a failure after that change stops"
holds "with its clean-ups" test -e shared/tidied
shown '[.state, .commands[].action]' '["failed","resume"]'
run plan --rollback last
exits 5 "no plan of a rollback"
run resume last --rollback
refusal "no rollback" "the run $(last_id) cannot be rolled back, because it has passed the point of no return \"inner/convert\": version 1 cannot read the data. Nothing was undone [procedure.no_return]"
serves "new old old"
touch repaired
run resume last
exits 0 "a resume finishes"

scenario "deploy('a') $POINT ctx:manual('by hand', { text = 'Convert.' })"
echo '{"by hand": "done"}' >shared/answers
run run --answers shared/answers p.lua
run resume last --rollback
exits 5 "a manual step counts as a change"

scenario "deploy('a') --[[ here ]] $CONVERT"
run run p.lua
sed -i "s/--\[\[ here \]\]/$POINT/" p.lua
run resume last --rollback --edited
exits 5 "a point that was added after the run"

scenario "ctx:rolling(p.hosts, {}, deploy) $POINT $CONVERT"
dies b
run run p.lua
run resume last --skip-host b
exits 3 "a run with a skipped host asks before it"
holds "and has not passed it" test ! -e shared/converted
run resume last --skip-host b --answer 'half changed=yes' --yes
exits 3 "--yes does not confirm it"
run resume last --skip-host b --answer 'convert without b=yes'
exits 7 "confirmed"
holds "it passes" test -e shared/converted

# Questions ------------------------------------------------------------------------------------------------------------
scenario "ctx:group('route', function() ctx:choose('way', { text = '?', choices = { 'long', 'short' } }) end)
  ctx:step('install', { repeatable = true, run = function() machine.run { 'test', '-e', 'repaired' } end })"
echo '{"route/way": "long"}' >shared/answers
run run --answers shared/answers p.lua
touch repaired
run resume last
exits 0 "an answer holds once the run has acted after its group"
finish
