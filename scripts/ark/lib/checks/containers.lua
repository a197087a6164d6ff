-- The checks of ark.lib.assumptions that concern containers. Each returns true, false or nil (unknown), and what was
-- seen.
local addresses = require "ark.lib.addresses"
local answers = require "ark.lib.answers"
local broker_group = require "ark.lib.recovery.broker_group"
local domains = require "ark.lib.recovery.domains"
local drds_ports = require "ark.lib.drds_ports"
local ensembles = require "ark.lib.ensembles"
local guards = require "ark.lib.guards"
local instances = require "ark.lib.recovery.instances"
local lists = require "ark.lib.lists"
local network = require "ark.lib.network"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local tools = require "shared.tools"

local M = {}

---@alias SiteCheck fun(world: any): boolean?, string?

--- A check of all containers is unknown while a host's containers are missing from the list.
---@param check fun(world: any, containers: any[]): boolean?, string?
---@return SiteCheck
local function of_all(check)
  return function(world)
    local containers = survey.containers(world.swarm)
    local silent = world.swarm:silent()
    if #silent > 0 then return nil, "the containers of " .. table.concat(silent, ", ") .. " cannot be listed" end
    return check(world, containers)
  end
end

--- Lists the running containers of a class: on the world's `machine`, or else on all hosts.
---@param class string
---@return fun(world: any): any[]
function M.running(class)
  return function(world)
    if world.machine and not world.machine:docker_runs() then return {} end
    local engine = world.machine and world.machine.engine or world.swarm
    return survey.select(survey.containers(engine), { class = class, running = true, name = world.only_container })
  end
end

--- The output of a command in a container; nil and the problem if it failed.
---@param world any
---@param container any
---@param command string[]
---@return string?, string?
local function output_of(world, container, command)
  local result, problem = survey.ask(world.machine and world.machine.engine or world.swarm, container, command)
  if result and result.exit_code == 0 then return result.stdout end
  return nil, problem or answers.unexpected(command, result)
end

M.classes = of_all(function(_, containers)
  for component in pairs(site.container_types) do
    if #survey.select(containers, { component = component }) == 0 then
      return false, ("`container_types` has %s, but no container has that component; correct it, or its `name`")
        :format(component)
    end
  end
  return guards.classed(containers)
end)

M.managers = of_all(function(world, containers)
  local managers = survey.managers(world.swarm, containers)
  for _, manager in ipairs(managers) do
    if not manager.servers then return false, ("the manager on %s has no argument zk://"):format(manager.host) end
  end
  return #managers == site.swarm_manager.count, #managers .. " managers"
end)

M.ensembles = of_all(function(world, containers)
  local names, found = {}, { containers = containers, managers = survey.managers(world.swarm, containers) }
  for index, ensemble in ipairs(ensembles.read(world.swarm, found)) do
    local is_whole, seen = guards.whole(ensemble, {})
    if not is_whole then return false, ensemble.name .. ": " .. seen:gsub("^without it ", "") end
    names[index] = ensemble.name
  end
  return true, table.concat(names, ", ")
end)

-- Databases -----------------------------------------------------------------------------------------------------------

M.database_pairs = of_all(function(_, containers)
  for _, pair in ipairs(site.databases) do
    local count = #survey.select(containers, { pair = pair.name })
    if count ~= 2 then return false, ("%s has %d containers"):format(pair.name, count) end
  end
  return true, #site.databases .. " pairs"
end)

---@param container any
---@param world any
---@return boolean?, string?
function M.database_tools(container, world)
  local names = {}
  for index, use in ipairs { "role", "client", "start", "stop", "processes" } do
    names[index] = site.commands["database_" .. use][1]
  end
  local output, problem = output_of(world, container, tools.command(table.concat(names, " ")))
  if not output then return nil, problem end
  local missing = tools.problem(output)
  return not missing, missing or ""
end

---@param container any
---@param world any
---@return boolean?, string?
function M.database_output(container, world)
  local side = survey.database_side(world.swarm, container)
  if side.is_unknown then return false, side.error end
  if not side.server_runs then return nil, side.error or "its server does not run" end
  local text, problem = output_of(world, container, survey.batch_client("SELECT @@global.read_only AS value"))
  local row = answers.rows(text or "")[1]
  if not row or not row.value then return false, problem or "the client prints no table with --batch" end
  local processes, why = output_of(world, container, site.commands.database_processes)
  if not processes then return false, why end
  local is_writable = row.value == "0" or row.value == "OFF"
  return is_writable == (side.role == "RW"), ("[%s], read_only = %s"):format(side.role, row.value)
