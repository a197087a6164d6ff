-- The switchover, the failover and the rejoin at every crash and failure. The model checks the writers at each change.
local t, three_servers = require "ops.test", require "products.mysql_ha.model"

local SWITCH, FAIL_OVER = { "mysql_ha.switchover", to = "db2" }, { "mysql_ha.failover" }
local BEFORE, AFTER = { "-", "db1", "db1", { "db1" } }, { "db2", "-", "db2", { "db2" } }

local function options(fails) return { inventory = "site/hosts.ini", scripts = "site", fails = fails } end

-- db1 is cut off, and still writable. db2 has applied more than db3, which has received more.
local function without_primary(site)
  local model = three_servers(site)
  model.db1.is_down = true
  model.db2.executed, model.db2.received = 8, 8
  model.db3.executed, model.db3.applies = 5, false
  return model
end

t.crash_test("a resume finishes a switchover", function(site)
  local model = three_servers(site)
  site:run(SWITCH, options())
  site:resume()
  t.equal(model.roles(), AFTER)
end)

t.failure_test("after any failure of a switchover, a resume leaves one primary", function(site)
  local model = three_servers(site)
  local run = site:run({ "mysql_ha.switchover", to = "db2", resumable = true }, options())
  site:reconnect()
  if run.state ~= "done" then site:resume() end
  t.equal(#model.writers(), 1)
end, { faults = { "error", "lost_reply", "pause" } })

t.test("the old primary reopens if the new one does not catch up", function(site)
  local model = three_servers(site)
  model.db2.executed, model.db2.is_held = 9, true
  local run = site:run({ "mysql_ha.switchover", to = "db2", max_outage = "50ms" }, options "procedure.found")
  t.equal({ run.state, model.roles() }, { "done", BEFORE })
end)

t.test("the old primary reopens if it has written after read_only", function(site)
  local model = three_servers(site)
  site:at("mysql db2"):once("set_global", function()
    model.db2.source_enabled, model.db1.executed, model.db1.received, model.acknowledged = "ON", 11, 11, 11
  end)
  site:at("mysql db1"):once("replicate_from", function() model.db1.source = "db2" end)
  site:run(SWITCH, options "procedure.found")
  t.equal(model.roles(), BEFORE)
end)

t.test("the old primary stays read-only if the promotion may have been sent", function(site)
  local model = three_servers(site)
  site:at("mysql db2"):once("set_read_only", false, t.error("mysql.lost", { applied = true }))
  local run = site:run(SWITCH, options "procedure.failed")
  t.truthy(run.error.message:find("`opshost resume " .. run.run .. "`", 1, true), "the command that continues")
  local status = site:run({ "mysql_ha.status" }, options "exit")
  t.truthy(status.output:find(run.run .. " of mysql_ha.switchover is not finished", 1, true), "status names the run")
  model.restart "db2"
  site:rollback { fails = "procedure.no_return" }
  t.equal(model.writers(), {})
  site:resume()
  t.equal(model.roles(), AFTER)
end)

t.test("a resume makes no second writer", function(site)
  local model = three_servers(site)
  site:at("mysql db2"):once("set_read_only", false, t.error("mysql.lost", { applied = true }))
  site:run(SWITCH, options "procedure.failed")
  model.restart "db2"
  model.db1.writable = true
  site:resume { fails = "procedure.failed" }
  t.equal(model.writers(), { "db1" })
end)

t.test("a resume closes an old primary that somebody has reopened after the promotion", function(site)
  local model = three_servers(site)
  site:at("mysql db2"):once("set_read_only", false, t.error("mysql.lost", { applied = true }))
  site:run(SWITCH, options "procedure.failed")
  model.db1.writable = true
  t.truthy(site:resume().output:find("The switchover from db1 to db2 is finished.", 1, true), "its last line")
  t.equal({ model.roles(), model.db1.source_enabled }, { AFTER, "OFF" })
end)

t.test("a rollback before the promotion reopens the old primary", function(site)
  local model = three_servers(site)
  site:at("mysql db1"):once("replicate_from", t.error "mysql.statement")
  site:at("mysql db3"):once("replicate_from", t.error "mysql.statement")
  site:at("mysql db1"):once("set_read_only", false, t.error "mysql.statement")
  site:run(SWITCH, options "procedure.failed")
  site:rollback()
  t.equal(model.roles(), BEFORE)
end)

t.test("a newer primary is refused, except in an upgrade", function(site)
  local model = three_servers(site)
  model.db1.version, model.db3.version = "8.0.33", "8.0.33"
  local upgrade = { "mysql_ha.switchover", to = "db2", allow_older = true }
  site:run(upgrade, options "procedure.refused")
  model.db3.version = "8.4.2"
  site:run(SWITCH, options "procedure.refused")
  site:run(upgrade, options())
  t.equal(model.roles(), AFTER)
end)

for name, value in pairs { wsrep_on = "ON", group_replication_group_name = "g", gtid_mode = "OFF", log_bin = "OFF",
  log_replica_updates = "OFF" } do
  t.test(("%s = %s is refused"):format(name, value), function(site)
    three_servers(site).db3.variables = { [name] = value }
    t.equal(site:run(SWITCH, options "procedure.require").changes, {})
  end)
end

t.crash_test("a resume finishes a failover to the replica that has received most", function(site)
  local model = without_primary(site)
  site:run(FAIL_OVER, options())
  site:resume()
  t.equal(model.roles(), { "-", "db3", "-", { "db3" } })
end)

t.failure_test("a resume finishes a failover after any failure", function(site)
  local model = without_primary(site)
  site:run(FAIL_OVER, options())
  site:reconnect()
  site:resume()
  t.equal(model.roles(), { "-", "db3", "-", { "db3" } })
end)

t.test("a failover stops if a restart discards the only copy of a transaction", function(site)
  local model = without_primary(site)
  model.db3.is_held = true
  site:at("mysql db3"):once("apply_relay_log", t.error "mysql.lost")
  site:run(FAIL_OVER, options "procedure.failed")
  model.restart "db3"
  t.truthy(site:resume({ fails = "procedure.failed" }).error.message:find("discarded the relay log"), "the reason")
  t.equal(model.writers(), {})
end)

t.test("a failover says what it could lose", function(site)
  without_primary(site).db2.is_down = true
  t.equal(site:run(FAIL_OVER, options "procedure.refused").error.message, "acknowledged writes after "
    .. "00000000-0000-0000-0000-000000000001:1-10 may be lost: a write needs 1 acknowledgement, and db2 does not "
    .. "answer; the binary log of db1 cannot prove more (opshost has no ssh to it); and too few replicas are left to "
    .. "acknowledge writes, so semi-sync would be off until a rejoin. Start the servers that are down, or accept the "
    .. "risk with `opshost run mysql_ha.failover --accept-loss --allow-async`")
end)

t.crash_test("a resume finishes a rejoin", function(site)
  local model = three_servers(site)
  model.db3.source, model.db3.writable = nil, true
  site:run({ "mysql_ha.rejoin", target = "db3" }, options())
  site:resume()
  t.equal(model.roles(), BEFORE)
end)

t.test("a former primary is not started while a replica points to it", function(site)
  local model = without_primary(site)
  model.db1.writable, model.db3.source, model.db3.writable = false, nil, true
  local refused = site:run({ "mysql_ha.rejoin", target = "db1" }, options "procedure.refused")
  t.truthy(refused.error.message:find("rejoin --target db2", 1, true), "the command that continues")
end)
