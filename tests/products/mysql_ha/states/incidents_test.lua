-- Incidents that have lost data or ended without a primary on real servers, with the commands that resolve them.
-- Each also passes the checks of on_call.lua, on every site that it names.
local on_call, rules = require "products.mysql_ha.states.on_call", require "products.mysql_ha.states.rules"
local space, t = require "products.mysql_ha.states.space", require "testing"

local decide = rules.load()

local BOTH, MARIADB = { "MySQL", "MariaDB", "strict MariaDB" }, { "MariaDB", "strict MariaDB" }

--- The commands that the person runs, up to the number of the expected ones.
local function commands_of(world, count)
  local commands = {}
  for _, line in ipairs(world.path) do commands[#commands + 1] = line:match("^opshost run mysql_ha%.(.*)") end
  return { unpack(commands, 1, math.max(count, 1)) }
end

local function incident(title, products, story, primary, commands)
  t.test(title, function()
    for _, product in ipairs(products) do
      local state = space.parse(product .. ", " .. story)
      local world, failure = on_call.play(decide, state, {})
      if failure then error(on_call.report(state, {}, world, failure), 0) end
      t.equal({ product, world.limit or "no limit", world.primary.name, commands_of(world, #commands) },
        { product, "no limit", primary, commands })
    end
  end)
end

incident("an emptied replica is not promoted", BOTH, "lossless, ssh | idle | db1: dead | db2: emptied | db3: healthy",
  "db3", { "failover --allow-async", "rejoin --target db1", "rebuild --target db2" })

incident("an emptied replica is not healthy", BOTH, "lossless, ssh | idle | db1: up | db2: emptied | db3: healthy",
  "db1", { "rebuild --target db2" })

incident("an errant replica is not preferred", BOTH, "lossless, no ssh | plain | db1: off | db2: errant | db3: healthy",
  "db3", { "failover", "rejoin --target db2", "rebuild --target db2 --allow-stall" })

incident("commits that a clean stop has released are fetched", BOTH,
  "lossless, ssh | plain | db1: stopped while commits waited | db2: healthy | db3: healthy",
  "db2", { "failover", "rejoin --target db1" })

incident("a deleted relay log is fetched from the binary log", BOTH,
  "lossless, ssh | plain | db1: dead | db2: relay log deleted | db3: relay log deleted", "db2", { "failover" })

incident("a deleted relay log voids the promise of semi-sync", BOTH,
  "lossless, ssh | plain | db1: off | db2: relay log deleted | db3: relay log deleted",
  "db2", { "failover --accept-loss" })

incident("a replica that fetches again after its restart", BOTH,
  "lossless, ssh | plain | db1: dead | db2: fetches again after a restart", "db2", { "failover --allow-async" })

incident("a primary without semi-sync is compared by its log", BOTH,
  "lossless, ssh | db2 was replaced, and has booted | db1: dead with an unsent write | db2: healthy",
  "db2", { "failover --allow-async", "rejoin --target db1" })

incident("a replica that has skipped transactions is rebuilt", MARIADB,
  "lossless, ssh | db3 has a write that a failover gave up, and db1 is the primary again | db1: up | db2: healthy"
  .. " | db3: healthy", "db1", { "rebuild --target db3" })

incident("a restarted primary is reopened next to an errant replica", BOTH,
  "lossless, ssh | plain | db1: restarted | db2: healthy | db3: errant",
  "db1", { "repair", "rejoin --target db3", "rebuild --target db3" })

incident("a restarted successor next to the replaced primary and its replica", BOTH,
  "lossless, ssh | db2 was replaced, has booted, and db3 follows it | db1: restarted | db2: healthy | db3: healthy",
  "db1", { "failover --old db2 --to db1 --accept-loss --allow-async" })

incident("a delayed replica keeps a relay log that the new primary has purged", BOTH,
  "lossless, ssh | plain | db1: dead | db2: purged | db3: delayed",
  "db2", { "failover --allow-async", "rejoin --target db1" })

incident("only a delayed replica has the last write", BOTH,
  "lossless, ssh | plain | db1: off | db2: behind | db3: delayed", "db2", { "failover" })

incident("a primary with a full disk is replaced", BOTH,
  "lossless, ssh | plain | db1: full disk | db2: healthy | db3: healthy", "db2", { "failover --old db1" })

incident("a locked replica does not hold up a failover", BOTH,
  "asynchronous, ssh | plain | db1: dead | db2: locked | db3: healthy", "db3", { "failover" })

incident("the best replica has had a lock wait timeout", BOTH,
  "lossless, no ssh | plain | db1: off | db2: lock wait timeout | db3: behind", "db2", { "failover" })

incident("a failover was abandoned before it opened writes", BOTH,
  "lossless, ssh | plain | db1: replaced up to the attach | db2: healthy | db3: healthy",
  "db2", { "failover", "repair", "rejoin --target db1" })

incident("a replica that is writable and behind is not the primary", BOTH,
  "lossless, no ssh | plain | db1: dead | db2: healthy | db3: writable and behind", "db2", { "failover" })

incident("a second failover while the first primary awaits its rebuild", BOTH,
  "lossless, ssh | db2 was replaced with a further write, and has booted | db1: dead | db2: healthy | db3: healthy",
  "db3", { "failover --accept-loss --allow-async" })

incident("the only server restarts", BOTH,
  "lossless, ssh | db2 was replaced | db1: restarted | db2: healthy", "db1", { "repair --allow-async" })

incident("the only server restarts, and the other one may have replaced it", BOTH,
  "lossless, ssh | db2 was replaced, and is off | db1: restarted | db2: healthy",
  "db1", { "failover --accept-loss --allow-async" })

incident("a primary that replicas know by another name is not killed", BOTH,
  "asynchronous, no ssh | plain | db1: hidden from opshost | db2: alias | db3: alias", "db1", {})

incident("a dead primary that replicas know by another name", BOTH,
  "lossless, no ssh | plain | db1: dead | db2: alias | db3: alias", "db2", { "failover" })

t.test("a failover prefers the replica that has keepalived", function()
  local world = space.build(space.parse "MySQL, lossless, ssh | plain | db1: dead | db2: healthy | db3: healthy")
  local facts = require("products.mysql_ha.states.survey").facts(world)
  facts.members[2].has_keepalived, facts.members[3].has_keepalived = false, true
  local result = decide(facts, { lossless = true, keepalived = true, max_lag = 30 }, { procedure = "failover" })
  t.equal(result.action.new, "db3")
end)
