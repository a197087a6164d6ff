#!/usr/bin/env bash
# The diffs of the plan page: where a change is, several changes of one path, and the passwords of old files.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
umask 022

# page NAME BODY [EXIT_CODE]
page() {
  cat >p.lua <<END
local machine = require "local"
return require("ops.procedure").define { summary = "s", uses = { ["local"] = "destroy" }, run = function(ctx)
  local on = require("ops.ensure").on(ctx, machine)
  local function step(name, run) ctx:step(name, { run = run }) end
  local function replace(from, to)
    step("set " .. to, function() machine.edit("f", function(text) return (text:gsub(from, to)) end) end)
  end
  $2
  return (on and replace) ~= nil
end }
END
  rm -rf plan.json state
  run plan --page --save plan.json p.lua
  exits "${3:-10}" "$1"
}
diff_is() { same "its diff" "$(printf '%s\n' "$@")" "$(sed -n 's/^       *//p' "$TMPDIR/stdout")"; }
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
runs_as_planned() {
  run run --as-planned plan.json p.lua
  exits 0 "the run follows that plan"
}

# One path, several changes ------------------------------------------------------------------------------------------

echo a=1 >f
page "an edit that a later one reverts" 'replace("1", "2") step("work", function() machine.run { "true" } end)
  replace("2", "1")'
diff_is '- a=1' '+ a=2' '- a=2' '+ a=1'
runs_as_planned

page "a write, a ready step, an edit and a copy" 'step("write", function() machine.write_file("./f", "a=2\n") end)
  on:line("f", "b=1") replace("b=1", "b=2") on:copy("f", "g")'
diff_is '- a=1' '+ a=2' a=2 '+ b=1' a=2 '- b=1' '+ b=2' '+ a=2' '+ b=2'
shows 'A rollback stops at f, because "set b=2" changes it again and has no undo.'
runs_as_planned
run resume --rollback last
exits 2 "it does stop"

rm f
page "an edit of a new file" 'step("write", function() machine.write_file("f", "a=1\n") end) replace("1", "2")'
diff_is '+ a=1' '- a=1' '+ a=2'
runs_as_planned

page "an edit that only a command makes necessary" 'step("work", function() machine.run { "true" } end) replace("7", "8")'
same "its line" '  set 8' "$(sed -n '/^Unchanged, unless/{n;p}' "$TMPDIR/stdout")"
holds "--save warns" grep -q '^Some changes depend on the results of earlier ones' "$TMPDIR/stderr"

page "an edit after a sensitive write" 'on:file("f", "pin 2 hidden\n", { sensitive = true, mode = "0640" })
  replace("2", "3")'
shows 'mode 0644 -> 0640 (details hidden)'
same "lines with its text" 0 "$(grep -c 'pin ' "$TMPDIR/stdout")"

page "an edit after a private write" 'step("write", function() machine.write_file("f", "pin 2\n", { mode = "0600" }) end)
  replace("2", "3") on:copy("f", "g")'
same "lines with its text" 0 "$(grep -c 'pin ' "$TMPDIR/stdout")"

echo a=1 | tee f >g
page "a command that names the file" 'replace("1", "2") step("restore", function() machine.run { "cp", "g", "f" } end)
  replace("1", "3")'
diff_is '- a=1' '+ a=2' '- a=1' '+ a=3'
runs_as_planned

page "edits that restore the text of a ready step" 'on:line("f", "b=1") replace("b=1", "b=2") replace("b=2", "b=1")'
shows 'A rollback undoes 1 of them.'

page "a mode that only the run knows" 'step("write", function()
  machine.write_file("f", "a=3\n", { mode = machine.run({ "true" }, { repeatable = true }).stdout }) end)
  on:line("f", "b")'
shows '+ b'

rm f
page "a ready step on a new file" 'step("write", function() machine.write_file("f", "a\n") end) on:line("f", "b")'
diff_is '+ a' a '+ b'
runs_as_planned

mkdir d
page "a directory that an earlier step fills" 'on:file("d/a", "") on:absent("d")' 5
touch d/a d/.b
page "one that keeps a file" 'on:absent("d/a") on:absent("d")' 5
page "one that a command may fill" 'on:absent("d/a") on:absent("d/.b") step("work", function() machine.run { "true" } end)
  on:absent("d", { recursive = true })'
shows 'with everything in it; moves to the backup'
truncate -s 2M big
page "a large file, whose removal frees no space" 'on:absent("big")'
shows 'moves to the backup, where it still uses disk space'
page "one that earlier steps empty" 'on:absent("d/a") on:absent("d/.b") on:absent("d")'
runs_as_planned

page "new directories" 'on:directory("d") on:file("d/a", "") on:directory("logs")'
runs_as_planned
touch logs/1
run plan --page --rollback last
exits 10 "the plan of their rollback"
same "what it removes" 'logs, unless it still has files|d/a|d' "$(sed -n 's/^. - remove //p' "$TMPDIR/stdout" | paste -sd '|')"

# Where a change is --------------------------------------------------------------------------------------------------

printf '%s\r\n' '[client]' port=1 '[mysqld] # replica' {a..e}=1 port=1 >my.cnf
page "a section far above, with a comment" 'on:setting("my.cnf", "mysqld.port", 2)'
same "its name" '[mysqld]' "$(grep -o '\[.*' "$TMPDIR/stdout")"

printf '%s\n' 'allow a' 'deny all' log 'x 1' y 'z 1' >f
page "a moved line, and changes apart" 'on:file("f", "deny all\nlog\nallow a\nx 1\ny\nz 2\n")'
diff_is 'at line 1:' '- allow a' 'deny all' log 'at line 4:' '+ allow a' 'x 1' y '- z 1' '+ z 2'

echo a | tee f >g
page "a title for two files" 'ctx:step("x", { title = "update", run = function()
  machine.write_file("f", "b\n") machine.write_file("g", "c\n") end })'
diff_is f: '- a' '+ b' g: '- a' '+ c'

page "a short script, and input" 'step("upgrade", function() machine.run { "sh", "-c", "set -e\nrm -r data\n" } end)
  step("load", function() machine.run({ "cat" }, { stdin = "x" }) end)
  ctx:step("hide", { sensitive = true, run = function() machine.run { "sh", "-c", "a\nb" } end })'
diff_is '| set -e' '| rm -r data' '< x'

# Passwords that the script has never seen ---------------------------------------------------------------------------

(umask 077 && echo 'db:5432:*:u:hunter2' >.pgpass)
printf '%s\n' 'requirepass hunter2' 'proxy_pass app;' >f
page "passwords without a name and an equals sign" 'on:line(".pgpass", "# note", { name = "note" }) on:file("f", "")'
diff_is '.pgpass: no diff, because the file is private and its name suggests credentials' '- requirepass ***' \
  '- proxy_pass app;'

printf '%s\n' 'export PIN=hunter2' '  - 1234' 'dsn = app/hunter2@db' 'workers = 4' >f
printf '%s\n' 'export LANG=C' '  - web1' 'dsn = app@db' 'workers = 8' 'PIN={{ pin }}' >f.j2
PIN=new page "a template whose secrets move to other lines" \
  'on:template("f.j2", "f", { vars = { pin = require("ops").secret.env "PIN" }, mode = "0644" })'
diff_is '- export ***' '-   - ***' '- dsn = ***' '- workers = 4' '+ export LANG=C' '+   - web1' '+ dsn = app@db' \
  '+ workers = 8' '+ PIN=***'
finish
