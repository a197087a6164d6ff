-- Restarts the servers of a ZooKeeper ensemble one at a time, the leader last. A server is touched only while the
-- others have a quorum without it, also in a rollback. With --set it restarts only servers whose zoo.cfg changes.
--   opshost plan --inventory hosts zookeeper_restart.lua --hosts @zookeeper --set maxClientCnxns=200
local inventory, list, procedure = require "ops.inventory", require "ops.list", require "ops.procedure"
local ensure, service, ssh, zk = require "ops.ensure", require "ops.service", require "ssh", require "zk"
local param = procedure.param

---@param name string
---@return string
local function address(name)
  local host = inventory.host(name)
  return host.address .. ":" .. (host.vars.zk_port or 2181)
end

return procedure.define {
  summary = "Restart ZooKeeper without losing its quorum", api = 1,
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

    ctx:require("all servers serve", all_serve)
    local leader = ctx:fact("leader", function() return ensemble().leader end)
    local order = list.filter(p.hosts, function(name) return address(name) ~= leader end)
    order[#order + 1] = list.filter(p.hosts, function(name) return address(name) == leader end)[1]

    ctx:rolling(order, { serial = 1 }, function(name)
      local host = ssh.connect { host = name, as_user = "root" }
      local restart = { run = function() service.restart(host, p.service) end, verify = all_serve, timeout = "3m" }
      ctx:guard("the others have a quorum", function()
        local now = ensemble()
        local own = list.filter(now.servers, function(server) return server.server == address(name) end)[1]
        return own.survives_loss == true, ("%d of %d serve"):format(now.serving, now.voters)
      end, function()
        if not key then return ctx:step("restart", restart) end
        ctx:handler("restart", restart, function()
          ensure.on(ctx, host):setting(p.conf, key, value, { format = "properties" })
        end)
      end, { in_rollback = true })
    end)
  end,
}
