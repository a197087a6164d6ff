#!/usr/bin/env bash
# A run continues in any checkout with its files, and `last` passes over runs that could only read.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
top=$PWD
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
has() { same "the content of $1" "$2" "$(xargs <"$top/$1")"; }

mkdir -p repository/{.git,ops,conf} server
echo 'port {{ 80 }}' >repository/conf/app.j2
echo artifact >repository/app.tar
echo web1 >repository/ops/hosts.ini
echo 'inventory = "hosts.ini"' >repository/ops/opshost.toml
echo 'return { steps = { ["deploy.lua"] = { check = { before = function(ctx) ctx:log("our hook") end } } } }' \
  >repository/ops/site.lua
cat >repository/ops/deploy.lua <<LUA
local machine, procedure = require "local", require "ops.procedure"
local function note(line) machine.run { "sh", "-c", 'echo "\$0" >>$top/server/trace', line } end
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { archive = procedure.param.path { default = "../app.tar" }, notes = procedure.param.boolean { default = false } },
  run = function(ctx, p)
    local on = require("ops.ensure").on(ctx, machine)
    on:template("../conf/app.j2", "$top/server/app.conf")
    ctx:step("send " .. p.archive, { run = function() note("sent") end, undo = function() note("withdrawn") end })
    if p.notes then
      on:file("ready.txt", "new\n")
      ctx:step("own", { run = function() machine.write_file("own.txt", "new\n") end, undo = function() end })
    end
    ctx:step("check", { run = function() machine.stat("$top/server/repaired") end })
    on:copy(p.archive, "$top/server/app.tar")
    ctx:step("relative", { run = function() note(machine.read_file("hosts.ini")) end })
  end }
LUA

# fails ARGUMENT...: a run fails in the checkout `job`; `mine` is another one, and the working directory.
fails() {
  cd "$top"
  rm -rf job mine third server/* "$OPSHOST_STATE"
  cp -r repository job
  cp -r repository mine
  cd job/ops
  run run deploy.lua "$@"
  exits 2 "the run fails"
  cd "$top/mine"
}

fails
rm -r ../job
cd "$top/server"
run resume last --rollback
exits 5 "outside of a checkout"
said "Resume in a checkout that has them"
cd "$top/mine"
echo '-- another commit' >>ops/site.lua
run resume last --rollback --yes
exits 3 "a checkout with another file"
said "  $top/mine/ops/site.lua"
rm ops/site.lua
run resume last --rollback
exits 5 "a checkout that lacks a file"
said "  $top/mine/ops/site.lua"
cp ../repository/ops/site.lua ops
echo 'port 81' >conf/app.j2
run resume last
exits 3 "a checkout with another template"
said "  $top/mine/conf/app.j2"
has server/trace sent
cp ../repository/conf/app.j2 conf
run resume last
exits 2 "it fails again in the second checkout"
said "the run has worked in $top/job, and continues in the checkout $top/mine"
mv "$top/mine" "$top/third"
cd "$top/third/conf"
touch "$top/server/repaired"
run resume last
exits 0 "it ends in a third one"
has server/trace "sent web1"
has server/app.tar artifact
run resume last --rollback
exits 7 "and is rolled back there"
same "the server" "repaired trace" "$(cd "$top/server" && echo *)"
has server/trace "sent web1 withdrawn"

fails
run resume last
exits 2 "its own directory is intact"
said "the run continues with its files in $top/job; to use this checkout instead, add --checkout $top/mine"
echo 'error "the next commit"' >../job/ops/deploy.lua
run resume last --rollback
exits 0 "the workspace has another commit"
has server/trace "sent withdrawn"

fails --notes
rm -r ../job
echo mine | tee ops/own.txt >ops/ready.txt
run resume last --rollback --yes
exits 3 "the run has changed files in the lost directory"
said "  $top/job/ops/ready.txt (file ready.txt)"
said "  $top/job/ops/own.txt (own)"
run resume last --rollback --checkout ../server
exits 5 "--checkout with a wrong directory"
said "has none of the files of the run"
run resume last --rollback --checkout .
exits 7 "--checkout accepts that"
said "It has left out the steps without an \`undo\`"
has mine/ops/ready.txt mine
has server/trace "sent withdrawn"

fails
cd ../job/ops
cat >status.lua <<'END'
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "observe" },
  run = function(ctx) ctx:step("read", { run = function() require("local").stat("up") end }) end }
END
run run status.lua
exits 2 "a status fails"
run resume last --rollback
exits 0 "last is the run before it"
has server/trace "sent withdrawn"
touch up
run resume last
exits 0 "the status is resumed if the run before it needs no resume"
rm up
run run deploy.lua
exits 2 "another run fails"
id=$(find "$OPSHOST_STATE/runs" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | tail -n 1)
run run status.lua
run pause last
said "cannot pause the run $id"
run abandon last --reason test
prints "The run $id is abandoned."
finish
