#!/usr/bin/env bash
# The Lua examples of the guides. Those of tools/declarations/usage run: local and data for real, the others with stubs.
# The blocks of the other pages pass `opshost check`, and run here or in the test that the last check names.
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
for page in "$docs"/{start,guides,libraries,reference,reference/libraries,internals}/*.md; do
  if [[ ! -e $page ]] || grep -q "^<!-- DO NOT EDIT" "$page"; then continue; fi
  awk -v base="blocks/$(basename "$page" .md)" -v prelude="$prelude" '
    /^```/ { file = ""; if ($0 == "```lua") { file = base "_" NR ".lua"; print prelude >file }; next }
    file && !/^#!/ { print >file }' "$page"
done
holds "every block passes the check" "$OPSHOST" check --scripts "$OPSHOST_SOURCE/examples" blocks

cp "$OPSHOST_SOURCE/examples/procedures/raise_limit.lua" .
grep -lF '"raise_limit.lua"' blocks/testing_* | xargs cat >testing_test.lua
holds "the tests of testing.md" "$OPSHOST" test testing_test.lua

for word in systemctl uptime queue stdin_lines psql; do cp "$(grep -l "$word" blocks/scripts_*)" "$word.lua"; done
printf '[web]\nweb1\nweb2\n' >scripts.ini
cp "$OPSHOST_SOURCE/tests/project/manual/scripts.lua" scripts_test.lua
holds "scripts.md" "$OPSHOST" test scripts_test.lua

run run blocks/templates_*
exits 0 "templates.md"
prints $'server web1:80;\nserver web2:80;'

mkdir templates
echo 'dba ALL=(mysql) ALL' >files/dba
echo 'release 2' >files/shop
echo 'port {{ 8000 + 80 }}' >templates/shop.conf.j2
mapfile -t fragments < <(printf '%s\n' blocks/writing-procedures_* | sort -V)
tail -n +2 "${fragments[0]}" >patch.lua
# These three pass a point of no return, so they are a procedure of their own.
cat >purge.lua <<LUA
$prelude
return require("ops.procedure").define { summary = "Examples", uses = { ssh = "change", mysql = "change" },
  run = function(ctx)
    host = ssh.connect { host = "db1" }
    on = ensure.on(ctx, host)
    $(tail -qn +2 "${fragments[@]:4:3}")
  end }
LUA
fragments=("${fragments[@]:1:3}" "${fragments[@]:7}" blocks/ready-steps_*)
tail -n +2 blocks/from-ansible_* >workers.lua
printf '[web]\nweb1\n' >web.ini
cat >writing.lua <<LUA
$prelude
return require("ops.procedure").define { summary = "Examples", uses = { ssh = "change", http = "observe", zk = "change" },
  run = function(ctx)
    z = require("zk").connect { hosts = "zk1:2181" }
    $(tail -qn +2 "${fragments[@]}")
    $(sed -n '/^    ctx:during("silenced"/,/^    end)/p' "$docs/reference/help/blocks.md")
  end }
LUA
cat >stubbed.lua <<'LUA'
local mysql = require "mysql"
print(require("ssh").connect { host = "web1" }:read({ "webctl", "status" }, { accept = "any" }).exit_code,
  require("http").get("http://web1:8080/health").status, #mysql.connect { host = "db1" }:query("SELECT id FROM orders"),
  mysql.connect { host = "db2" }:replica_status().applier)
require("k8s").connect { context = "prod" }:node("n1"):drain()
LUA
echo "local t = require 'ops.test' return function(site) $(tail -n +2 "$(grep -l webctl blocks/testing_*)") end" >stubs.lua
cp "$OPSHOST_SOURCE/tests/project/manual/fragments.lua" fragments_test.lua
holds "writing-procedures.md, ready-steps.md, from-ansible.md, and the stubs of testing.md" "$OPSHOST" test fragments_test.lua

cat >deployment.lua <<LUA
$prelude
return require("ops.procedure").define { summary = "Examples",
  uses = { ssh = "change", http = "observe", docker = "destroy", k8s = "destroy", ["local"] = "observe" }, run = function(ctx)
    local host = ssh.connect { host = "web1" }
    on, p = ensure.on(ctx, host), require "params"
    $(tail -qn +2 blocks/deployment-steps_*)
  end }
LUA
cp "$OPSHOST_SOURCE/tests/project/manual/deployment.lua" deployment_test.lua
holds "deployment-steps.md" "$OPSHOST" test --real deployment_test.lua

# The repository has the recording of a run of this procedure, but not of its plan.
cp -r "$OPSHOST_SOURCE/examples/libraries/ark" .
mv ark/stop.rec ark/north.rec
sed 's/site:plan/site:run/; s/target = "ark1"/&, writable_side = "outage"/' "$(grep -l north.rec blocks/testing_*)" >ark/replay_test.lua
holds "the replay of testing.md" "$OPSHOST" test ark/replay_test.lua

for file in library.lua lib/key.lua; do
  same "writing-a-library.md has the example's $file" 1 "$(for block in blocks/writing-a-library_*; do
    tail -n +2 "$block" | cmp -s - "$OPSHOST_SOURCE/examples/etcd/$file" && echo "$block"
  done | wc -l)"
done

# products/triage/site_test.lua runs the site.lua of triage.md.
# lab/machines/etcd_library_long_test.sh runs the site.lua of writing-a-library.md.
# tutorial_test.sh and incident_test.sh run their pages, and cli/site/guide_long_test.sh customising.md. The libraries' hooks need a whole site.
same "blocks that no test runs" "" "$(grep -LE 'raise_limit|webctl|north\.rec' blocks/* |
  grep -vE '/(templates|scripts|deployment-steps|ready-steps|from-ansible|writing-procedures|writing-a-library|tutorial|incident|customising|ark|hotdb|mysql|tianqing|triage|zookeeper)[._-]')"
finish
