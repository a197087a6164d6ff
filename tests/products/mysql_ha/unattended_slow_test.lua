-- When mysql_ha.heal starts a failover: each condition refuses by itself.
local t, watcher = require "ops.test", require "products.mysql_ha.watched"
local FAILS, dead, watched = watcher.FAILS, watcher.dead, watcher.watched

t.test("it starts the failover without flags, after three observations", function(site)
  local world = dead(site)
  local began = site:now()
  t.equal(world.heal().exit_code, 0)
  t.truthy(site:now() - began >= 10, "two pauses of times.query")
  t.truthy(world.commands[1]:find("^run %-%-project %S+ %-%-inventory %S+hosts.ini %-%-scripts %S+watched_site .*"
    .. "%-%-note started by mysql_ha.heal mysql_ha.failover %-%-servers db1,db2,db3$"), world.commands[1])
  t.equal({ #world.commands, world.pages }, { 1, {} })
end)

t.test("without the setting it neither fails over nor pages", function(site)
  local world = dead(site, "watcher ssh")
  t.equal({ world.heal(FAILS).exit_code, world.commands, world.pages }, { 5, {}, {} })
end)

local function give_up(site, errno)
  local world = dead(site, "")
  world.model.db1.probe = t.error "ssh.unreachable"
  for _, replica in ipairs { world.model.db2, world.model.db3 } do
    replica.receives, replica.io_error = false, { errno = errno, message = "it has ended" }
  end
  return world
end

t.test("replicas that have used up their attempts to connect confirm a dead host", function(site)
  local world = give_up(site, 2003)
  t.equal({ world.heal().exit_code, #world.commands }, { 0, 1 })
end)

t.test("replicas that have stopped with another error do not", function(site)
  give_up(site, 1236).refuses "may serve its clients"
end)

t.test("a full disk pages once with the finding of status, and again in the next outage", function(site)
  local world = watched(site, "")
  for outage = 1, 2 do
    for free = 1, 2 do
      world.model.db1.probe = { stdout = ("runs\ndisk %d 4096 9 9 /var/lib/mysql\n"):format(free) }
      t.equal(world.heal(FAILS).exit_code, 5)
    end
    t.equal(#world.pages, outage)
    watcher.has(world.pages[outage], "clients cannot write: db1 cannot commit, because its disk is full")
    world.model.db1.probe = nil
    t.equal({ world.heal().exit_code, world.commands }, { 0, {} })
  end
end)

t.test("commits that wait for a replica page, unless that passes", function(site)
  local world = watched(site)
  local model = world.model
  model.db2.receives, model.db3.receives = false, false
  function model.db1.on_databases() model.db2.receives = true end
  t.equal({ world.heal().exit_code, world.pages }, { 0, {} })
  model.db2.receives, model.db1.on_databases = false, nil
  world.refuses "clients cannot write: commits on db1 wait: 0 of 1 acknowledging replicas are connected"
end)

t.test("only a long wait for a table pages", function(site)
  local world, seconds = watched(site), 10
  function world.model.db1.sessions()
    return { { Id = 7, User = "app", Command = "Query", State = "Waiting for backup lock", Time = seconds, Info = "" } }
  end
  t.equal({ world.heal().exit_code, world.pages }, { 0, {} })
  seconds = 30
  world.refuses "clients cannot write: on db1, 1 session has waited up to 30 s for a backup lock"
end)

for _, is_heard in ipairs { true, false } do
  t.test("a primary without a free connection is called alive, heard: " .. tostring(is_heard), function(site)
    local world = dead(site)
    world.model.db1.is_heard = is_heard
    world.model.db1.error = { code = "mysql.refused", message = "Too many connections (1040)" }
    world.refuses "Too many connections (1040)"
    watcher.has(world.pages[1], "It is alive: end idle sessions")
    t.equal(world.pages[1]:find "SIGKILL", nil)
  end)
end

for _, case in ipairs {
  { "db1 may still work: what db2 has received has changed meanwhile", function(world)
    local model = world.model
    function model.db2.on_databases()
      model.db2.received, model.db3.received = model.db2.received + 1, model.db3.received + 1
    end
  end },
  { "db3 does not answer", function(world) world.model.db3.is_down = true end },
  { "somebody has stopped the I/O thread of db3", function(world) world.model.db3.receives = false end },
  { "db2 still hears the primary db1", function(world) world.model.db1.is_heard = true end },
  { "db3 does not replicate from db1", function(world) world.model.db3.source = nil end },
  { "db3 has mysql_maintenance", function(world) world.inventory = "watched_site/marked.ini" end },
  { "db1 is starting, or is in crash recovery", without = "",
    function(world) world.model.db1.probe = { stdout = "starts\n" } end },
  { "db1 is fenced", without = "", function(world) world.model.db1.probe = { stdout = "fenced\n" } end },
  { "only a person could fence db1: opshost has no ssh to it", without = "fence ssh" },
  { "only a person could fence db1: its host does not answer by ssh", without = "fence",
    function(world) world.model.db1.probe = t.error "ssh.unreachable" end },
  { "only a person could move the clients", without = "proxy ssh" },
  { "may be lost", without = "lossless ssh" },
  { "the last poll of db1 has not seen semi-sync active", prepare = function(model)
    model.db1.source_enabled = "OFF"
  end },
  { "the last poll of db1 has not seen semi-sync active", name = "a poll of long ago",
    function(world) world.run { "pause" } end },
} do
  t.test("no failover: " .. (case.name or case[1]), function(site)
    local world = dead(site, case.without, case.prepare)
    if case[2] then case[2](world) end
    world.refuses(case[1])
  end)
end

-- No stub can answer the query for the settings of a server.
t.test("no failover: there is a warning about the new primary", function()
  local facts = { members = { { name = "db1", state = "down" },
    { name = "db2", state = "up", replica = { source = "db1", io = "connecting" } } } }
  local action = { old = "db1", new = "db2", warnings = { "db2 has time_zone=+08:00" } }
  t.equal(require("mysql_ha.lib.unattended.rules").obstacle({ servers = {} }, facts, action, {}),
    "there is a warning about the new primary: db2 has time_zone=+08:00")
end)

t.test("no second failover before the rejoin", function(site)
  local world = dead(site)
  world.run { "mysql_ha.failover" }
  world.model.restart "db1"
  t.equal(world.heal().exit_code, 0)
  world.model.db2.is_down, world.model.db2.writable = true, false
  world.refuses "db1 has not rejoined since the last failover; run `opshost run mysql_ha.rejoin --target db1`"
end)

t.test("no failover: a run locks the servers", function(site)
  local world = dead(site)
  site:at("mysql db2"):once("stop_replica", t.error "mysql.lost")
  world.run({ "mysql_ha.failover" }, { fails = "procedure.failed" })
  world.refuses "of mysql_ha.failover is not finished (failed)"
end)
