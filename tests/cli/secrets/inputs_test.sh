#!/usr/bin/env bash
# A command's stdin is stored and logged only by size and checksum.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state
nowhere() { ! grep -rF -- "$1" state "$TMPDIR/stdout" "$TMPDIR/stderr"; }

for input in 'user: shop\npassword: Tr0ub4dor\n' '<password>Tr0ub4dor</password>'; do
  procedure_2 'ctx:step("s", { run = function() machine.run({ "sh", "-c", "cat >got" }, { stdin = "'"$input"'" }) sh "last" end })'
  mkdir state
  for option in --details --json --page; do
    run plan "$option" p.lua
    holds "plan $option: $input" nowhere Tr0ub4dor
  done
  run plan --save state/plan p.lua
  touch fail-last
  run run --verbose --events state/events --as-planned state/plan p.lua
  exits 2 "the run follows the saved plan"
  holds "the saved plan, the log, the events and the journal" nowhere Tr0ub4dor
  holds "the journal has size and checksum" grep -qF \
    "\"stdin\":{\"bytes\":$(wc -c <got),\"sha256\":\"$(sha256sum <got | cut -c 1-64)\"}" state/runs/*/journal.jsonl
  rm fail-last got
  run resume last --answer s=retry
  exits 0 "a resume"
  holds "does not send the input again" test ! -e got
done

# nil would tell the undo that the change is in doubt, and it would restore nothing.
for parameter in old _; do
  procedure_2 'ctx:step("s", { run = function() sh "s" return "password=Tr0ub4dor" end,
  undo = function('$parameter') sh "undo" end })'
  run run p.lua
  run resume last --rollback --yes
  if [[ $parameter == old ]]; then
    holds "an undo that takes a value with a secret fails" test "$status" != 0
    mentions 'the undo of "s" needs the value of its step, which the journal lacks because it contains a secret'
    logged s
    run resume last --rollback --yes --skip-step s
    exits 7 "and can be skipped"
  else
    exits 0 "an undo that ignores it"
    logged 's undo'
  fi
done
finish
