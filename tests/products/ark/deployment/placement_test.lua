-- Where the containers of a task go: by labels, evenly, with addresses that nobody has.
local ipv4 = require "ark.lib.deployment.ipv4"
local placement = require "ark.lib.deployment.placement"
local t = require "testing"
local test = t.test

local DRDS = { nodetype = "drds" }

local function place(task)
  task.pool = { first = ipv4.number "198.51.100.10", last = ipv4.number(task.last or "198.51.100.100") }
  task.used = task.used or {}
  local placed, problems = placement.place(task)
  local lines = {}
  for i, one in ipairs(placed) do lines[i] = ("%s %s %s"):format(one.container, one.host, one.address or "-") end
  return lines, problems
end

test("containers of a component are spread, and used addresses are left out", function()
  t.equal(place {
    components = { { name = "mq", count = 2 }, { name = "zk", count = 3 } },
    hosts = { { name = "a" }, { name = "b", count = 5 }, { name = "c" } },
    used = { ["198.51.100.10"] = "old", ["198.51.100.12"] = "the gateway" },
  }, {
    "mq_1 a 198.51.100.11", "mq_2 c 198.51.100.13",
    "zk_1 a 198.51.100.14", "zk_2 c 198.51.100.15", "zk_3 b 198.51.100.16",
  })
end)

test("a component with a label goes only to hosts that have it", function()
  t.equal(place {
    components = { { name = "drds-server", count = 3, labels = DRDS } },
    hosts = {
      { name = "a" }, { name = "b", labels = DRDS }, { name = "c", labels = { nodetype = "drds", disk = "ssd" } },
    },
  }, {
    "drds-server_1 b 198.51.100.10", "drds-server_2 c 198.51.100.11", "drds-server_3 b 198.51.100.12",
  })
end)

test("a label that no host has, and too few addresses, are both told", function()
  local placed, problems = place {
    components = { { name = "drds-server", count = 2, labels = DRDS }, { name = "mq", count = 3 } },
    hosts = { { name = "a" } }, last = "198.51.100.11",
  }
  t.equal(placed, { "mq_1 a 198.51.100.10", "mq_2 a 198.51.100.11", "mq_3 a -" })
  t.equal(problems, {
    "drds-server: no host has the label nodetype=drds",
    "1 of 3 containers get no address: 198.51.100.10 to 198.51.100.11 has only 2 that are free",
  })
end)

test("on the hosts' network containers have no address of their own", function()
  local placed, problems = placement.place { components = { { name = "mq", count = 1 } }, hosts = { { name = "a" } } }
  t.equal({ placed, problems }, { { { container = "mq_1", host = "a" } }, {} })
end)

test("containers count for their host also where Swarm has another name for it", function()
  local hosts = { { name = "a", address = "192.0.2.1" }, { name = "b", address = "192.0.2.2" } }
  local nodes = { { name = "swarm-1", address = "192.0.2.1" }, { name = "b", address = "198.51.100.2" } }
  local containers = { { host = "swarm-1" }, { host = "b" }, { host = "swarm-1" } }
  t.equal(placement.counts(containers, nodes, hosts), { a = 2, b = 1 })
end)

test("components that every product needs, and those of one", function()
  local components = { { name = "middleware-dncs" }, { name = "tlog" }, { name = "miniDBPaaS-MetaDB" },
    { name = "butler" } }
  t.equal(placement.missing(components, { "MQ" }), { "DauthProduct is missing, which every product needs" })
  t.equal(placement.missing(components, { "MQ", "DRDS" }),
    { "DauthProduct is missing, which every product needs", "DBPaaS is missing, which DRDS needs" })
end)
