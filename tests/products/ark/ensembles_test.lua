-- Which servers are taken for which ensemble; nothing listens at these addresses.
local ensembles = require "ark.lib.ensembles"
local t = require "testing"
local test = t.test

local function zookeeper(id, address)
  return { id = id, component = "zk", addresses = address and { vlan7 = address } or {} }
end

-- The address a container that does not run was given.
local engine = {
  container = function(_, id)
    t.equal(id, "b")
    return {
      inspect = function()
        return { NetworkSettings = { Networks = { vlan7 = { IPAMConfig = { IPv4Address = "127.0.0.4" } } } } }
      end,
    }
  end,
}

test("Swarm's by the arguments of the managers, the middleware's by its containers, also one that is down", function()
  local found = ensembles.read(engine, {
    managers = { { servers = { "127.0.0.2:1", "127.0.0.3:1" } }, { servers = { "127.0.0.3:1" } }, {} },
    containers = { zookeeper("a", "127.0.0.5"), zookeeper("b"), { id = "c", component = "zkui", addresses = {} } },
  })
  t.equal({ found[1].name, found[1].servers, found[1].health.quorum },
    { "swarm", { "127.0.0.2:1", "127.0.0.3:1" }, false })
  t.equal({ found[2].name, found[2].servers, found[2].health.servers[2].mode },
    { "middleware", { "127.0.0.5:2188", "127.0.0.4:2188" }, "unreachable" })
end)

test("an ensemble nobody knows servers of is none", function()
  t.equal(ensembles.read(engine, { managers = {}, containers = {} }), {})
end)

test("each product has its own ensemble and port, also on the hosts' network", function()
  local function member(name, product, host)
    return { id = product, name = name, host = host, component = "zk", product = product, addresses = {} }
  end
  local swarm = {
    info = function() return { SystemStatus = { { " h1", "127.0.0.2:2376" }, { " h2", "127.0.0.3:2376" } } } end,
    container = function(_, id)
      local variables = { id == "mq" and "zookeeper.port=1" or nil }
      return { inspect = function() return { HostConfig = { NetworkMode = "host" }, Config = { Env = variables } } end }
    end,
  }
  local containers = { member("a", "middleWare", "h1"), member("b", "middleWare", "h2"), member("c", "mq", "h1"),
    member("d", "mq", "h9") }
  local found = ensembles.read(swarm, { managers = { {} }, containers = containers })
  t.equal({ found[2].name, found[2].servers }, { "middleware", { "127.0.0.2:2188", "127.0.0.3:2188" } })
  t.equal({ found[3].name, found[3].servers }, { "mq", { "127.0.0.2:1" } })
  local guards = require "ark.lib.guards"
  t.equal({ guards.quorum(found[3], {}) }, { false, "the address of d on h9 is unknown" })
  t.equal({ guards.whole(found[1], {}) }, { false, "no Swarm manager has an argument zk://" })
  t.equal(ensembles.in_containers(swarm, { containers[1], member("e", "adha", "h1") })[1].port, 2181)
end)
