#!/usr/bin/env bash
# The examples of docs/guides/customising.md on the lab's site: a new container type, and the vendor's stop order on the host of
# the DRDS-Manager.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

mkdir own
awk '/^```$/ { file = "" } file { print >file } /^```lua/ { file = "example" ++count ".lua" }' "$OPSHOST_SOURCE/docs/guides/customising.md"
cat >own/site.lua <<END
local site = dofile("$SITE_SCRIPTS/site.lua")
site.settings = dofile("$PWD/example3.lua").settings
site.settings.ark.stop_order = dofile("$PWD/example2.lua").settings.ark.stop_order
site.settings.ark.start_order = { "Docker", "base", "databases", "middleware", "DRDS", "brokers" }
site.settings.ark.commands = { container_start = { "docker", "start", "CONTAINER" },
  container_stop = { "docker", "stop", "-t", "GRACE", "CONTAINER" } }
return site
END
export OPSHOST_SCRIPTS=$PWD/own:$OPSHOST_SCRIPTS

# A container without labels, whose server does not start with it. Its stop command fails while /refuse exists.
image=$(engine ark3 inspect --format '{{.Config.Image}}' "$(container txc-server_txc_3)")
engine ark3 run -d --name order-gateway-1 --restart always --network none --entrypoint sh "$image" \
  -c 'rm -f /serving; trap exit TERM; sleep infinity & wait' >/dev/null
gateway() { engine ark3 exec order-gateway-1 sh -c "$1"; }
gateway 'mkdir -p /opt/orders/bin && cd /opt/orders/bin &&
  echo "test -e /serving" >status && echo "touch /serving" >start && echo "test ! -e /refuse && rm -f /serving" >stop &&
  sed -i "1i #!/bin/sh" * && chmod +x * && touch /refuse'

recover run --target order-gateway-1
exits 0 "the recovery of a new type, whose stop command fails"
holds "its server runs" gateway "test -e /serving"
long show last --json
holds "it has used the site's command" grep -qE 'docker[\", ]+start[\", ]+order-gateway-1' "$TMPDIR/stdout"

usual_answers
watch ark3 events.txt
procedure run stop ark3 --writable-side outage
exits 2 "a stop ends at the stop command that fails"
holds "the server still runs" gateway "test -e /serving && rm /refuse"
sed -i /stop_order/d own/site.lua
long resume last --edited --answers answers.json
exits 0 "its resume, after the order was removed from site.lua"
same "the order" "zk databases broker namesrv drds-server drds-manager ovs" \
  "$(ends events.txt | sed -E 's/.*(metadb|hitsdb).*/databases/' |
    grep -oE 'zk|databases|deploy-broker|namesrv|drds-server|drds-manager|^ovs' | sed 's/deploy-//' | uniq | xargs)"
same "containers that ended twice" "" "$(ends events.txt | sort | uniq -d)"
unwatch

watch_next ark3 start.txt
procedure run start ark3
exits 0 "the start"
same "its order" "databases drds-server broker" "$(begins start.txt | sed -E 's/.*(metadb|hitsdb).*/databases/' |
  grep -oE 'databases|deploy-broker|drds-server' | sed 's/deploy-//' | uniq | xargs)"
holds "the server of the new type runs" gateway "test -e /serving"
unwatch
engine ark3 rm -f order-gateway-1 >/dev/null
finish
