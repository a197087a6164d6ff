-- Handbook 2.7.2: upgrade the recovery room, when the center has the new version. Its config database has the changes
-- by replication. Nodes that were switched off stay so.
local folder_steps = require "hotdb.steps.folder"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local pair_steps = require "hotdb.steps.pair"
local pairs_of_nodes = require "hotdb.lib.pair"
local probes = require "hotdb.lib.program.probes"
local program_steps = require "hotdb.steps.program"
local room_checks = require "hotdb.lib.checks.rooms"
local site = require "hotdb.site"
local switched_off = require "hotdb.lib.switched_off"
local way_back = require "hotdb.lib.program.way_back"

local M = {}

local WAITING = probes.WAITING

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
  end, { host = false, timeout = site.times.switch })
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
  local running = ops.list.filter(order, function(node) return upgrade.before[node.name].running end)
  if not running[1] then ctx:require("the center serves", holds, { recheck = false }) end
  ctx:guard("the center serves", holds, function()
    for _, node in ipairs(order) do
      if keepalived.runs[node.name] then pair_steps.stop_keepalived(ctx, keepalived.pair, node) end
      if upgrade.before[node.name].running then
        program_steps.stop(ctx, node, node_upgrade.goal_before(upgrade, node, WAITING))
      end
    end
  end, { in_rollback = false })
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
    for _, node in ipairs(order) do folder_steps.replace_node(ctx, upgrade, node) end
  end, { in_rollback = false })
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
  ctx:wait("the recovery room has the tables of the center", function() return room_checks.has_tables(world) end,
    { host = false, timeout = site.times.config_db_level })
  local off = switched_off.names(upgrade.pending, upgrade.before)
  node_upgrade.confirm(ctx, upgrade,
    "nothing: this room serves no clients. Until it has the new version, it may not be "
    .. "able to take over from the center. First check whether clients work with the new version there",
    off and { "Nodes that are switched off, and stay so:", off .. "\nWhether the new version starts there, and whether "
      .. "its licence is enough, is known only when somebody starts it" })
  local function check() return room_checks.serves_nobody(world) end
  for _, node in ipairs(upgrade.pending) do
    way_back.protect_from_fault(ctx, node, function()
      local idle, seen = check()
      if not idle then ctx:refuse("the recovery room serves clients, so nothing is rolled back there", seen) end
      -- As in the run, the last room that could serve stays up.
      if not world.keeps_center or #node:processes() == 0 then return end
      local serves, state = center_serves(upgrade, world)
      if not serves then ctx:refuse("the center is down, so the recovery room stays up; start the center", state) end
    end)
  end
  ctx:guard("the recovery room serves nobody", check, function() replace_all(ctx, upgrade, world) end,
    { in_rollback = false })
end

return M
