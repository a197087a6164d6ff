#!/usr/bin/env bash
# The Lua examples of the guides. Those of tools/declarations/usage run: local and data for real, the others with stubs.
# The blocks of the libraries' pages, the reference and the internals pass `opshost check`. examples_slow_test.sh has the guides.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
docs=$OPSHOST_SOURCE/docs

lua_blocks() { awk '/^```/ { inside = $0 == "```lua"; next } inside' "$@"; }

for page in "$OPSHOST_SOURCE"/tools/declarations/usage/*.md; do lua_blocks "$page" >"$(basename "$page" .md)_guide.lua"; done
cat >ready_steps.lua <<LUA
return require("ops.procedure").define { summary = "Examples", uses = { ssh = "change", http = "observe" }, run = function(ctx)
  local on = require("ops.ensure").on(ctx, require("ssh").connect { host = "web1", as_user = "root" })
  $(grep '^on:' "$docs/reference/ops.ensure.md")
end }
LUA
mkdir -p files/nginx
echo "events {}" >files/nginx/nginx.conf
touch shop.conf.j2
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
prelude='local ctx, on, host, z, site, p, db, is_current; local t, ssh, http = require "ops.test", require "ssh", require "http"; '
prelude+='local ensure, service, mysql, ops = require "ops.ensure", require "ops.service", require "mysql", require "ops"'
for page in "$docs"/{libraries,reference,reference/libraries,internals}/*.md; do
  if [[ ! -e $page ]] || grep -q "^<!-- DO NOT EDIT" "$page"; then continue; fi
  awk -v base="blocks/$(basename "$page" .md)" -v prelude="$prelude" '
    /^```/ { file = ""; if ($0 == "```lua") { file = base "_" NR ".lua"; print prelude >file }; next }
    file && !/^#!/ { print >file }' "$page"
done
holds "every block passes the check" "$OPSHOST" check --scripts "$OPSHOST_SOURCE/examples" blocks

run run blocks/templates_*
exits 0 "templates.md"
prints $'server web1:80;\nserver web2:80;'

cat >silence.lua <<LUA
return require("ops.procedure").define { summary = "Example", uses = { ssh = "change" }, run = function(ctx)
  local host = require("ssh").connect { host = "db1" }
  local on = require("ops.ensure").on(ctx, host)
  $(sed -n '/^    ctx:during("silenced"/,/^    end)/p' "$docs/reference/help/blocks.md")
end }
LUA
# shellcheck disable=SC2016  # backquotes of Markdown
packages=$(grep -oP '\| `\Kon:package[^`]+' "$docs/reference/ready-steps.md")
cat >packages.lua <<LUA
return require("ops.procedure").define { summary = "Examples", uses = { ssh = "change" }, run = function(ctx)
  local on = require("ops.ensure").on(ctx, require("ssh").connect { host = "web1" })
  $packages
end }
LUA
cp "$OPSHOST_SOURCE/tests/project/manual/fragments.lua" fragments_test.lua
holds "the silence of help blocks, and the packages of ready-steps.md" "$OPSHOST" test --real fragments_test.lua

# The libraries' hooks need a whole site.
same "blocks that no test runs" "" "$(printf '%s\n' blocks/* | grep -vE '/(templates|writing-a-library|ark|hotdb|mysql|tianqing|triage|zookeeper)[._-]')"
finish
