#!/usr/bin/env bash
# --skip-host and --skip-step go round a failure. The work stays pending, and a later resume does it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

for fan_out in rolling each; do
  scenario "ctx:$fan_out(p.hosts, {}, deploy)"
  run run p.lua
  id=$(last_id)
  dies b
  run resume last --rollback
  exits 2 "$fan_out: nothing is skipped unless the operator asks"
  serves "new new new"
  shown .state "done"
  run plan --page --rollback last --skip-host b
  exits 10 "the plan takes the skip"
  holds "and names it" grep -qF "b (skipped; it stays pending)" "$TMPDIR/stdout"
  offered "or roll back without b"
  exits 7 "the offered command restores the other hosts"
  serves "old new old"
  shown '[.state, (.pending[] | .path, .host, .by != "")]' '["partial","undo: b","b",true]'
  same "runs" '"undo: b"' "$("$OPSHOST" runs --json | jq '.[0].pending[].path')"
  run report last -
  holds "the report has it" grep -qF "undo: b (skipped by " "$TMPDIR/stdout"
  run resume last
  exits 2 "the host is still down"
  shown '[.state, .pending[].path]' '["partial","undo: b"]'
  returns b
  run run p.lua --hosts b
  exits 5 "it stays locked"
  TEXT=newer run run p.lua --hosts a
  exits 0 "the others are free"
  run resume "$id"
  exits 0 "a resume keeps the direction, and a later run on another host is not in its way"
  serves "newer old old"
  restarts "3 2 2"
  shown '[.state, .pending]' '["rolled_back",[]]' "$id"

  scenario "local results = ctx:$fan_out(p.hosts, {}, deploy)
    for _, one in ipairs(results.failed) do print(one.item .. ' ' .. one.error.code) end on:file('shared/end', '')"
  dies b
  run run p.lua
  offered "or continue without b"
  exits 7 "$fan_out: forward"
  prints "b procedure.skipped"
  serves "new old new"
  holds "the steps after the fan-out have run" test -e shared/end
  returns b
  offered "to continue"
  exits 0 "the pending host"
  serves "new new new"
  restarts "1 1 1"
done

scenario "ctx:group('trust', function() ctx:each(p.hosts, {}, function(host) on:file(host .. '/ca', '') end) end)
  ctx:group('use', function() ctx:rolling(p.hosts, {}, deploy) end)"
run run p.lua
dies b
run plan --rollback last --skip-host b
holds "a plan lists the question about two loops" grep -qF 'b would keep "use/b", and "trust/b"' "$TMPDIR/stdout"
run resume last --rollback --skip-host b --yes
exits 3 "a rollback asks before it takes the other hosts two loops away"
serves "new new new"
run resume last --rollback --skip-host b --answer "$(grep -o 'undo: use/b (skipped)=continue' "$TMPDIR/stderr")"
exits 7 "the answer"
serves "old new old"
holds "undoes the earlier loop, too" test ! -e a/ca

scenario "if ctx:rolling(p.hosts, {}, deploy).failed[1] then on:file('shared/degraded', '') end"
dies b
run run p.lua
run resume last --skip-host b
run resume last --rollback
exits 0 "a host that was skipped before its first step is not needed for the rollback"
serves "old old old"
holds "which takes the branch of the skip" test ! -e shared/degraded

HALF_DONE="ctx:rolling(p.hosts, {}, function(host) deploy(host) if host == 'b' then need('repaired') end end)"
scenario "$HALF_DONE"
run run p.lua
journal=$(cat state/runs/*/journal.jsonl)
run resume last --skip-host b
exits 3 "skipping a half-done host asks"
on_terminal resume last --skip-host b <<<stop
exits 5 "the answer stop"
for wrong in "--skip-host bb" "--skip-step b/conf" "--rollback --skip-step b/cnof"; do
  # shellcheck disable=SC2086  # several words
  run resume last $wrong
  exits 1 "$wrong"
done
same "the journal after these refusals" "$journal" "$(cat state/runs/*/journal.jsonl)"
on_terminal resume last --skip-host b,c <<<skip
exits 7 "the answer skip"
shown '[.pending[].host]' '["b","c"]'
run abandon last --reason gone
holds "abandon gives the work up" grep -qF 'The skipped work "b" is given up.' "$TMPDIR/stdout"
run run p.lua --hosts c
exits 0 "and frees its hosts"

