#!/usr/bin/env bash
# A new run meets the lock of a stopped one: it stops, runs beside it, or replaces it. And what `last` means then.
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# on_hosts BODY [FIELDS]: p.lua, with the parameter p.hosts.
on_hosts() {
  rm -f drained-*
  procedure_2 "$1" 'params = { hosts = require("ops.procedure").param.hosts { doc = "x", default = { "a" } } }, '"${2:-}"
  sed -i 's/^run = function(ctx)/run = function(ctx, p)/' p.lua
}
latest() { "$OPSHOST" runs --json | jq -r '.[0].run'; }
states() { same "the states" "$1" "$("$OPSHOST" runs --json | jq -r 'map(.state) | reverse | join(" ")')"; }
# follow ANSWER: runs the printed command.
follow() {
  local line
  line=$(grep -oE "opshost (run|resume) .*--if-locked $1:.*" "$TMPDIR/stderr") ||
    line="$(sed -nE 's/.*: (opshost run .*) --if-locked .*/\1/p' "$TMPDIR/stderr") $(grep -oE -e "--if-locked $1:[0-9-]+" "$TMPDIR/stderr")"
  eval "run ${line#opshost }"
}
work='ctx:step("first", function() sh("first") end) ctx:step("work", function() sh("work") end)'

echo "== beside"
on_hosts 'ctx:step("look", function() sh("look") end) ctx:step("repair", function() sh("repair") end)'
mv p.lua repair.lua
on_hosts "$work"
fails_at work
old=$(latest)
run run repair.lua --if-locked replace
exits 5 "cron replaces no run of another procedure"
follow beside
exits 0 "a repair"
run run repair.lua --if-locked beside:20200101-000000-000
exits 5 "the old run still locks, and an answer for another run does not count"
run runs
mentions "The lock of the run $old has refused 2 new runs"
run resume last
mentions "these runs can continue: $old of $PWD/p.lua (failed)"
echo 'require("local").write_file("archive", "")' >timer.lua
run run timer.lua
run resume last
mentions "a plain script, which cannot be resumed; these runs can continue: $old"
touch fail-repair
on_terminal run repair.lua <<<beside
exits 2 "at a terminal; the repair fails, too"
run resume last
mentions "other runs are not finished: $old"
run resume "$old" --in-doubt retry
exits 0 "two stopped runs do not block each other"
logged "first look repair look work"
run run p.lua
exits 5 "the failed repair still locks"

echo "== cron"
on_hosts "$work"
fails_at work
run run p.lua --if-locked replace
exits 5 "after an unrepeatable change"
mentions '"first" has sent an unrepeatable change, and its procedure does not have `replaceable = true`'
holds "the next command has one answer" grep -qE 'p.lua --if-locked replace:[0-9-]+$' "$TMPDIR/stderr"
follow replace
exits 0 "the operator names the run"
on_hosts 'ctx:step("work", { repeatable = true, run = function() sh("work") end })'
fails_at work
run run p.lua --if-locked replace
exits 0 "after repeatable changes"
states "abandoned done"

echo "== a killed run with a clean-up"
on_hosts 'ctx:cleanup("tidy", function() sh("tidy", { repeatable = true }) end) '"$work" 'replaceable = true,'
touch kill-work fail-tidy
run run p.lua
run run repair.lua --if-locked beside
exits 0 "its command has ended"
run run p.lua --if-locked replace
exits 5 "the clean-up fails"
mentions 'Its clean-up "tidy" has not succeeded'
rm fail-tidy
run run p.lua --if-locked replace
exits 0 "the clean-up comes first"
logged "first work look repair tidy first work tidy"

echo "== a live run, and its command"
on_hosts 'ctx:step("hang", { timeout = os.getenv("WAIT") or "100ms", run = function()
  machine.run { "sh", "-c", "touch hangs; while test -e hangs; do sleep 0.02; done" } end })' 'replaceable = true,'
WAIT=60s "$OPSHOST" run p.lua &
wait_until test -e hangs
run run repair.lua --if-locked beside
mentions "[procedure.target_busy]"
kill -s KILL $!
wait $! || true
run run repair.lua --if-locked "replace:$(latest)"
exits 5 "the command still runs"
mentions 'The command of "hang" may still be running.'
rm hangs
logged ""

