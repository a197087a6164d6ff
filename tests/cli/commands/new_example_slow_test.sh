#!/usr/bin/env bash
# opshost new --example: each runbook of examples/runbooks works as a copy in an empty directory.
set -euo pipefail
shopt -s nullglob
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

run new mine --example nosuch
exits 1 "an unknown example"
same "the message" $'opshost: there is no example "nosuch"\nThe examples are:' "$(head -n 2 "$TMPDIR/stderr")"
holds "nothing is written" test ! -e mine.lua
cp "$TMPDIR/stderr" listed

for test in "$OPSHOST_SOURCE"/examples/runbooks/*_test.lua; do
  example=$(basename "$test" _test.lua)
  holds "$example is listed with its summary" grep -qE "^  $example +[A-Z]" listed
  for shell in bash zsh fish; do
    holds "$shell completes it" grep -qw "$example" <("$OPSHOST" completion "$shell")
  done
  mkdir "$example"
  cd "$example"
  run new mine --example "$example"
  exits 0 "$example is copied"
  prints "wrote mine.lua; list its parameters with: opshost describe mine.lua
wrote mine_test.lua; run it with: opshost test mine_test.lua
Edit the defaults in \`params\`, and the names, paths and commands in \`run\`, to match your site.
Change the test with them. Then see what it would change with:
  opshost plan --inventory FILE mine.lua [PARAMETER...]"
  same "its old name in the copies" "" "$(grep -wF "$example.lua" mine.lua mine_test.lua)"
  run describe mine.lua
  exits 0 "its parameters"
  run check mine.lua
  exits 0 "checked"
  # The test of the original tries every point of the crash tests and failure tests.
  run test --point 1
  exits 0 "tested"
  cd ..
done

finish
