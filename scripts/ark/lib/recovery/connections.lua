-- Containers that do not answer at their address: they have lost their network, have another address than their run
-- script, or are not reached. Only the first has a known repair.
local addresses = require "ark.lib.addresses"
local reachability = require "ark.lib.reachability"
local run_scripts = require "ark.lib.run_scripts"
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

--- Finds running containers without their network, or with another address in it.
---@param world any
---@param containers table[]
---@param found any  from ark.lib.recovery.findings
function M.look(world, containers, found)
  for _, container in ipairs(addresses.disconnected(world.swarm, containers)) do
    found:add_container(container, "it is disconnected from its network", { is_down = true })
  end
  local specs = {}
  for _, script in ipairs(run_scripts.read(world) or {}) do
    specs[script.name] = specs[script.name] or {}
    if script.spec and script.spec.ip then table.insert(specs[script.name], script.spec) end
  end
  for _, container in ipairs(containers) do
    local problem
    for _, spec in ipairs(specs[container.name] or {}) do
      local has = container.running and (spec.network or ""):find(site.vlan) and container.addresses[spec.network]
      problem = has and has ~= spec.ip and ("%s on %s has the address %s, and its run script has %s. Correct the "
        .. "script, or disconnect the container from %s and run this again"):format(container.name, container.host, has,
        spec.ip, spec.network)
      if not problem then break end
    end
    if problem then found:leave(problem, container.host, container.pair) end
  end
end

--- Reports the containers that have no other fault and are not reached. Call it after all other looks.
---@param world any
---@param containers table[]
---@param found any
---@return table<string, true>  the hosts on which no container is reached, which may lack the whole network
function M.unreachable(world, containers, found)
  local hosts = {}
  local function has_finding(container) return found:has(container) end
  local failures, is_reached = reachability.check(world.swarm, containers, has_finding)
  for _, one in ipairs(failures) do
    local container = one.container
    local text = ("%s on %s: %s"):format(container.name, container.host, one.seen)
    if one.is_unknown then
      found:miss(text, container.host, container.pair)
    else
      hosts[container.host] = not is_reached[container.host] or nil
      found:leave(text .. ". Check the network and the firewall", container.host, container.pair)
    end
  end
  return hosts
end

---@param ctx any
---@param world any
---@param container table
---@return {network: string, address: string}
local function place_of(ctx, world, container)
  local script, problem = run_scripts.find(world, container.name, world.machine.name)
  ---@type {network: string?, ip: string?}
  local spec = script and script.spec or {}
  if not (spec.network and spec.ip) then
    ctx:fail(("%s on %s is disconnected from its network, and its address is unknown: %s. Connect it with `docker "
      .. "network connect --ip ADDRESS NETWORK %s`"):format(container.name, world.machine.name,
      script and (script.problem or "its run script has no --net and --ip") or problem, container.name))
  end
  local owner = addresses.used(world.swarm, survey.containers(world.swarm))[spec.ip]
  if owner and owner ~= container.name then
    ctx:fail(("%s cannot be reconnected, because %s now has its address %s"):format(container.name, owner, spec.ip))
  end
  return { network = spec.network, address = spec.ip }
end

--- Connects a container with the address of its run script. A restart would give it any free address.
---@param ctx any
---@param world any
---@param container table  from ark.lib.snapshot; gets its `address`
function M.reconnect(ctx, world, container)
  local place = ctx:fact("address of " .. container.name, function() return place_of(ctx, world, container) end)
  local function is_connected()
    return not addresses.is_disconnected(world.machine:container(container.name):inspect())
  end
  ctx:step("connect " .. container.name, {
    host = world.machine.name, subject = container.name,
    title = ("connect %s to %s as %s"):format(container.name, place.network, place.address),
    -- Not as `done`: a plan does not know that a change of the network alters the container.
    run = function()
      if is_connected() then return end
      world.machine.engine:network(place.network):connect(container.name, { ip = place.address })
    end,
    verify = is_connected,
    repeatable = true,
  })
  container.address = place.address
end

return M
