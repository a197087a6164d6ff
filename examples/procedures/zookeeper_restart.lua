-- Restarts the servers of a ZooKeeper ensemble one at a time, the leader last. A server is touched only while the
-- others have a quorum without it, also in a rollback. With --set it restarts only servers whose zoo.cfg changes.
-- The library `zookeeper` decides whether a restart is safe, so a copy of this file gets its fixes. It also refuses a
-- server with a hole in its logs, which would start without an error, and serve without those writes.
--   opshost plan --inventory hosts zookeeper_restart.lua --hosts @zookeeper --set maxClientCnxns=200
local inventory, list, procedure = require "ops.inventory", require "ops.list", require "ops.procedure"
local ensure, service, ssh, zk = require "ops.ensure", require "ops.service", require "ssh", require "zk"
local groups, guard = require "zookeeper.lib.group", require "zookeeper.lib.guard"
local layout, rolling = require "zookeeper.lib.layout", require "zookeeper.lib.rolling"
local param = procedure.param

---@param name string
---@return string
local function address(name)
  local host = inventory.host(name)
  return host.address .. ":" .. (host.vars.zk_port or 2181)
end

--- The library's decision about the restart of one server, from the answers and the files of all.
---@param ctx ops.procedure.Context
---@param p table
---@param name string
---@return boolean, string
local function may_restart(ctx, p, name)
  local group = groups.open(p.hosts)
  for _, member in ipairs(group.members) do
    member.config = p.conf
    member.control = require("shared.service").open(member.host, { service = p.service }, member.control.pids)
  end
  local read = layout.read(group)
  if read.problem then return false, read.problem end
  layout.apply(group, read)
  return guard.allows(ctx, group, assert(group:get(name)), { action = "restart" })
end

return procedure.define {
  summary = "Restart ZooKeeper without losing its quorum",
  forbid_skips = "the ensemble could lose its quorum",
  params = {
    hosts = param.hosts { doc = "all servers of the ensemble" },
    set = param.string { optional = true, doc = "a setting to change first: NAME=VALUE" },
    conf = param.string { default = "/etc/zookeeper/conf/zoo.cfg", doc = "the configuration file" },
    service = param.string { default = "zookeeper", doc = "the service's name" },
  },
  uses = { ssh = "change", zk = "observe" },
  run = function(ctx, p)
    local key, value = (p.set or ""):match("^([^=]+)=(.*)$")
    if p.set and not key then ctx:refuse("--set takes NAME=VALUE", p.set) end
    local function ensemble() return zk.ensemble(table.concat(list.map(p.hosts, address), ",")) end
    local function all_serve()
      local now = ensemble()
      return now.leader ~= nil and now.serving == now.voters, ("%d of %d serve"):format(now.serving, now.voters)
    end

    ctx:require("all servers serve", function()
      rolling.edits(ctx, { set = { p.set } })  -- refuses settings that a rolling restart cannot change
      local holds, seen = all_serve()
      for _, name in ipairs(p.hosts) do
        if holds then holds, seen = may_restart(ctx, p, name) end
      end
      return holds, seen
    end, { recheck = false })  -- an interrupted restart makes it false, and the guard below protects the quorum
    local leader = ctx:fact("leader", function() return ensemble().leader end)
    local order = list.filter(p.hosts, function(name) return address(name) ~= leader end)
    order[#order + 1] = list.filter(p.hosts, function(name) return address(name) == leader end)[1]

    ctx:rolling(order, { serial = 1 }, function(name)
      local host = ssh.connect { host = name, as_user = "root" }
      local restart = { run = function() service.restart(host, p.service) end, verify = all_serve, timeout = "3m" }
      ctx:guard("the others have a quorum", function() return may_restart(ctx, p, name) end, function()
        if not key then return ctx:step("restart", restart) end
        ctx:handler("restart", restart, function()
          ensure.on(ctx, host):setting(p.conf, key, value, { format = "properties" })
        end)
      end, { in_rollback = true })
    end)
  end,
}