scenario "$HALF_DONE need('missing')"
run run p.lua
run resume last --skip-host b --answer 'half changed=yes' --on-failure rollback
exits 7 "a failure after a skip, with an automatic rollback"
said '"missing" does not exist'
serves "old new old"
shown '[.state, .pending[].path]' '["partial","undo: b"]'

scenario "ctx:try('all', function() $HALF_DONE end, { 'procedure.refused' })"
run run p.lua
run resume last --skip-host b --answer 'half changed=yes'
exits 5 "no skip inside ctx:try, which cannot catch the refusal"
shown .state failed
run resume last --rollback --skip-host b
exits 7 "its rollback can skip"

scenario "$HALF_DONE" 'forbid_skips = "two primaries",'
run run p.lua
shown '[.commands[].action]' '["resume","rollback"]'
run resume last --rollback --skip-step b/conf
refusal "forbid_skips" "the procedure allows no skips: two primaries. Nothing was skipped [procedure.refused]"
mv p.lua inner.lua
scenario "ctx:call('inner', {})"
run run p.lua
for skip in "--skip-host b" "--rollback --skip-host b" "--rollback --skip-step inner/b/conf"; do
  # shellcheck disable=SC2086  # several words
  run resume last --answer 'half changed=yes' $skip
  exits 5 "a called procedure forbids $skip"
  serves "new new old"
done

scenario "ctx:rolling(p.hosts, {}, deploy)"
run run p.lua
echo edited >b/conf
run resume last --rollback
exits 2 "a file that was edited by hand"
run resume last --rollback --skip-step b/conf
exits 7 "--skip-step"
serves "old new old"
echo new >b/conf
run resume last
exits 0 "the pending undo, and its handler again"
serves "old old old"
restarts "2 2 2"

scenario "on:line('a/conf', 'PASSWORD=hunter2', { match = '^PASSWORD=' })"
run run p.lua
echo edited >a/conf
run resume last --rollback --json
run resume last --rollback --skip-step "$(jq -r '.error.detail.obstacles[0].step' "$TMPDIR/stdout")"
exits 7 "the masking of passwords leaves the path of a step, and the JSON around it, intact"
run eval --masked "print([[s/^PASSWORD=\"hunter2\"/ PASSWORD=' hunter2']])"
prints "s/^PASSWORD=\"***\"/ PASSWORD='***'"

scenario "local results = ctx:each(p.hosts, {}, function(host)
    return ctx:fact('version', function() return machine.read_file(host .. '/conf') end) end)
  for i = 1, #results do assert(results[i].value == 'old\n') end
  ctx:group('deploy', function() $HALF_DONE end)"
run run p.lua
dies b
run resume last --skip-host b --answer 'half changed=yes'
exits 7 "a finished item of a skipped host keeps its result"
shown '[.pending[].path]' '["deploy/b"]'
run resume last --rollback --skip-host b
exits 7 "also in a rollback"
serves "old new old"

scenario "local results = ctx:rolling(p.hosts, {}, deploy) on:file('shared/pool', tostring(#results.succeeded))
  if results.failed[1] then on:file('shared/degraded', '') end"
dies b
run run p.lua
run resume last --skip-host b
returns b
run resume last
exits 7 "steps that have used an incomplete result"
holds "it is named" grep -qF "ran while a host was skipped" "$TMPDIR/stderr"
holds "it is named" grep -qF "  file shared/degraded" "$TMPDIR/stderr"
holds "it is named" grep -qF 'the step "file shared/pool" wants another state now' "$TMPDIR/stderr"
run resume last --rollback --json
exits 0 "a branch that only the skip took does not block the rollback"
holds "which undoes it from the journal" test ! -e shared/degraded

