-- The conditions for the upgrade of a site with two rooms, and for its rollback. Changes nothing.
local build = require "hotdb.lib.build"
local config_db = require "hotdb.lib.config_db"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local patience = require "shared.patience"
local precondition = require "hotdb.lib.precondition"
local preflight = require "hotdb.lib.checks.preflight"
local site = require "hotdb.site"
local snapshot = require "hotdb.lib.snapshot"
local switched_off = require "hotdb.lib.switched_off"
local way_back = require "hotdb.lib.program.way_back"

local M = {}

--- Whether the nodes with these states are in two rooms, and in both of them.
---@param states table
---@return any, any
function M.are_both(states)
  local count = { center = 0, recovery = 0 }
  for _, state in ipairs(states) do
    if not state.room then
      if not state.running and state.problem then return false, ("%s: %s"):format(state.name, state.problem) end
      return false, state.name .. " is in no room (haMode in its server.xml); use the upgrade for nodes of its form"
    end
    count[state.room] = count[state.room] + 1
  end
  return count.center > 0 and count.recovery > 0, ("nodes in the center: %d, in the recovery room: %d"):format(
    count.center, count.recovery)
end

--- Whether all nodes of the center run, and clients are served there alone. After a switch of the rooms that is the
--- recovery room, whose nodes may be switched off until then.
---@param states table
---@return any, any
function M.has_service_in_center(states)
  local serving
  for _, state in ipairs(states) do
    if state.running and not state.version then return false, ("%s: %s"):format(state.name, state.problem) end
    if not state.running and state.room == "center" then
      return false, state.name .. " is stopped, and it is in the center; start it first"
    end
    if state.status == "ON" and state.room == "recovery" then
      return false, state.name .. " serves, and it is in the recovery room; switch the rooms back first"
    end
    if state.status == "ON" then serving = serving or state.name end
  end
  return serving ~= nil, serving and serving .. " serves" or "no node of the center serves"
end

--- Whether the config database of the recovery room is level and has the tables of the center. Returns a boolean and
--- what was seen. `world`: from `open_site`.
---@param world table
---@return any, any
function M.has_tables(world)
  local node = world.center[1]
  -- In a rollback that was cut off there is no folder but the one of before.
  local from = world.before[node.name].version
  local original, unusable = config_db.open(node, from, true)
  if not original then return false, unusable end
  return config_db.open_copy(node, from):has_tables(original:fingerprint(original.names[1]))
end

--- Whether the nodes of the recovery room serve nobody. After a switch of the rooms they do. Returns a boolean and what
--- was seen.
---@param world table
---@return any, any
function M.serves_nobody(world)
  for _, node in ipairs(world.recovery) do
    local port = world.before[node.name].ports.service
    if #node:processes() > 0 and node.machine:port_answers(port) then
      return false, ("the service port %d of %s answers; switch the rooms back first"):format(port, node.name)
    end
  end
  return true, "all service ports are closed"
end

-- Refuses a site that cannot be upgraded. What keeps the recovery room from it is found before the center is touched.
---@param ctx any
---@param world table
---@param package any
---@param p table
local function check_site(ctx, world, package, p)
  local states = ops.list.map(world.nodes, function(node) return world.before[node.name] end)
  precondition.check(ctx, "nodes of both rooms are given", M.are_both(states))
  precondition.check(ctx, "the center serves, and the recovery room does not", M.has_service_in_center(states))
  for _, node in ipairs(world.center) do
    local lost = world.before[node.name].unavailable[1]
    precondition.check(ctx, "all data sources are available", not lost, lost and lost .. " is not available")
  end
  precondition.check(ctx, "the config database of the recovery room is that of the center",
    patience.look(site.times.lag, function() return M.has_tables(world) end))
  for _, node in ipairs(world.recovery) do
    if not world.before[node.name].running then
      precondition.check(ctx, node.name .. " can be upgraded while it is switched off",
        switched_off.read(node, world.before[node.name], package, p.from))
    end
  end
  for _, node in ipairs(world.center) do build.identify(node, world.before[node.name], package, p) end
  local form = world.recovery[2] and world.before[world.recovery[1].name].ha_mode .. " with downtime" or "single node"
  node_upgrade.check(ctx, world.recovery, world.before, form, package, p)
end

--- {hosts, nodes, center, recovery, before}: the inventory's hosts, all nodes, those of each room, and their states
--- by name.
---@param ctx any
---@param package any
---@param p table
---@return any
function M.open_site(ctx, package, p)
  local nodes, hosts = preflight.programs(ctx, "node", p.nodes, preflight.NODES)
  local function sort(before)
    local world = { hosts = hosts, nodes = nodes, before = before, center = {}, recovery = {} }
    for _, node in ipairs(nodes) do
      local room = world[before[node.name].room]
      if room then room[#room + 1] = node end
    end
    return world
  end
  return sort(snapshot.take(ctx, nodes, function(before) check_site(ctx, sort(before), package, p) end))
end

--- Ends the way back of these nodes, as long as clients are served with the new version: the config database of before
--- lacks what they define from now on. `way_on`: what to do instead.
---@param ctx any
---@param nodes any[]
---@param world table
---@param package any
---@param has_sql boolean
---@param way_on string
function M.end_way_back(ctx, nodes, world, package, has_sql, way_on)
  local function check()
    -- If the rooms were switched since, the recovery room works with that database, whatever its version.
    local idle, seen = M.serves_nobody(world)
    if not idle then ctx:refuse("the recovery room serves clients, so the center is not rolled back", seen) end
    local serving = node_upgrade.serving(world.center, world.before, package.version, package)
    if not serving then return true end
    ctx:refuse(("clients are served with version %s, and %s; so nothing is rolled back. %s"):format(
      package.version, has_sql and "the backup of the config database lacks their later changes"
      or "it would end their sessions", way_on), serving)
  end
  ctx:offer_rollback_if(check)
  for _, node in ipairs(nodes) do way_back.protect(node, check) end
end

return M
