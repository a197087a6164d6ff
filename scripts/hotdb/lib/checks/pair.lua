-- The state of a pair before a run, and the conditions of its switch and rebuild. Changes nothing.
local keepalived_form = require "hotdb.lib.keepalived_form"
local manager = require "hotdb.lib.manager"
local ops = require "ops"
local pairs_of_nodes = require "hotdb.lib.pair"
local precondition = require "hotdb.lib.precondition"
local preflight = require "hotdb.lib.checks.preflight"
local probes = require "hotdb.lib.program.probes"
local service = require "ops.service"
local site = require "hotdb.site"
local snapshot = require "hotdb.lib.snapshot"

local M = {}

--- Opens the pair of the inventory's hosts with these names, and reads its state. Returns a world: {pair, primary,
--- backup, before, ports, hosts}: the `hotdb.lib.pair`, its nodes by the virtual address, their snapshots and their
--- ports by name, and the inventory's hosts. `check(world)` refuses a pair that the procedure cannot work with
--- (`hotdb.lib.precondition`): then nothing is recorded, and a resume looks again.
---@param ctx any
---@param names string[]
---@param check function?
---@return any
function M.open(ctx, names, check)
  local nodes, hosts = preflight.programs(ctx, "node", names, check and preflight.NODES or preflight.HOSTS)
  local world = { hosts = hosts, pair = pairs_of_nodes.open(nodes), ports = {} }
  local function take(seen)
    world.primary, world.before = world.pair:node(seen.primary), seen.before
    world.backup = world.pair:partner(world.primary)
    for name, state in pairs(seen.before) do
      world.ports[name], world.pair:node(name).environment = state.ports, state.environment
    end
    return world
  end
  return take(ctx:fact("before", function()
    local holder = world.pair:holder()
      or ctx:refuse("no host has the virtual address; start the pair first", table.concat(names, ", "))
    local seen = { primary = holder.name, before = snapshot.of_nodes(world.pair.nodes) }
    if check then check(take(seen)) end
    return seen
  end))
end

--- The sessions of the primary now, as `manager:sessions` returns them; those before the run if it does not answer.
--- nil: it has ended, so the switch has begun.
---@param world table
---@return any
function M.sessions(world)
  local primary = world.primary
  return ops.try(function() return primary:manager(world.ports[primary.name].manager):sessions() end, manager.SILENT)
    or not probes.is_gone(primary) and world.before[primary.name].sessions or nil
end

--- What clients notice of a switch, as text.
---@param sessions table
---@return any
function M.effects(sessions)
  return ("Every connection is lost once: there are %d now, %d of them with an active statement or transaction. "
    .. "No client can connect until the virtual address has moved (timeout %s) and the other node has opened its "
    .. "storage (timeout %s)."):format(sessions.count, sessions.running, site.times.switch, site.times.storage)
end

--- Whether the backup could take over now: its checks pass, and all config databases are level. Otherwise the address
--- would come late or never. Returns a boolean and what was seen.
---@param pair any
---@param primary any
---@param ports table
---@return any, any
function M.can_take_over(pair, primary, ports)
  local problems = pair:problems(primary, ports)
  return #problems == 0, #problems == 0 and pair:partner(primary).name .. " can take over"
    or table.concat(problems, "; ")
end

--- Refuses a pair that could not switch now. For `open`.
---@param ctx any
---@param world table
function M.require_switchable(ctx, world)
  precondition.check(ctx, "the pair can switch", M.can_take_over(world.pair, world.primary, world.ports))
end

--- Returns a function for `may_undo` of a goal: it refuses unless the host of `primary` still has the virtual address.
---@param ctx any
---@param pair any
---@param primary any
---@return any
function M.only_before_switch(ctx, pair, primary)
  return function()
    if pair:has_address(primary) then return end
    ctx:refuse(("%s does not have the virtual address any more, so there is no way back: it would be a second primary. "
      .. "Resume without --rollback to finish the run, or abandon it and use hotdb.pair.rebuild"):format(primary.name))
  end
end

--- Whether only settings of the role differ. Everything else has to be right before the backup is stopped.
---@param pair any
---@param primary any
---@return any, any
function M.can_have_roles(pair, primary)
  local problems = {}
  for _, one in ipairs { { primary, "master" }, { pair:partner(primary), "backup" } } do
    for _, text in ipairs(keepalived_form.remaining(one[1].machine:text(site.keepalived_conf), one[2])) do
      problems[#problems + 1] = ("%s: %s: %s"):format(one[1].name, site.keepalived_conf, text)
    end
  end
  return #problems == 0, #problems == 0 and "only their roles may differ" or table.concat(problems, "; ")
end

--- Whether a node is neither of a pair nor of a cluster, whose upgrades keep the service. Also returns what was seen.
---@param node any
---@param state table
---@return any, any
function M.is_single(node, state)
  if state.ha_mode == "cluster" then return false, "it is a member of a cluster; use hotdb.upgrade.cluster" end
  if state.ha_state == "backup" or (state.vip or "") ~= "" then
    return false, "server.xml makes it one of a pair (haState, VIP); use hotdb.upgrade.pair"
  end
  if state.room == "recovery" then return false, "it is in the recovery room; use hotdb.upgrade.rooms" end
  local keepalived = ops.try(function()
    return service.status(node.machine.ssh, site.keepalived, { as_user = node.machine.root })
  end, { "service.not_found" })
  if keepalived and (keepalived.state == "unknown" or keepalived.state == "changing") then
    return false, ("keepalived may run there (%s); stop it, or use hotdb.upgrade.pair"):format(keepalived.seen)
  end
  if keepalived and keepalived.state == "running" then
    return false, "keepalived runs there, so it is one of a pair; use hotdb.upgrade.pair"
  end
  return true, "no keepalived runs there"
end

return M
