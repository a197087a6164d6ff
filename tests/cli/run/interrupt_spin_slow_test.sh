#!/usr/bin/env bash
# Scripts that spin end on a signal and at a deadline, whatever they do; a second signal ends even a clean-up that spins.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# start SCRIPT: in the background, until it says that it runs.
start() {
  rm -f started
  "${WITH_SIGINT[@]}" "$OPSHOST" run "$1" started >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  child=$!
  wait_until test -e started
}

# stop SIGNAL: how it ended, and after how many ms.
stop() {
  local before after
  before=$(date +%s%N)
  kill -s "$1" "$child"
  ended
  after=$(date +%s%N)
  took=$(((after - before) / 1000000))
}

ended() {
  status=0
  wait "$child" || status=$?
}

# Each begins by telling that it runs.
script() {
  echo 'require("local").write_file(..., "")' >"$1.lua"
  cat >>"$1.lua"
}

script loop <<<'while true do end'
script pcall_loop <<<'while true do pcall(function() while true do end end) end'
script xpcall_loop <<<'while true do xpcall(function() while true do end end, function() while true do end end) end'
script coroutine_loop <<<'while true do coroutine.resume(coroutine.create(function() while true do end end)) end'
script pattern <<<'local text = ("a"):rep(60) string.find(text, ("a-"):rep(40) .. "b") print "found"'
script repeat_loop <<<'while true do pcall(string.rep, "x", 1e8) end'
# It tells only when the sort begins, which takes many seconds.
cat >sort.lua <<'END'
local t = {}
for i = 1, 3e6 do t[i] = (i * 7919) % 3000017 end
require("local").write_file(..., "")
while true do table.sort(t) end
END
script metamethod <<<'local t = setmetatable({}, {__tostring = function(self) return tostring(self) end}) tostring(t)'
script fiber_loop <<<'local ops = require "ops" ops.each({1, 2, 3}, {parallel = 3}, function() while true do end end)'
script waiting <<<'require("ops").sleep(1000)'

for name in loop pcall_loop xpcall_loop coroutine_loop pattern repeat_loop sort metamethod fiber_loop waiting; do
  start "$name.lua"
  stop INT
  exits 130 "$name: SIGINT"
  prints ""
  # Generous: the limit itself is a bench's to measure, this machine may be busy.
  holds "$name: ended soon ($took ms)" test "$took" -lt 2000
done

# The watchdog sleeps while the script waits, and has to wake for what spins afterwards. The two sleeps are what is
# tested, and wait for no event: wake-ups are counted during the first, and the second is longer than a tick.
cat >late.lua <<'END'
local ops, machine = require "ops", require "local"
local function wake_ups()
  local sum, threads = 0, machine.read(ops.shell "cat /proc/$PPID/task/*/status").stdout
  for count in threads:gmatch("\nvoluntary_ctxt_switches:%s*(%d+)") do sum = sum + tonumber(count) end
  return sum
end
local before = wake_ups()
ops.sleep("3s")
print(wake_ups() - before)
ops.sleep("200ms")
ops.deadline("50ms", function() while true do end end)
END
run run late.lua
exits 124 "a deadline ends what spins after a wait"
holds "by itself, before the test's limit" grep -q 'deadline.exceeded' "$TMPDIR/stderr"
wake_ups=$(cat "$TMPDIR/stdout")
holds "a wait of 3 s has not 120 ticks ($wake_ups wake-ups)" test "$wake_ups" -gt 0 -a "$wake_ups" -lt 60

for signal in INT:130 TERM:143 HUP:129; do
  start loop.lua
  stop "${signal%:*}"
  exits "${signal#*:}" "SIG${signal%:*}"
done

# It tells that it runs from inside, where the clean-up is certain.
cat >shielded.lua <<'END'
local ops, machine = require "ops", require "local"
local handle = { close = function()
  machine.write_file("cleaning", "")
  while true do end
end }
local started = ...
ops.with(handle, function()
  machine.write_file(started, "")
  ops.sleep(1000)
end)
END
start shielded.lua
kill -s INT "$child"
wait_until test -e cleaning
holds "a clean-up outlives the first signal" kill -0 "$child"
stop INT
exits 130 "the second signal ends a clean-up that spins"
holds "within a second or so ($took ms)" test "$took" -lt 4000

for name in loop pcall_loop pattern; do
  rm -f started
  run eval "require('ops').deadline('200ms', function() loadfile('$name.lua')('started') end)"
  exits 124 "$name: a deadline"
done

# A reader of stderr that stands still holds up neither the run, nor Ctrl-C, nor the second one.
cat >warns.lua <<'END'
local ops, machine = require "ops", require "local"
ops.group(function(group)
  group:spawn(function()
    for _ = 1, 3000 do pcall(ops.with, { close = function() error(("x"):rep(200)) end }, function() error("y") end) end
    machine.write_file("warned", "")
    while true do end
  end)
end)
END
mkfifo errors
exec 8<>errors
"${WITH_SIGINT[@]}" "$OPSHOST" run warns.lua 2>errors 8>&- &
child=$!
wait_until test -e warned
status=0
kill -s INT "$child"
wait "$child" || status=$?
exits 130 "Ctrl-C while the reader of stderr stands still"
exec 8>&-

# The second line waits in the buffer of stdout.
for signal in INT:130 TERM:143 HUP:129 KILL:137; do
  rm -f out
  "${WITH_SIGINT[@]}" "$OPSHOST" eval 'print "one" print "two" while true do end' >out 2>"$TMPDIR/stderr" &
  wait_until grep -qs two out
  kill -s "${signal%:*}" $!
  status=0
  wait $! 2>/dev/null || status=$?
  exits "${signal#*:}" "SIG${signal%:*} to a script that never waits"
  same "  its output" $'one\ntwo' "$(cat out)"
done
finish
