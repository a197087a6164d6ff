-- Steps that upgrade the recovery room of a site with two rooms, when the center has the new version: its nodes are all
-- stopped at once, because they serve nobody, and its config database has the changes by replication. Nodes that were
-- switched off stay so.
local config_db = require "hotdb.lib.config_db"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local pairs_of_nodes = require "hotdb.lib.pair"
local pair_steps = require "hotdb.lib.pair_steps"
local program_steps = require "hotdb.lib.program_steps"
local site = require "hotdb.site"
local switched_off = require "hotdb.lib.switched_off"

local M = {}

local WAITING = program_steps.WAITING

--- Whether the config database of the recovery room is level and has the tables of the center. Returns a boolean and
--- what was seen. `world`: see `upgrade`.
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
function M.serves_nobody(world)
  for _, node in ipairs(world.recovery) do
    local port = world.before[node.name].ports.service
    if #node:processes() > 0 and node.machine:port_answers(port) then
      return false, ("the service port %d of %s answers; switch the rooms back first"):format(port, node.name)
    end
  end
  return true, "all service ports are closed"
end

-- keepalived of a pair: {pair, runs, holder}. `runs`: whether it runs, by the nodes' names. `holder`: the name of the
-- node with the virtual address; nil: none has it alone.
local function open_keepalived(ctx, world)
  if #world.recovery ~= 2 or world.before[world.recovery[1].name].ha_mode ~= "pair" then return { runs = {} } end
  local pair = pairs_of_nodes.open(world.recovery)
  local seen = ctx:fact("keepalived", function()
    local runs = {}
    for _, node in ipairs(world.recovery) do
      runs[node.name] = pair:keepalived(node):status({ details = false }).running
    end
    local holder = ops.try(function() return pair:holder() end, { "keepalived.*" })
    return { runs = runs, holder = holder and holder.name }
  end)
  return { pair = pair, runs = seen.runs, holder = seen.holder }
end

-- Nodes in the order to stop them: the one with the virtual address comes last, and is started first. Without an
-- address that is the primary.
local function in_order(upgrade, holder)
  local order = {}
  for _, node in ipairs(upgrade.pending) do
    local is_last = node.name == holder or not holder and upgrade.before[node.name].ha_state ~= "backup"
    table.insert(order, is_last and #order + 1 or 1, node)
  end
  return order
end

local function await_address(ctx, pair)
  ctx:wait("one host has the virtual address again", function()
    local holder, failure = ops.try(function() return pair:holder() end, { "keepalived.*" })
    return holder ~= nil, holder and holder.name or failure and failure.message or "no host has it"
  end, { timeout = site.times.switch })
end

local function any_runs(upgrade, nodes)
  for _, node in ipairs(nodes) do
    if upgrade.before[node.name].running then return true end
  end
  return false
end

-- Returns a boolean and what was seen.
local function center_serves(upgrade, world)
  local serving = node_upgrade.serving(world.center, world.before, upgrade.to)
  return serving ~= nil, serving or "no node of the center serves with the new version"
end

-- Stops those of the nodes that run. The last room that could serve must not go down: behind that, going on is the way
-- back to it.
local function stop_all(ctx, upgrade, world, order, keepalived)
  local function holds() return center_serves(upgrade, world) end
  -- Where all are switched off, the guard has no change to check. They could be started until their folders are moved.
  if not any_runs(upgrade, order) then ctx:require("the center serves", holds, { recheck = false }) end
  ctx:guard("the center serves", holds, function()
    for _, node in ipairs(order) do
      if keepalived.runs[node.name] then pair_steps.stop_keepalived(ctx, keepalived.pair, node) end
      if upgrade.before[node.name].running then
        program_steps.stop(ctx, node, node_upgrade.goal_before(upgrade, node, WAITING))
      end
    end
  end)
end

local function start(ctx, upgrade, node)
  if not upgrade.before[node.name].running then return switched_off.require_files(ctx, node, upgrade.package) end
  program_steps.start(ctx, node, node_upgrade.goal_after(upgrade, node, WAITING, "This node cannot take over"))
  node_upgrade.require_licence(ctx, upgrade, node)
end

local function replace_all(ctx, upgrade, world)
  local keepalived = open_keepalived(ctx, world)
  local order = in_order(upgrade, keepalived.holder)
  stop_all(ctx, upgrade, world, order, keepalived)
  -- Somebody may have started a node that was switched off.
  ctx:guard("the nodes are stopped", function() return node_upgrade.are_stopped(upgrade, order) end, function()
    for _, node in ipairs(order) do node_upgrade.replace(ctx, upgrade, node) end
  end)
  for i = #order, 1, -1 do
    start(ctx, upgrade, order[i])
    if keepalived.runs[order[i].name] then pair_steps.start_keepalived(ctx, keepalived.pair, order[i]) end
  end
  if keepalived.holder then await_address(ctx, keepalived.pair) end
end

--- Upgrades the nodes of the recovery room that do not have the new version. `upgrade`: from `node_upgrade.open`, with
--- its settings. `world`: {center, recovery, before, keeps_center}: the nodes of each room, their states by name, and
--- whether the center had the new version before this run.
function M.upgrade(ctx, upgrade, world)
  ctx:wait("the recovery room has the tables of the center", function() return M.has_tables(world) end,
    { timeout = site.times.config_db_level })
  local off = switched_off.names(upgrade.pending, upgrade.before)
  node_upgrade.confirm(ctx, upgrade,
    "nothing: this room serves no clients. Until it has the new version, it may not be "
    .. "able to take over from the center. First check whether clients work with the new version there",
    off and { "Nodes that are switched off, and stay so:", off .. "\nWhether the new version starts there, and whether "
      .. "its licence is enough, is known only when somebody starts it" })
  local function check() return M.serves_nobody(world) end
  for _, node in ipairs(upgrade.pending) do
    program_steps.protect(node, function()
      local idle, seen = check()
      if not idle then ctx:refuse("the recovery room serves clients, so nothing is rolled back there", seen) end
      -- As in the run, the last room that could serve stays up.
      if not world.keeps_center or #node:processes() == 0 then return end
      local serves, state = center_serves(upgrade, world)
      if not serves then ctx:refuse("the center is down, so the recovery room stays up; start the center", state) end
    end)
  end
  ctx:guard("the recovery room serves nobody", check, function() replace_all(ctx, upgrade, world) end)
end

return M
