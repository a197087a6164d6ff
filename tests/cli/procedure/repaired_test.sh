#!/usr/bin/env bash
# A run that failed, its cause repaired, then taken on: no step is skipped, nothing is sent twice unasked, and what died
# meanwhile is started again.
# shellcheck disable=SC2016  # the backquotes are part of what opshost says, and for shells of the runs
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# A step that a clean-up reopened, and that never finished -----------------------------------------------------------------

procedure 'ctx:cleanup("maintenance off", function() machine.write_file("mode", "normal") end)
ctx:step("look", { run = function() machine.read({ "true" }) end })
ctx:step("upgrade", { run = function()
  machine.read({ "test", "-e", "package" })
  machine.write_file("version", "2")
end })'
run run p.lua
exits 2 "a step that fails before its first change"
touch package
run resume last
exits 0 "resumed"
holds "the step was done" grep -qx 2 version
run show last
holds "and says so" grep -q '^  upgrade: done' "$TMPDIR/stdout"
holds "the one before, which changes nothing, stays done" grep -q '^  look: done' "$TMPDIR/stdout"

# What follows works in the state that the reopened steps make, also where they stand in a `try`, however that ended.
for caught in '' 'machine.read_file("missing")'; do
  rm -f package seen
  echo normal >mode
  procedure "ctx:cleanup('mode back', function() machine.write_file('mode', 'normal') end)
ctx:try('maintenance', function()
  ctx:step('mode on', { done = function() return machine.read_file('mode') == 'maintenance' end,
    run = function() machine.write_file('mode', 'maintenance') end })
  $caught
end, { 'local.not_found' })
ctx:step('work', { run = function()
  machine.stat('package')
  machine.write_file('seen', machine.read_file('mode'))
end })"
  run run p.lua
  exits 2 "fails behind a try ($caught)"
  touch package
  run resume last
  exits 0 "resumed"
  holds "in the state that the try makes" grep -qx maintenance seen
  holds "which is put back again" grep -qx normal mode
done

# An edit is not repeatable by itself --------------------------------------------------------------------------------------

# adding OPTIONS: a line, then what fails at first.
adding() {
  rm -f package
  echo db1 >hosts
  procedure "ctx:step('add the host', { run = function()
    machine.edit('hosts', function(text) return text .. 'db2\\n' end, { $1 })
    machine.read({ 'test', '-e', 'package' })
  end })"
  run run p.lua
  exits 2 "fails after an edit ($1)"
  touch package
}
adding ''
run resume last
exits 0 "the function continues after the edit"
holds "which is not made twice" test "$(cat hosts)" = $'db1\ndb2'
adding 'repeatable = true'
run resume last
exits 0 "one that says it is repeatable"
holds "is not made twice either" test "$(cat hosts)" = $'db1\ndb2'

# Others may follow an edit in its step, and a clean-up may have one: most leave alone what they changed before.
procedure 'ctx:cleanup("back", function() machine.edit("hosts", function() return "db1\n" end) end)
ctx:step("both", { run = function()
  machine.edit("hosts", function() return "db3\n" end)
  machine.edit("other", function() return "db3\n" end)
end })'
touch other
run run p.lua
exits 0 "two edits in a step, one in a clean-up"
holds "all were made" test "$(cat hosts other)" = $'db1\ndb3'

# What a killed process left beside a file that it wrote --------------------------------------------------------------------

procedure 'ctx:step("write", { run = function() machine.write_file("written", "new") end })'
for ((point = 1; ; point++)); do
  OPSHOST_KILL_AT=$point run run p.lua
  journal=$(printf '%s\n' state/runs/*/journal.jsonl | tail -n 1)
  grep -q '"k":"intent"' "$journal" && break
done
exits 137 "killed before the answer"
id=$(basename "$(dirname "$journal")")
nonce=$(grep -o '"nonce":"[0-9a-f]*' "$journal" | cut -d '"' -f4)
leftover=.written.opshost-$id.$nonce.$(grep '"k":"intent"' "$journal" | grep -o '"id":[0-9]*' | cut -d: -f2)
echo "half of" >"$leftover"
run resume "$id"
exits 0 "resumed"
holds "the file is written" grep -qx new written
holds "and nothing is beside it" test ! -e "$leftover"

# A goal that did not come about -------------------------------------------------------------------------------------------

# A service that is up as long as `up` is there, and comes up where its configuration is right.
cat >service <<'SH'
#!/bin/sh
echo "$1" >>calls
case $1 in
  start) if grep -q right conf; then touch up; fi ;;
  stop) rm -f up ;;
esac
SH
chmod +x service
broken() { echo wrong >conf && rm -rf up calls; }

# starting FIELDS: a step that starts it and waits for it.
starting() {
  procedure "local function up() return machine.exists('up') ~= nil, 'the service' end
ctx:step('start', { timeout = '100ms', every = '20ms', run = function() machine.run({ './service', 'start' }) end, $1 })
ctx:step('after', { run = function() machine.write_file('after', 'x') end })"
}
for goal in "done" "verify"; do
  broken
  starting "$goal = up, repeatable = true"
  run run p.lua
  exits 2 "a service that does not come up ($goal)"
  first_line "opshost: p.lua:5: the step \"start\" waited 100ms for its \`$goal\` to be true; last seen: \"the service\" [procedure.goal]"
  run resume last
  exits 2 "not repaired yet"
  holds "it was started again" test "$(grep -c start calls)" = 2
  echo right >conf
  run resume last
  exits 0 "repaired"
  holds "it was started once more, and runs" test "$(grep -c start calls)" = 3 -a -e up
done

broken
starting 'done = up, repeatable = true'
run run p.lua
touch up
run resume last
exits 0 "started by hand meanwhile"
holds "it is not started again" test "$(grep -c start calls)" = 1

broken
starting 'done = up'
run run p.lua
exits 2 "one that must not be started twice unasked"
echo right >conf
run resume last
exits 3 "the operator decides"
hide_ids
holds "seeing what was sent" grep -qF '  finished:   `./service start`: succeeded' "$TMPDIR/stderr"
holds "nothing was sent" test "$(grep -c start calls)" = 1
run resume last --in-doubt retry
exits 0 "sent again, as said"
holds "and runs" test -e up

# Taking back follows the same rule.
echo right >conf
rm -f up calls
procedure "local function up() return machine.exists('up') ~= nil end
ctx:step('start', { done = up, run = function() machine.run({ './service', 'start' }) end,
  undo = function() machine.run({ './service', machine.exists('stuck') and 'look' or 'stop' }) end,
  timeout = '100ms', every = '20ms', repeatable = true })
ctx:step('fail', { run = function() ctx:fail('no') end })"
run run p.lua
touch stuck
run resume last --rollback
exits 2 "an undo without effect"
rm stuck
run resume last
exits 0 "is made again when the cause is repaired"
holds "and took it back" test ! -e up
finish
