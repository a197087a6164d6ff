-- Probes of the containers' network. The first container with an address of its own is its test.
local answers = require "ark.lib.answers"
local lists = require "ark.lib.lists"
local site = require "ark.site"

local M = {}

-- Higher exit codes mean that ping did not run.
local LAST_CODE_OF_PING = 2

--- The network of the platform among a container's, and its address there; nil: it has none. The engine's own networks
--- work in any case, so they tell nothing.
function M.vlan_of(networks)
  for name, address in pairs(networks or {}) do
    if name:find(site.vlan) then return name, address end
  end
  return nil
end

--- The first container with an address of its own; nil: there is none.
function M.witness(containers)
  return lists.find(containers, function(container) return M.vlan_of(container.networks or container.addresses) end)
end

-- How well a container tells about the network after a boot, 1 is best; nil: it must not be started for that. Docker
-- itself has tried to start all that have a restart policy.
local function rank(container)
  if container.class == "base" or container.is_gone then return nil end
  if container.running then return 1 end
  if container.policy == "no" or container.class == "unknown" then return nil end
  return container.class == "middleware" and 2 or 3
end

--- The container that tells about the network after a boot; nil: none has an address of its own.
function M.witness_after_boot(containers)
  local best
  for _, container in ipairs(containers) do
    local own = M.vlan_of(container.networks) and rank(container)
    if own and (not best or own < rank(best)) then best = container end
  end
  return best
end

--- Whether a container reaches its gateway, which needs the network of the containers. Returns a boolean and what was
--- seen. The third result is true if the container cannot check that.
function M.reaches_gateway(machine, container)
  local routes, state = machine:ask(container.name, site.commands.routes)
  if not routes then return false, container.name .. ": " .. state end
  local gateway, is_unknown = answers.gateway(routes.stdout)
  if is_unknown then return false, container.name .. ": " .. answers.unexpected(site.commands.routes, routes), true end
  if not gateway then return false, container.name .. " has no default route" end
  local command = lists.with(site.commands.ping, gateway)
  local result, why = machine:ask(container.name, command, { accept = "any" })
  if result and result.exit_code == 0 then return true, container.name .. " pings its gateway " .. gateway end
  if result and result.exit_code > LAST_CODE_OF_PING then
    return false, container.name .. ": " .. answers.unexpected(command, result), true
  end
  return false, container.name .. " does not reach its gateway " .. gateway .. (result and "" or ": " .. why)
end

return M
