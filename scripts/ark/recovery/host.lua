-- opshost run ark.recovery.host --inventory FILE --target HOST: brings a host back after a crash: the machine itself,
-- Docker, the base containers and their network. Its other containers have procedures of their own.
local alarm = require "ark.lib.recovery.alarm"
local assumptions = require "ark.lib.assumptions"
local closing = require "ark.lib.checks.closing"
local component = require "ark.lib.recovery.component"
local container_steps = require "ark.lib.container_steps"
local docker_service = require "ark.lib.docker_service"
local docker_steps = require "ark.steps.docker"
local files = require "local"
local lists = require "ark.lib.lists"
local managers = require "ark.lib.recovery.managers"
local network = require "ark.lib.network"
local patience = require "shared.patience"
local procedure = require "ops.procedure"
local recreate = require "ark.steps.recreate"
local revival = require "ark.steps.revival"
local run_scripts = require "ark.lib.run_scripts"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"
local param = procedure.param

-- The machine ---------------------------------------------------------------------------------------------------------

-- Another host that reaches the ssh port of a machine: then only the way from here is broken. "": none does.
local function reached_from(world)
  local machine = world.machine
  if machine:answers() then return "" end
  for _, other in ipairs(world.machines) do
    if other ~= machine and other:answers() and files.port_answers(machine.address, machine.host.port or 22,
      { via = other.ssh, connect_timeout = settings.times.connect }) then
      return other.name
    end
  end
  return ""
end

local function power_on(ctx, world)
  local machine = world.machine
  local from = ctx:fact("is reached from", function() return reached_from(world) end)
  if from ~= "" then
    ctx:fail(("%s does not answer here, but its ssh port answers %s: check the network route from this machine, and "
      .. "its sshd. The host is not switched off"):format(machine.name, from))
  end
  ctx:manual("power on " .. machine.name, {
    text = ("%s (%s) does not answer, neither here nor to the other hosts. Find out why: somebody may have taken it "
      .. "out for maintenance. Then switch it on, or off and on."):format(machine.name, machine.address),
    answer = "on",
    hook = "ark.host.power_on",
    args = { host = machine.name, address = machine.address },
    done = function()
      local answers = machine:answers()
      return answers, answers and "it answers" or "it does not answer"
    end,
    timeout = settings.times.boot,
  })
end

-- Waits for what the next steps read. In a plan the value is unknown unless it answers already, and so the plan says
-- that it ends here.
local function await_answer(ctx, name, answers, timeout)
  local result = ctx:wait(name .. " answers", function()
    local reached = answers()
    return reached, reached and "it answers" or "it does not answer", reached
  end, { timeout = timeout, recheck = false })
  if result.value ~= true then ctx:fail(name .. " does not answer") end
end

-- Docker --------------------------------------------------------------------------------------------------------------

-- Whether the containers' network needs the kernel module: the other hosts have it.
local function needs_module(world)
  return lists.find(world.machines, function(machine)
    return machine ~= world.machine and machine:answers() and machine:has_module(site.network_module)
  end) ~= nil
end

local function stop_hung_docker(ctx, machine)
  local hangs = ctx:fact("Docker hangs", function() return machine:docker_runs() and not machine.engine:alive() end)
  if not hangs then return end
  local answer = ctx:choose("restart Docker", {
    text = ("Docker on %s runs and does not answer. Restart it? That may end every container there."):format(
      machine.name),
    choices = { "restart", "leave it" },
    assume = "restart",
  })
  if answer == "leave it" then ctx:fail(("Docker on %s does not answer"):format(machine.name)) end
  ctx:step("stop the Docker that hangs", {
    host = machine.name,
    trust_done = true,
    done = function()
      local state = machine:unit(site.docker.service)
      return state ~= "running" or machine.engine:alive(), state
    end,
    run = function() machine:stop_unit(site.docker.service) end,
    timeout = site.times.docker,
  })
end

-- Returns whether the kernel module was loaded only now, when the base containers may run already.
local function start_docker(ctx, world)
  local machine = world.machine
  local module = ctx:fact("needs " .. site.network_module, function() return needs_module(world) end)
  local is_late = docker_steps.load_module(ctx, machine, module)
  stop_hung_docker(ctx, machine)
  local with_socket = ctx:fact("has a socket", function() return machine:unit(site.docker.socket) ~= nil end)
  docker_steps.start_docker(ctx, machine, with_socket)
  -- A connection to its socket would start it.
  await_answer(ctx, "Docker on " .. machine.name, function()
    return machine:docker_runs() and machine.engine:alive()
  end, site.times.docker)
  return is_late
end

-- Containers ----------------------------------------------------------------------------------------------------------

