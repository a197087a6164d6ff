#!/usr/bin/env bash
# A second interrupt while a rollback plans its undos: the report and the journal have the same end.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

# Ready steps read through `sh`. Both signals are pending before opshost can react to the first.
mkdir bin
cat >bin/sh <<'END'
#!/bin/bash
if [[ -e armed ]]; then
  rm armed
  for signal in STOP INT TERM CONT; do kill -s $signal $PPID; done
fi
exec /bin/sh "$@"
END
chmod +x bin/sh
PATH=$PWD/bin:$PATH

cat >folder.lua <<'LUA'
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"

return procedure.define {
  summary = "A folder",
  params = { fail = procedure.param.boolean { default = false, doc = "fail after the change" } },
  uses = { ["local"] = "change" },
  run = function(ctx, p)
    ensure.on(ctx, machine):directory("data")
    ctx:step("check", { run = function()
      if p.fail then machine.read { "/bin/sh", "-c", ": >armed; exit 1" } end
    end })
  end,
}
LUA

# ends_as STATE: in the report of the last command, and for every later one.
ends_as() {
  holds "the report says $1" test "$(jq -r .state "$TMPDIR/stdout")" = "$1"
  run show --json last
  holds "show says $1" test "$(jq -r .state "$TMPDIR/stdout")" = "$1"
  holds "the journal ends with a result" test "$(jq -r '.records[-1].k' "$TMPDIR/stdout")" = result
  holds "nothing was undone" test -d data
  run resume last --rollback
  exits 0 "the next rollback"
  holds "it has undone the step" test ! -e data
}

run run folder.lua
exits 0 "the run"
touch armed
run resume last --rollback --json
exits 143 "the rollback of a finished run"
ends_as "done"

run run --json --on-failure rollback folder.lua --fail
exits 143 "an automatic rollback"
ends_as interrupted

finish
