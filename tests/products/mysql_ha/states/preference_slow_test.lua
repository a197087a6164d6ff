-- The site's rules about the next primary.
local rules, search = require "products.mysql_ha.states.rules", require "products.mysql_ha.states.search"
local space, survey = require "products.mysql_ha.states.space", require "products.mysql_ha.states.survey"
local t = require "testing"

local decide = rules.load()

local function with(variables)
  return function(facts, settings, request)
    for _, member in ipairs(facts.members) do
      for name, value in pairs(variables[member.name] or {}) do member[name] = value end
    end
    return decide(facts, settings, request)
  end
end

--- The new primary, or the refusal.
local function choice(story, variables, request)
  local world = space.build(space.parse("MySQL, " .. story))
  local result = with(variables)(survey.facts(world, request), { lossless = world.is_lossless, max_lag = 30 }, request)
  return result.action and result.action.new or result.refusal.text
end

local PREFER, AVOID, NEVER = { promotion = "prefer" }, { promotion = "avoid" }, { promotion = "never" }
local AWAY, SWITCHOVER, FAILOVER = { in_maintenance = true }, { procedure = "switchover" }, { procedure = "failover" }
local UP = "lossless, ssh | plain | db1: up | db2: healthy | db3: healthy"
local DEAD = "lossless, ssh | plain | db1: dead | db2: healthy | db3: healthy"

t.test("the rules choose among equal replicas", function()
  for story, request in pairs { [UP] = SWITCHOVER, [DEAD] = FAILOVER } do
    t.equal(choice(story, {}, request), "db2")
    for _, variables in ipairs {
      { db3 = PREFER }, { db2 = AVOID }, { db2 = NEVER }, { db2 = AWAY }, { db2 = NEVER, db3 = AVOID },
      { db1 = { location = "a" }, db2 = { location = "b", promotion = "prefer" }, db3 = { location = "a" } },
      { db1 = { location = "a" }, db2 = { location = "a", promotion = "avoid" }, db3 = { location = "b" } },
    } do
      t.equal({ variables, choice(story, variables, request) }, { variables, "db3" })
    end
  end
end)

t.test("a switchover ranks by skipped errors, then the rules, then the settings, then the time to catch up", function()
  local usual, small = { max_connections = "1000" }, { max_connections = "20" }
  local function chosen(change)
    local facts = survey.facts(space.build(space.parse("MySQL, " .. UP)))
    for _, member in ipairs(facts.members) do member.variables = usual end
    change(facts.members[2], facts.members[3])
    return decide(facts, { lossless = true, max_lag = 30 }, SWITCHOVER).action.new
  end
  t.equal(chosen(function(db2, db3) db2.skipped_errors, db2.promotion, db3.promotion = 1, "prefer", "avoid" end), "db3")
  t.equal(chosen(function(_, db3) db3.variables, db3.promotion = small, "prefer" end), "db3")
  t.equal(chosen(function(db2, db3) db2.variables, db3.replica.lag = small, 3 end), "db3")
  t.equal(chosen(function(db2) db2.replica.lag = 1 end), "db3")
end)

t.test("a replica that a slow link holds back is not the soonest, although its lag is 0", function()
  for product, set in pairs { MySQL = "%s:1-%d", MariaDB = "0-%s-%d" } do
    for behind, expected in pairs { [20] = "db2", [5000] = "db3" } do
      local facts = survey.facts(space.build(space.parse(product .. ", " .. UP)))
      for i, member in ipairs(facts.members) do
        member.executed = set:format(facts.members[1].origin, i == 2 and 9000 - behind or 9000)
        member.received, member.logged = member.executed, member.logged and member.executed
        if member.replica and member.replica.applied then member.replica.applied = member.executed end
      end
      t.equal(decide(facts, { lossless = true, max_lag = 30 }, SWITCHOVER).action.new, expected)
    end
  end
end)

t.test("only a failover can overrule an exclusion, with --to", function()
  t.equal(choice(UP, { db2 = NEVER }, { procedure = "switchover", to = "db2" }), "no switchover is possible: db2 has "
    .. "mysql_promotion=never. See the servers with `opshost run mysql_ha.status`")
  t.equal(choice(DEAD, { db2 = AWAY, db3 = NEVER }, FAILOVER), "no replica can be promoted without --to: db2 has "
    .. "mysql_maintenance. To accept the risk, use `opshost run mysql_ha.failover --to db2`")
  t.equal(choice(DEAD, { db2 = NEVER }, { procedure = "failover", to = "db2" }), "db2")
end)

t.test("a replica that is down for maintenance does not stop a switchover", function()
  local story = "lossless, ssh | plain | db1: up | db2: dead | db3: healthy"
  t.truthy(choice(story, {}, SWITCHOVER):find("^db2 is down"))
  t.equal(choice(story, { db2 = AWAY }, SWITCHOVER), "db3")
end)

t.test("a switchover keeps a chain, unless semi-sync needs the replica", function()
  for required, replicas in ipairs { { "db1" }, { "db1", "db3" } } do
    local facts = survey.facts(space.build(space.parse("MySQL, " .. UP)))
    facts.members[1].semi_sync.required = required
    local result = with { db3 = { kept_source = "db1" } }(facts, { lossless = true, max_lag = 30 }, SWITCHOVER)
    t.equal(result.action.replicas, replicas)
  end
end)

t.test("a preferred replica that is behind gets the rest from a log", function()
  local replicas, accepting = " | plain | db1: off | db2: healthy | db3: behind", { procedure = "failover",
    accept_loss = true }
  t.equal(choice("lossless, ssh" .. replicas, { db3 = PREFER }, FAILOVER), "db3")
  t.equal(choice("lossless, ssh" .. replicas, { db2 = NEVER }, FAILOVER), "db3")
  t.equal(choice("asynchronous, ssh" .. replicas, { db3 = PREFER }, accepting), "db3")

  -- Neither a failed log nor a caller that cannot choose again may lose what db2 has.
  accepting.failed_logs = { ["binary log of db2"] = "an error" }
  t.equal(choice("asynchronous, ssh" .. replicas, { db3 = PREFER }, accepting), "db2")
  t.truthy(choice("asynchronous, ssh" .. replicas, { db2 = NEVER }, accepting):find("failover --to db2", 1, true))
  accepting.failed_logs, accepting.wanted = nil, ""
  t.equal(choice("asynchronous, ssh" .. replicas, { db3 = PREFER }, accepting), "db2")
end)

t.test("no rule promotes a replica with other data", function()
  local story = "lossless, ssh | plain | db1: dead | db2: errant | db3: healthy"
  t.equal(choice(story, { db2 = PREFER, db3 = AVOID }, FAILOVER), "db3")
  t.truthy(choice(story, { db2 = PREFER, db3 = NEVER }, FAILOVER):find("failover --to db3`", 1, true))
end)

t.test("with rules, the advice still loses nothing, and ends", function()
  for _, variables in ipairs { { db2 = NEVER, db3 = PREFER }, { db2 = AVOID, db3 = AWAY } } do
    local count = 0
    local played = search.new(with(variables)):enumerate(3, 12, function(story)
      count = count + 1
      return count % 23 == 0 and space.is_enumerated(story)
    end)
    played.failures["needless flag"] = nil  -- the model does not know that an excluded server needs --to
    played:check()
    t.truthy(played.runs > 100)
  end
end)
