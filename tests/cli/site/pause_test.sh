#!/usr/bin/env bash
# `opshost pause` ends a run between steps or batches, and `opshost watch` follows it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

# pause_in STEP...: starts p.lua, and requests a pause while these steps are in progress.
pause_in() {
  fresh
  touch "${@/#/hold.}"
  begin run p.lua
  for name; do wait_until test -e "in.$name"; done
  run pause last
  exits 0 "pause in $*"
}
release() {
  rm "hold.$1"
  wait_until grep -qsx "+$1" trace
}

steps 'mark(ctx, "a") mark(ctx, "b") mark(ctx, "c")'
pause_in b
run runs
printed "running (pid $background"
run resume last
exits 5 "a second process cannot take the run"
"$OPSHOST" watch last >watched 2>&1 &
watcher=$!
wait_until grep -qs 'b: begins' watched
person() { wait_until grep -qF '1 done, 0 failed, 1 in progress' "$TMPDIR/stdout" && rm hold.b; }
with_person person watch last
exits 5 "watch at a terminal ends with the run's exit code"
printed "b: done"
await
exits 5 "the run pauses"
said 'paused the run before "c" [procedure.paused]'
traced "+a +b"
wait "$watcher" || true
same "the lines of watch" "a: begins a: done b: begins b: done" "$(sed -n 's/.*  \(.: \)/\1/p' watched | xargs)"
run pause last
exits 5 "nothing runs"
said "its state is paused"
run resume last
exits 0 "the resume"
traced "+a +b +c"

steps 'ctx:rolling({ "a", "b" }, {}, function(host) mark(ctx, host .. 1) mark(ctx, host .. 2) end)'
pause_in a1
release a1
await
exits 5 "a batch ends first"
run resume last --rollback
traced "+a1 +a2 -a2 -a1"

steps 'ctx:rolling({ "a", "b" }, {}, function(host) mark(ctx, host .. 1) mark(ctx, host .. 2) end)'
fresh
run run p.lua
touch hold.-b2
begin resume last --rollback
wait_until test -e in.-b2
run pause last
rm hold.-b2
await
exits 5 "a rollback finishes its host first"
traced "+a1 +a2 +b1 +b2 -b2 -b1"

steps 'ctx:group("g", function(group) group:spawn(mark, ctx, "z1")
  ctx:each({ "a", "b", "c" }, { parallel = 2, on_error = "collect" }, function(host) mark(ctx, host .. 1) mark(ctx, host .. 2) end) end)'
pause_in a1 b1 z1
for name in a1 b1 z1; do release "$name"; done
await
exits 5 "parallel steps are not cancelled"
traced "+a1 +b1 +z1"
run resume last
exits 0 "their resume"
same "each change once" "+a1 +a2 +b1 +b2 +c1 +c2 +z1" "$(sort trace | xargs)"
finish
