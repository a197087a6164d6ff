#!/usr/bin/env bash
# What opshost writes leaves the terminal as it was, and with --json its stdout is JSON alone.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

procedure 'local text = "a\27]0;title\7\27[2J\194\155b\r\n\tc"
  print(ops.each({ "web1" }, {}, function() return { stdout = text } end)) ctx:log(text) ctx:found(text)'
ESCAPED='a\x1b]0;title\x07\x1b[2J\xc2\x9bb'
run run p.lua
exits 2 "escape sequences in the output of a host"
prints "web1 (1):
  $ESCAPED
  	c

$ESCAPED
	c"
run plan --details p.lua
holds "and in a finding of a plan" grep -qF "finds: $ESCAPED" "$TMPDIR/stdout"

procedure 'ctx:log("logged") print("printed") io.write("written\n") print([[{"own":1}]])'
run run --json p.lua
exits 0 "run --json"
hide_ids
same "stdout has only JSON" '{"own":1} {"run":"RUN"' "$(cut -d, -f1 "$TMPDIR/stdout" | paste -sd ' ')"
says <<'END'
logged
printed
written
END

procedure 'ctx:step("fails", { run = function() machine.stat("missing") end })'
for words in repl "run --on-failure repl p.lua"; do
  rm -f flags
  : >shown
  { wait_until grep -q '> ' shown >&2 && printf '\004' && wait_until test -s flags >&2; } |
    script -qfec "'$OPSHOST' $words; grep ^flags /proc/self/fdinfo/0 >flags" shown >/dev/null
  holds "after $words the terminal blocks as before" test "$(($(cut -f2 flags) & 04000))" = 0
done

rm -f "$OPSHOST_STATE/repl_history"
types() {
  wait_until grep -q '> ' "$TMPDIR/stdout" >&2
  printf '%s\r' '!DB_PASSWORD=Zq7 true' '!true mysql -pZq7' 'x = ops.secret.hide("Zq7")' ':save saved.lua' '"the" .. " end"'
  wait_until grep -q 'the end' "$TMPDIR/stdout" >&2
  printf '\004'
}
with_person types repl
holds "the history has the lines" grep -qF '!true mysql -p***' "$OPSHOST_STATE/repl_history"
holds "without their passwords, as has a saved session" test "$(cat "$OPSHOST_STATE/repl_history" saved.lua | grep -c Zq7)" = 0
finish
