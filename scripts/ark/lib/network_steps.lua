-- Steps for the containers' network: loads the kernel module, and checks the network once the base runs. The first
-- container with an address of its own is the test. Containers started before the network exists would get no address.
local answers = require "ark.lib.answers"
local container_steps = require "ark.lib.container_steps"
local library = require "ark.library"
local site = require "ark.site"

local M = {}

-- Higher exit codes mean that ping did not run.
local LAST_CODE_OF_PING = 2

--- Loads the kernel module, if it was loaded before the stop. Returns whether that changed something.
function M.load_module(ctx, machine, needed)
  if not needed then return false end
  return ctx:step("load " .. site.network_module, {
    host = machine.name,
    trust_done = true,
    done = function() return machine:has_module(site.network_module), "/sys/module/" .. site.network_module end,
    run = function()
      machine.ssh:run(library:command("commands.load_module", { MODULE = site.network_module }),
        { as_user = site.docker.as_user, repeatable = true })
    end,
  }).changed
end

-- Only networks with fixed addresses count: the engine's own networks work in any case.
local function has_own_address(container)
  for network in pairs(container.networks or {}) do
    if network:find(site.vlan) then return true end
  end
  return false
end

--- The first container with an address of its own; nil: there is none.
function M.witness(containers)
  for _, container in ipairs(containers) do
    if has_own_address(container) then return container end
  end
  return nil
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
    local own = has_own_address(container) and rank(container)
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
  local command = { unpack(site.commands.ping) }
  command[#command + 1] = gateway
  local result, why = machine:ask(container.name, command, { accept = "any" })
  if result and result.exit_code == 0 then return true, container.name .. " pings its gateway " .. gateway end
  if result and result.exit_code > LAST_CODE_OF_PING then
    return false, container.name .. ": " .. answers.unexpected(command, result), true
  end
  return false, container.name .. " does not reach its gateway " .. gateway .. (result and "" or ": " .. why)
end

--- Waits until a container reaches its gateway.
function M.await_gateway(ctx, world, container)
  ctx:wait("look at the network", function() return M.reaches_gateway(world.machine, container) end,
    { title = container.name .. " reaches its gateway", timeout = site.times.start, recheck = false })
end

--- Starts a container. If it is the test container (`world.witness`), it has to reach its gateway before anything else
--- is started.
function M.start(ctx, world, container)
  container_steps.start(ctx, world.machine, container)
  if world.witness and world.witness.name == container.name then M.await_gateway(ctx, world, container) end
end

return M
