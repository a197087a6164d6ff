#!/usr/bin/env bash
# A host that fails within max_fail runs later fan-outs first. Its resume names what this order has changed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# out_of_order EARLIER LATER [EXIT_CODE]: two ready steps, of which the earlier one runs only in the resume. With $stops,
# a first resume fails between the two.
out_of_order() {
  rm -rf "$OPSHOST_STATE" repaired conf.old
  echo old >conf
  cat >p.lua <<END
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
return procedure.define { summary = "Late", uses = { ["local"] = "destroy" }, run = function(ctx)
  local conf = "$PWD/conf"
  ctx:group("first", function() ctx:rolling({ "a", "b" }, { serial = 1, max_fail = 1 }, function(host)
    if host == "b" then return end
    ctx:step("fails", { repeatable = true, run = function() machine.run { "test", "-e", "repaired" } end })
    ensure.on(ctx, machine):$1
  end) end)
  if os.getenv "STOP" then ctx:fail "stopped" end
  ensure.on(ctx, machine):$2
end }
END
  run run p.lua
  exits 2 "the run"
  touch repaired
  if $stops; then
    STOP=yes run resume last
    exits 2 "the first resume"
  fi
  run resume last
  exits "${3:-0}" "the resume"
}
warns() { holds "it warns: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

for stops in false true; do
  out_of_order 'copy(conf, conf .. ".old", { name = "save" })' 'file(conf, "new\n", { name = "write" })' 2
  same "the copy" new "$(<conf.old)"
  warns "first/a/save (changed by write)"

  out_of_order 'line(conf, "added", { name = "add" })' 'file(conf, "new\n", { name = "write" })' 2
  same "the file" "new added" "$(xargs <conf)"
  warns "write (by first/a/add)"

  # The last late step changes nothing, which must not hide the one before it.
  out_of_order 'line(conf, "added", { name = "add" }) ensure.on(ctx, machine):line(conf, "new", { name = "keep" })' \
    'file(conf, "new\n", { name = "write" })' 2
  warns "write (by first/a/add)"

  out_of_order 'line(conf, "added", { name = "add" })' 'line(conf, "more", { name = "add more" })'
  same "warnings about two edits" "" "$(grep warning "$TMPDIR/stderr" || true)"
done

stops=false
out_of_order 'directory(conf .. ".d", { name = "unrelated" })' 'copy(conf, conf .. ".old", { name = "save" })
  ensure.on(ctx, machine):file(conf, "one\n", { name = "one" }) ensure.on(ctx, machine):file(conf, "two\n", { name = "two" })'
same "warnings about steps that ran in order" "" "$(grep warning "$TMPDIR/stderr" || true)"
finish
