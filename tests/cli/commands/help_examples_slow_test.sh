#!/usr/bin/env bash
# The examples of `opshost help` and of its topics that need no server do what their text says. The others are in
# lab/help_examples_test.sh, and those of modules and functions in tests/project/declared_examples_slow_test.sh.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/commands/help_examples.sh"
read_examples here

stands_for /var/log/app.log "$PWD/app.log"
stands_for /etc/site/token "$PWD/token"
stands_for /tmp/mode "$PWD/mode"
stands_for ' FILE' ' mode.lua'

# --- the start page

take start uname
echo "$example" >kernel.lua
run_line start 'opshost check'
says_nothing
EXIT=10 run_line start 'opshost plan'
shows '^2 changes'
touch notes  # a file in place of the directory
EXIT=2 run_line start 'opshost run'
rm notes
run_line start 'opshost resume'
same "the note" "$(uname -r)" "$(cat notes/kernel)"

# --- programs

run_lua commands '"df"'
shows '^Filesystem +Size' " $(df --output=target /var | tail -n 1)\$"
# The further programs of the topic use the variable of the first one.
machine=$(head -n 1 <<<"$example")

# The pattern of the example has to find a process, but not its own shell and grep. The process ends with its input.
exec 7> >(exec -a "mysqld-of-test-$$" cat)
is_listed() { pgrep -f "^mysqld-of-test-$$" >/dev/null; }
wait_until is_listed
# The example drops its result, so `read` is wrapped to print it.
BEFORE='local machine = { read = function(command) print(require("local").read(command).stdout) end }' \
  run_lua commands ops.shell
exec 7>&-
wait $!
shows " mysqld-of-test-$$\$"

echo starting >app.log
BEFORE=$machine run_lua commands accept
prints ""
echo ready >>app.log
BEFORE=$machine run_lua commands accept
prints ready

BEFORE=$machine run_lua commands stdout_file
holds "the archive" tar -tzf logs.tar.gz app.log

run_lua records exit_code
shows '^0\s+nil$' '^false.*a CommandResult has no field "rc"; it has stdout, '

