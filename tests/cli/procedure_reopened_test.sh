#!/usr/bin/env bash
# A step that was done before a clean-up ran is sent again only if the operator says so about that step: the answer about
# a step that was cut off does not count for it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

log_is() { same log "$1" "$(paste -sd' ' log)"; }

# sends NAME [SHELL [FIELDS]]: a step that writes its name to `log`, and then runs SHELL.
sends() { printf 'ctx:step("%s", { run = function() machine.run({ "sh", "-c", "echo %s >>log%s" }) end%s })\n' "$1" "$1" "${2:-}" "${3:-}"; }
off='ctx:cleanup("mode off", function() machine.write_file("mode", "off") end)'
fails='; test -e repaired'

begin() {
  rm -f log repaired
  procedure "$1"
  run run p.lua
  exits 2 "a step sends its change and fails"
  touch repaired
}

begin "$off
$(sends first)
$(sends second)
$(sends third "$fails")"
log_is "first second third"
run resume last --in-doubt=retry
exits 3 "the answer for the third says nothing about the first"
hide_ids
says <<'SAYS'
opshost: /PWD/p.lua:5: The step "first" was done, but a clean-up ran since and may have undone it. It sent:
  local.run({"sh", "-c", "echo first >>log"}): sent, pid 1
The answer also holds for these steps, if their `done` does not tell: "second".
There is no terminal to ask what to do. Check the state, then resume with --in-doubt=retry and --reopened=retry (send it again), --reopened=skip (it is still done) or --reopened=stop [answer.needed]
What to do: run it on a terminal, or give the answer as the message says.
Step: first  (/PWD/p.lua:5)
  local.run({"sh", "-c", "echo first >>log"}): sent
The run RUN is not finished. Go on with: opshost resume RUN
SAYS
log_is "first second third"
run resume last --in-doubt=retry --reopened=skip
exits 0 "each kind has its answer"
log_is "first second third third"
run show last
holds "what is still done is shown as done" grep -q '^  first: done' "$TMPDIR/stdout"

begin "$off
$(sends first)
$(sends second "$fails")"
run resume last --reopened=retry
exits 3 "the answer for the first says nothing about the second"
holds "names both" grep -qF 'resume with --reopened=retry and --in-doubt=retry (send it again)' "$TMPDIR/stderr"
log_is "first second first"
run resume last --reopened=skip --in-doubt=skip
exits 0 "both are done"
log_is "first second first"
holds "the clean-up ran" grep -qx off mode

begin "$off
$(sends first)
$(sends second "$fails")"
run resume last --reopened=stop
exits 5 "stop"
run resume last --reopened=perhaps
exits 1 "a wrong answer"
first_line 'opshost: --reopened takes retry, skip or stop, got "perhaps"'

# A value that a step returned is kept, and so is its undo.
begin "$off
local made = ctx:step('make', { run = function() machine.run({ 'sh', '-c', 'echo made >>log' }) return 'db7' end,
  undo = function(value) machine.run({ 'sh', '-c', 'echo unmade ' .. value .. ' >>log' }) end })
$(sends second "$fails")
ctx:step('use', { run = function() machine.write_file('used', made.value) end })"
run resume last --reopened=skip --in-doubt=skip
exits 0 "taken as done"
holds "its value is there" grep -qx db7 used
run resume last --rollback
exits 0 "rolled back"
log_is "made second unmade db7"

# A step that read only is not asked about, nor does it run again.
begin "$off
ctx:step('look', { run = function() machine.read({ 'sh', '-c', 'echo looked >>looks' }) end })
$(sends second "$fails")"
run resume last --in-doubt=skip
exits 0 "resumed"
same looks looked "$(cat looks)"

# Inside a `try` that has its outcome ---------------------------------------------------------------------------------

# in_try BODY: the run fails behind the `try`, and the clean-up reopens the steps in it.
in_try() {
  rm -f missing used broken
  begin "$off
ctx:try('try', function()
$1
end, { 'local.not_found' })
ctx:step('use', { run = function()
  machine.read({ 'test', '-e', 'repaired' })
  machine.write_file('used', machine.read_file('mode'))
end })"
}
used_is() { same used "$1" "$(cat used)"; }
works='machine.read({ "test", "!", "-e", "broken" })'
on="ctx:step('on', { run = function() $works machine.write_file('mode', 'on') end })"
half="ctx:step('half', { run = function() machine.write_file('mode', 'half') machine.stat('missing') end })"

in_try "$on $half"
run resume last
exits 3 "a step that failed after a change is neither repeated unasked, nor left undone in silence"
hide_ids
says <<'SAYS'
opshost: /PWD/p.lua:6: The step "try/half" did not succeed, and the run went on without it. A clean-up ran since; it or a repeated step may have undone what the step sent. If the step succeeds now, the run still goes on as after its failure. It sent:
  local.write_file("mode", {bytes = 4, sha256 = "a11ae06469c63740d7b0ecf802f282a0d46e94f31a654dfcd3c0dc6dc277f904"}): sent
There is no terminal to ask what to do. Check the state, then resume with --reopened=retry (send it again), --reopened=skip (leave it as it is) or --reopened=stop [answer.needed]
  /PWD/p.lua:6
  /PWD/p.lua:5
What to do: run it on a terminal, or give the answer as the message says.
The run RUN is not finished. Go on with: opshost resume RUN
SAYS
run resume last --reopened=stop
exits 5 "stop"
run resume last --reopened=retry
exits 0 "it fails as before"
used_is half

in_try "$on $half"
run resume last --reopened=skip
exits 0 "it is left as it is"
used_is on

in_try "$on $half $(sends behind)"
touch missing
run resume last --reopened=retry
exits 0 "it succeeds now"
used_is half
holds "the recorded outcome holds, so the step behind it does not begin" test ! -e log

in_try "ctx:step('half', { run = function() $works machine.write_file('mode', 'half') machine.stat('missing') end })"
touch broken
run resume last --reopened=retry
exits 2 "it fails with an error that the try does not list"
holds "the run ends there" test ! -e used

in_try "$on ctx:step('nothing', { run = function() machine.stat('missing') end })"
run resume last
exits 0 "a step that failed before any change is not asked about"
used_is on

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

in_try "pcall(function() ctx:step('nothing', { run = function() machine.stat('missing') end }) end) $on"
run resume last --reopened=retry
exits 3 "a reopened step behind a failure that the script ignored cannot be repeated"
hide_ids
says <<'SAYS'
opshost: /PWD/p.lua:5: The step "try/on" was done, but a clean-up ran since and may have undone it. The resume cannot repeat it, because it does not get past a failure before it in the same `try`. It sent:
  local.write_file("mode", {bytes = 2, sha256 = "b8d31e852725afb1e26d53bab6095b2bff1749c9275be13ed1c05a56ed31ec09"}): sent
There is no terminal to ask what to do. Check the state, then resume with --reopened=skip (it is still done, or you have made its changes again) or --reopened=stop [answer.needed]
What to do: run it on a terminal, or give the answer as the message says.
The run RUN is not finished. Go on with: opshost resume RUN
SAYS
run resume last --reopened=stop
exits 5 "stop"
echo -n "on by hand" >mode
run resume last --reopened=skip
exits 0 "the operator has made its change"
used_is "on by hand"
finish
