-- Finds hosts and containers that are broken: what does not answer, does not run, is gone, or fails its probe.
local addresses = require "ark.lib.addresses"
local broker_group = require "ark.lib.recovery.broker_group"
local container_types = require "ark.lib.containers.types"
local health = require "ark.lib.health"
local held_back = require "ark.lib.recovery.held_back"
local kinds = require "ark.lib.recovery.kinds"
local lists = require "ark.lib.lists"
local lost_data = require "ark.lib.recovery.lost_data"
local network = require "ark.lib.network"
local ops = require "ops"
local patience = require "shared.patience"
local run_scripts = require "ark.lib.run_scripts"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"
local volumes = require "ark.lib.recovery.volumes"
local worlds = require "ark.lib.recovery.world"
local zookeepers = require "ark.lib.recovery.zookeepers"

local M = {}

-- Hosts ---------------------------------------------------------------------------------------------------------------

-- {state, problem}: "up", "down" or "unknown", and what is wrong with its Docker.
local function state_of(world, name)
  local unit, problem = world.swarm.units[name], world.swarm.problems[name]
  -- A host for databases alone has no Docker.
  if world.swarm.answered[name] or unit == "none" then return { state = "up" } end
  if unit == nil then return { state = "unknown", problem = problem } end
  if unit == "unreachable" then return { state = "down", problem = "it does not answer" } end
  if unit == "running" then
    if world.swarm.refused and world.swarm.refused[name] then
      return { state = "unknown", problem = "no access to its Docker: " .. (problem or "no reason is known") }
    end
    return { state = "up", problem = "its Docker runs and does not answer: " .. (problem or "no reason is known") }
  end
  return { state = "up", problem = unit == "changing" and "its Docker is starting or stopping"
    or "Docker is stopped there" }
end

--- Returns the state of each host: {name = "up", "down" or "unknown"}, as it was when the containers were listed; and
--- the hosts whose containers are all in that list: {name = true}.
function M.hosts(world, found)
  local states, listed = {}, {}
  for _, machine in ipairs(world.machines) do
    local look = state_of(world, machine.name)
    states[machine.name], listed[machine.name] = look.state, look.state == "up" and not look.problem or nil
    if look.state == "unknown" then
      found:miss(("%s cannot be queried: %s"):format(machine.name, look.problem), machine.name)
    elseif look.problem then
      found:add_host(machine.name, look.problem)
    end
  end
  return states, listed
end

--- Hosts with broken containers may lack the containers' network, for example after a restart that nobody asked for.
--- `suspects`: further hosts to check, as a set.
function M.networks(world, containers, found, suspects)
  for _, finding in ipairs(found.findings) do
    if finding.container and finding.host and world.swarm.answered[finding.host] then suspects[finding.host] = true end
  end
  for host in pairs(suspects) do
    local witness = network.witness(survey.select(containers, { host = host, class = "middleware", running = true }))
    if witness then
      -- A ping may be lost while the host is busy.
      local look, failure = ops.try(function()
        local reached, seen, is_unknown = patience.look(5, function()
          return network.reaches_gateway(worlds.machine(world, host), witness)
        end)
        return { reached = reached, seen = seen, problem = is_unknown and seen }
      end, { "docker.*", "ssh.*", "service.*" })
      local problem = failure and failure.message or look.problem
      if problem then
        found:miss(("the network of the containers on %s: %s"):format(host, problem), host)
      elseif not look.reached then
        found:add_host(host, "its containers have no network: " .. look.seen)
      end
    end
  end
end

-- Containers ----------------------------------------------------------------------------------------------------------

local function add_stopped(world, found, container)
  local is_lost = container.class == "database"
    and lost_data.is_gone(worlds.machine(world, container.host), snapshot.describe(world.swarm, container))
  found:add_container(container, ("it does not run (%s)%s"):format(container.status,
    is_lost and ", and " .. lost_data.GONE or ""), { is_down = true, fault = is_lost and "hardware" or nil })
end

-- The service that is down while this container is stopped; nil: others provide it.
local function outage_without(world, containers, container)
  if container.class == "database" then
    for _, other in ipairs(survey.select(containers, { pair = container.pair, running = true })) do
      if survey.database_side(world.swarm, other).role == "RW" then return nil end
    end
    return container.pair .. " has no writable server"
  end
  if container.class == "broker" then
    local group = broker_group.find(world, addresses.of(world.swarm, container))
    local peer = group and group.peer and broker_group.container_of(world, group.peer)
    return not peer and "no other broker of its group is known to run" or nil
  end
  if container.component == site.components.zookeeper then
    local ensemble = zookeepers.ensemble_of(world, container)
    local has_quorum = #survey.select(ensemble.members, { running = true }) * 2 > #ensemble.members
    return not has_quorum and ("the ZooKeeper of %s has no quorum"):format(ensemble.name) or nil
  end
  local is_last = container.component
    and #survey.select(containers, { component = container.component, running = true }) == 0
  -- Other containers may be jobs that have finished.
  local is_service = container.labels[site.labels.probe] or container_types.probe(container)
    or container.labels[site.labels.probe_url] or container.class ~= "middleware"
  return is_last and is_service and ("no container of %s runs"):format(container.component) or nil
end

