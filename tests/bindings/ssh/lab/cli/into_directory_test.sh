#!/usr/bin/env bash
# `put` and `get` of a file into a directory: in a script, a saved plan and a resume. Hosts named USER@HOST:PORT.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

printf '%s\n' '[all:vars]' "known_hosts=$LAB_SSH_KNOWN_HOSTS" "key=$LAB_SSH_KEY" '[web]' \
  'web1 address=127.9.0.1 user=nobody port=1' >site.ini
export OPSHOST_INVENTORY=site.ini
name=$LAB_SSH_KEY_USER@web1:$LAB_SSH_PORT
connect="local host = require('ssh').connect { host = '$name' }"
folder=$("$OPSHOST" hosts run "$name" --yes --json -- mktemp -d | grep -o '/tmp/tmp\.[A-Za-z0-9]*' | head -1)
echo 'port = 1' >shop.conf
mkdir back group

cat >copy.lua <<LUA
$connect
host:put("shop.conf", "$folder")
host:get("$folder/shop.conf", "back")
print(require("ssh").hosts("$name"):get("$folder/shop.conf", "group/")[1].value.path)
LUA
run run copy.lua
exits 0 "a script"
prints group/shop.conf
holds "the file has come back" cmp shop.conf back/shop.conf

echo 'port = 2' >shop.conf
run plan --save plan.json copy.lua
holds "the plan has the path of the file" grep -qF "\"$folder/shop.conf\"" "$TMPDIR/stdout"
holds "and its diff" grep -qF -- '+port = 2' "$TMPDIR/stdout"
holds "a plan replaces no local file" grep -q 'port = 1' back/shop.conf
run run --as-planned plan.json copy.lua
exits 0 "the saved plan"
holds "the run has replaced it" cmp shop.conf back/shop.conf

procedure "$connect
ctx:step('copy', { run = function()
  host:put('shop.conf', '$folder')
  host:run { 'rm', '-r', '$folder' }
  machine.run({ 'test', '-e', 'go' }, { repeatable = true })
end })" 'uses = { ["local"] = "change", ssh = "change" },'
run run p.lua
exits 2 "the step fails after it has deleted the directory"
touch go
run resume last
exits 0 "the resume does not take the deleted directory for a file"
run hosts read "$name" -- test ! -e "$folder"
exits 0 "nothing is there"

finish
