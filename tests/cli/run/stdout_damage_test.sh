#!/usr/bin/env bash
# What a file or a pipe gets is exact, or the exit code says that it is not.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

echo 'for line in require("local").stdin_lines() do print(line) end require("local").write_file("finished", "")' >filter.lua
config=$'user=app\npassword=hunter22'
run run filter.lua <<<"$config"
exits 2 "a mask changes the data"
prints $'user=app\npassword=***'
says <<'END'
opshost: the output is not exact: stdout has *** in place of a secret, or of text that looks like one.
What to do: add --unmasked for the exact output, or --masked to accept the mask, as in `opshost run --unmasked SCRIPT`. No change was interrupted.
END
holds "the script has finished" rm finished
run run --unmasked filter.lua <<<"$config"
exits 0 --unmasked
prints "$config"
run run --masked filter.lua <<<"$config"
exits 0 --masked
prints $'user=app\npassword=***'
says_nothing
run run --masked --unmasked filter.lua <<<"$config"
exits 1 "both options"
run run filter.lua <<<'password=***'
exits 0 "a mask that changes nothing"
to_log() { "$OPSHOST" "$@" >log 2>&1; }
holds "a log with stderr" to_log run filter.lua <<<"$config"
holds "is masked" grep -qx 'password=\*\*\*' log
to_null() { "$OPSHOST" "$@" >/dev/null; }
holds "discarded output" to_null run filter.lua <<<"$config"
on_terminal eval '"password=hunter22"'
exits 0 "a terminal"

# Tables and JSON are masked before they are written.
for words in '{ token = "abcdef123456" }' 'ops.print { token = "abcdef123456" }' \
  'ops.print { { url = { "/reset?token=abcdef123456" } } }' 'print("token=abcdef123456") os.exit(0)'; do
  for json in --verbose --json; do
    [[ $json != --json || $words != print* ]] || continue
    run eval "$json" "$words"
    exits 2 "eval $json $words"
    run eval --unmasked "$json" "$words"
    exits 0 "the same, unmasked"
    holds "has the value" grep -q abcdef123456 "$TMPDIR/stdout"
  done
done
run eval 'print("token=abcdef123456") os.exit(3)'
exits 3 "the script's own failure wins"
TOKEN=hunter2-example run eval --unmasked --json 'local _ = ops.secret.env "TOKEN" ops.print_stderr("hunter2-example") error("hunter2-example")'
same "--unmasked keeps secrets out of errors" "" "$(grep -h hunter2-example "$TMPDIR/stdout" "$TMPDIR/stderr")"
TOKEN=hunter2-example run eval --unmasked 'local _ = ops.secret.env "TOKEN"
  ops.print(setmetatable({}, { __tostring = function() ops.print_stderr("hunter2-example") return "" end }))'
says <<<'***'

echo 'return require("ops.procedure").define { summary = "x", uses = {}, run = function() print("password=hunter22") end }' >procedure.lua
run run procedure.lua
exits 0 "a procedure's output is a log"
prints 'password=***'
run run --unmasked procedure.lua
exits 1 "and stays masked"

to_full() { status=0 && "$OPSHOST" "$@" >/dev/full 2>"$TMPDIR/stderr" || status=$?; }
rm finished
to_full run filter.lua <<<a
exits 2 "a full disk"
says <<'END'
opshost: stdout could not be written (No space left on device), so the output is incomplete.
What to do: check where stdout goes, and the free space there. No change was interrupted.
END
holds "the change after the failed write was made" test -e finished
to_full plan filter.lua <<<a
exits 2 "a plan that nobody can read"
to_full help
exits 2 "any other command"
to_full run procedure.lua
exits 0 "but not a procedure"

into_head() { status=0 && timeout "$LIMIT" "$OPSHOST" "$@" 2>"$TMPDIR/stderr" > >(head -n 1 >/dev/null) || status=$?; }
into_head eval 'while true do pcall(print, "y") end'
exits 141 "an endless script ends with its reader"
says <<<'opshost: the reader of stdout has left, so the script was ended; it had changed nothing'
into_head run filter.lua < <(yes)
exits 141 "so does a filter"
echo 'local machine = require "local" machine.write_file("first", "") for i = 1, 1e5 do print(i) end machine.write_file("last", "")' >changes.lua
into_head run changes.lua
exits 0 "a script that has made a change continues"
holds "to its end" test -e last

cat >saved.lua <<'END'
local machine = require "local"
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" }, run = function(ctx)
  local long = ctx:fact("long", function() return machine.read({ "echo", "hello" }, { max_output = 3 }) end)
  ctx:step("save", function() machine.run({ "echo", long.stdout_tail }, { stdout_file = "saved" }) end)
  ctx:step("use", function() print(long.stdout) end)
end }
END
run plan --page saved.lua
holds "a plan names the stdout_file" grep -q 'saving its stdout in saved' "$TMPDIR/stdout"
holds "and does not write it" test ! -e saved
for command in "run saved.lua" "resume last"; do
  # shellcheck disable=SC2086  # two words
  run $command
  exits 2 "$command: a cut stdout from the journal"
  holds "is refused too" grep -q command.output_cut "$TMPDIR/stderr"
done
finish
