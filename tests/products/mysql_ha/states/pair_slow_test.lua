-- The decision for db1 and db2 that replicate from each other, alone or with a third server. What is written on the
-- passive side reaches the primary, as in any ring, so no condition here writes there.
local on_call, rules = require "products.mysql_ha.states.on_call", require "products.mysql_ha.states.rules"
local search, space = require "products.mysql_ha.states.search", require "products.mysql_ha.states.space"
local t = require "testing"

local decide = rules.load()

local CONDITIONS = { "healthy", "behind", "backlog", "locked", "threads stopped", "duplicate key", "purged", "dead",
  "off", "restarted with a backlog" }

t.test("every fate of the primary ends with a closed ring, or with a primary outside of the pair", function()
  local found, turn = search.new(decide), 0
  for _, fate in ipairs(space.FATES) do
    for _, name in ipairs(CONDITIONS) do
      for _, third in ipairs { false, space.CONDITIONS.healthy, space.CONDITIONS.chained } do
        turn = turn + 5
        found:play({ site = space.SITES[turn % #space.SITES + 1], history = space.HISTORIES.pair, fate = fate,
          conditions = { space.CONDITIONS[name], third or nil } }, { switches_over = true })
      end
    end
    turn = turn + 1
  end
  found:check()
end)

local function commands(story)
  local state = space.parse(story)
  local world, failure = on_call.play(decide, state, {})
  if failure then error(on_call.report(state, {}, world, failure), 0) end
  local found = {}
  for _, line in ipairs(world.path) do found[#found + 1] = line:match("^opshost run mysql_ha%.(.*)") end
  t.equal({ world.db1.channel.source.name, world.db2.channel.source.name }, { "db2", "db1" })
  return found
end

t.test("the commands of the usual incidents", function()
  for _, product in ipairs { "MySQL", "strict MariaDB" } do
    local site = product .. ", asynchronous, ssh | pair | "
    t.equal(commands(site .. "db1: up | db2: healthy"), {})
    t.equal(commands(site .. "db1: up | db2: writable"), { "rejoin --target db2" })
    t.equal(commands(site .. "db1: up | db2: dead"), { "rejoin --target db2" })
    t.equal(commands(site .. "db1: restarted | db2: healthy"), { "repair --primary db1" })
    t.equal(commands(site .. "db1: dead | db2: healthy"), { "failover", "rejoin --target db1" })
    t.equal(commands(site .. "db1: dead with an unsent write | db2: writable"), { "failover", "rejoin --target db1" })
  end
end)

t.test("the writes of a primary are not errant because it points to its dead passive side", function()
  local servers, procedures = require "products.mysql_ha.states.servers", require "products.mysql_ha.states.procedures"
  local world = space.build(space.parse "MySQL, asynchronous, ssh | pair | db1: up | db2: healthy | db3: chained")
  servers.kill(world.db2)
  world.decide = decide
  servers.write(world, world.db1)
  world.db1.is_writable = false
  t.equal(procedures.decide(world, { procedure = "failover" }).action.new, "db1")
end)

t.test("a replica below the dead side does not decide which side was the primary", function()
  for _, site in ipairs(space.SITES) do
    local pair = site.name .. " | pair | "
    t.equal(commands(pair .. "db1: up | db2: dead | db3: chained"), { "rejoin --target db3", "rejoin --target db2" })
    t.equal(commands(pair .. "db1: up | db2: dead | db3: chained | db4: healthy"),
      { "rejoin --target db3", "rejoin --target db2" })
    t.equal(commands(pair .. "db1: dead | db2: writable | db3: healthy")[1]:match("^%l+"), "failover")
  end
end)

t.test("a replica that has more than the writable side shows that the dead one was the primary", function()
  local world = space.build(space.parse(
    "MySQL, asynchronous, no ssh | pair | db1: dead | db2: writable and behind | db3: healthy"))
  world.decide = decide
  t.equal(require("products.mysql_ha.states.procedures").decide(world).findings[1].command,
    "opshost run mysql_ha.failover --accept-loss")
end)

t.test("a writable side with a backlog from the dead one needs a failover", function()
  t.equal(commands("MySQL, asynchronous, ssh | pair | db1: dead | db2: writable with a backlog")[1], "failover")
end)