end

---@param container any
---@param world any
---@return boolean?, string?
function M.database_data(container, world)
  local found, problem = output_of(world, container, { "ls", "-d", settings.database_data })
  return found ~= nil, problem
end

M.business_databases = of_all(function(world, containers)
  local of_platform = survey.select(containers, { pair = settings.platform_database.pair })
  if #of_platform == 0 then return true, "the site has no DBPaaS" end
  local platform, problem = instances.platform(world, survey.databases(world.swarm, of_platform))
  if not platform then return nil, problem end
  local list, unknown = instances.list(world, platform)
  if unknown then return false, unknown end
  for _, one in ipairs(list) do
    if not one.host then return false, "the inventory has no host " .. one.address end
    if not instances.has_account(world.hosts[1]) then return false, "the inventory has no dbnode_user" end
    local side = instances.server(world, one).look()
    if side.error then return nil, ("%s: %s"):format(instances.name(one), side.error) end
    if not instances.has_data(world, one) then
      return false, ("%s has no folder %s (instance_data)"):format(instances.name(one), settings.instance_data)
    end
  end
  return true, #list .. " servers"
end)

-- Middleware ----------------------------------------------------------------------------------------------------------

---@param container any
---@param world any
---@return boolean?, string?
function M.broker_list(container, world)
  local address = addresses.of(world.swarm, container)
  local listed = survey.brokers(world.swarm, survey.containers(world.swarm))
  if #listed.problems > 0 then return nil, table.concat(listed.problems, "; ") end
  for _, broker in ipairs(listed.brokers) do
    if broker.address:match("^(.*):%d+$") == address then return true, broker.address end
  end
  return false, "no name server lists " .. (address or "it: its address is unknown")
end

---@param container any
---@param world any
---@return boolean?, string?
function M.broker_role(container, world)
  local group, problem = broker_group.find(world, addresses.of(world.swarm, container))
  if not group then return nil, problem end
  return group.role ~= nil, group.role or "the state of its group has an unknown format"
end

---@param container any
---@param world any
---@return boolean?, string?
function M.drds_ports(container, world)
  local seen_from = { swarm = world.swarm, before = world.before or { node = container.host } }
  local _, seen, is_unknown = drds_ports.open(seen_from, addresses.of(world.swarm, container), "it runs")
  return not is_unknown, seen
end

M.domains = of_all(function(world, containers)
  if #survey.select(containers, { component = settings.components.dncs }) == 0 then
    return true, "the site has no DNCS"
  end
  local read = domains.read(world, containers)
  if read.silent[1] then return nil, read.silent[1].name .. " prints no list of domains" end
  local count = #survey.select(containers, { component = settings.components.registrator })
  return count > 0, ("%d domains, %d registrators"):format(read.count, count)
end)

--- Before a procedure it is enough that the check can run: a broken network is a reason for maintenance.
---@param machine any
---@param world any
---@return boolean?, string?
function M.gateway(machine, world)
  local state = machine:unit(site.docker.service)
  if state ~= "running" then return not state or world.machine and true, "Docker is " .. (state or "not installed") end
  for _, one in ipairs(survey.select(survey.containers(machine.engine), { class = "middleware", running = true })) do
    if network.vlan_of(one.addresses) then
      local reached, seen, is_unknown = network.reaches_gateway(machine, one)
      return reached or world.machine ~= nil and not is_unknown, seen
    end
  end
  return true, "no container has its own address"
end

M.consoles = of_all(function(world, containers)
  for _, container in ipairs(survey.select(containers, { running = true })) do
    local console = settings.consoles[container.component]
    local command = console and lists.with(settings.commands.console_process, console)
      or container.component == settings.components.adha and settings.commands.adha_monitor
    if command then
      local found, problem = output_of(world, container, command)
      if not found then return false, container.name .. ": " .. problem end
    end
  end
  return true, ""
end)

return M