--- A container without a restart policy was stopped on purpose: by a person, or by ark.maintenance.stop. Returns
--- what ark.lib.recovery.held_back finds.
function M.stopped(world, containers, found)
  local left = {}
  for _, container in ipairs(containers) do
    -- One that is kept beside the new one does not count.
    if not container.running and not container.is_kept then
      -- Whoever names it wants it to run.
      local target = world.target
      local is_named = target ~= nil and target.container == container.name and target.host == container.host
      if not is_named and snapshot.policy(world.swarm:container(container.id):inspect()) == "no" then
        found:note(("%s on %s is stopped, and its restart policy is \"no\": left alone"):format(container.name,
          container.host))
        found:skip(("%s on %s, which is stopped with the restart policy \"no\""):format(container.name, container.host),
          container.host)
        left[#left + 1] = container
      else
        add_stopped(world, found, container)
      end
    end
  end
  local held, advice = held_back.find(world, containers, left), {}
  for _, one in ipairs(held) do
    advice[one.host] = (world.away or {})[one.host] and "End its maintenance with ark.maintenance.start"
      or ("To start it, run ark.recover --target %s --answer 'held back on %s=start'"):format(one.host, one.host)
  end
  for _, container in ipairs(left) do
    local outage = outage_without(world, containers, container)
    if outage then
      found:leave(("%s, and %s on %s is stopped with the restart policy \"no\". %s"):format(outage, container.name,
        container.host, advice[container.host] or "To start it, name it with --target"), container.host, container.pair)
    end
  end
  return held
end

--- The network of the platform in which a container has an address although the platform does not manage it, and that
--- address; nil: it is not detached.
function M.detached_in(container) return network.vlan_of(container.is_foreign and container.addresses) end

--- A site may run containers of its own. So a detached one is a fault only if the alarm names it. Otherwise it is
--- unknown, like each running container without a class.
function M.detached(world, containers, found)
  local target = world.target or {}
  for _, container in ipairs(containers) do
    local _, address = M.detached_in(container)
    local seen = address and ("it has the address %s, and the platform does not manage it"):format(address)
    if seen and target.host == container.host and target.container == container.name then
      found:add({ host = container.host, container = container.name, procedure = "detached", fault = "software",
        seen = seen, place = select(2, kinds.of(container)), is_decided_once = true })
    elseif container.class == "unknown" and container.running and not target.port
      and (target.container or container.name) == container.name then
      found:miss(("%s on %s has no known class: %s"):format(container.name, container.host, container.is_foreign
        and "add it to `classes` of ark.site" .. (seen and ", or remove it with ark.cleanup_detached" or "")
        or container.why), container.host)
    end
  end
end

-- Whether a container that is gone has left its data in a volume.
local function has_left_data(machine, container)
  local folder = ({ database = settings.database_data, broker = settings.broker_store })[container.class]
  if folder then return volumes.has_files(machine, container, folder) end
  return settings.replicated[container.component] and volumes.has_data(machine, container)
end

--- Containers that have a run script and are on no host any more. Returns those that may be on hosts that did not
--- answer, by host: {host = names}. `states`, `listed`: from M.hosts. A host may have come back since, but its
--- containers are not in the list.
function M.lost(world, containers, found, states, listed)
  local lost, problem = run_scripts.lost(world, containers)
  if not lost then
    local control, text = run_scripts.control(world), "the search for missing containers was skipped: " .. problem
    if control and states[control.name] == "up" then
      found:miss(text, control.name)
    else
      found:note(text)
      found:skip("the search for missing containers")
    end
    return {}
  end
  local awaited = {}
  local all_listed = not lists.find(world.machines, function(machine) return not listed[machine.name] end)
  for _, container in ipairs(lost) do
    if all_listed or container.host and listed[container.host] then
      local has_data = container.host ~= nil and has_left_data(worlds.machine(world, container.host), container)
      found:add_container(container, has_data and "it is gone, its data is there" or "it is gone",
        { fault = "hardware", is_down = true, has_data = has_data })
    elseif container.host and container.class ~= "base" then
      awaited[container.host] = awaited[container.host] or {}
      table.insert(awaited[container.host], container.name)
    end
  end
  return awaited
end

local function is_failing(world, container, check)
  if check.state ~= "failing" then return false end
  -- A server that only lacks its quorum is well, and serves again when the others are back.
  return container.component ~= site.components.zookeeper or not zookeepers.waits_for_others(world, container)
end

local function add_failing(world, found, container, check)
  if not is_failing(world, container, check) then return end
  found:add_container(container, "its probe fails" .. (check.says and ": " .. check.says or ""))
end

--- The probes of databases are left out: their servers are asked themselves. `more`: another question to each of these
--- containers, asked with the probe. Returns the answers, by the container's id.
function M.failing(world, containers, found, more)
  local suspects, said = {}, {}
  local probed = ops.list.filter(containers, function(container)
    return container.running and container.class ~= "base" and container.class ~= "database"
  end)
  for index, check in ipairs(health.check_all(world.swarm, probed, settings.labels.port, more)) do
    local lacks_probe = more and (check.state == "no probe" or check.lacks_probe)
    said[probed[index].id] = check.said or lacks_probe and survey.ask(world.swarm, probed[index], more) or nil
    -- Brokers and ZooKeeper servers have checks of their own, like those that get `more`.
    if not more and probed[index].class ~= "broker" and probed[index].component ~= site.components.zookeeper
      and (check.state == "no probe" or check.is_empty) then
      table.insert(found.unprobed, { host = check.host, container = check.container })
    end
    if check.state == "unknown" then
      found:miss(("the probe of %s: %s"):format(check.container, check.says), check.host)
    elseif check.timed_out then
      add_failing(world, found, probed[index], check)
    elseif check.state == "failing" then
      suspects[#suspects + 1] = probed[index]
    end
  end
  -- A host that is busy may be slow to answer, so a failure counts only if it is seen twice.
  for index, check in ipairs(health.check_all(world.swarm, suspects, settings.labels.port)) do
    add_failing(world, found, suspects[index], check)
  end
  return said
end

return M
