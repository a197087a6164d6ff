#!/usr/bin/env bash
# A saved plan holds its run in every checkout that the run moves to.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
umask 022
top=$PWD
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

mkdir -p repository/{.git,ops} site
echo artifact >repository/app.tar
echo 'return {}' >repository/ops/site.lua
touch repository/ops/opshost.toml
cat >repository/ops/p.lua <<END
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { archive = procedure.param.path {}, root = procedure.param.string {} },
  run = function(ctx, p)
    ctx:step("send " .. p.archive, { run = function() machine.run { "cp", p.archive, "$top/site" } end })
    ctx:step("root", { run = function() machine.write_file("$top/site/root", p.root) end })
    ctx:step("check", { run = function() machine.stat("$top/site/up") end })
    ctx:group(p.archive, function()
      ctx:step("unpack", { run = function() machine.run { "cp", p.archive, "unpacked" } end })
    end)
    require("ops.ensure").on(ctx, machine):file("report", "done\n")
    ctx:step("extra", { done = function() return not machine.exists("$top/site/extra") end,
      run = function() machine.run { "true", machine.read_file("$top/site/up") } end })
  end }
END
# The word "key" in its name lets the plan store the arguments after that path only as checksums.
planned=$top/keycloak
afresh() {
  cd "$top"
  rm -rf "$planned" job mine third site/* state
  for checkout in "$planned" job mine third; do cp -r repository "$checkout"; done
  touch site/up
  cd "$planned/ops"
  run plan --save "$top/plan.json" p.lua --archive "$planned/app.tar" --root "$planned/htdocs"
  exits 10 "the plan"
  rm "$top/site/up"
}

afresh
cd "$top/job/ops"
rm -r "$planned"
run run --as-planned "$top/plan.json"
exits 2 "the run fails in a second checkout"
same "a parameter that is no path" "$planned/htdocs" "$(cat "$top/site/root")"
run resume last --as-planned "$top/plan.json"
exits 2 "a resume with the same file fails as the run did"
cd "$top/mine"
rm -r "$top/job"
run resume last
exits 2 "and so does one in a third checkout"
cd "$top/third"
rm -r "$top/mine"
echo other >"$top/site/up"
touch "$top/site/extra"
run resume last --as-planned "$top/plan.json"
exits 5 "the plan still holds the run in a fourth one"
said "now \`true 'other\\n'\`; it was not sent"
same "the planned changes before that" "artifact done" "$(cat ops/unpacked ops/report | xargs)"
holds "no difference is reported" test -z "$(grep 'it was made' "$TMPDIR/stderr")"

afresh
run run --as-planned "$top/plan.json" p.lua --archive "$planned/app.tar" --root "$planned/htdocs"
exits 2 "a run with its whole command line fails"
cd "$top/mine"
rm -r "$planned"
touch "$top/site/up"
run resume last
exits 0 "and ends in another checkout"
same "its files" "artifact done" "$(cat ops/unpacked ops/report | xargs)"
finish
