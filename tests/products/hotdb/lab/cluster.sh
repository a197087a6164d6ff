# shellcheck shell=bash
# Sourced by the tests that work on the lab's HotDB site as a cluster, after site.sh: starts it as one. The site's own
# functions for the load balancer write down on hotdb4 what they were called for.
"$LAB_HOTDB_FORM" cluster >form.log 2>&1 || { cat form.log && exit 1; }

mkdir -p hooks
cat >hooks/site.lua <<'LUA'
local inventory = require "ops.inventory"
local ssh = require "ssh"

local BALANCER = inventory.load(os.getenv("LAB_HOTDB_INVENTORY")):host("hotdb4")

local function writes(what)
  return function(args)
    local line = ("%s %s %s:%d"):format(what, args.host, args.address, args.port)
    ssh.connect(BALANCER):run({ "sh", "-c", 'echo "$1" >>balancer.log', "sh", line }, { repeatable = true })
  end
end

return { hooks = { ["hotdb.balancer.drain"] = writes "out", ["hotdb.balancer.restore"] = writes "back" } }
LUA
export OPSHOST_SCRIPTS=$PWD/hooks${OPSHOST_SCRIPTS:+:$OPSHOST_SCRIPTS}
# balancer: what it was told, and forgets it.
balancer() { on hotdb4 'cat /home/admin/balancer.log; rm -f /home/admin/balancer.log' 2>/dev/null; }
balancer >/dev/null

# members: role, service and version of each node, as it sees itself.
members() { for host in hotdb1 hotdb2 hotdb3; do echo "$host $(node "$host")"; done; }
# sees HOST ROLES: whether the node sees members with these roles.
sees() { [[ $(manager "$1" 'show @@cluster' 2>/dev/null | cut -f 1 | sort | paste -sd ' ') == "$2" ]]; }
schema_of() { config_sql "$1" 'SELECT MAX(version) FROM hotdb_schema_version'; }

component() { on "$1" "/opt/lab/hotdb/component hotdb-server $2" >/dev/null; }
# run_release RELEASE HOST...: these nodes run with this version and build date.
run_release() {
  local host
  for host in "${@:2}"; do
    on "$host" "echo $1 >/usr/local/hotdb/hotdb-server/release"
    component "$host" restart
  done
  for host in "${@:2}"; do wait_until sees "$host" "PRIMARY SECONDARY SECONDARY"; done
}
# upgrade_secondaries: hotdb2 and hotdb3 have version 2.5.4 already. They need its schema when they start.
upgrade_secondaries() {
  config_sql hotdb1 'INSERT INTO hotdb_schema_version VALUES ("2.5.4")'
  run_release "2.5.4 20200320" hotdb2 hotdb3
  config_sql hotdb1 'DELETE FROM hotdb_schema_version WHERE version = "2.5.4"'
}
