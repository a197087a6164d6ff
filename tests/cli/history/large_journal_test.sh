#!/usr/bin/env bash
# A large journal takes no memory in the commands for other runs, and they still see all that it has changed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
# In memory, because a procedure syncs each change.
OPSHOST_STATE=$(mktemp -d -p /dev/shm)
export OPSHOST_STATE
trap 'rm -rf "$OPSHOST_STATE"' EXIT

cat >set.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", api = 1, uses = { ["local"] = "change" },
  params = { file = procedure.param.string { doc = "x" } },
  run = function(ctx, p)
    require("ops.ensure").on(ctx, machine):file(p.file, "new")
    ctx:step("check", { run = function() assert(not machine.exists "broken") end })
  end }
LUA
# Long names make a large journal of few changes. One change in the middle can be to the file of another run.
cat >work.lua <<'LUA'
local machine = require "local"
for i = 1, tonumber(os.getenv "CHANGES" or 1100) do
  machine.mkdir(("d"):rep(200) .. i % tonumber(os.getenv "NAMES"))
  if i == 100 and os.getenv "TOUCHES" then machine.write_file(os.getenv "TOUCHES", "new") end
end
LUA
cat >daemon.lua <<LUA
$(cat work.lua)
machine.write_file("ready", "")
machine.read_stdin()
LUA
cat >procedure.lua <<LUA
return require("ops.procedure").define { summary = "x", api = 1, uses = { ["local"] = "change" },
  run = function(ctx) ctx:step(("w"):rep(tonumber(os.getenv "LETTERS" or 8000)), { run = function() $(cat work.lua) end }) error "on purpose" end }
LUA
latest() { "$OPSHOST" runs --json | jq -r '.[0].run'; }
# measured WORDS...: like `run`, and sets `kibibytes`.
measured() {
  status=0
  /usr/bin/time -q -f %M -o peak "$OPSHOST" "$@" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
  kibibytes=$(cat peak)
}
is_small() {
  measured "$@"
  exits 0 "$*"
  holds "$*: memory" test "$kibibytes" -lt $((usual + 8 * 1024))
}
stopped_run() {
  touch broken
  measured run set.lua --file "$PWD/$1"
  exits 1 "a run that stops"
  rm broken
  id=$(latest)
  usual=$kibibytes
}

stopped_run unrelated
mkfifo gate
CHANGES=6000 NAMES=5 "$OPSHOST" run daemon.lua <gate &
daemon=$!
exec 3>gate
wait_until test -e ready
is_small runs --json
same "the live script" "running $daemon" "$(jq -r '.[0] | "\(.state) \(.process.pid)"' "$TMPDIR/stdout")"
exec 3>&-
wait "$daemon"
NAMES=5 run run procedure.lua
exits 1 "a large procedure"
large=$OPSHOST_STATE/runs/$(latest)
holds "its journal is large" test "$(stat -c %s "$large/journal.jsonl")" -gt 8000000
is_small runs --json
same "the states" "failed true,done false" "$(jq -r '.[:2] | map("\(.state) \(.unfinished)") | join(",")' "$TMPDIR/stdout")"
listed=$(cat "$TMPDIR/stdout")
sed -i '$d' "$large/condensed.jsonl"
is_small runs --json
prints "$listed"
is_small show "$id"
is_small resume "$id"
is_small resume "$id" --rollback

for names in 5 1100; do
  rm -r "${OPSHOST_STATE:?}"/*
  stopped_run "shared$names"
  LETTERS=500 NAMES=$names TOUCHES=$PWD/shared$names run run procedure.lua
  exits 1 "a large procedure with $names different calls"
  holds "its journal is large" test "$(cat "$OPSHOST_STATE"/runs/*/journal.jsonl | wc -c)" -gt 1100000
  run resume "$id" --rollback
  exits 5 "its one change is in the way of a rollback"
  holds "that change is named" grep -q "write_file.*shared$names" "$TMPDIR/stderr"
done

cat >steps.lua <<'LUA'
local machine = require "local"
return require("ops.procedure").define { summary = "x", api = 1, uses = { ["local"] = "change" }, run = function(ctx)
  for i = 1, 1100 do
    local file = i == 1050 and os.getenv "TOUCHES" or "other"
    ctx:step(("w"):rep(200) .. i, { run = function() machine.write_file(file, "new") end })
  end
  error "on purpose"
end }
LUA
rm -r "${OPSHOST_STATE:?}"/*
stopped_run of_a_step
TOUCHES=$PWD/of_a_step run run steps.lua
exits 1 "a procedure with many steps"
same "its state" "failed true" "$("$OPSHOST" runs --json | jq -r '.[0] | "\(.state) \(.unfinished)"')"
run resume "$id" --rollback
exits 5 "one of its late steps is in the way of a rollback"
holds "that step's change is named" grep -q "write_file.*of_a_step" "$TMPDIR/stderr"

finish
