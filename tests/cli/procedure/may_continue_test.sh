#!/usr/bin/env bash
# A step with `may_continue` gets the error of its unrepeatable change, and runs again without a question.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

cat >load.lua <<'END'
local machine = require "local"
return require("ops.procedure").define {
  summary = "Load in two parts", uses = { ["local"] = "change" },
  run = function(ctx)
    local command = "echo first >>log; echo second >&2; false"
    ctx:step("load", {
      run = function() machine.run { "sh", "-c", command } end,
      may_continue = function(failure)
        command = ("echo %s >>log"):format(failure.detail.stderr:match("%a+"))
        return machine.exists("allowed") ~= nil
      end,
    })
  end,
}
END

long run load.lua
exits 2 "the first attempt"
same "answers in the printed commands" 0 "$(grep -c -e --answer -e --in-doubt "$TMPDIR/stderr")"
long resume last
exits 3 "the function returns false"
touch allowed
long resume last
exits 0 "it returns true"
same "the work" "first second" "$(paste -sd ' ' log)"

rm log
long run load.lua
long resume last --in-doubt skip
exits 0 "the operator has finished the step"
same "the work" first "$(cat log)"

sed -i 's/run = function() machine/handles_skip = true, run = function(s)\
  if s.skipped then command = "echo rest >>log" end\
  machine/' load.lua
for answer in --in-doubt=skip --answer=load@1=skip-rest --answer=load@1=skip --answer=load=skip; do
  rm log
  long run load.lua
  long resume last "$answer"
  exits 0 "$answer for a step that handles it"
  same "the work" "first rest" "$(paste -sd ' ' log)"
done
finish