echo "== inherited blocks"
# pool FIELDS [MORE OF ENTER]
pool() {
  on_hosts 'ctx:cleanup("tidy", function() sh("tidy", { repeatable = true }) end)
ctx:rolling(p.hosts, {}, function(name)
  local file = "drained-" .. name
  ctx:during("drained", { '"$1"'
    enter = function() machine.write_file(file, ""); sh("out-" .. name); '"${2:-}"' return name end,
    leave = function(value) sh("in-" .. value); machine.delete(file) end,
  }, function() ctx:step("upgrade", function() sh("up-" .. name) end) end)
end)' 'replaceable = true,'
}
for fields in 'verify = function() return true end,' 'active = function() return machine.exists(file) ~= nil end,'; do
  pool "$fields"
  touch kill-up-a
  run run p.lua
  touch fail-up-a
  run run p.lua --if-locked replace
  exits 2 "the second night fails, too"
  rm fail-up-a
  run run p.lua --if-locked replace
  exits 0 "the third one leaves the block"
  logged "out-a up-a tidy tidy up-a in-a tidy"
done
pool ''
fails_at in-a
run run p.lua --if-locked replace
exits 0 "a half left block is entered again"
logged "out-a up-a tidy out-a up-a in-a tidy"
pool '' 'file = "./" .. file'
fails_at up-a
run run p.lua --if-locked replace
mentions '"a/drained" cannot be inherited, because its `enter` has set the variable file'
pool ''
touch fail-up-b
run run p.lua --hosts a,b
mv fail-up-b fail-up-a
run run p.lua --if-locked replace
rm fail-up-a
run resume last --in-doubt retry
exits 6 "a block that is not reached"
mentions 'this run has not reached it'
: >log
run run p.lua --hosts b
exits 5 "its host stays locked"
follow replace
logged "up-b in-b tidy"

echo "== a replacement is killed at every third point before its first step"
for next in "run p.lua --if-locked replace" "resume last --in-doubt retry"; do
  for ((point = 1; point < 100; point += 3)); do
    pool 'active = function() return machine.exists(file) ~= nil end,'
    fails_at up-a
    OPSHOST_KILL_AT=$point run run p.lua --if-locked replace 2>/dev/null
    exits 137 "killed at point $point"
    (($(grep -l a/drained/upgrade state/runs/*/journal.jsonl | wc -l) == 1)) || break
    run run repair.lua
    exits 5 "the host stays locked after point $point"
    eval "run $next"
    # The answer was not recorded yet.
    if ((status == 5)); then run run p.lua --if-locked replace; fi
    exits 0 "$next"
    same "the block" "out-a up-a in-a" "$(grep -v tidy log | xargs)"
    same "unfinished runs" "[]" "$("$OPSHOST" runs --json --state unfinished)"
  done
  holds "it has tried several points" test "$point" -gt 5
done

echo "== a host that is locked after the start"
on_hosts "$work"
fails_at work
echo 'return require("ops.procedure").define { summary = "x", uses = { ["local"] = "destroy" },
  run = function(ctx) ctx:call("repair", {}) end }' >outer.lua
run run outer.lua
exits 5 "a called procedure"
follow beside
exits 0 "the printed resume"
logged "first look repair"

echo "== a procedure without hosts"
without_hosts() {
  procedure_2 "$1" 'params = { to = require("ops.procedure").param.string { doc = "x", default = "1" } }, '"${2:-}"
}
without_hosts "$work"
fails_at work
old=$(latest)
run run p.lua --yes
exits 5 "a second run would repeat the first step"
mentions "the run $old of $PWD/p.lua with the same parameters is not finished (failed)"
mentions 'A new run would repeat the change of "first".'
run run p.lua --if-locked replace
exits 5 "cron does not replace it"
logged "first"
follow replace
exits 0 "the printed command"
states "abandoned done"
fails_at work
run run p.lua --to 2
exits 0 "other parameters"

without_hosts "$work" 'replaceable = true,'
fails_at work
run run p.lua
exits 0 "a replaceable procedure"
without_hosts 'ctx:step("work", { repeatable = true, run = function() sh("work") end })'
fails_at work
run run p.lua
exits 0 "only repeatable changes"

without_hosts 'ctx:confirm("go", { text = "?" }) '"$work"
run run p.lua
old=$(latest)
touch kill-first
run run p.lua --yes 2>/dev/null
run resume "$old" --yes --ignore-later-runs
exits 5 "a run without changes does not continue beside a killed one"
logged "first"

without_hosts 'ctx:step("first", function() sh("first") end)
ctx:step("second", function() machine.run({ "sh", "-c", [["$OPSHOST" run p.lua 2>refusal; test $? = 5]] }) end)'
run run p.lua
exits 0 "a live run refuses a second one"
holds "it names the live run" grep -q "p.lua is in use by the run $(latest)" refusal
logged "first"

finish
