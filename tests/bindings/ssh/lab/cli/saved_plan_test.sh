#!/usr/bin/env bash
# Saved plans over ssh: a run is held to the machines and the files that were signed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# site FILE PORT: an inventory with web1. Sites behind different gateways often have the same names and addresses.
site() {
  printf '%s\n' '[all:vars]' "known_hosts=$LAB_SSH_KNOWN_HOSTS" "user=$LAB_SSH_KEY_USER" "key=$LAB_SSH_KEY" \
    '[web]' "web1 address=127.9.0.1 port=$2" >"$1"
}
site north.ini "$LAB_SSH_PORT"
site south.ini "$((LAB_SSH_PORT + 1))"
there="$LAB_SSH_KEY_USER@127.9.0.1"

procedure 'local host = require("ssh").connect(ops.inventory.hosts()[1])
ctx:step("copy", { run = function() host:put("release.tar", "release-of-saved-plan") end })
ctx:step("unpack", { run = function() host:delete("release-of-saved-plan") end })' 'uses = { ["local"] = "change", ssh = "destroy" },'
printf 'one\0' >release.tar

run plan --inventory north.ini --save plan.json p.lua
exits 10 "a plan"
run run --inventory north.ini --as-planned plan.json p.lua
exits 0 "what was signed runs"
rm -r state  # or the next runs would be refused, because the plan has run

run run --inventory south.ini --as-planned plan.json p.lua
exits 5 "another machine with this name and this address"
first_line "opshost: p.lua:5: Host:put: the target differs from change 1 of the plan plan.json: planned host 127.9.0.1 (web1) by $there:$LAB_SSH_PORT, now host 127.9.0.1 (web1) by $there:$((LAB_SSH_PORT + 1)); it was not sent [gate.not_planned]"

echo two >release.tar
run run --inventory north.ini --as-planned plan.json p.lua
exits 5 "a file with another content"
first_line 'opshost: p.lua:5: <*>(web1) as change 1<*>release.tar has changed<*> [gate.not_planned]'

procedure 'local host = require("ssh").connect(ops.inventory.hosts()[1])
ctx:step("pack", { run = function() machine.run({ "sh", "-c", "date +%N >release.tar" }) end })
ctx:step("copy", { run = function() host:put("release.tar", "release-of-saved-plan") end })
ctx:step("unpack", { run = function() host:delete("release-of-saved-plan") end })' 'uses = { ["local"] = "change", ssh = "destroy" },'
run plan --inventory north.ini --save plan.json p.lua
exits 10 "a file that the run makes first"
says <<'END'
<*>`opshost run --as-planned plan.json`<*>
These values are unknown until run time, so they match any value:
  in the step "copy": content of release.tar
END
run run --inventory north.ini --as-planned plan.json p.lua
exits 0 "every content of it fits"

procedure 'local host = require("ssh").connect(ops.inventory.hosts()[1])
ctx:step("copy", { run = function() host:put("release.tar", p.to) end })' \
  'uses = { ssh = "change" }, params = { to = require("ops.procedure").param.path {} },'
sed -i 's/function(ctx)/function(ctx, p)/' p.lua
mkdir first
cp p.lua north.ini release.tar first
top=$PWD
cd first
run plan --inventory north.ini --save "$top/plan.json" p.lua --to "$PWD/release"
exits 10 "a destination that begins like the checkout"
mv "$top/first" "$top/second"
cd "$top/second"
run run --as-planned "$top/plan.json"
exits 5 "another checkout does not move the destination"
holds "the plan keeps it" grep -qF "$top/first/release" "$TMPDIR/stderr"

directory=$(mktemp -d /dev/shm/opshost-saved-plan.XXXXXX)
trap 'rm -rf "$directory"' EXIT
mkdir site
echo 'limit 2' >site/conf
echo 'limit 1' >"$directory/conf"
chmod 644 site/conf "$directory/conf"
chown -R "$LAB_SSH_KEY_USER" "$directory"
procedure "local host = require('ssh').connect(ops.inventory.hosts()[1])
ctx:step('copy', { run = function() host:put('site', '$directory', { recursive = true }) end })" 'uses = { ssh = "change" },'
run plan --inventory north.ini --save plan.json p.lua
echo 'limit 0' >"$directory/conf"
run run --as-planned plan.json
exits 5 "an upload with another diff"
echo 'limit 1' >"$directory/conf"
run run --as-planned plan.json
exits 0 "and with the planned one"
finish
