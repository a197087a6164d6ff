-- When mysql_ha.heal starts a failover: each condition refuses by itself.
local t, watcher = require "ops.test", require "products.mysql_ha.watched"
local FAILS, dead = watcher.FAILS, watcher.dead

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

for _, case in ipairs {
  { "db1 may still work: what db2 has received has changed meanwhile", function(world)
    local model = world.model
    function model.db2.on_databases()
      model.db2.received, model.db3.received = model.db2.received + 1, model.db3.received + 1
    end
  end },
  { "db3 does not answer", function(world) world.model.db3.is_down = true end },
  { "the I/O thread of db3 is stopped, so it does not confirm a failure of db1",
    function(world) world.model.db3.receives = false end },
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