scenario "ctx:handler('reload', { run = function() machine.run { 'sh', '-c', 'cat */conf >shared/all' } end },
  function() ctx:rolling(p.hosts, {}, deploy) end)"
run plan --save shared/plan p.lua
dies b
run run --as-planned shared/plan p.lua
run resume last --skip-host b
returns b
run resume last
exits 0 "a saved plan allows the handler's round after the pending host"
same "its result" "new new new" "$(xargs <shared/all)"

BALANCED="ctx:rolling(p.hosts, {}, function(host)
  on:line('shared/lb', host .. '=drained', { name = 'drain', match = '^' .. host }) deploy(host)
  on:line('shared/lb', host .. '=' .. os.getenv('AFTER'), { name = 'enable', match = '^' .. host })
  on:line('shared/members', host, { name = 'join' })
  on:line('shared/retired', host, { name = 'retire', absent = true }) end)"
balanced() {
  scenario "$BALANCED"
  printf '%s\n' {a,b,c}=v1 >shared/lb
  printf '%s\n' a b c >shared/retired
  echo z >shared/members
  run run p.lua
}
shared_files() { same "the shared files" "$1" "$(cat shared/{lb,members,retired} | xargs)"; }
for AFTER in v1 v2; do
  export AFTER
  balanced
  run plan --json --rollback last --skip-host b
  planned=$(jq '.changes | length' "$TMPDIR/stdout")
  run resume last --rollback --skip-host b
  exits 7 "hosts that edit shared files"
  shared_files "a=v1 b=$AFTER c=v1 z b a c"
  UNDOS='[.records[] | select(.k == "intent" and (.step | startswith("undo: ")))] | length'
  shown "$UNDOS" "$planned"
  run resume last
  exits 0 "and their pending edits"
  shared_files "a=v1 b=v1 c=v1 z a b c"
  shown "$UNDOS" 18
done
balanced
echo foreign >>shared/lb
run resume last --rollback --skip-host c
exits 2 "an edit by somebody else is still refused"

scenario "ctx:rolling(p.hosts, {}, function(host) ctx:cleanup('tidy', function() machine.stat(host) end) deploy(host) end)"
dies b
run run p.lua
run resume last --rollback
exits 6 "a dead host has only a pending clean-up"
run run p.lua --hosts b
exits 5 "which locks that host"
run run p.lua --hosts a,c
exits 0 "but not the others"

scenario "on:file('shared/x', '') on:absent('shared/x')"
run run p.lua
run resume last --rollback --skip-step "absent shared/x"
run resume last
exits 0 "an undo that has overtaken a skipped one on its path"
holds "runs again after it" test ! -e shared/x

scenario "ctx:handler('reload', { run = function() machine.run { 'sh', '-c', 'cat */conf >shared/all' } end },
  function() ctx:each(p.hosts, {}, deploy) end)"
echo new | tee {a,c}/conf >/dev/null
run run p.lua
run resume last --rollback --skip-host b
exits 7 "a handler around the only changed host"
run resume last
same "follows its undo" "new old new" "$(xargs <shared/all)"

is_asked() { (($(grep -c 'The step "undo: b/conf" failed' "$TMPDIR/stdout") >= $1)); }
person() {
  local call=
  [[ $mode == ask ]] || call='()'
  wait_until is_asked 1 && echo "retry$call"
  wait_until is_asked 2 && echo "skip$call"
  wait_until grep -q 'To continue' "$TMPDIR/stdout"
}
for mode in ask repl; do
  scenario "ctx:rolling(p.hosts, {}, deploy)"
  run run p.lua
  echo edited >b/conf
  with_person person resume last --rollback --yes --on-failure $mode
  exits 7 "--on-failure $mode at a failed undo"
  shown '[.records[] | select(.k == "decided").answer] + [.pending[].path]' '["retry","skip","undo: b/conf"]'
  serves "old new old"
done
finish
