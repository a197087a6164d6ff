-- The checks can fail: without any one of these safety rules, a state that passes ends in a violation.
local on_call, rules = require "products.mysql_ha.states.on_call", require "products.mysql_ha.states.rules"
local space, t = require "products.mysql_ha.states.space", require "testing"

local decide = rules.load()

--- `mutation`: { FILE, TEXT, REPLACEMENT }. `command`: the person begins with it.
local function without(rule, mutation, kind, name, command)
  t.test(("without the rule that %s: %s"):format(rule, kind), function()
    local state, options = space.parse(name), { command = command }
    local world, failure = on_call.play(decide, state, options)
    t.equal({ failure, world.limit }, {})
    local mutant = rules.load { file = mutation[1], old = mutation[2], new = mutation[3] }
    t.equal((select(2, on_call.play(mutant, state, options)) or {}).kind, kind)
  end)
end

without("a loss needs its flag", { "failover", "action.verdict.risks[1] and not request.accept_loss", "false" },
  "loses a write", "MySQL, asynchronous, no ssh | plain | db1: dead with an unsent write | db2: healthy")

without("only a complete log proves something", { "verdict", "old.log ~= nil and old.log.is_complete", "old.log" },
  "loses a write", "MySQL, asynchronous, ssh | plain | db1: dead with a lost log tail | db2: behind")

without("a silent replica may have acknowledged", { "verdict", "#missing >= required", "false" },
  "loses a write", "MySQL, lossless, no ssh | plain | db1: off | db2: behind | db3: dead")

without("a deleted relay log is no witness", { "verdict", 'member.replica.file == ""', "false" },
  "loses a write", "MariaDB, lossless, no ssh | plain | db1: off | db2: relay log deleted")

without("the verdict names its conditions", { "verdict", "off or bypassed", "off" },
  "loses a write", "MySQL, lossless, no ssh | plain | db1: stopped while commits waited | db2: healthy")

without("the middle of a chain is not surely the primary", { "verdict", "head = found.other_head", "head" },
  "loses a write", "MySQL, asynchronous, ssh | plain | db1: restarted with a lost log tail | db2: chained"
  .. " | db3: hangs on a full disk")

without("a replica's own transactions do not count", { "history", "view:local_origins(member, old))))", "{})))" },
  "spreads a local statement", "MySQL, lossless, no ssh | plain | db1: off | db2: errant | db3: healthy")

without("an empty server is no candidate", { "history", "return not member.is_empty", "return true" },
  "promotes an empty server", "MySQL, lossless, ssh | idle | db1: dead | db2: emptied | db3: healthy")

without("a primary that is heard stays", { "failover", "listener and not (member == old and is_useless)", "false" },
  "kills a working primary", "MySQL, lossless, ssh | plain | db1: hidden from opshost | db2: healthy | db3: healthy",
  "failover --old db1")

without("an unidentified source may be alive", { "failover", "view:listener(nil)", "nil" },
  "kills a working primary", "MySQL, asynchronous, no ssh | plain | db1: hidden from opshost | db2: alias",
  "failover --old db1")

without("other silent servers are fenced", { "failover", "fence = rivals_of(view, found.old)", "fence = {}" },
  "two primaries", "MySQL, lossless, no ssh | db2 was replaced, and db3 points to it | db1: cut off with its clients"
  .. " | db2: healthy | db3: healthy")

without("a silent server may have later writes", { "repair", "suspects[1] and not request.accept_loss", "false" },
  "loses a write", "MySQL, asynchronous, no ssh | db2 was replaced, has booted, and db3 follows it | db1: dead"
  .. " | db2: healthy | db3: healthy")

without("a restarted primary has to have everything", { "roles", 'return roles.lacks(view, head, other) ~= ""', "" },
  "loses a write", "MySQL, lossless, ssh | plain | db1: restarted with a lost log tail | db2: healthy")

without("a replica must be able to fetch again", { "rejoin", "transactions.reaches(member.executed, source.purged)",
  "true" }, "opens in vain", "MySQL, lossless, ssh | plain | db1: dead | db2: purged | db3: delayed")

without("skipped transactions are a finding", { "rejoin", "is_passed and was_logging", "false" },
  "false health", "MariaDB, lossless, ssh | db3 has a write that a failover gave up, and db1 is the primary again"
  .. " | db1: up | db2: healthy | db3: healthy")

without("replicas leave a server before its rebuild", { "rejoin", "if first then", "if false then" },
  "refuses its own advice", "MySQL, lossless, ssh | plain | db1: up | db2: writable and errant | db3: chained")

without("a purged position needs a rebuild", { "topology", "[1236] = true, ", "" },
  "circle", "strict MariaDB, lossless, ssh | db3 has a write that a failover gave up, and db1 is the primary again"
  .. " | db1: up | db2: healthy | db3: healthy")

without("a failover reads the old primary's log", { "history", "if old.log and old.log.gtids then", "if false then" },
  "needless flag", "MariaDB, asynchronous, ssh | plain | db1: dead with an unsent write | db2: healthy")

without("a change is not harmless", { "errant", "if examined.change or examined.unread", "if examined.unread" },
  "hides a change", "MySQL, lossless, ssh | plain | db1: up | db2: errant, then analyzed | db3: healthy")

without("a purged log is not harmless", { "errant", "if examined.change or examined.unread", "if examined.change" },
  "hides a change", "MariaDB, lossless, ssh | plain | db1: up | db2: errant and purged, then analyzed | db3: healthy")

without("a side of a ring needs the writes of the other", { "repair", "if behind then", "if false then" },
  "loses a write", "MySQL, asynchronous, ssh | pair | db1: restarted | db2: behind", "repair --primary db2")
