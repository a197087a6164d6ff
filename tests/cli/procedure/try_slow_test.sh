#!/usr/bin/env bash
# A resume replays a `try` that has its outcome. It leaves nothing in it undone in silence, and repeats no step that failed
# there unless the operator says so.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# in_try BODY [BEFORE]: the run fails behind the `try`, and the clean-up reopens the steps in it.
in_try() {
  rm -f missing used broken log repaired
  procedure "ctx:cleanup('mode off', function() machine.write_file('mode', 'off') end)
${2:-}
ctx:try('try', function()
$1
end, { 'local.not_found' })
ctx:step('use', { run = function()
  machine.read({ 'test', '-e', 'repaired' })
  machine.write_file('used', machine.read_file('mode'))
end })"
  run run p.lua
  exits 2 "fails behind the try"
  touch repaired
}
# sends NAME: a step that cannot be repeated, with an undo.
sends() {
  echo "ctx:step('$1', { run = function() machine.run({ 'sh', '-c', 'echo $1 >>log' }) end,
    undo = function() machine.run({ 'sh', '-c', 'echo un$1 >>log' }) end })"
}
log_is() { same log "$1" "$(paste -sd' ' log)"; }
used_is() { same used "$1" "$(cat used)"; }
works='machine.read({ "test", "!", "-e", "broken" })'
on="ctx:step('on', { run = function() $works machine.write_file('mode', 'on') end })"
half="ctx:step('half', { run = function() machine.write_file('mode', 'half') machine.stat('missing') end })"
nothing="ctx:step('nothing', { run = function() machine.stat('missing') end })"
ignored="pcall(function() $nothing end)"
readonly HALF='try/half (reopened)' ON='try/on (reopened)'

# A step that failed after a change ----------------------------------------------------------------------------------

in_try "$on $half"
run resume last --in-doubt=retry
exits 3 "a step that failed after a change is neither repeated unasked, nor left undone in silence"
hide_ids
says <<'SAYS'
opshost: /PWD/p.lua:7: The step "try/half" did not succeed, and the run continued without it. A clean-up ran since; it or a repeated step may have undone what the step sent. If the step succeeds now, the run still takes the branch for its failure. It sent:
  local.write_file("mode", <4 bytes>): sent
The run RUN is waiting for an answer [answer.needed].
<*>no terminal<*>
  retry      send it again
             opshost resume RUN --answer 'try/half (reopened)@1=retry'
  skip       leave it, and the steps after it in the `try`, as they are
             opshost resume RUN --answer 'try/half (reopened)@1=skip'
--answer may be repeated
SAYS
run resume last --answer "$HALF@1=stop"
exits 5 "stop"
run resume last --answer "$HALF@1=retry"
exits 0 "it fails as before"
used_is half

in_try "$on $half"
run resume last --answer "$HALF@1=skip"
exits 0 "it is left as it is"
used_is on

in_try "$on $half $(sends behind)"
touch missing
run resume last --answer "$HALF@1=retry"
exits 0 "it succeeds now"
used_is half
holds "the recorded outcome holds, so the step behind it does not begin" test ! -e log

in_try "ctx:step('half', { run = function() $works machine.write_file('mode', 'half') machine.stat('missing') end })"
touch broken
run resume last --answer "$HALF@1=retry"
exits 2 "it fails with an error that the try does not list"
holds "the run ends there" test ! -e used

in_try "$on $nothing"
run resume last
exits 0 "a step that failed before any change is not asked about"
used_is on

in_try "ctx:step('goal', { done = function() return (pcall(machine.stat, 'repaired')) end,
  run = function() machine.write_file('mode', 'half') machine.stat('missing') end })"
run resume last
exits 0 "nor is one whose goal is reached by now"

in_try "$half"
touch missing
rm repaired
run resume last --answer "$HALF@1=retry"
exits 2 "it succeeds once, and the run fails again"
rm missing
touch repaired
run resume last
exits 3 "it is asked about again"
run resume last --answer "$HALF@2=retry"
exits 0 "and may fail as at first"

# Reopened steps -----------------------------------------------------------------------------------------------------

in_try "$on"
touch broken
run resume last
exits 2 "a reopened step fails"
rm broken
run resume last
exits 0 "and the next resume continues it"
used_is on

