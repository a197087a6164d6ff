#!/usr/bin/env bash
# A plan fails, and is not saved, for an error that no earlier change can cure. Other errors leave it incomplete.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

VERDICT='The plan has failed: no earlier change can cure this error, so the run would fail there too.'
ON='local on = require("ops.ensure").on(ctx, machine) '
COMMAND='ctx:step("stop", { run = function() machine.run { "true" } end }) '
# It cannot write a file of this machine. A plan does not connect for it.
REMOTE='local host = require("ssh").connect { host = "127.0.0.1", port = 1 }
ctx:step("drain", { run = function() host:run { "true" } end }) '
echo 'port = {{ prot }}' >app.j2
echo '{% if %}' >broken.j2
echo 'key' >key.pub
mkdir folder

plan() {
  procedure "$ON$1"
  sed -i 's/uses = {/uses = { http = "change", ssh = "change",/' p.lua
  rm -f plan.json
  run plan --unchecked --page --save plan.json p.lua
}
# fails WHAT BODY MESSAGE [EXIT_CODE]
fails() {
  plan "$2"
  exits "${4:-1}" "$1"
  holds "$1: is not saved" test ! -e plan.json
  holds "$1: the error" grep -qF -- "$3" "$TMPDIR/stderr"
  same "$1: the last line" "$VERDICT The plan is not saved in plan.json." "$(tail -n 1 "$TMPDIR/stderr")"
}
passes() {
  plan "$2"
  exits 10 "$1"
  holds "$1: is saved" test -e plan.json
}

TEMPLATE='on:template("app.j2", "app.conf")'
fails "an undefined variable" "$COMMAND$TEMPLATE" prot
holds "the page has the changes before it" grep -q '> stop' "$TMPDIR/stdout"
fails "as the first step, with the exit code of a run" "$TEMPLATE" prot 2
fails "after a command on another file of its folder" "${COMMAND/\"true\"/\"rm\", \"$PWD/key.pub\"}$TEMPLATE" prot
fails "with variables" "$COMMAND"'on:template("app.j2", "app.conf", { vars = { port = 1 } })' prot
fails "a syntax error" "$COMMAND"'on:template("broken.j2", "app.conf")' broken.j2:1
fails "in a step of the script" "$COMMAND"'ctx:step("write", { run = function()
  machine.write_file("a", require("ops.template").render(machine.read_file("app.j2"))) end })' prot
READ='local key = machine.read_file("key.pub") '
fails "in nested groups" "$COMMAND$READ"'ctx:rolling({ "a", "b" }, {}, function()
  ctx:group("g", function() '"$TEMPLATE"' end) end)' prot
fails "within max_fail" "$COMMAND"'ctx:rolling({ "a" }, { max_fail = 1 }, function() '"$TEMPLATE"' end)' prot
fails "an invalid line of a host" "$COMMAND$READ"'ctx:rolling({ "a" }, {}, function() on:line("keys", key) end)' \
  "the line contains a line break"
fails "a wrong argument of a host" "$COMMAND$READ"'ctx:each({ "a" }, {}, function()
  ctx:step("s", { run = function() machine.run({ "true" }, { timeuot = 1 }) end }) end)' timeuot
fails "a clean-up that is not repeatable" 'ctx:cleanup("c", function() machine.run { "true" } end) '"$COMMAND" \
  "is not repeatable"
fails "a clean-up with an error of Lua" 'ctx:cleanup("c", function() return machine.run(({}).a.b) end) '"$COMMAND" \
  "attempt to index"
for step in 'copy("none", "b")' 'template("none", "b")' 'tree("none", "b")' 'archive("none", "b")'; do
  fails "the source of $step" "${REMOTE}on:$step" none
done
fails "a directory as the source" "$REMOTE"'on:copy("folder", "b")' "is a directory"
fails "a source after another ready step" 'on:file("a", "1") on:copy("none", "b")' none
fails "a file that the script reads" "$REMOTE"'on:file("b", machine.read_file("none"))' none
fails "a file to upload" "$REMOTE"'ctx:step("s", { run = function() host:put("none", "/b") end })' '"none": it is missing'
fails "a file that a change sends" 'ctx:step("s", { run = function()
  require("http").post("http://web1.invalid/", { body_file = "none" }) end })' "none is missing on this machine"
run plan --json p.lua
exits 1 "as JSON"
holds "which has the error" grep -qF '"certain_errors":["p.lua:5: http.post: none is missing' "$TMPDIR/stdout"

passes "a source that a command may build" "$COMMAND"'on:copy("none", "b")'
passes "a source that a step writes" 'on:file("made", "1") on:copy("made", "b")'
passes "a source that a person provides" "$REMOTE"'ctx:manual("build", { text = "Build it" })
  on:copy("none", "b")'
passes "a file that the script does not need" "$REMOTE"'pcall(machine.read_file, "none")'
passes "an upload that it does not need" "$REMOTE"'ctx:step("s", { run = function() pcall(host.put, host, "none", "/b") end })'
passes "an upload that a command may build" "$REMOTE$COMMAND"'ctx:step("s", { run = function() host:put("none", "/b") end })'
passes "a template that a command names" \
  'ctx:step("fix", { run = function() machine.run { "sed", "-i", "s/prot/1/", "app.j2" } end })'"$TEMPLATE"
passes "one whose folder it names" "${COMMAND/\"true\"/\"cp\", \"-r\", \"/new\", \".\"}$TEMPLATE"
passes "a template after git" 'ctx:step("pull", { run = function() machine.run { "git", "pull" } end })'"$TEMPLATE"
STALE='local port = machine.read({ "echo" }).stdout:match("%d+") '
passes "a variable that is read after a change" "$COMMAND$STALE"'on:template("app.j2", "a", { vars = { prot = port } })'
passes "an argument that is read after a change" \
  "$COMMAND$STALE"'ctx:each({ "a" }, {}, function() on:file("a", port) end)'
passes "a file to edit that a command may create" "$COMMAND"'on:line("none", "a")'
passes "a step that is done now" "$COMMAND"'ctx:step("s", {
  done = function() return machine.exists("key.pub") ~= nil end,
  run = function() require("ops.template").render("{{ a }}") end })'
passes "an error that the script handles" "$COMMAND"'require "ops.template"
  ctx:try("t", function() '"$TEMPLATE"' end, { "template.*" })'

procedure 'ctx:step("a", { run = function() machine.run { "true" } end,
  undo = function() machine.write_file("a", require("ops.template").render("{{ old }}")) end })
'"${COMMAND/end \}/end, undo = function() machine.run { \"true\" \} end \}}"
run run p.lua
exits 0 "a run with a wrong undo"
run plan --rollback last
exits 1 "the plan of its rollback"
same "its last line" "${VERDICT/the run/the rollback}" "$(tail -n 1 "$TMPDIR/stderr")"
finish
