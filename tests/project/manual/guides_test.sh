#!/usr/bin/env bash
# The Lua examples of the guides. Those of docs/bindings run: local and data for real, the others with stubs.
# The complete tests in testing.md run too. All other blocks are fragments, which only have to pass `opshost check`.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
docs=$OPSHOST_SOURCE/docs

lua_blocks() { awk '/^```/ { inside = $0 == "```lua"; next } inside' "$@"; }

for page in "$docs"/bindings/*.md; do lua_blocks "$page" >"$(basename "$page" .md)_guide.lua"; done
cat >ready_steps.lua <<LUA
return require("ops.procedure").define { summary = "Examples", api = 1, uses = { ssh = "change" }, run = function(ctx)
  local on = require("ops.ensure").on(ctx, require("ssh").connect { host = "web1", as_user = "root" })
  $(grep '^on:' "$docs/reference/ops.ensure.md")
end }
LUA
cp "$OPSHOST_SOURCE/tests/project/manual/bindings.lua" bindings_test.lua
same "the guides without stubs" "data local" "$(for file in *_guide.lua; do
  grep -q "^guide(\"${file%_guide.lua}\"" bindings_test.lua || echo "${file%_guide.lua}"
done | xargs)"
holds "the guides with stubs" "$OPSHOST" test bindings_test.lua

run run local_guide.lua
exits 0 "the guide of local"
prints $'1\nworkers = 8\n\nshop.conf\t12'
run run data_guide.lua
exits 0 "the guide of data"
prints $'80\tweb2\n{"ports":[80,443]}\nweb:\n  replicas: 4  # peak\n\n[mysqld]\nmax_connections = 500\n\ndb.host=db2'

# Each block becomes blocks/PAGE_LINE.lua, after the variables that fragments take for granted.
mkdir blocks
prelude='local ctx, on, host, z, site; local t, ssh, http = require "ops.test", require "ssh", require "http"; '
prelude+='local ensure, service = require "ops.ensure", require "ops.service"'
for page in "$docs"/*.md; do
  awk -v base="blocks/$(basename "$page" .md)" -v prelude="$prelude" '
    /^```/ { file = ""; if ($0 == "```lua") { file = base "_" NR ".lua"; print prelude >file }; next }
    file { print >file }' "$page"
done
holds "every block passes the check" "$OPSHOST" check blocks

cp "$OPSHOST_SOURCE/examples/procedures/raise_limit.lua" .
grep -lF '"raise_limit.lua"' blocks/testing_* | xargs cat >testing_test.lua
holds "the tests of testing.md" "$OPSHOST" test testing_test.lua
finish
