-- Finds what is broken in services that span hosts, although each of their containers looks well.
local answers = require "ark.lib.answers"
local container_faults = require "ark.lib.recovery.container_faults"
local container_types = require "ark.lib.containers.types"
local domains = require "ark.lib.recovery.domains"
local drds_ports = require "ark.lib.drds_ports"
local ensembles = require "ark.lib.ensembles"
local lists = require "ark.lib.lists"
local name_servers = require "ark.lib.name_servers"
local ops = require "ops"
local patience = require "shared.patience"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"
local zookeepers = require "ark.lib.recovery.zookeepers"

local M = {}

-- How long a server that was just started may take to join the others, in seconds.
local SOON = 5

--- Servers of Swarm's ZooKeeper that are down, or do not join the others. `states`: of the hosts, from
--- ark.lib.recovery.container_faults. One on a host that cannot be asked is not known to be down.
function M.swarm_zookeeper(world, containers, found, states)
  local servers, looks = zookeepers.of_swarm(world, containers), nil
  patience.look(SOON, function()
    looks = zookeepers.look(world, servers)
    return not lists.find(looks, function(one) return one.is_out end)
  end)
  for _, one in ipairs(looks) do
    local seen = ("Swarm's ZooKeeper there is %s"):format((one.mode:gsub("_", " ")))
    if one.is_out and one.host and states[one.host] == "up" then
      found:add({ host = one.host, procedure = "zookeeper", fault = "software", is_down = true, seen = seen,
        place = 0 })
    elseif one.is_out and not one.host then
      found:miss(("Swarm's ZooKeeper %s is %s, and on no host of the inventory"):format(one.server, one.mode))
    end
  end
end

--- ZooKeeper containers without a probe, such as ADHA's: each has to be a leader or a follower.
function M.zookeepers(world, containers, found)
  for _, ensemble in ipairs(ensembles.in_containers(world.swarm, containers)) do
    for _, member in ipairs(survey.select(ensemble.members, { running = true })) do
      if not container_types.probe(member) then
        local state = zookeepers.settled_state(world, member)
        if state.is == "failing" then found:add_container(member, state.seen) end
        if state.is == "unknown" then found:miss(member.name .. ": " .. state.seen, member.host) end
      end
    end
  end
end

-- With the network of its host, a broker has no address of its own.
local function is_listed(world, broker, brokers)
  local own = { [worlds.machine(world, broker.host).address] = next(broker.addresses) == nil }
  for _, address in pairs(broker.addresses) do own[address] = true end
  return lists.find(brokers, function(entry) return own[entry.address:match("^(.*):%d+$")] end) ~= nil
end

-- Servers that are asked for more than their probe.
local ASKED = { [site.components.name_server] = true, [settings.components.dncs] = true,
  [site.components.drds_server] = true, [settings.components.adha] = true }

--- The probes of all other servers.
function M.failing(world, containers, found)
  local others = ops.list.filter(containers, function(container) return not ASKED[container.component] end)
  container_faults.failing(world, others, found)
end

--- The probe of ADHA's console, and its monitor: without that nothing switches databases over.
function M.adha(world, containers, found)
  local consoles = survey.select(containers, { component = settings.components.adha, running = true })
  local said = container_faults.failing(world, consoles, found, settings.commands.adha_monitor)
  for _, console in ipairs(consoles) do
    local result = said[console.id]
    if result and result.exit_code == 1 then found:add_container(console, "its monitor does not run") end
    if result and result.exit_code > 1 then
      found:miss("the monitor of ADHA: " .. answers.unexpected(settings.commands.adha_monitor, result), console.host)
    end
  end
end

--- The probes of DRDS nodes, and both of their ports.
function M.drds(world, containers, found)
  ops.each(survey.select(containers, { component = site.components.drds_server, running = true }), {}, function(node)
    local _, address = next(node.addresses)
    -- Without an address of its own it is on its host's network, or disconnected, which another look finds.
    address = address or worlds.machine(world, node.host).address
    local said = container_faults.failing(world, { node }, found, drds_ports.command(address))[node.id]
    if said and said.exit_code ~= 0 then
      return found:miss(("the ports of %s: %s"):format(node.name, answers.unexpected(site.commands.connect, said)),
        node.host)
    end
    local closed = said and said.stdout:match("%d+")
    if closed then found:add_container(node, ("its port %s is closed"):format(closed)) end
  end)
end

--- The probes of name servers, and brokers that run and that none of these lists. Name servers that have just started
--- learn the brokers one by one.
function M.brokers(world, containers, found)
  local servers = survey.select(containers, { component = site.components.name_server, running = true })
  local said = container_faults.failing(world, servers, found, site.commands.brokers)
  local brokers = survey.select(containers, { class = "broker", running = true })
  if #brokers == 0 then return end
  local _, left, seen = patience.look(ops.seconds(settings.times.listed), function()
    local seen = survey.brokers(world.swarm, containers, said)
    said = nil
    local left = ops.list.filter(brokers, function(broker) return not is_listed(world, broker, seen.brokers) end)
    return #left == 0 or #seen.asked == 0, left, seen
  end)
  if #seen.asked == 0 or seen.is_unknown then
    found:miss("the registration of the brokers: " .. table.concat(seen.problems, "; "))
  end
  for _, broker in ipairs(#seen.asked > 0 and left or {}) do
    local doubt = next(broker.addresses) == nil and name_servers.unclaimed_entry(world)
    if doubt then
      found:miss(("the registration of %s: %s"):format(broker.name, doubt), broker.host)
    else
      found:add_container(broker, "no name server lists it")
    end
  end
end

--- The probes of DNCS, domains that it has lost, and nodes that do not copy them from the others.
function M.domains(world, containers, found)
  local nodes = survey.select(containers, { component = settings.components.dncs, running = true })
  if #nodes == 0 then return end
  local said = container_faults.failing(world, nodes, found, settings.commands.domains)
  local read = domains.settled(world, containers, said)
  for _, behind in ipairs(read.behind) do
    found:add_container(behind.node, "it does not know " .. behind.domain .. ", which others know")
  end
  for _, node in ipairs(read.silent) do
    if node.running then found:miss(("the domains that %s knows"):format(node.name), node.host) end
  end
  if read.missing and #read.silent == 0 then
    found:add_container(nodes[1], "no node knows the domain " .. read.missing .. " any more")
  end
end

return M
