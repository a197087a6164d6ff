#!/usr/bin/env bash
# --on-failure repl: a prompt at the failed step, and what the journal and a resume make of what was decided there.
# shellcheck disable=SC2016  # for the shells that the runs begin
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
source "$OPSHOST_SOURCE/tests/support/shell_screen.sh"
export OPSHOST_STATE=$PWD/state
screen() { captured | sed -E "$SAME_EACH_TIME"; }
sent() { wc -l <sent; }
has_sent() { [[ $(sent) == "$1" ]]; }
runs() {
  open_shell 100 30
  enters "opshost run $*"
}
is_waiting() { [[ $(cursor_row) == 'repair>' ]]; }
ends() { holds "it ends" awaits is_back; }
# A deadline that the run itself does not reach on a busy machine, where the journal's records take their time. A
# person who is as slow passes it.
readonly DEADLINE='"3s"'

procedure 'local port = 80
ctx:step("first", { run = function() machine.mkdir("made") end })
local result = ctx:step("start", { run = function()
  local code = 3
  machine.run({ "sh", "-c", "echo x >>sent; test -e mended" })
  return port + code
end })
ctx:step("last", { run = function() machine.write_file("value", tostring(result.value)) end })'

# retry() ---------------------------------------------------------------------------------------------------------------

runs --on-failure repl p.lua
sees 'The step "start" failed, and the run waits:'
sees 'It sent:'
sees 'Values: code, ctx, machine, ops, port'
sees 'repair>'
enters 'port + code'
sees $'\n83\n'
enters 'retry()'
holds "it failed again, and was sent twice because it was asked for" wait_until has_sent 2
enters '!echo looked with password=hunter2'
sees $'\nlooked with'
enters 'machine.write_file("mended", "")'
enters 'retry()'
ends
holds "the step has run to its end" test "$(cat value)" = 83
holds "three times in all" test "$(sent)" = 3
run show last
holds "the journal has who decided" grep -q '"k":"decided","path":"start","answer":"retry","by":"' state/runs/*/journal.jsonl
same "and what was typed" 'changed at the prompt
  !echo looked with password=***
  local.write_file("mended", {bytes = 0' "$(grep -A 2 '^changed at the prompt' "$TMPDIR/stdout" | cut -d, -f1,2)"
who=$(sed -n 's/^by  *//p' "$TMPDIR/stdout")
run report last page.html
holds "a report of it" python3 "$OPSHOST_SOURCE/tests/support/read_report" page.html page.txt
same "it has what was typed, and the decisions" 'Changed at the prompt
WHEN, WHO
!echo looked with password=*** in the shell; what it did is not recorded
WHEN, WHO
local.write_file("mended", <0 bytes>)
Questions
The step "start" failed
retry WHO at the prompt, WHEN
The step "start" failed
retry WHO at the prompt, WHEN' "$(sed -n '/^Changed at/,/^Who worked/p' page.txt |
  sed -E '$d; /^$/d; s/[0-9: -]*[0-9:]{8} UTC/ WHEN/; s/^ //; s/ [0-9.]+m?s$//' | sed "s/$who/WHO/")"

# The same as a whole screen, on one of three hosts.
cp p.lua one_step.lua
procedure 'ctx:each({ "web1", "数据库", "web3" }, { parallel = 1 }, function(host)
  local lock = host .. ".lock"
  ctx:step("unlock", { done = function() return host ~= "数据库" or machine.exists("free") ~= nil end,
    run = function() error(lock .. " is held", 0) end })
end)'
open_shell 80 30
enters 'opshost run --on-failure repl p.lua'
for line in 'lock' '!touch free' 'retry()'; do enters "$line"; done
ends
shows_kept repair.80
mv one_step.lua p.lua

# skip() ----------------------------------------------------------------------------------------------------------------

rm -r state made mended sent value
runs --on-failure repl p.lua
sees 'repair>'
enters 'skip({ print })'
sees 'only data can be kept for a resume'
enters 'skip("by hand")'
ends
holds "the next steps get the value" test "$(cat value)" = 'by hand'
holds "the screen says who skipped it" has 'skipped by '
run show last
holds "so does the journal" grep -qE '^  start: skipped, .*, decided by ' "$TMPDIR/stdout"
run resume last
exits 5 "nothing is left to resume"

# Killed at the prompt --------------------------------------------------------------------------------------------------

