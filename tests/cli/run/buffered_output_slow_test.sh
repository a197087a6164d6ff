#!/usr/bin/env bash
# Output to a file or pipe is written in blocks. Nobody may notice that, except by its speed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

# The first text is written at once, so each case prints at least two.
readonly TWO='local machine = require "local" print "one" print "two"'

"$OPSHOST" eval "$TWO"' ops.print_stderr "three" print "four" print "five" error "six"' >both 2>&1 || true
same "stdout and stderr stay in order" "one two three four five six" "$(grep -owE 'one|two|three|four|five|six' both | head -n 6 | xargs)"

"$OPSHOST" eval "$TWO"' machine.run { "cp", "out", "seen" } return' >out
same "before a change" $'one\ntwo' "$(cat seen)"
"$OPSHOST" eval "$TWO"' machine.read { "grep", "-q", "two", "out" } return' >out || not_ok "before a read"
"$OPSHOST" eval "$TWO"' ops.sleep "1ms" assert(machine.read_file "out" == "one\ntwo\n") return' >out || not_ok "before a wait"

for ending in 'return:0' 'os.exit(3):3' 'error "no":1' 'local _ = ("x"):rep(2 ^ 30):1'; do
  run eval --memory 64MiB "$TWO ${ending%:*}"
  exits "${ending##*:}" "${ending%:*}"
  prints $'one\ntwo'
done

slowly() { while IFS= read -r line; do echo "$line"; done; }
same "a slow reader gets every line" "$(seq 30000 | cksum)" "$("$OPSHOST" eval 'for i = 1, 30000 do print(i) end' | slowly | cksum)"

# An option counts as one only at the start of a text or after a blank, and a quote ends with its text.
TOKEN=hunter2-example run eval --masked 'local _ = ops.secret.env "TOKEN" for i = 1, 5000 do
  print "--password swordfish" print "token=\"open" print "plain\"" io.write "hunter2-" io.write "example\n" end'
same "each text is masked by itself" $'5000 ***\n5000 --password ***\n5000 plain"\n5000 token="***' \
  "$(LC_ALL=C sort "$TMPDIR/stdout" | uniq -c | sed 's/^ *//')"

# The limit lets the first text through, and fails the last block.
status=0
(trap '' XFSZ && ulimit -f 1 && exec "$OPSHOST" eval 'for i = 1, 1000 do print(i) end' >out 2>"$TMPDIR/stderr") || status=$?
exits 2 "a write that fails at the end"
holds "is reported" grep -q 'stdout could not be written' "$TMPDIR/stderr"

echo "$TWO"' ops.wait_until(function() return machine.exists "left" ~= nil end, { every = "20ms" })
  print "three" machine.write_file("changed", "")' | sed '1s/^/local ops = require "ops" /' >late.lua
status=0
"$OPSHOST" run late.lua 2>"$TMPDIR/stderr" > >(head -n 2 >/dev/null; exec <&-; touch left) || status=$?
exits 141 "a reader that leaves during a wait"
holds "ends the script before its change" test ! -e changed

cat >writes.lua <<'END'
local machine = require "local"
local function writes() return tonumber(machine.read_file("/proc/self/io"):match "syscw: (%d+)") end
local before = writes()
for i = 1, 1000 do print(i) end
os.exit(writes() - before >= 1000 and 11 or 10)
END
if [[ -r /proc/self/io ]]; then
  run run writes.lua
  exits 10 "a file gets blocks"
  on_terminal run writes.lua
  exits 11 "a terminal gets each line at once"
fi
finish
