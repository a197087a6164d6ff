#!/usr/bin/env bash
# ctx:secret gives a resume and a rollback the same value, and keeps it out of everything but its own file.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

body='local password = ctx:secret("db password")
local on = require("ops.ensure").on(ctx, machine)
ctx:step("one", { run = function() machine.write_file("one", password) end,
  undo = function() machine.write_file("undone", machine.exists("plain") and "" or password) end })
ctx:require("ready", function() return machine.exists("ready") ~= nil end)
ctx:step("two", { run = function() machine.write_file("two", password) end })
on:setting(os.getenv("PWD") .. "/app.cnf", "client.password", password, { mode = "0600" })'
procedure "$body"

# Runs until the precondition fails, and sets `file`.
interrupted() {
  rm -rf one two undone ready plain
  printf '[client]\npassword = old\n' >app.cnf
  run run p.lua
  exits 5 "a run that stops"
  file=$("$OPSHOST" show last | sed -n 's/^  db password: //p')
  touch ready
}

mkdir -m 2770 state
interrupted
holds "32 letters and digits" grep -Eqx '[A-Za-z0-9]{32}' one
holds "show names the file with the value" test "$(cat "$file")" = "$(cat one)"
holds "the file is private in a shared directory" test "$(stat -c %a "$file")" = 600
run resume last
exits 0 "the resume"
holds "it writes the same value" cmp one two
same "the files of the state with the value" "$file" "$(grep -rlF "$(cat one)" "$PWD/state")"
first=$(cat one) first_file=$file

interrupted
holds "another run has another value" test "$(cat one)" != "$first"
run resume last --rollback
holds "a rollback has the same value" cmp one undone
run runs --prune 2999-01-01 --yes
holds "pruning deletes the file" test ! -e "$first_file"

interrupted
mv "$file" saved
run resume last
exits 3 "the file is missing"
holds "the command supplies it" grep -Eq "^  opshost resume [0-9-]+ --answer 'db password=file:FILE'$" "$TMPDIR/stderr"
WRONG=something-else run resume last --answer 'db password=env:WRONG'
exits 5 "a wrong value"
run resume last --answer 'db password=lost'
exits 3 "a value that was sent cannot be replaced"
holds "nothing was sent meanwhile" test ! -e two
run resume last --answer 'db password=file:saved'
exits 0 "the supplied value"
holds "it is written" cmp one two

interrupted
rm "$file"
run resume last --rollback
exits 3 "a rollback without the file"
run resume last --rollback --answer 'db password=lost'
holds "an undo cannot send a lost value" test "$status" != 0 -a ! -e undone
touch plain
run resume last --rollback --answer 'db password=lost'
exits 0 "an undo that does not need it"

rm -rf state one two
printf '[client]\npassword = old\n' >app.cnf
run plan p.lua --save plan.json
exits 10 "a plan"
holds "it stores no value" test -z "$(find . -name 'generated-*')"
run run --as-planned plan.json
exits 0 "the saved plan accepts the value of the run"
holds "the ready step has it" grep -qF "$(cat one)" app.cnf

printf '[client]\npassword = old\n' >app.cnf
run run --record run.jsonl p.lua
holds "a recording has no value" test "$(grep -cF "$(cat one)" run.jsonl)" = 0

procedure 'local pin = ctx:secret("pin", { length = 8, alphabet = "0123456789-" })
ctx:step("one", { run = function() machine.write_file("one", pin) end })'
run run p.lua
holds "its own length and alphabet" grep -Eqx '[0-9-]{8}' one
holds "each kind of character" grep -q -- - one
procedure 'ctx:secret("pin", { length = 4 })'
run run p.lua
holds "a short one is refused" grep -q 'must be from 8 to 1024, got 4' "$TMPDIR/stderr"
finish
