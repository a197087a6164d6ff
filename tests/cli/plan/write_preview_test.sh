#!/usr/bin/env bash
# The diff that a plan shows for write_file. bindings/ssh/lab/cli/write_preview_test.sh has hosts and put.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
umask 022

# plans LUA [FLAG]: TEXT is a new text that is too long to be shown as an argument.
plans() {
  cat >write.lua <<END
local machine, ops = require "local", require "ops"
local TEXT = ("option = on\n"):rep(20) .. "port = 81\n"
$1
END
  run plan "${2:---details}" write.lua
  exits 10 "$1"
}
shows() { holds "  shows $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
hides() { same "  hides $1" "" "$(grep -F -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr")"; }
old_text() { printf 'option = on\n%.0s' {1..20} && printf '%s\n' "$@"; }

old_text 'port = 80' >app.conf
plans 'machine.write_file("app.conf", TEXT)'
same "  the diff" '   content: compared with the current file
   --- app.conf
   +++ app.conf (new)
   @@ -18,4 +18,4 @@
    option = on
    option = on
    option = on
   -port = 80
   +port = 81
1 change; the plan is exact' "$(tail -n +2 "$TMPDIR/stdout")"
plans 'machine.write_file("app.conf", TEXT, { mode = "0666" })' --page
shows '+ port = 81'
shows '--details shows every call'
same "a plan writes nothing" "$(old_text 'port = 80')" "$(cat app.conf)"

plans 'machine.write_file("app.conf", "")'
shows '-port = 80'
plans 'machine.write_file("new.conf", TEXT)'
shows 'content: a new file'
shows '+port = 81'
plans 'machine.write_file("app.conf", machine.read_file("app.conf"))'
shows 'content: the same as the current file'

plans 'machine.run { "true" } machine.write_file("app.conf", TEXT)'
shows 'content: compared with the file before change 1'
shows 'the plan is exact'
plans 'machine.run { "true" } machine.write_file("app.conf", TEXT)' --page
shows '? ~ write app.conf'
shows '      - port = 80'
plans 'machine.write_file("new.conf", "short\n")' --page
shows '      + short'

printf 'a\0b' >binary
mkfifo pipe
for file in binary pipe; do
  plans "machine.write_file('$file', TEXT)"
  shows 'content: no diff, because the current file is not a text of at most 128KiB'
done

old_text 'requirepass swordfish' >removed.conf
old_text 'swordfish' >private.conf
chmod 600 private.conf
for call in '"private.conf", TEXT' '"new.conf", TEXT .. "swordfish", { mode = "0640" }' '"private.conf", "swordfish!"'; do
  plans "machine.write_file($call)"
  shows 'content: no diff, because the file is private or may contain credentials'
  hides swordfish
done
plans 'machine.write_file("token", "swordfish")'
shows "content: no diff, because the file's name suggests credentials"
hides swordfish
plans 'machine.write_file("removed.conf", TEXT)'
shows '-requirepass ***'
plans 'machine.write_file("new.conf", "db:5432:*:app:swordfish\n")'
hides swordfish
printf '%s\n' swordfish 'port 1' >private.conf
plans 'machine.edit("private.conf", function(text) return (text:gsub("1", "2")) end, { backup = ".bak" })'
shows '+port 2'
hides swordfish
plans 'machine.write_file("app.conf", ops.secret.hide(TEXT), { mode = "0644" })'
hides 'port = 8'
WORD=swordfish plans 'ops.secret.env("WORD") machine.write_file("app.conf", TEXT .. "word swordfish\n")'
shows '+word ***'
plans 'machine.edit("app.conf", function() return TEXT end, { backup = ".bak" })'
hides 'content:'

# An append shows its masked lines. Neither a saved plan nor the journal has them as an argument.
plans 'machine.append_file("app.conf", TEXT)'
shows '+port = 81'
cat >append.lua <<'LUA'
local machine = require "local"
return require("ops.procedure").define { summary = "Add a login", api = 2, uses = { ["local"] = "change" },
  run = function(ctx)
    ctx:step("add", { run = function()
      machine.append_file("logins", "db:5432:*:app:swordfish\n")
      machine.append_file(".netrc", "swordfish\n")
      machine.append_file("app.conf", "port = 82\n")
    end })
  end }
LUA
export OPSHOST_STATE=$PWD/state
run plan --save append.json append.lua
shows '+port = 82'
hides swordfish
run run --as-planned append.json
exits 0 "the saved appends"
same "  the file" db:5432:*:app:swordfish "$(cat logins)"
same "  nothing stores the password" "" "$(grep -r swordfish state append.json)"
for call in 'append_file("db", "db:5432:*:app:swordfish")' 'write_file(".netrc", "swordfish")'; do
  run eval --observe-only "require('local').$call"
  holds "the refusal has the size" grep -q 'bytes>' "$TMPDIR/stderr"
  hides swordfish
done

finish