-- The containers of the host, those that only have a run script included.
local function containers_of(ctx, world)
  local known = survey.containers(world.swarm)
  -- What its engine does not list would be made anew.
  if not world.swarm.answered[world.machine.name] then
    ctx:fail(("Docker on %s does not answer"):format(world.machine.name))
  end
  local list = {}
  for _, container in ipairs(survey.select(known, { host = world.machine.name })) do
    -- One that is kept beside the new one stays as it is.
    if not container.is_kept then list[#list + 1] = snapshot.describe(world.swarm, container) end
  end
  return lists.with(list, unpack(survey.select(run_scripts.lost(world, known) or {}, { host = world.machine.name })))
end

local function start_base(ctx, world)
  local base = docker_service.base_in_stop_order(world.before)
  for index = #base, 1, -1 do
    local container = base[index]
    if container.is_gone then
      ctx:group(container.name, function() recreate.make(ctx, world, container, world.grace) end)
    end
    if container.policy ~= "no" then container_steps.start(ctx, world.machine, container) end
  end
end

-- Restarts a Swarm manager that hangs, and the base container `forced`.
local function restart_hung(ctx, world, forced)
  if forced and (snapshot.container(world.before, forced) or {}).class ~= "base" then
    ctx:refuse(("%s has no base container %s"):format(world.machine.name, forced))
  end
  for _, container in ipairs(snapshot.of_class(world.before, "base")) do
    local hangs = container.is_manager and container.running and ctx:fact(container.name .. " hangs", function()
      return managers.state(world.machine) == "hangs"
    end)
    if hangs or container.name == forced then revival.restart(ctx, world, container, world.grace) end
    if hangs then
      ctx:wait(container.name .. " answers", function()
        local state, seen = managers.state(world.machine)
        return state == "answers", seen
      end, { timeout = site.times.start, recheck = false })
    end
  end
end

-- Containers that provide the network, and came up before the kernel module was there.
local function restart_network(ctx, world)
  for _, name in ipairs(site.base.names) do
    local container = snapshot.container(world.before, name)
    if container then revival.restart(ctx, world, container, world.grace) end
  end
end

-- How long the network of a container that was just started may take.
local SOON = 15

local function check_network(ctx, world, witness, is_late)
  if is_late then restart_network(ctx, world) end
  if not witness then return end
  -- Without the network it does not even start.
  local _, failure = ctx:try("first start", function()
    container_steps.start(ctx, world.machine, witness)
  end, { "docker.*" })
  local reached = not failure and ctx:fact("reaches its gateway", function()
    local answers, seen, is_unknown = patience.look(SOON, function()
      return network.reaches_gateway(world.machine, witness)
    end)
    if is_unknown then ctx:fail("the containers' network cannot be checked: " .. seen) end
    return answers
  end)
  if reached then return end
  if not is_late then
    docker_steps.load_module(ctx, world.machine, true)
    restart_network(ctx, world)
  end
  if failure then container_steps.start(ctx, world.machine, witness) end
  docker_steps.await_gateway(ctx, world, witness)
end

local function run(ctx, p)
  local world = worlds.of_host(ctx, p.target)
  local machine = world.machine
  if (p.force == nil) ~= (p.container == nil) or p.force and p.force ~= "restart" then
    ctx:refuse("a base container can only be restarted: give --force restart and --container")
  end
  local is_late = ctx:section("recovery 2.13", function()
    power_on(ctx, world)
    await_answer(ctx, machine.name, function() return machine:answers() end, settings.times.boot)
    assumptions:require(ctx, world, { "sudo", "host tools" })
    return start_docker(ctx, world)
  end)
  local containers = ctx:fact("containers", function() return containers_of(ctx, world) end)
  world.before = { node = machine.name, containers = containers }
  local witness = network.witness_after_boot(containers)
  ctx:section("deployment 7.2", {
    deviation = "The network containers are restarted only if a container does not reach its gateway, or the kernel "
      .. "module was missing.",
  }, function()
    ctx:group("base", function()
      start_base(ctx, world)
      restart_hung(ctx, world, p.container)
    end)
    ctx:group("network", function() check_network(ctx, world, witness, is_late) end)
  end)
  ctx:log(machine.name .. " is back; its other containers come next")
  closing.end_recovery(ctx, world, "Docker and the base", {
    owns = function(fault) return fault.procedure == "host" and fault.host == machine.name end,
  })
  -- For callers: whether its containers have addresses of their own.
  return witness ~= nil
end

return procedure.define {
  summary = "Bring a host of an Ark site back after a crash",
  source = "Ark fault recovery guide 2.13, 3.14",
  command_timeout = "60s",
  forbid_skips = "a database pair could get two primaries, or ZooKeeper could lose its quorum",
  params = {
    target = param.host { doc = "the host" },
    fault = param.choice { choices = component.FAULTS, default = "crash", doc = component.FAULT_DOC },
    container = param.string { optional = true, doc = "a base container, for --force" },
    force = param.choice { choices = alarm.ACTIONS, optional = true, doc = '"restart" restarts that container' },
  },
  uses = component.USES,
  run = run,
}
