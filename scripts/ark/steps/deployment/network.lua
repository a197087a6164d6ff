-- Step 4 of the deployment guide: containers reach their gateway, on each host. That proves the modes of network cards
-- and switch ports.
local base_scripts = require "ark.lib.deployment.base_scripts"
local docker_steps = require "ark.steps.docker"
local ipv4 = require "ark.lib.deployment.ipv4"
local library = require "ark.library"
local lists = require "ark.lib.lists"
local network = require "ark.lib.network"
local ops = require "ops"
local site = require "ark.site"
local survey = require "ark.lib.survey"

local M = {}

-- A running container of the host with an address of its own; "": there is none yet.
local function find_witness(machine)
  if not machine:docker_runs() then return "" end
  local witness = lists.find(survey.containers(machine.engine), function(container)
    return container.running and container.class ~= "base" and network.vlan_of(container.addresses)
  end)
  return witness and witness.name or ""
end

-- An address for the test of each host, which no other container has or gets.
local function free_addresses(world)
  local used, list = {}, {}
  for _, script in ipairs(world.scripts) do used[script.address or ""] = true end
  for number = world.network.pool.last, world.network.pool.first, -1 do
    local address = ipv4.text(number)
    if not used[address] and not world.used[address] then list[#list + 1] = address end
  end
  return list
end

-- The exit code of a ping without an answer; those of Docker's own failures begin at 125.
local NO_ANSWER = 1

local function ping(ctx, world, machine, address)
  local vlan, image = world.network, lists.find(world.base, function(script) return not script.saved end)
  local words = { NETWORK = vlan.name, GATEWAY = vlan.gateway, ADDRESS = address, IMAGE = image and image.spec.image }
  ctx:step("ping " .. vlan.gateway, {
    run = function()
      local command = ops.text.fields(base_scripts.filled(library:command "deployment.network_test", words))
      local _, failure = ops.try(function()
        machine.ssh:run(command, { as_user = site.docker.as_user, repeatable = true })
      end, { "ssh.exit" })
      if not failure then return end
      if failure.detail.exit_code ~= NO_ANSWER then error(failure, 0) end
      ctx:fail(("a container at %s gets no answer from its gateway %s: the switch port has to let VLAN %d pass (trunk "
        .. "mode), and the network card has to be in tagged mode"):format(address, vlan.gateway, vlan.vlan))
    end,
  })
end

--- Has a container of each host ping its gateway: one that runs, or else one that is made for it and ends with it.
function M.run(ctx, world)
  if not world.network then
    return ctx:log("On virtual machines the containers use the network of their host, so the step network is left out.")
  end
  local free = free_addresses(world)
  local results = ctx:each(world.hosts, { parallel = #world.hosts, on_error = "collect" }, function(host, index)
    local machine = world.of[host.name]
    local witness = ctx:fact("container for the test", function() return find_witness(machine) end)
    if witness ~= "" then return docker_steps.await_gateway(ctx, { machine = machine }, { name = witness }) end
    if not free[index] then ctx:refuse("the containers use all addresses, so none is free for the network test") end
    return ping(ctx, world, machine, free[index])
  end)
  local failures = lists.collect(results.failed, function(one) return one.item.name .. ": " .. one.error.message end)
  if #failures > 0 then
    ctx:fail(("the network of the containers does not work on %d of %d hosts:\n  %s"):format(#failures, #world.hosts,
      table.concat(failures, "\n  ")))
  end
  return nil
end

--- Has a container of the task ping its gateway, on each host that has one with an address of its own.
function M.run_for_task(ctx, world)
  ctx:each(world.hosts, { parallel = #world.hosts }, function(host)
    local script = lists.find(world.scripts, function(one) return one.host == host.name and one.spec.ip end)
    if script then docker_steps.await_gateway(ctx, { machine = world.of[host.name] }, script) end
  end)
end

return M
