#!/usr/bin/env bash
# The harness of the fault tests: it kills runs and finishes them, heals its faults, and reports a lost write with its seed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >files.lua <<'LUA'
local machine = require "local"
return require("ops.procedure").define { summary = "Write files", uses = { ["local"] = "change" }, run = function(ctx)
  for number = 1, 4 do
    local name = "file" .. number
    ctx:step(name, {
      done = function() return machine.exists(name) ~= nil end,
      run = function() machine.run({ "touch", name }, { repeatable = true }) end,
    })
  end
end }
LUA
cat >harness.py <<'PYTHON'
import os
from fault_test import Fault, Ledger, Writer, faults, main

def scenario(fault_of):
    def run(trial):
        ledger, stored, broken = Ledger(), [], []
        def write(number):
            if not (broken and os.environ.get("LOSES")):
                stored.append(number)
            return "server"
        with Writer(ledger, write, errors=OSError):
            fault = fault_of(lambda: (broken.append(1), ledger.await_write()), broken.clear)
            outcome = trial.finish(trial.run(["run", os.path.abspath("files.lua")], fault))
        trial.check(outcome.state == "done" and len(list(trial.folder.glob("file?"))) == 4, "not finished")
        trial.check(not broken, "not healed")
        trial.check(not ledger.missing(stored), "lost writes")
    return run

main({"kill": scenario(lambda *_: faults.kill_opshost()), "break": scenario(lambda *how: Fault("break", *how))})
PYTHON
harness() { PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$OPSHOST_SOURCE/tests/support python3 harness.py "$@"; }

status=0
harness 1-4,6 >"$TMPDIR/stderr" 2>&1 || status=$?
exits 0 "a procedure without a fault of its own"
holds "each seed had its fault" grep -q '^5 seeds, 0 failed; faults injected: 5' "$TMPDIR/stderr"

status=0
LOSES=yes harness 1-2 >"$TMPDIR/stderr" 2>&1 || status=$?
exits 1 "a server that loses writes"
same "the report" "VIOLATION: lost writes
to repeat them: FAULT_SEEDS=1" "$(grep -E '^(VIOLATION|to repeat)' "$TMPDIR/stderr")"
finish
