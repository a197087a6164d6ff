#!/usr/bin/env bash
# The first four examples of docs/guides/customising.md have at most 15 lines and the effect that the page describes. Settings
# that cannot work are refused.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cp -r "$OPSHOST_SOURCE"/examples/libraries/{ark,hotdb} "$OPSHOST_SOURCE/tests/cli/site/first_edits.lua" .
awk '/^```$/ { file = "" } file { print >file } /^```lua/ { file = "example" ++count }' "$OPSHOST_SOURCE/docs/guides/customising.md"

# with_hooks DIRECTORY: writes a site.lua with the edit from stdin, and with the hooks of the recorded site.
with_hooks() {
  mkdir -p "$1"
  cp ark/scripts/site.lua "$1/recorded.lua"
  sed '1s/^return {/& hooks = require("recorded").hooks,/' >"$1/site.lua"
}
settings() { echo "return { settings = { ark = { $2 } } }" | with_hooks "$1"; }

count=0
for edit in check order type keep; do
  count=$((count + 1))
  holds "the example $edit is short" test "$(wc -l <"example$count")" -le 15
  with_hooks "$edit" <"example$count"
  run check "$edit"
  exits 0 "check $edit"
done
grep -v 'probe = false' example1 | with_hooks check_and_probe
settings early_databases 'start_order = { "Docker", "base", "databases", "middleware", "DRDS", "brokers" }'
settings manager_first 'stop_order = { "middleware", "databases", "brokers", "DRDS", "base", "Docker" }'

# The recorded site has no component of its own, so its CSB brokers become one.
for name in recover stop; do
  sed 's/csb-broker/order-gateway/g; s/ark\.recovery\.csb/ark.recovery.container/g' "ark/$name.rec" >"ark/gateway_$name.rec"
done
# The DRDS-Manager of the recorded site is not on the stopped host, so that host's TXC server becomes a second one.
sed '1a classes = { ["task_1207_g0_txc-server_txc_1"] = { component = "drds-manager" } },' example2 | with_hooks order
cp -r order edited
sed -i 's/stop_order = \({.*}\)/stop_order = not os.getenv "DEFAULT_ORDER" and \1 or nil/' edited/site.lua
# The recording has the checksums of the packages' files, but not their listing by tar.
{
  echo 'return [['
  grep -oE '[0-9a-f]{64}  hotdb-server/[A-Za-z0-9_./-]+' hotdb/pair.rec | sed 's|.*  |-rw-r--r-- 0/0 9 2020-03-20 00:00 |'
  echo ']]'
} >package_listing.lua

long test first_edits.lua
cat "$TMPDIR/stdout"
exits 0 "their effects"

cat >classes.lua <<'LUA'
local class, kinds = require "ark.lib.container_class", require "ark.lib.recovery.kinds"
for _, name in ipairs { "order-gateway-2", "my-order-gateway-2", "order-gateway-swarm" } do
  local found = class.of { name = name, image = "shop:1", command = "serve", labels = {} }
  print(found.class, found.component)
end
local function place(component) return select(2, kinds.of { class = "middleware", component = component }) end
print(place "registrator" < place "order-gateway", place "order-gateway" < place "txc-server")
LUA
run run --scripts type classes.lua
prints $'middleware\torder-gateway\nunknown\tnil\nbase\tnil\ntrue\ttrue'

# refused SETTINGS MESSAGE
refused() {
  settings wrong "$1"
  run check wrong
  exits 1 "$1"
  same "$1" "$2" "$(cat "$TMPDIR/stdout" "$TMPDIR/stderr" | sed -n 's/.*the setting //p')"
}
refused 'stop_order = { "middleware", "databases", "brokers", "name servers", "DRDS", "base", "Docker" }' \
  '"stop_order" has "middleware" before "DRDS", but only the DRDS-Manager can remove and add a DRDS node. Move "middleware" after "DRDS", or add the part "DRDS-Manager" there'
refused 'stop_order = { "DRDS", "name servers", "brokers", "middleware", "databases", "base", "Docker" }' \
  '"stop_order" has "name servers" before "brokers", but only a name server shows whether a broker serves. Move "name servers" after "brokers"'
refused 'stop_order = { "DRDS", "brokers", "middleware", "base", "databases", "Docker" }' \
  '"stop_order" has "base" before "databases", but the base provides the network of the containers. Move "base" after "databases"'
refused 'stop_order = { "DRDS", "brokers", "middleware", "DRDS", "database", "base", "Docker" }' \
  '"stop_order" has "DRDS" twice; remove one
"stop_order" has the unknown part "database"; the parts are DRDS, brokers, middleware, databases, base, Docker, DRDS-Manager, name servers
"stop_order" lacks "databases"; add it'
refused 'start_order = { "base", "Docker", "DRDS", "middleware", "brokers", "databases" }' \
  '"start_order" has "DRDS" before "middleware", but only the DRDS-Manager can remove and add a DRDS node. Move "DRDS" after "middleware"
"start_order" has "base" before "Docker", but containers need Docker. Move "base" after "Docker"'
refused 'container_types = { ["ark-metadb"] = { stop = "halt" }, shop = { probe = true }, web = { start = "up", stop = " " } }' \
  '"container_types.ark-metadb.stop" is not allowed, because ark-metadb has a recovery of its own; set only its probe
"container_types.shop.probe" is true; give a command, or false for no probe
"container_types.web.start" needs a probe that shows whether the server runs; add the field probe
"container_types.web.stop" is empty; give a value, or remove it'
refused 'recovery = { recoveries = { { procedure = "zookeeper", components = { "zk" } } } }, container_types = { shop = { recover_before = "txc" } }' \
  '"container_types.shop.recover_before" has "txc"; use one of zk'
finish