run_lua deadlines ops.deadline
says_nothing
# The body of the example is a comment, so it runs once more with a call in that place, and with a short deadline.
example=${example/-- all calls/ops.sleep(\"1h\") --}
echo "${example/\"2m\"/\"20ms\"}" >example.lua
run run example.lua
holds "the deadline ends a call in its body" grep -qF '[deadline.exceeded]' "$TMPDIR/stderr"

run_lua integers from_json
prints $'/items/1234567890123457\tfirst\tnumber'
run_lua integers ops.int64
prints 8e9e05c52164694d

run_lua documents from_yaml
same "the document" '{"image":"web:1","ports":[80,443]}' "$(jq -cS . "$TMPDIR/stdout")"
BEFORE=$(head -n 1 <<<"$example") run_lua documents edit_yaml
prints $'# the web\nimage: web:2  # pinned'

run_lua fan-out ops.each
same "the items" "db1 db2 db3" "$(sort "$TMPDIR/stdout" | xargs)"

install -m 600 /dev/stdin token <<<token-in-file
DB_PASSWORD=password-in-variable run_lua secrets ops.secret.env \
  'print(password, other) print("password-in-variable token-in-file other-text")'
prints $'<***>\t<***>\n*** *** other-text'

# converts TOPIC FRAGMENT FUNCTION: the example is a row of values.
converts() {
  take "$1" "$2"
  run eval "for _, value in ipairs { ${example//   /, } } do print(require('ops').$3(value)) end"
  exits 0 "help $1: $example"
}
converts durations 1m30s seconds
prints "$(printf '%s\n' 30 90 0.25 172800 0.5 30 0.5)"
converts sizes GiB bytes
prints "$(printf '%s\n' 75161927680 1500000 512 1048576)"

# --- a procedure, and its runs

take procedures procedure.define
echo "$example" >mode.lua
run_line procedures 'opshost run'
same "the file" maintenance "$(cat mode)"

rm mode
run_line_on_terminal runs --no-live
shows 'mode on'
holds "  does not move the cursor" test "$(grep -cE $'\e''\[[0-9]*[AJK]' "$TMPDIR/stdout")" = 0

rm mode
run_line events --events
same "the events" "run begun,step begun,step attempt,change begun,change ended,step done,run done" \
  "$(jq -r '.event + " " + .state' events.jsonl | paste -sd ,)"

cat >two_steps.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define {
  summary = "Two steps, of which the second fails without the file `repaired`",
  uses = { ["local"] = "destroy" },
  run = function(ctx)
    ctx:step("first", {
      done = function() return machine.exists("first") ~= nil end,
      run = function() machine.write_file("first", "") end,
      undo = function() machine.delete("first") end,
    })
    ctx:step("second", { run = function() machine.write_file("second", machine.read_file("repaired")) end })
  end,
}
LUA
run run two_steps.lua
exits 2 "a run to undo"
holds "  has made its first change" test -e first
run_line one-liners --rollback
holds "  the change is undone" test ! -e first

run run two_steps.lua
exits 2 "a run to resume"
echo repaired >repaired
run_line one-liners $'opshost resume last\n'
same "the second step" repaired "$(cat second)"

run_line one-liners 'opshost runs'
shows 'two_steps.* done' 'two_steps.* rolled.back' 'mode.* done'
run_line runs '90d --plan'
run_line runs '90d --containers'
shows 'no runs to delete'
take projects '[retention]'
mkdir retained
echo "$example" >retained/opshost.toml
run eval --project retained/opshost.toml 1
exits 0 "a project with that retention"
run_line one-liners 'opshost report'
holds "  the report is of the last run" grep -q two_steps ./*.html

# --- a plan

# A stand-in, so that no service of this machine is touched. The file `stopped` is the state of the service.
cat >"$TMPDIR/bin/systemctl" <<'SH'
#!/bin/sh
case $1 in
  is-active) if [ -e stopped ]; then echo stopped; else echo running; fi ;;
  stop) touch stopped && echo "$*" >>systemctl.log ;;
  start) rm stopped && echo "$*" >>systemctl.log ;;
esac
SH
chmod 755 "$TMPDIR/bin/systemctl"
# The changes are in the lines 8 and 12, as in the plan that the topic shows.
cat >restart.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
local function state() return machine.read({ "systemctl", "is-active", "web" }).stdout:match("%l+") end
return procedure.define {
  summary = "Restart web", uses = { ["local"] = "change" },
  run = function(ctx)
    ctx:step("stop", {
      done = function() return state() == "stopped", state() end,
      run = function() machine.run({ "systemctl", "stop", "web" }) end,
    })
    ctx:step("start", {
      done = function() return state() == "running", state() end,
      run = function() machine.run({ "systemctl", "start", "web" }) end,
    })
  end,
}
LUA
EXIT=10 run_line plan 'plan --save'
holds "  changes nothing" test ! -e systemctl.log
take plan 'already done'
same "the plan that the topic shows" "$example" "$(grep -A 3 '^stop:' "$TMPDIR/stdout")"
run_line plan 'show plan.json'
run_line plan 'run --as-planned'
same "the changes" $'stop web\nstart web' "$(cat systemctl.log)"
cat >tidy.lua <<'LUA'
return require("ops.procedure").define { summary = "Tidy", uses = { ["local"] = "change" }, run = function(ctx)
  ctx:step("tidy", function() require("local").run(require("ops").shell "set -e\ncd app\nrm -rf uploads", { cwd = "/srv" }) end)
end }
LUA
run plan --page tidy.lua
take plan '<3 lines>'
same "the script that the topic shows" "$example" "$(grep -A 3 '> tidy' "$TMPDIR/stdout" | sed 's/^  //')"

# --- after a failure

stands_for RUN last
stands_for PATH web4/first
stands_for 'inventory mode.lua' 'inventory hosts.ini'
echo web4 >hosts.ini
sed 's/run = function(ctx)$/& ctx:each({ "web4" }, {}, function()/; s/^  end,$/end) end,/' two_steps.lua >hosts.lua
failed_run() {
  rm -f first second repaired
  run run --inventory hosts.ini hosts.lua
  exits 2 "a failed run"
  touch repaired
}
for place in 'failures:fixed the cause' 'failures:corrected a script' 'resuming:an address or login'; do
  failed_run
  run_line "${place%:*}" "${place#*:}"
  holds "  finishes it" test -e second
done
failed_run
EXIT=10 run_line plan 'plan --resume'
run_line plan 'last --as-planned'
holds "  finishes it" test -e second
failed_run
run_line_on_terminal resuming --on-failure
failed_run
EXIT=10 run_line rollback 'opshost plan'
run_line failures $'RUN --rollback\n'
holds "  undoes it" test ! -e first
failed_run
run_line rollback $'RUN --rollback\n'
holds "  undoes it" test ! -e first
failed_run
EXIT=3 run_line resuming 'finish the other hosts'  # web4 is half changed
EXIT=7 run_line rollback 'restore the other hosts'
EXIT=7 run_line rollback --skip-step
run_line rollback 'what was skipped'
holds "  finishes the rollback" test ! -e first
failed_run
run_line resuming 'opshost cleanup'
run_line resuming 'opshost abandon'
not_run one-liners 'opshost triage' "its result depends on this machine; tests/project/try_test.sh runs it"
not_run prompt "shop> :sh db1" "it needs a host; tests/cli/repl/lab/ssh/shell.py types such lines"
not_run prompt "shop> :sh @web" "it needs hosts; tests/cli/repl/shell_mode.py types such lines"
for script in free_disk deploy backup; do
  not_run runs "$script.lua --if-locked" "it needs a stopped run; tests/cli/procedure/locked_slow_test.sh has one"
done
not_run batches "archive the orders" "it needs a database; tests/project/manual/examples_slow_test.sh runs such a step"
not_run blocks "out of the pool" "it needs hosts; tests/project/manual/examples_slow_test.sh runs such a block"
not_run blocks silenced "it needs a host; tests/project/manual/guides_slow_test.sh runs it"

# in_procedure TOPIC FRAGMENT: the example is the body of asks.lua.
in_procedure() {
  take "$1" "$2"
  printf '%s\n' 'return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx)' \
    "$example" 'end }' >asks.lua
}
in_procedure secrets ctx:secret
run run asks.lua
exits 0 "help secrets: ctx:secret"
in_procedure questions ctx:manual
run run asks.lua --yes --answer ticket=CHG-42
exits 3 "help questions: the choice has no answer"
EXIT=3 run_line questions 'opshost resume'
holds "  goes on to the next question" grep -q '"downtime" needs an answer' "$TMPDIR/stderr"

finish_examples
