#!/usr/bin/env bash
# At a terminal the REPL completes names and remembers lines, also those of the session before, but no secrets.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=xterm OPSHOST_STATE=$PWD/state TOKEN=correct-horse-battery

# Tab completes only for who waits to see what it does.
type_and_look() {
  printf '_G["answer" .. "_of_all"] = 42\nansw\t'
  wait_until grep -q er_of_all "$TMPDIR/stdout" >&2
  printf ' + 1\n'
}
with_person type_and_look repl
exits 0 "a name is completed"
holds "and means what it says" grep -qx 43 "$TMPDIR/stdout"

# complete TEXT REST: types the text and Tab, and goes on when the rest of the name is shown.
complete() {
  text=$1 rest=$2
  with_person type_and_enter repl
}
type_and_enter() {
  printf '%s\t' "$text"
  wait_until grep -qF "$rest" "$TMPDIR/stdout" >&2
  printf '\n'
}
complete 'x = require "doc' 'ker"'
exits 0 "the name of a module, with its quote"
complete 'x = doc' 'ker'
exits 0 "a module that was not required"
complete 'help ops.sl' 'eep'
exits 0 "a page of the help"
holds "it is shown" grep -q '^ops.sleep(' "$TMPDIR/stdout"
on_terminal repl <<<$'engine = require("docker").connect("tcp://127.0.0.1:1")\nhelp engine\nhelp engine:containers\n'
exits 0 "help of a variable"
holds "is that of its type" grep -q '^Engine' "$TMPDIR/stdout"
holds "and of its methods" grep -q '^Engine:containers' "$TMPDIR/stdout"

on_terminal repl <<<$'print("correct-horse-battery" == nil)\nsecret = require("ops").secret.env("TOKEN")\n answer = "unsaid"\nanswer = 6\n'
exits 0 "lines to remember"
holds "what later was a secret is not" test -z "$(grep -F horse state/repl_history)"
holds "nor is what begins with a space" test -z "$(grep -F unsaid state/repl_history)"
holds "the history is its owner's alone" test "$(stat -c %a state/repl_history)" = 600

on_terminal repl <<<$'\e[A * 7\nanswer\n'
exits 0 "the last line of the session before is there, and goes on"
holds "with what was typed behind it" grep -qx 42 "$TMPDIR/stdout"
finish
