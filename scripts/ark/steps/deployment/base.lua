-- Step 3 of the deployment guide, behind Docker itself: the image registry, the containers of the base, and the network
-- of all other containers.
local answers = require "ark.lib.answers"
local base_scripts = require "ark.lib.deployment.base_scripts"
local docker_steps = require "ark.steps.docker"
local library = require "ark.library"
local maker = require "ark.steps.deployment.containers"
local ops = require "ops"
local settings = require "ark.deployment.site"
local site = require "ark.site"

local M = {}

local function of_host(scripts, name, is_wanted)
  return ops.list.filter(scripts, function(script) return script.host == name and is_wanted(script) end)
end

local function is_saved(script) return script.saved ~= nil end
local function is_fetched(script) return script.saved == nil end

-- Registry ------------------------------------------------------------------------------------------------------------

--- Starts the registry on the client host, and fills it with the packages.
function M.run_registry(ctx, world)
  for _, script in ipairs(of_host(world.base, world.client.name, is_saved)) do
    maker.load_image(ctx, world.client, script, ("%s/%s"):format(world.registry_folder, script.saved))
    maker.run(ctx, world.client, script)
  end
  if #world.packages == 0 then return end
  ctx:call("ark.deployment.registry", { target = world.client.name, root = world.registry_folder,
    packages = world.packages })
end

-- Network -------------------------------------------------------------------------------------------------------------

local function network_command(world, machine)
  return ops.text.fields(base_scripts.filled(library:command "deployment.network_command", {
    NETWORK = world.network.name, SUBNET = world.network.subnet, GATEWAY = world.network.gateway,
    VLAN = tostring(world.network.vlan), INTERFACE = world.interfaces[machine.name],
  }))
end

local function make_network(ctx, world, machine)
  local name = world.network.name
  ctx:step("make the network " .. name, {
    trust_done = true,
    done = function()
      if not machine:docker_runs() then return false, "Docker is stopped" end
      return machine.engine:find_network(name) ~= nil, name
    end,
    run = function()
      machine.ssh:run(network_command(world, machine), { as_user = site.docker.as_user, repeatable = true })
    end,
  })
end

-- Swarm ---------------------------------------------------------------------------------------------------------------

-- `docker info` of the manager on the client host, which has the certificates. Its own loopback needs no verification.
local function swarm_info(world)
  local command, folder = { "docker", "-H", "tcp://127.0.0.1:" .. site.swarm_port }, settings.engine.certificates
  for _, script in ipairs(of_host(world.base, world.client.name, is_fetched)) do
    if table.concat(script.spec.command or {}, " "):find("^" .. site.swarm_manager.command .. " .*%-%-tls") then
      command = { "docker", "-H", command[3], "--tls", "--tlscacert", folder .. "/ca.pem",
        "--tlscert", folder .. "/client.pem", "--tlskey", folder .. "/client-key.pem" }
    end
  end
  command[#command + 1] = "info"
  local result = world.client.ssh:read(command, { as_user = site.docker.as_user, accept = "any" })
  if result.exit_code == 0 then return result.stdout end
  return nil, answers.unexpected(command, result)
end

local function await_swarm(ctx, world)
  local endpoint = ("tcp://%s:%d"):format(world.client.address, site.swarm_port)
  ctx:wait("Swarm has all hosts", function()
    local info, problem = swarm_info(world)
    if not info then return false, problem end
    local healthy = {}
    for address, status in info:gmatch(": (%S+):" .. settings.engine.port .. "\n.-Status: (%a+)") do
      healthy[address] = status == "Healthy"
    end
    for _, host in ipairs(world.hosts) do
      if not healthy[host.address] then return false, host.name .. " is not healthy there" end
    end
    return true, endpoint
  end, { host = false, timeout = settings.times.swarm })
end

--- Whether the base runs on a host, and what it lacks.
function M.is_done(world, machine)
  if not machine:docker_runs() then return false, "Docker is stopped" end
  for _, script in ipairs(of_host(world.base, machine.name, is_fetched)) do
    local runs, state = machine:runs(script.name)
    if not runs then return false, ("%s is %s"):format(script.name, state) end
  end
  if not world.network then return true, "its containers run" end
  return machine.engine:find_network(world.network.name) ~= nil, "there is no network " .. world.network.name
end

--- Runs the containers of the base on all hosts, in their order, and makes the network of physical machines.
function M.run(ctx, world)
  ctx:each(world.hosts, { parallel = #world.hosts }, function(host)
    local machine, scripts = world.of[host.name], of_host(world.base, host.name, is_fetched)
    maker.fetch_images(ctx, machine, scripts)
    if world.network then
      docker_steps.load_module(ctx, machine, true)
      docker_steps.keep_module(ctx, machine)
    end
    for _, script in ipairs(scripts) do maker.run(ctx, machine, script) end
    if world.network then make_network(ctx, world, machine) end
  end)
  await_swarm(ctx, world)
end

return M
