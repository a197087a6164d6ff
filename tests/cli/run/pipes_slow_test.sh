#!/usr/bin/env bash
# A plain script in a pipe: standard input and standard error.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

echo 'for line in require("local").stdin_lines { max_size = "100KiB" } do print("<" .. line .. ">") end' >lines.lua
echo 'io.write(require("local").read_stdin { max_size = "1MiB" })' >all.lua
refused() {
  exits "$1" "$2"
  holds "the message" grep -qF "$3" "$TMPDIR/stderr"
}

run run lines.lua < <(printf '\xef\xbb\xbfa\r\n\nb c\nlast')
prints $'<a>\n<>\n<b c>\n<last>'
run run lines.lua
prints ""
seq 30000 >numbers
run run lines.lua < <(cat numbers)
same "lines across the pieces of a pipe" "$(sed 's/.*/<&>/' numbers | cksum)" "$(cksum <"$TMPDIR/stdout")"
head -c 1048576 "$OPSHOST" >bytes
run run all.lua <bytes
holds "all bytes, at the limit" cmp bytes "$TMPDIR/stdout"
run eval 'local machine = require "local" machine.stdin_lines()() io.write(machine.read_stdin())' <<<$'header\nrest'
prints rest

run run all.lua < <(yes)
refused 2 "endless input" "standard input is longer than 1MiB; raise max_size, or read it with local.stdin_lines"
run run lines.lua </dev/zero
refused 2 "an endless line" "a line of standard input is longer than 100KiB; raise max_size"
run run lines.lua < <(printf '\xff\xfea\0\n\0')
refused 2 UTF-16 "standard input is UTF-16; convert it: iconv -f UTF-16 -t UTF-8"
run run - <all.lua
refused 2 "the script is the input" "standard input has the Lua code itself; put the code into a file, or use \`eval\`"
run repl <all.lua
refused 2 "a piped prompt" "standard input has the Lua code itself"
on_terminal run all.lua
holds "a terminal" grep -qF "standard input is a terminal; pipe the input into opshost, or add < FILE" "$TMPDIR/stdout"

mkfifo open
exec 3<>open
echo first >&3
run eval 'local next_line = require("local").stdin_lines { timeout = "50ms" } print(next_line()) next_line()' <open
refused 2 "a line arrives before the end, and a wait can be stopped" local.timeout
prints first

echo 'local machine = require "local" for name in machine.stdin_lines() do machine.write_file(name, "") end' >create.lua
run plan create.lua <<<$'one\ntwo'
exits 10 "a plan reads the input"
holds "and lists its changes" grep -qF two "$TMPDIR/stdout"
holds "without making them" test ! -e two

define='return require("ops.procedure").define { summary = "x", uses = { ["local"] = "observe" }, run = function()'
echo "$define require('local').read_stdin() end }" >inside.lua
echo "require('local').read_stdin() $define end }" >before.lua
for procedure in inside.lua before.lua; do
  for command in plan run; do
    run "$command" "$procedure" <<<data
    holds "$command $procedure" grep -qF "a procedure cannot read standard input" "$TMPDIR/stderr" "$TMPDIR/stdout"
  done
done

TOKEN=hunter2-example run eval 'require("ops").print_stderr("token", require("ops").secret.env("TOKEN"), nil, "hunter2-example")'
prints ""
says <<<$'token\t<***>\tnil\t***'
binary='io.write("\0\255 pw_=abcdef token=abcdef")'
same "binary data keeps its bytes" " token=abcdef" "$("$OPSHOST" eval --masked "$binary return" | tail -c 13)"
TOKEN=hunter2-example run eval --masked "require('ops').secret.env('TOKEN') $binary return"
same "unless the script has a secret" " token=***" "$(tail -c 10 "$TMPDIR/stdout")"
same "a slow reader of stderr loses nothing" 3000001 \
  "$("$OPSHOST" eval 'require("ops").print_stderr(("x"):rep(3e6))' 2>&1 | dd bs=64 status=none | wc -c)"
finish
