-- Looks at a whole site for what is broken. Changes nothing.
local alarm = require "ark.lib.recovery.alarm"
local address_faults = require "ark.lib.recovery.address_faults"
local container_faults = require "ark.lib.recovery.container_faults"
local database_faults = require "ark.lib.recovery.database_faults"
local decision = require "ark.lib.recovery.decision"
local findings = require "ark.lib.recovery.findings"
local managers = require "ark.lib.recovery.managers"
local ops = require "ops"
local overload = require "ark.lib.recovery.overload"
local service_faults = require "ark.lib.recovery.service_faults"
local survey = require "ark.lib.survey"

local M = {}

-- Errors of servers and programs. One look that fails must not hide what the others find.
local FAILURES = { "docker.*", "ssh.*", "zk.*", "mysql.*", "local.*", "service.*", "group.failed" }

-- In the order in which their findings count, should several find the same.
local LOOKS = {
  { name = "the rebuilds of databases", look = database_faults.rebuilds },
  { name = "the stopped containers", look = container_faults.stopped },
  { name = "the lost containers", look = container_faults.lost },
  { name = "the addresses of containers", look = address_faults.look },
  { name = "Swarm's ZooKeeper", look = service_faults.swarm_zookeeper },
  { name = "the Swarm managers", look = managers.look },
  { name = "the databases", look = database_faults.all },
  { name = "the probes", look = service_faults.failing },
  { name = "the ZooKeeper containers", look = service_faults.zookeepers },
  { name = "ADHA", look = service_faults.adha },
  { name = "the ports of DRDS", look = service_faults.drds },
  { name = "the brokers", look = service_faults.brokers },
  { name = "the domains", look = service_faults.domains },
  { name = "the detached containers", look = container_faults.detached },
  { name = "the load of ARMS", look = overload.look },
}

-- All at the same time: most of it is waiting for engines that start a program in a container.
local function look_at_all(world, containers, states, listed, found)
  local looks = ops.each(LOOKS, { parallel = #LOOKS }, function(one)
    local own = findings.new()
    local value, failure = ops.try(function() return one.look(world, containers, own, states, listed) end, FAILURES)
    if failure then own:miss(("%s: %s"):format(one.name, failure.message)) end
    return { found = own, value = value }
  end)
  local values = {}
  for index, one in ipairs(LOOKS) do
    found:take(looks[index].value.found)
    values[one.look] = looks[index].value.value
  end
  return values
end

--- Returns the data of ark.lib.recovery.findings, and {count, awaited, states, held_back}: the number of containers
--- that were looked at; by host that is down the containers that come back after it; the state of each host; and what
--- a maintenance may have held back.
function M.read(world)
  local containers, found = survey.containers(world.swarm), findings.new()
  local states, listed = container_faults.hosts(world, found)
  local values = look_at_all(world, containers, states, listed, found)
  local hosts, failure = ops.try(function() return address_faults.unreachable(world, containers, found) end, FAILURES)
  if failure then found:miss("whether the containers answer at their addresses: " .. failure.message) end
  container_faults.networks(world, containers, found, hosts or {})
  alarm.add(world, containers, found)
  decision.decide(found.findings, (values[database_faults.all] or {}).pairs or {}, containers)
  local data = found:data()
  data.count, data.awaited, data.states = #containers, values[container_faults.lost] or {}, states
  data.held_back = values[container_faults.stopped]
  return data
end

return M
