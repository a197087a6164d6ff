#!/usr/bin/env bash
# A run that found a problem (ctx:found) is done: its exit code says so, and it keeps nothing from a new run.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

procedure 'ctx:step("make it", { run = function() machine.mkdir("made") end })
ctx:found("the lamp is broken", "dark")
ctx:found("so is another one")
ctx:log("goes on")' 'params = { target = require("ops.procedure").param.host { doc = "the host" } },'
run run p.lua --target web1
exits 2 "a run with a finding"
prints "goes on"
says <<'SAYS'
opshost: p.lua:6: the lamp is broken; seen: "dark"
so is another one [procedure.found]
What to do: see to the problem in the message; the run is done.
SAYS
run runs --json
holds "it is done" grep -q '"state":"done","unfinished":false' "$TMPDIR/stdout"
run run --json p.lua --target web1
exits 2 "the next run on the host"
holds "as JSON" grep -q '"state":"done".*"error":{"code":"procedure.found"' "$TMPDIR/stdout"

run plan p.lua --target web1
exits 10 "its plan"
holds "the plan has it" grep -qx 'the run: finds: the lamp is broken; seen: "dark"' "$TMPDIR/stdout"

procedure 'ctx:found("many", ("lamp "):rep(200) .. "last")'
run run p.lua
holds "a long text that was seen is shown" grep -qE 'seen: "(lamp ){200}last" ' "$TMPDIR/stderr"
procedure 'require("ops").secret.from("env:WORD") ctx:found("many", ("x"):rep(7990) .. os.getenv("WORD") .. ("y"):rep(100))'
WORD=a-secret-that-the-cut-would-split run run p.lua
holds "a very long one is cut after redaction" grep -qE 'seen: "x{7990}\*\*\*y{7}" <and 93 more bytes> ' "$TMPDIR/stderr"

procedure 'ctx:found("first") ctx:fail("second")'
run run p.lua
exits 2 "a run that fails after it"
holds "it is the failure that is said" grep -q '^opshost: p.lua:4: second \[procedure.failed\]' "$TMPDIR/stderr"

procedure 'ctx:fact("lamp", function() ctx:found("dark") return 1 end)'
run run p.lua
holds "not in a fact, which a resume skips" grep -q 'the finding "dark" is inside .*procedure.step_in_look' "$TMPDIR/stderr"
procedure 'ctx:step("look", { run = function() ctx:found("dark") end })'
run run p.lua
holds "nor in a step" grep -qF 'the finding "dark" is inside the step "look", which a resume does not run again. Put it after that step [procedure.step_in_step]' "$TMPDIR/stderr"
finish
