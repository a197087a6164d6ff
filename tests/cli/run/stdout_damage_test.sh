#!/usr/bin/env bash
# Which masks stdout gets, and when its damage fails the command.
# shellcheck disable=SC2016  # for shells of the runs
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

echo 'for line in require("local").stdin_lines() do print(line) end require("local").write_file("finished", "")' >filter.lua
export TOKEN=hunter2-example
unset CI
cat >data.lua <<'END'
local _ = require("ops").secret.env "TOKEN"
print "password=swordfish hunter2-example"
os.exit(0)
END
# shellcheck disable=SC2034  # read by their names below
exact='password=swordfish hunter2-example' own='password=swordfish ***' all='password=*** ***'
to_pipe() { status=0 && "$OPSHOST" "$@" 2>"$TMPDIR/stderr" | cat >"$TMPDIR/stdout" || status=$?; }
to_log() { status=0 && "$OPSHOST" "$@" >"$TMPDIR/stdout" 2>&1 || status=$?; }
to_piped_log() { status=0 && "$OPSHOST" "$@" 2>&1 | cat >"$TMPDIR/stdout" || status=$?; }
while read -r route ci option code expected; do
  options=() && [[ $option == - ]] || options=("$option")
  CI=${ci#-} "$route" run "${options[@]}" data.lua </dev/null
  exits "$code" "$route, CI=$ci, $option"
  prints "${!expected}"
done <<'END'
run          -     -          0 exact
run          true  -          0 exact
run          -     --masked   0 all
to_pipe      -     -          0 exact
to_pipe      false -          0 exact
to_pipe      true  --masked   0 all
to_pipe      true  --unmasked 0 exact
to_log       -     -          0 own
to_log       -     --unmasked 0 exact
to_piped_log true  -          0 own
on_terminal  true  -          0 own
on_terminal  -     --masked   0 all
on_terminal  -     --unmasked 0 exact
to_pipe      true  -          2 own
END
says <<'END'
opshost: the output is not exact: it has *** in place of a secret, because CI is set and the pipe may be a log.
What to do: redirect stdout to a file, or add --unmasked for the exact output, or --masked to accept the mask, as in `opshost run --unmasked SCRIPT`. No change was interrupted.
END
CI=true to_pipe run filter.lua <<<'password=swordfish'
exits 0 "no pattern fails a pipe in CI"
prints 'password=swordfish'
CI=true to_pipe eval 'local _ = ops.secret.env "TOKEN" print "hunter2-example" os.exit(3)'
exits 3 "the script's own failure wins"
run run --masked --unmasked data.lua
exits 1 "both options"

# Tables and JSON are masked while they are formatted.
for code in '{ token = "abcdef123456" }' 'ops.print { token = "abcdef123456" }' '{ { a = { token = "abcdef123456" } } }' \
  'ops.print { { url = { "/reset?token=abcdef123456" } } }' '"token=abcdef123456\nb"'; do
  for json in --no-json --json; do
    options=() && [[ $json != --json ]] || options=(--json)
    for route in run on_terminal; do
      "$route" eval "${options[@]}" "$code"
      exits 0 "$route $json $code"
      holds "has the value" grep -q abcdef123456 "$TMPDIR/stdout"
      "$route" eval --masked "${options[@]}" "$code"
      same "the same, masked" "" "$(grep abcdef123456 "$TMPDIR/stdout")"
    done
  done
done

# A password that the script gives to a binding as plain text may have no other copy.
cat >new.lua <<'END'
local password = "N3w-" .. "passw0rd"
require("mysql").connect { host = "127.0.0.1", port = 9, user = "app", password = password }
print("DB_PASSWORD=" .. password)
require("ops").print_stderr("set " .. password)
END
for json in --no-json --json; do
  options=() && [[ $json != --json ]] || options=(--json)
  for route in to_log on_terminal; do
    "$route" run "${options[@]}" new.lua
    exits 0 "a new password: $route $json"
    prints $'DB_PASSWORD=N3w-passw0rd\nset ***'
  done
done

run eval --unmasked 'local _ = ops.secret.env "TOKEN"
  local _, err = pcall(require("local").read, { "sh", "-c", "echo $TOKEN >&2; exit 1", "password=swordfish" })
  local _, of_lua = pcall(ops.secret.command, { "false", "password=swordfish" })
  print(err, err.message, "" .. err, of_lua, of_lua.message, of_lua.target) ops.print(err) ops.print { err }
  assert(err.detail.stderr == "hunter2-example\n") return err'
exits 0 "a script prints errors"
same "their secrets" "" "$(grep -E 'hunter2|swordfish' "$TMPDIR/stdout")"
run eval --unmasked --json 'local _ = ops.secret.env "TOKEN" ops.print_stderr("hunter2-example") error("hunter2-example")'
same "--unmasked keeps secrets out of errors" "" "$(grep -h hunter2-example "$TMPDIR/stdout" "$TMPDIR/stderr")"
run eval --unmasked 'local _ = ops.secret.env "TOKEN"
  ops.print(setmetatable({}, { __tostring = function() ops.print_stderr("hunter2-example") return "" end }))'
says <<<'***'
echo 'web1 api_token=abcdef123456' >hosts.ini
run eval -i hosts.ini 'ops.print(require("ops.inventory").hosts("web1")[1].vars)'
exits 0 "the variables of a host"
same "a secret among them" "" "$(grep abcdef123456 "$TMPDIR/stdout")"

cat >procedure.lua <<'END'
local _ = require("ops").secret.env "TOKEN"
print "hunter2-example"
return require("ops.procedure").define { summary = "x", uses = {}, run = function()
  print "password=swordfish"
  return { url = "/reset?token=abcdef123456", word = "hunter2-example" }
end }
END
run run procedure.lua
exits 0 "a procedure's output is a log"
prints $'***\npassword=***'
run run --unmasked procedure.lua
exits 1 "and stays masked"
same "also before it is refused" "" "$(grep hunter2 "$TMPDIR/stdout")"
result_is() { holds "the result is $1" grep -qF "\"state\":\"done\",\"result\":$1,\"" "$TMPDIR/stdout"; }
run run --json procedure.lua
exits 0 "its result is data"
result_is '{"url":"/reset?token=abcdef123456","word":"hunter2-example"}'
same "the journal and stderr" "" "$(grep -rE 'abcdef123456|hunter2|swordfish' state "$TMPDIR/stderr")"
run run --json --masked procedure.lua
result_is '{"url":"/reset?token=***","word":"***"}'
CI=true to_pipe run --json procedure.lua
exits 2 "a masked result in a pipe of CI"
result_is '{"url":"/reset?token=abcdef123456","word":"***"}'
CI=true to_pipe run --json --unmasked procedure.lua
exits 0 "the same, unmasked"
result_is '{"url":"/reset?token=abcdef123456","word":"hunter2-example"}'
for value in '0 / 0' '"\255"'; do
  echo "return require('ops.procedure').define { summary = 'x', uses = {}, run = function() return { $value } end }" >odd.lua
  run run --json odd.lua
  exits 2 "a result that JSON cannot hold: $value"
  holds "it says so" grep -qF 'the result is not exact: JSON has no NaN, infinity, or text that is not UTF-8' "$TMPDIR/stderr"
done
echo 'print("password=swordfish", ...)' >arguments.lua
run run arguments.lua --masked
exits 0 "--masked after the name of a script that reads its arguments"
prints $'password=***\t--masked'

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
to_full run --json procedure.lua
exits 2 "unless a program waits for its result"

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