in_try "machine.read({ 'sh', '-c', 'test ! -e broken || { kill -INT \$PPID; exec sleep 60; }' }) $on"
touch broken
run resume last
exits 130 "Ctrl-C before a reopened step"
rm broken
run resume last
exits 0 "the next resume still repeats the step"
used_is on

in_try "pcall(ctx.each, ctx, { 'a', 'b' }, { parallel = 2 }, function(item)
  if item == 'a' then $on is_on = true return end
  ctx:fact('waits for a', function() return ops.wait_until(function() return is_on end, { timeout = '30s', every = 0.01 }) end)
  ctx:fail('b fails')
end)" "local is_on = false"
run resume last
exits 0 "an item that fails again does not stop the one that repeats a step"
used_is on

in_try "$nothing end, { 'local.not_found' }) ${on/\'on\'/\'try\'} ctx:try('other', function()"
run resume last
exits 0 "a step with the name of a try is not inside of it"
used_is on

# Reopened steps that the resume does not reach ----------------------------------------------------------------------

in_try "$ignored $on"
run resume last
exits 3 "a reopened step behind a failure that the script ignored cannot be repeated"
hide_ids
says <<'SAYS'
opshost: /PWD/p.lua:6: The step "try/on" may have been undone by a clean-up. The resume cannot repeat it, because the function of its `try` ends before the step. It sent:
  local.write_file("mode", <2 bytes>): sent
The run RUN is waiting for an answer [answer.needed].
<*>no terminal<*>
  skip       its changes are still there, or you have made them again
             opshost resume RUN --answer 'try/on (reopened)@1=skip'
--answer may be repeated
SAYS
run resume last --answer "$ON@1=stop"
exits 5 "stop"
echo -n "on by hand" >mode
run resume last --answer "$ON@1=skip"
exits 0 "the operator has made its change"
used_is "on by hand"

in_try "$ignored $on"
rm repaired
run resume last --answer "$ON@1=skip"
exits 2 "the run fails again behind the try"
touch repaired
run resume last
exits 3 "the clean-up has run again, so the answer does not hold any more"
run resume last --answer "$ON@1=skip"
exits 0 "answered again"

in_try "$ignored $on $(sends behind)"
run resume last
exits 3 "two steps are not reached"
answers skip
exits 3 "each has its question"
answers skip
exits 0 "the printed commands lead to the end"
log_is behind

in_try "$ignored $half"
run resume last
exits 3 "a step that failed after a change is asked about there, too"
answers skip
exits 0 "answered"

in_try "$works $on"
touch broken
run resume last
exits 3 "a read fails before the step"
holds "the question has its error" grep -qF "local.read: test '!' -e broken ended with exit code 1" "$TMPDIR/stderr"
rm broken
run resume last
exits 0 "the next resume reaches the step"
used_is on

in_try "if not pcall(function() $half end) then $on end"
touch missing
run resume last --answer "$HALF@1=retry"
exits 3 "the function returns without the step"
holds "which is named" grep -qF 'The step "try/on" may have been undone' "$TMPDIR/stderr"
run resume last --answer "$ON@1=skip" --answer "$HALF@2=skip"
exits 0 "answered"

# Without a clean-up around the try ----------------------------------------------------------------------------------

rm -f log missing repaired
procedure "ctx:try('try', function() ctx:group('group', function()
  ctx:cleanup('tidy', function() machine.run({ 'sh', '-c', 'echo tidy >>log' }, { repeatable = true }) end)
  $half
end) end, { 'local.not_found' })
ctx:step('use', { run = function() machine.stat('repaired') end })"
run run p.lua
exits 2 "fails behind a try with a clean-up in a group that failed"
touch repaired
run resume last
exits 0 "resumed without a question"
log_is tidy

# Hosts that fail within max_fail ------------------------------------------------------------------------------------

rolling="local results = ctx:rolling({ 'a', 'b' }, { max_fail = 1 }, function(host)
  if host == 'a' then $nothing end
  $(sends host)
