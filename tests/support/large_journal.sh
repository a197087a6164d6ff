# shellcheck shell=bash
# shellcheck disable=SC2034  # the variables are for the tests
# Sourced after cli.sh by the tests of large journals: their state directory, scripts and helpers.
# In memory, because a procedure syncs each change.
OPSHOST_STATE=$(mktemp -d -p /dev/shm)
export OPSHOST_STATE
trap 'rm -rf "$OPSHOST_STATE"' EXIT

cat >set.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" },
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
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" },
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
