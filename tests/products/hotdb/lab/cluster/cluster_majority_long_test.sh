#!/usr/bin/env bash
# The rollback of a cluster stops a node only while the others serve, and takes it out of the load balancer meanwhile:
# by the site's hooks, or by asking a person.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/cluster.sh"

serve() { [[ $(members 2>/dev/null | cut -d ' ' -f 3,4 | paste -sd ' ') == "$1" ]]; }

# --- hooks: the run ends when hotdb2 is upgraded and hotdb3 is drained, and then hotdb3 dies --------------------------

mkdir own
cat >own/site.lua <<'LUA'
local lab = dofile("hooks/site.lua")
local drain = lab.hooks["hotdb.balancer.drain"]
lab.hooks["hotdb.balancer.drain"] = function(args)
  drain(args)
  return args.host ~= "hotdb3"
end
return lab
LUA
OPSHOST_SCRIPTS=$PWD/own:$OPSHOST_SCRIPTS procedure run upgrade.cluster --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)"
exits 2 "the hook fails for hotdb3"
balancer >/dev/null
component hotdb3 stop
long resume last --rollback
exits 5 "its rollback without hotdb3"
holds "a dead node is not put back" grep -qF 'port 3323 of hotdb3 is closed; start the node' "$TMPDIR/stderr"
same "the other nodes" "ON 2.5.3 ON 2.5.4" "$(for host in hotdb1 hotdb2; do node "$host"; done | cut -d ' ' -f 2,3 | paste -sd ' ')"
same "the balancer" "" "$(balancer)"
component hotdb3 start
wait_until serve "ON 2.5.3 ON 2.5.4 ON 2.5.3"
long resume last --rollback
exits 0 "its rollback with hotdb3"
same "the balancer" "back hotdb3 $LAB_HOTDB3:3323
out hotdb2 $LAB_HOTDB2:3323
back hotdb2 $LAB_HOTDB2:3323" "$(balancer)"
holds "the cluster" serve "ON 2.5.3 ON 2.5.3 ON 2.5.3"

# --- a person --------------------------------------------------------------------------------------------------------

export OPSHOST_SCRIPTS=
echo '{ "hotdb2/out of the balancer": "out", "hotdb2/back in the balancer": "back" }' >answers.json
procedure run upgrade.cluster --package "$(package 2.5.4)"
exits 3 "nobody drains hotdb3"
component hotdb3 stop
long resume last --rollback
exits 5 "its rollback without hotdb3"
holds "it says why" grep -qF 'hotdb2 is not stopped, because the cluster could lose its majority without it. Repair the other members, then roll back again. To accept an outage, stop hotdb2 yourself first; seen: ' "$TMPDIR/stderr"
component hotdb3 start
wait_until serve "ON 2.5.3 ON 2.5.4 ON 2.5.3"
drain="undo: hotdb2/start the compute node on hotdb2/out of the balancer"
long resume last --rollback
exits 3 "the rollback asks to drain hotdb2"
holds "by this question" grep -qF "\"$drain\"" "$TMPDIR/stderr"
holds "it still serves" serve "ON 2.5.3 ON 2.5.4 ON 2.5.3"
echo "{ \"$drain\": \"out\" }" >answers.json
long resume last --rollback --answers answers.json
exits 3 "it asks to put hotdb2 back"
holds "when that serves" serve "ON 2.5.3 ON 2.5.3 ON 2.5.3"
echo '{ "undo: hotdb2/stop the compute node on hotdb2/back in the balancer": "back" }' >answers.json
long resume last --rollback --answers answers.json
exits 0 "its end"
finish
