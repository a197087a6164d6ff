-- The state of compute nodes before an upgrade, as plain data for the journal: what has to be as before, and what later
-- steps cannot read any more.
local environment = require "hotdb.lib.program.environment"
local site_access = require "hotdb.lib.site_access"

local M = {}

-- What the values of haMode mean.
local HA_MODES = {
  ["0"] = { "pair" }, ["2"] = { "pair", "center" }, ["3"] = { "pair", "recovery" },
  ["1"] = { "cluster" }, ["4"] = { "cluster", "center" }, ["5"] = { "cluster", "recovery" },
}

-- The form of a node and its room, from its server.xml: {"pair", "center"}.
local function mode_of(node, settings)
  return HA_MODES[settings:get("haMode") or "0"]
    or error(("haMode in server.xml of %s is %q, which is not known"):format(node.name, settings:get("haMode")), 0)
end

--- The room of a node that is installed: "center" or "recovery"; nil: the site has one room.
function M.room_of(node) return mode_of(node, node:settings(node:text("conf/server.xml"), "conf/server.xml"))[2] end

--- Returns {name, running, ports, log_sizes, ha_mode, room, ha_state, vip, cluster}; for a running node
--- also {version, role, status, sessions, licence, data_nodes, databases, user, pid, unavailable}.
--- `unavailable`: the data sources that it cannot use. `ha_mode`: "pair" or "cluster".
--- `room`: "center" or "recovery" at a site with two rooms. `cluster`: of a member {name, size, host}: the cluster's
--- name, its number of members, and the node's own address in it. `problem`: why a running node does not tell its
--- version, or what a stopped one lacks.
function M.of_node(node)
  local text = node:text("conf/server.xml")
  local settings = node:settings(text, "conf/server.xml")
  local mode = mode_of(node, settings)
  local state = {
    name = node.name, ports = node:ports(), log_sizes = node:log_sizes(), running = #node:processes() > 0,
    ha_mode = mode[1], room = mode[2], ha_state = settings:get("haState"), vip = settings:get("VIP"),
  }
  if state.ha_mode == "cluster" then
    state.cluster = { name = settings:get("clusterName"), size = tonumber(settings:get("clusterSize")),
      host = settings:get("clusterHost") }
  end
  if not state.running then
    if not text then
      state.problem = node:path("conf/server.xml") .. " does not exist; if an upgrade was abandoned there, put the "
        .. "folder of the old version back"
    end
    return state
  end
  local process = node:processes()[1]
  state.user, state.pid = process.user, process.pid
  state.version, state.problem = node:running_version(state.ports.manager)
  if not state.version then return state end
  local manager = node:manager()
  local server = manager:server()
  state.role, state.status = server.role, server.status
  state.sessions, state.licence = manager:sessions(), manager:usbkey()
  -- The data node -1 is the config database.
  local data_nodes, count = { [-1] = true }, 0
  state.unavailable = {}
  for _, source in ipairs(manager:datasources()) do
    local name = ("%s:%d/%s"):format(source.host, source.port, source.schema)
    if not source.available then table.insert(state.unavailable, name) end
    if not data_nodes[source.data_node] then data_nodes[source.data_node], count = true, count + 1 end
  end
  state.data_nodes, state.databases = count, state.status == "ON" and manager:count_databases() or nil
  return state
end

--- The states of nodes by their names, looked at in the same moment. Those that run also have `environment`, which
--- a restart has to keep.
function M.of_nodes(nodes)
  local states = {}
  site_access.ask_all(nodes, function(node)
    local state = M.of_node(node)
    state.environment = state.pid and environment.read(node, state)
    states[node.name] = state
  end)
  -- A node that is offline needs a licence for all that the others serve.
  for _, serving in pairs(states) do
    for _, state in pairs(states) do
      if serving.status == "ON" and state.status ~= "ON" then
        state.data_nodes, state.databases = serving.data_nodes, serving.databases
      end
    end
  end
  return states
end

--- Records the states of nodes, by their names. `check(states)` refuses those that a procedure cannot work with
--- (`hotdb.lib.precondition`): then nothing is recorded, and a resume looks again. What it adds to them is recorded,
--- too.
function M.take(ctx, nodes, check)
  local before = ctx:fact("before", function()
    local states = M.of_nodes(nodes)
    check(states)
    return states
  end)
  for _, node in ipairs(nodes) do node.environment = before[node.name].environment end
  return before
end

return M
