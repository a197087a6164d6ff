-- Containers that do not answer at their address: they have lost their network, have another address than their run
-- script, or are not reached. Only the first has a known repair.
local addresses = require "ark.lib.addresses"
local reachability = require "ark.lib.reachability"
local run_scripts = require "ark.lib.run_scripts"
local site = require "ark.site"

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

return M
