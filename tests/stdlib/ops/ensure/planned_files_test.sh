#!/usr/bin/env bash
# ensure.planned_files has what the earlier ready steps of a plan would leave below one directory.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state TOKEN=winter-2031

mkdir -p app/conf app2
ln -s app current
echo TAG=1 >app/.env
touch app/old app/same
cat >p.lua <<'END'
local ensure, machine, ops = require "ops.ensure", require "local", require "ops"
return require("ops.procedure").define { summary = "Files", uses = { ["local"] = "change" }, run = function(ctx)
  local on = ensure.on(ctx, machine)
  on:setting("app/.env", "TAG", "2")
  on:file("app/conf/token", ops.secret.env "TOKEN")
  on:file("app/same", "")
  on:file("app2/other", "")
  on:absent("app/old")
  local files = ensure.planned_files(machine, "current")
  print(("files [%s] %s %s %s"):format(table.concat(require("ops.table").keys(files), " "), files[".env"] == "TAG=2\n",
    type(files["conf/token"]) == "string", files.old))
end }
END
printed() { grep -ho 'files \[.*' "$TMPDIR/stdout" "$TMPDIR/stderr"; }
run plan p.lua
same "in a plan" "files [.env conf/token old] true false false" "$(printed)"
run run p.lua
same "in a run" "files [] false false nil" "$(printed)"
finish
