-- Connects both procedures to the site: the machine itself through its engine and ssh, everything else through a Swarm
-- manager on another machine.
local lists = require "ark.lib.lists"
local machine = require "ark.lib.machine"
local ops = require "ops"
local site = require "ark.site"
local swarm = require "ark.lib.swarm"

local M = {}

function M.host(ctx, hosts, name)
  local names = ops.list.map(hosts, function(host) return host.name end)
  return lists.find(hosts, function(host) return host.name == name end)
    or ctx:refuse(("the inventory has no host %s"):format(name), table.concat(names, ", "))
end

--- The port of the Swarm manager on a host of the inventory.
function M.swarm_port(host)
  return host.vars.swarm and tostring(host.vars.swarm):match(":(%d+)$") or site.swarm_port
end

--- Finds a Swarm manager: tries all hosts of the inventory except the machine. Returns the first that answers, as
--- "tcp://HOST:PORT".
function M.find_swarm(hosts, target)
  local others, tried = ops.list.filter(hosts, function(host) return host.name ~= target.name end), {}
  local looks = ops.each(others, {}, function(host)
    local endpoint = ("tcp://%s:%s"):format(host.address, M.swarm_port(host))
    return { endpoint = endpoint, failure = swarm.failure_of(swarm.connect(endpoint, host, "3s")) }
  end)
  for _, look in ipairs(looks) do
    local endpoint, failure = look.value.endpoint, look.value.failure
    if not failure then return endpoint end
    tried[#tried + 1] = endpoint .. (failure.code ~= "docker.unreachable" and " (" .. failure.message .. ")" or "")
  end
  return nil, table.concat(tried, ", ")
end

--- Returns {machine, swarm}. `given`: "HOST:PORT" of a Swarm manager; nil: search for one.
function M.open(ctx, hosts, name, given)
  local target = M.host(ctx, hosts, name)
  local endpoint = ctx:fact("Swarm", function()
    if given then return "tcp://" .. given end
    local found, tried = M.find_swarm(hosts, target)
    return found or ctx:refuse("no Swarm manager on another host answers", tried)
  end)
  return { machine = machine.open(target), swarm = swarm.connect(endpoint, target) }
end

return M
