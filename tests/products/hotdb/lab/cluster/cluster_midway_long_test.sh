#!/usr/bin/env bash
# What goes wrong while a cluster is upgraded node by node: no node is stopped that clients still use or that the others
# cannot do without, and one whose end leaves them without a primary comes back as it was.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

mkdir -p own/hotdb
sed -E 's/^( +)election = "90s"/\1election = "10s"/' "$OPSHOST_SOURCE/scripts/hotdb/site.lua" >own/hotdb/site.lua
upgrade=(--package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
upgrade_secondaries

# --- the others elect no primary in time ------------------------------------------------------------------------------

"$LAB_COMMAND" break hotdb slow-election >/dev/null
OPSHOST_SCRIPTS=$PWD/own:$OPSHOST_SCRIPTS procedure run upgrade.cluster "${upgrade[@]}"
exits 5 "the others elect no primary"
holds "it says what to do" grep -qF "the other nodes could not elect a primary without hotdb1, so it was started again with its old version. Remove the cause and resume, or abandon this run and upgrade with --downtime" "$TMPDIR/stderr"
"$LAB_COMMAND" mend hotdb slow-election >/dev/null
wait_until sees hotdb1 "PRIMARY SECONDARY SECONDARY"
same "the node" 2.5.3 "$(node hotdb1 | cut -d ' ' -f 3)"
long abandon last --reason "no primary"
exits 0 "the run is abandoned"

# --- a client goes on working -----------------------------------------------------------------------------------------

MYSQL_PWD=$LAB_HOTDB_APP_PASSWORD mariadb --no-defaults -h "$LAB_HOTDB1" -P 3323 -u "$LAB_HOTDB_APP_USER" \
  "$LAB_HOTDB_APP_SCHEMA" -e 'SELECT SLEEP(300)' >/dev/null 2>&1 &
client=$!
works() { [[ $(manager hotdb1 'show @@session' | cut -f 2) == TRUE ]]; }
wait_until works
echo '{ "hotdb1/end sessions": "no" }' >answers.json
# The SQL is in the config database already.
long run --inventory "$LAB_HOTDB_INVENTORY" --yes --answers answers.json hotdb.upgrade.cluster "${upgrade[@]:0:2}"
exits 5 "a session is not to be ended"
holds "it says which" grep -qF 'the answer to "hotdb1/end sessions" was no' "$TMPDIR/stderr"
holds "the client works on" works
kill "$client"
long abandon last --reason "a client works"
exits 0 "this run is abandoned, too"

# --- another member fails while the balancer takes the node out -------------------------------------------------------

cat >own/site.lua <<'LUA'
local inventory = require "ops.inventory"
local ops = require "ops"
local ssh = require "ssh"
local lab = dofile("hooks/site.lua")
lab.hooks["hotdb.balancer.drain"] = function()
  ssh.connect(inventory.load(os.getenv("LAB_HOTDB_INVENTORY")):host("hotdb3")):run(
    ops.shell "kill -STOP $(cat /usr/local/hotdb/hotdb-server/run/hotdb-server.pid)", { as_user = "root" })
end
return lab
LUA
OPSHOST_SCRIPTS=$PWD/own:$OPSHOST_SCRIPTS procedure run upgrade.cluster "${upgrade[@]:0:2}"
exits 5 "another member fails"
holds "the guard says which" grep -qF 'hotdb3 does not answer' "$TMPDIR/stderr"
same "the node" 2.5.3 "$(node hotdb1 | cut -d ' ' -f 3)"
# shellcheck disable=SC2016  # for the shell there
on hotdb3 'kill -CONT $(cat /usr/local/hotdb/hotdb-server/run/hotdb-server.pid)'
wait_until sees hotdb1 "PRIMARY SECONDARY SECONDARY"
long resume --yes last
exits 0 "resumed when it is back"
same "the cluster" 3 "$(members | grep -c ' ON 2.5.4')"
finish
