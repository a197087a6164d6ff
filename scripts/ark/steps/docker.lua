-- Maintenance guide 3.1 and deployment guide 7.2: starts Docker, and restores the containers' network. A container that
-- starts before its network gets no address.
local addresses = require "ark.lib.addresses"
local boot_modules = require "ark.lib.deployment.boot_modules"
local container_steps = require "ark.lib.container_steps"
local deployment = require "ark.deployment.site"
local library = require "ark.library"
local network = require "ark.lib.network"
local run_scripts = require "ark.lib.run_scripts"
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

--- Loads the kernel module, if it was loaded before the stop. Returns whether that changed something.
---@param ctx any
---@param machine any
---@param needed boolean?
---@return boolean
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

--- Loads the kernel module at every boot.
---@param ctx any
---@param machine any
function M.keep_module(ctx, machine)
  local path, module = deployment.modules_at_boot, site.network_module
  local options = { as_user = site.docker.as_user }
  ctx:step(("load %s at boot"):format(module), {
    trust_done = true,
    done = function()
      if not machine.ssh:exists(path) then return false, path .. " does not exist" end
      return boot_modules.has(machine.ssh:read_file(path), module), path
    end,
    run = function()
      if not machine.ssh:exists(path) then return machine.ssh:write_file(path, module .. "\n", options) end
      return machine.ssh:edit(path, function(text) return boot_modules.with(text, module) end, options)
    end,
  })
end

--- Starts Docker. `with_socket`: also start its socket, which was active before.
---@param ctx any
---@param machine any
---@param with_socket boolean?
function M.start_docker(ctx, machine, with_socket)
  ctx:step("start " .. site.docker.service, {
    host = machine.name,
    trust_done = true,
    done = function()
      local state = machine:unit(site.docker.service)
      return state == "running", "the service is " .. (state or "not there")
    end,
    run = function()
      if with_socket then machine:start_unit(site.docker.socket) end
      machine:start_unit(site.docker.service)
    end,
    verify = function() return machine.engine:alive(), "the engine's answer" end,
    timeout = site.times.docker,
  })
end

--- Waits until a container reaches its gateway.
---@param ctx any
---@param world any
---@param container table
function M.await_gateway(ctx, world, container)
  ctx:wait("look at the network", function() return network.reaches_gateway(world.machine, container) end,
    { title = container.name .. " reaches its gateway", timeout = site.times.start, recheck = false })
end

--- Starts a container. If it is the test container (`world.witness`), it has to reach its gateway before anything else
--- is started.
---@param ctx any
---@param world any
---@param container table
function M.start(ctx, world, container)
  container_steps.start(ctx, world.machine, container)
  if world.witness and world.witness.name == container.name then M.await_gateway(ctx, world, container) end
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