rm -r state made sent value
runs --on-failure repl p.lua
sees 'repair>'
kill -KILL "$(pgrep -P "$(in_tmux display-message -p '#{pane_pid}')")"
ends
run resume last
exits 3 "a resume asks before it sends again"
holds "nothing was sent twice" test "$(sent)" = 1
touch mended
run resume last --in-doubt retry
exits 0 "and goes on when told to"
holds "the step ran once more" test "$(sent)" = 2

# abort(), and what does not open the prompt ------------------------------------------------------------------------------

rm -r state made mended sent value
runs --on-failure repl p.lua
sees 'repair>'
keys C-c
sees $'repair>\nrepair>'
enters 'abort()'
ends
holds "the failure is reported" has 'is not finished'
holds "nothing follows" test ! -e value

rm -r state made sent
runs --on-failure repl p.lua
enters 'machine.mkdir("by-hand")'
enters '!touch by-shell'
enters 'abort()'
ends
run resume last --rollback
exits 7 "a rollback after changes at the prompt"
same "it says that they remain" 'What was typed at the repair prompt is not rolled back; undo it by hand:
  local.mkdir("by-hand")
  !touch by-shell' "$(tail -n 4 "$TMPDIR/stderr" | head -n 3)"
holds "also in the last line" grep -q 'is rolled back, except for .*what was typed at the repair prompt$' <(tail -n 1 "$TMPDIR/stderr")

procedure 'ctx:try("probe", function() ctx:step("probe", { run = function() ctx:fail("not there") end }) end,
  { "procedure.failed" })'
runs --on-failure repl p.lua
ends
holds "a failure that a try expects" has 'failed, which the procedure expected'

# The prompt and the run ------------------------------------------------------------------------------------------------

procedure 'ops.deadline('"$DEADLINE"', function()
  ctx:step("start", { run = function() ctx:fail("broken") end })
end)'
runs --on-failure repl p.lua
enters 'help one-liners'
sees 'lines left'
keys a Enter
sees 'Undo a run by a rollback:'
enters '!echo from the $((1 + 1))nd shell'
sees 'from the 2nd shell'
enters "ops.sleep($DEADLINE)"
enters 'skip()'
ends
holds "a deadline does not count the time of the person" has 'start  skipped by '

procedure 'ctx:group("both", function(group)
  group:spawn(function() ctx:step("one", { run = function() ctx:fail("broken") end }) end)
  group:spawn(function()
    ops.wait_until(function() return machine.exists("go") ~= nil end, { every = "10ms" })
    error("the other one")
  end)
end)'
runs --on-failure repl p.lua
sees 'repair>'
touch go
ends
holds "the prompt ends with its step" has 'The run has stopped, so this prompt closes.'
holds "and the reason is told" has 'the other one'

procedure 'ctx:group("both", function(group)
  group:spawn(function() ctx:step("one", { run = function() ctx:fail("broken") end }) end)
  group:spawn(function()
    ops.wait_until(function() return machine.exists("speak") ~= nil end, { every = "10ms" })
    local handle = { close = function() error("the server has left", 0) end }
    pcall(ops.with, setmetatable(handle, { __tostring = function() return "it" end }), function() error("x") end)
    print("what another host prints")
  end)
end)'
open_shell 40 20
enters 'opshost run --on-failure repl p.lua'
sees 'repair>'
keys C-l
types '"a line 数据库 that is longer than the window" .. 1'
keys Left
sees '.. 1'
touch speak
sees 'what another host prints'
types '4'
shows "messages and output go above what is typed" <<'END'
HH:MM:SS warning: closing it failed too:
 the server has left
what another host prints
repair> "a line 数据库 that is longer th
an the window" .. 41
END
keys Enter
sees 'dow41'
enters 'skip()'
ends

# Several hosts ------------------------------------------------------------------------------------------------------------

# is_asked STEP: the prompt waits for the decision about it.
is_asked() { has "The step \"$1\" failed" && is_waiting; }
asks() { holds "the prompt is about $1" wait_until is_asked "$1"; }

broken_hosts='function(name)
  ctx:step("start", { run = function() machine.write_file(name, ""); error("no space left", 0) end })
end)'
for fan_out in 'each({ "web1", "web2" }, { parallel = 1, on_error = "collect" }' \
  'rolling({ "web1", "web2" }, { serial = 1, max_fail = 2 }'; do
  rm -rf state web1
  procedure "pcall(function() ctx:$fan_out, $broken_hosts end)
    ctx:step('last', { run = function() machine.write_file('web2', '') end })"
  runs --on-failure repl p.lua
  asks web1/start
  enters 'abort()'
  ends
  holds "the failure ends the run" has 'no space left'
  holds "the picture has the host as failed" grep -qE '^ +web1 +start: failed ' <(screen)
  holds "no other host is changed after abort()" test ! -e web2
