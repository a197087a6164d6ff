#!/usr/bin/env bash
# --events writes what `opshost help events` says: each line names the run.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

procedure 'ctx:each({ "web1", "web2" }, {}, function(name)
  ctx:step("make", { run = function() machine.mkdir(name) end })
end)
ctx:log("half way")
ctx:step("break", { run = function() ctx:fail("broken") end })'
run run --events events.jsonl p.lua
exits 2 "a run with events"
run resume last --events events.jsonl --json
exits 2 "a resume adds its own"
run help events
cp "$TMPDIR/stdout" help.txt
python3 - <<'PY' || failures=$((failures + 1))
import collections, json
events = [json.loads(line) for line in open("events.jsonl")]
assert len({event["run"] for event in events}) == 1 and all(event["time"].endswith("Z") for event in events), events
seen = collections.Counter((event["event"], event.get("state")) for event in events)
assert seen[("run", "begun")] == 1 and seen[("run", "resumed")] == 1 and seen[("run", "failed")] == 2, seen
assert seen[("step", "done")] == 2 and seen[("step", "failed")] == 2 and seen[("change", "ended")] == 2, seen
made = [event for event in events if event.get("path") == "web2/make" and event["state"] == "done"]
assert made[0]["host"] == "web2" and made[0]["seconds"] >= 0, made
documented = open("help.txt").read()
for name in {event["event"] for event in events} | {field for event in events for field in event}:
    assert name in documented, name
PY
run run --events - p.lua
exits 2 "events on stdout"
holds "between what the script says" grep -qx 'half way' "$TMPDIR/stdout"
holds "are lines of JSON" grep -q '^{"event":"run","run":"' "$TMPDIR/stdout"
mkfifo pipe
run run --events pipe p.lua
exits 1 "a FIFO without a reader"
says <<SAYS
opshost: --events: cannot write $PWD/pipe: no program reads this FIFO; start its reader first
\`opshost run --help\` shows the usage.
SAYS
cat pipe >read.jsonl &
reader=$!
is_read() { run run --events pipe p.lua && [[ $status == 2 ]]; }
holds "with a reader it runs" wait_until is_read
wait "$reader"
holds "and the reader gets the events" grep -q '^{"event":"run","run":"' read.jsonl
run run --events /dev/null/x p.lua
exits 1 "a file that cannot be written"
says <<'SAYS'
opshost: --events: cannot write /dev/null/x: Not a directory
`opshost run --help` shows the usage.
SAYS
finish