end)
if results.failed[1].error.code == 'local.not_found' then $(sends drain) end"
for hosts in "$rolling" "ctx:try('try', function() $rolling end, { 'local.not_found' })"; do
  procedure "$hosts $(sends later)"
  rm -f log
  run run p.lua
  exits 2 "a host fails within max_fail"
  run resume last --rollback
  exits 0 "the rollback goes on behind it, with its error"
  log_is "host drain later unlater undrain unhost"
done

run run p.lua
touch missing
run resume last
exits 2 "a resume does not run a host again whose try has its outcome, and does not call the run done"
hide_ids
says <<'SAYS'
opshost: 1 host failed, which max_fail allows:
  a: "missing" does not exist [local.not_found]
The others are done. The outcome of the `try` around ctx:rolling is recorded, so no resume runs these hosts again: a. Repair them, abandon this run, then start a new run [procedure.tolerated]
Step: try/a/nothing  (p.lua:5)
  this step has changed nothing
Hosts:
  done (1): b
  failed at "nothing" (1): a
The run RUN is not finished. End it with: opshost abandon RUN --reason TEXT
SAYS
run abandon last --reason "host a is repaired"
exits 0 "abandoned"

# stays_failed WHAT BODY: a resume does not call the run done, although its replay of BODY does not get to the failed host.
stays_failed() {
  rm -f missing
  procedure "$(sends first) ctx:try('try', function() $2 end, { 'local.not_found' })"
  run run p.lua
  exits 2 "$1"
  run resume last
  exits 2 "$1: the resume"
  holds "names the host" grep -qF 'no resume runs these hosts again: a.' "$TMPDIR/stderr"
  cp "$TMPDIR/stderr" resume.err
  run abandon last --reason "host a is repaired"
}
stays_failed "a host behind an ignored failure" "$ignored $rolling"
for message in "('long '):rep(2000)" "('x'):rep(9000) .. string.char(255)" "string.char(27):rep(1500)"; do
  stays_failed "a host without a step fails with $message" \
    "ctx:rolling({ 'a' }, { max_fail = 1 }, function() ctx:fail($message) end)"
  holds "the message is not lost in silence" grep -qxF '  a: the message was too long for the journal' resume.err
done

procedure "ctx:rolling({ 'web/1' }, { max_fail = 1 }, function() $nothing end)
ctx:try('web', function() $(sends reload) end, { 'local.not_found' })"
run run p.lua
exits 2 "the name of a host begins like the path of a try"
touch missing
run resume last
exits 0 "the host is not in that try, so the resume finishes it"
rm missing

# The sizes are below and above that at which the journal replaces a text.
for bytes in 1 3900 4050 20000; do
  procedure "local failure = ctx:rolling({ 'a' }, { max_fail = 1 }, function() ctx:step('probe', { run = function()
    machine.read({ 'sh', '-c', 'printf %0${bytes}d 1; printf %0${bytes}d 1 >&2; exit 7' })
  end }) end).failed[1].error
  if failure.op == 'local.read' and failure.detail.exit_code == 7 and failure.detail.stderr:find('1') then
    $(sends drain)
  end"
  rm -f log
  run run p.lua
  run resume last --rollback
  exits 0 "a rollback gets the host's error with its fields, after $bytes bytes of output"
  log_is "drain undrain"

  procedure "local _, failure = ctx:try('try', function()
    machine.read({ 'sh', '-c', 'printf %0${bytes}d 1; printf %0${bytes}d 1 >&2; exit 7' })
  end, { 'local.*' })
  if failure.detail.stderr:find('1') then $(sends drain) end $nothing"
  rm -f log
  run run p.lua
  run resume last --rollback
  exits 0 "a rollback gets the error of a try with its $bytes bytes of output"
  log_is "drain undrain"
done

procedure "local _, failure = ctx:try('try', function() ctx:fail(('long '):rep(2000)) end, { 'procedure.failed' })
$(sends first) ctx:step('use', { run = function() machine.stat('missing') machine.write_file('used', #failure.message .. '') end })"
run run p.lua
touch missing
run resume last
exits 0 "a try is replayed whose error had a very long message"
used_is 10000

in_try "$rolling $on $nothing"
run resume last --answer 'try/b/host (reopened)@1=skip' --answer 'try/drain (reopened)@1=skip'
exits 0 "a replay goes on behind the host, too; hosts of a try that failed do not count"
used_is on
finish