done

rm -rf state
procedure 'local values = {}
ctx:each({ "web1", "web2" }, { parallel = 1 }, function(name)
  local here = "at " .. name
  local result = ctx:step("start", { run = function() error(here and "no space left", 0) end })
  values[#values + 1] = tostring(result.value)
end)
ctx:step("last", { run = function() machine.write_file("value", table.concat(values, " ")) end })'
runs --on-failure repl p.lua
asks web1/start
enters 'here'
sees 'at web1'
enters 'skip(false)'
asks web2/start
enters 'here'
sees 'at web2'
enters 'skip(2)'
ends
holds "false is a value, too" test "$(cat value)" = 'false 2'

rm -rf state
procedure 'ctx:each({ "ask", "one", "two" }, {}, function(name)
  if name == "ask" then return ctx:confirm("sure", { text = "Are you sure?" }) end
  ops.wait_until(function() return machine.exists("go-" .. name) ~= nil end, { every = "10ms" })
  ctx:step("start", { run = function() ctx:fail("broken") end })
end)'
have_failed() { [[ $(grep -c '"state":"failed"' state/runs/*/journal.jsonl) == "$1" ]]; }
runs --on-failure repl p.lua
sees 'Are you sure?'
touch go-one
wait_until have_failed 1
touch go-two
holds "two steps fail while a question is open" wait_until have_failed 2
enters 'y'
holds "one prompt after the other" wait_until is_asked one/start
enters 'skip()'
asks two/start
enters 'skip()'
ends

rm -rf state value
procedure 'ops.deadline('"$DEADLINE"', function()
  ctx:each({ "web1", "web2" }, {}, function() ctx:step("start", { run = function() ctx:fail("broken") end }) end)
end)
ctx:step("last", { run = function() machine.write_file("value", "") end })'
runs --on-failure repl p.lua
asks web1/start
enters "ops.sleep($DEADLINE)"
enters 'skip()'
asks web2/start
enters 'skip()'
ends
holds "a deadline around a fan-out does not count the time of the person" test -e value

rm -rf state value
procedure 'ops.deadline('"$DEADLINE"', function()
  ctx:each({ "web1", "web2" }, {}, function(name)
    ctx:step("start", { run = function() return name == "web1" and ctx:fail("broken") or ops.sleep("1h") end })
  end)
end)
ctx:step("last", { run = function() machine.write_file("value", "") end })'
runs --on-failure repl p.lua
asks web1/start
enters "ops.sleep($DEADLINE)"
enters 'skip()'
ends
holds "another host has reached its deadline meanwhile" has 'the deadline of 3s was reached'
holds "so the run has failed" test ! -e value

run run --on-failure repl p.lua
exits 1 "without a terminal"
says <<'SAYS'
opshost: --on-failure repl needs a terminal; without one, use stop and resume the run later
`opshost run --help` shows the usage.
SAYS

# The other values, and parameters with the names of options ---------------------------------------------------------------

rm -r state
procedure 'ctx:step("make", { run = function() machine.mkdir("made") end, undo = function() machine.delete("made") end })
ctx:step("break", { run = function() ctx:fail("broken") end })'
run run p.lua --on-failure rollback
exits 2 "a rollback that the procedure does not ask for"
holds "it was undone" test ! -e made
procedure 'ops.print(p.on_failure)' 'params = { on_failure = require("ops.procedure").param.string { doc = "x" } },'
sed -i 's/function(ctx)/function(_, p)/' p.lua
run run p.lua --on-failure whatever
exits 0 "a parameter of the procedure"
prints whatever

# A rollback that fails, too: both are told, the first one first ------------------------------------------------------------

procedure 'ctx:step("make", { run = function() machine.mkdir("made") end,
  undo = function() ctx:refuse("clients are served") end })
ctx:step("break", { run = function() ctx:fail("broken", 7) end })' 'on_failure = "rollback",'
run run p.lua
exits 5 "refused"
hide_ids
says <<'SAYS'
opshost: p.lua:6: broken; seen: 7 [procedure.failed]
Step: break
  this step has changed nothing
The rollback was refused: p.lua:5: clients are served [procedure.refused]
Step: undo: make
  this step has changed nothing
Nothing was undone.
The run RUN is not finished. To try the rollback again: opshost resume RUN --rollback
Or go forward instead: opshost resume RUN
Or roll back without this step: opshost resume RUN --rollback --skip-step make
SAYS
finish
