-- The site as a recovery sees it: all machines of the inventory, whether they answer or not. Swarm is not needed.
local engines = require "ark.lib.engines"
local inventory = require "ops.inventory"
local lists = require "ark.lib.lists"
local machine = require "ark.lib.machine"
local ops = require "ops"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local site_access = require "ark.lib.site_access"

local M = {}

--- Returns {hosts, machines, swarm, grace, mq_grace}. `swarm` sees the containers of all machines that answer.
function M.of_hosts(hosts)
  local machines = {}
  for index, host in ipairs(hosts) do
    machines[index] = machine.open(host, { may_be_down = settings.times.connect })
  end
  return {
    hosts = hosts, machines = machines, swarm = engines.open(machines), grace = site.times.grace,
    mq_grace = site.times.broker_grace,
  }
end

--- The same for the hosts of a run.
function M.open(ctx) return M.of_hosts(ctx:fact("hosts", inventory.hosts)) end

--- The machine with this name.
function M.machine(world, name) return lists.find(world.machines, function(one) return one.name == name end) end

-- A copy whose steps change the machine with this name.
local function on(world, name) return ops.table.merge(world, { machine = M.machine(world, name) }) end

--- The same with `machine`, the one that the steps change.
function M.of_host(ctx, name)
  local world = M.open(ctx)
  site_access.host(ctx, world.hosts, name)
  return on(world, name)
end

--- The same for another host, which no other run may change meanwhile.
function M.also(ctx, world, name)
  local host = site_access.host(ctx, world.hosts, name)
  -- That locks the host.
  ctx:each({ host }, {}, function() end)
  return on(world, name)
end

return M
