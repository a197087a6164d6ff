-- What a new run does after an earlier one has ended early.
local machine, t = require "local", require "ops.test"
local three_servers, with_hosts = require "products.mysql_ha.model", require "products.mysql_ha.model_with_hosts"

local function options(fails, scripts)
  return { inventory = "site/hosts.ini", scripts = scripts or "site", yes = true, fails = fails }
end

local function abandon(site, run)
  local folder = site:run({ "state_folder" }, options()).value
  machine.run({ "sh", "-c", 'OPSHOST_STATE=$0 "/proc/$PPID/exe" abandon "$1" --reason test', folder, run.run })
end

-- db2 takes writes, and its scheduler does not run yet.
local function after_abandoned_switchover(site)
  local model = three_servers(site)
  model.db1.event_scheduler = "ON"
  site:at("mysql db2"):once("set_global", "event_scheduler", "ON", t.error "mysql.statement")
  abandon(site, site:run({ "mysql_ha.switchover", to = "db2" }, options "procedure.failed"))
  return model
end

t.test("an abandoned promotion is finished once", function(site)
  local model = after_abandoned_switchover(site)
  site:run({ "mysql_ha.repair" }, options())
  t.equal(model.db2.event_scheduler, "ON")
  model.db2.event_scheduler = "OFF"
  for _, name in ipairs { "rejoin", "repair", "repair", "rejoin" } do
    model.db3.receives = false
    local run = site:run({ "mysql_ha." .. name, target = "db3" }, options())
    t.equal({ model.db2.event_scheduler, (run.output:find("Clients have to write")) }, { "OFF" })
  end
end)

for _, name in ipairs { "rejoin", "repair" } do
  t.test(("an abandoned %s does not hide that the promotion is finished"):format(name), function(site)
    local model, procedure = after_abandoned_switchover(site), { "mysql_ha." .. name, target = "db3" }
    site:run(procedure, options())
    model.db2.event_scheduler, model.db3.receives = "OFF", false
    model.db3.io_error = { errno = 1045, message = "Access denied" }
    site:at("mysql db3"):once("replicate_from", t.error "ssh.exit")
    abandon(site, site:run(procedure, options "ssh.exit"))
    model.db3.io_error = nil
    site:run(procedure, options())
    t.equal(model.db2.event_scheduler, "OFF")
  end)
end

t.test("a later failover replaces an abandoned switchover", function(site)
  local model = after_abandoned_switchover(site)
  model.db2.is_down = true
  site:run({ "mysql_ha.failover", to = "db1" }, options())
  site:run({ "mysql_ha.rejoin", target = "db3" }, options())
  t.equal(model.db1.event_scheduler, "OFF")
end)

-- db3 is delayed by an hour, and can be rebuilt by a dump.
local function with_dumps(site)
  local model, here, db = three_servers(site), site:host "local", site:at "mysql db3"
  model.db3.delay = 3600
  here:allow("read", t.like "mysqldump", { stdout = "mysqldump  Ver 8.4.2" })
  here:allow("read", t.like "df %-Pk", { stdout = "disk 9 9 999999 1% /\n" })
  site:at("mysql"):allow("dump", {})
  site:at("mysql"):allow("restore", {})
  site:at("mysql db2"):allow("one", t.like "data_length", { size = 1 })
  db:allow("one", t.like "data_length", { size = 1 })
  db:allow("reset_replica", function() model.db3.source, model.db3.delay = nil, nil end)
  db:allow("execute", function(sql)
    model.db3.delay = tonumber(sql:match("_DELAY = (%d+)")) or model.db3.delay
    return {}
  end)
  return model
end
local REBUILD = { "mysql_ha.rebuild", target = "db3", method = "dump" }

for _, errno in ipairs { 1062, 1397 } do
  t.test("a rebuild restores the delay although the applier stops with " .. errno, function(site)
    local model = with_dumps(site)
    site:at("mysql db3"):once("wait_caught_up", function()
      model.db3.applies, model.db3.applier_error = false, { errno = errno, message = "refused" }
      return t.error "mysql.replication_broken"
    end)
    site:run(REBUILD, options "procedure.found")
    t.equal(model.db3.delay, 3600)
  end)
end

t.test("a rebuild restores the delay that abandoned ones have removed", function(site)
  local model = with_dumps(site)
  for _ = 1, 2 do
    site:at("mysql db3"):once("wait_caught_up", t.error "mysql.access")
    abandon(site, site:run(REBUILD, options "mysql.access"))
  end
  -- This one ends before it has changed the replication.
  site:at("mysql"):once("dump", t.error "mysql.access")
  abandon(site, site:run(REBUILD, options "mysql.access"))
  local run = site:run(REBUILD, options())
  t.equal(model.db3.delay, 3600)
  t.truthy(run.output:find("db3 gets the delay of 3600 s from the journal of an interrupted rebuild. If it should have "
    .. "none, set MASTER_DELAY or SOURCE_DELAY to 0 there after this run", 1, true), run.output)
end)

t.test("a rebuild does not restore a delay that an operator has removed", function(site)
  local model = with_dumps(site)
  site:at("mysql"):once("dump", t.error "mysql.access")
  abandon(site, site:run(REBUILD, options "mysql.access"))
  model.db3.delay = 0
  site:run(REBUILD, options())
  t.equal(model.db3.delay or 0, 0)
end)

for _, source in ipairs { "db1", "db2" } do
  t.test("the plan of a rebuild ignores the target's old relay log from " .. source, function(site)
    local model = with_dumps(site)
    model.db3.source, model.db3.executed, model.db3.applies, model.db1.purged = source, 5, false, 8
    site:at("mysql"):allow("restore", function()
      model.db3.executed = model.db3.source and 5 or 10
      return {}
    end)
    local plan = site:plan(REBUILD, { inventory = "site/hosts.ini", scripts = "site" })
    local sent
    site:at("mysql db3"):once("replicate_from", function(_, how)
      sent, model.db3.source, model.db3.applies = how.discard_relay_log, "db1", true
    end)
    site:run(REBUILD, options())
    t.equal(plan.output:match("replicate_from[^\n]*discard_relay_log = (%a+)"), tostring(sent))
  end)
end

-- Servers of 5.7.44 that were initialised, so they have no mysql_upgrade_info.
local function with_converter(site)
  local model, converted = with_hosts(site, "5.7.44"), {}
  for _, name in ipairs { "db1", "db2", "db3" } do
    local host = model[name].host
    host:allow("run", t.like "^mysql_upgrade", function()
      converted[#converted + 1], host.files["/var/lib/mysql/mysql_upgrade_info"] = name, "5.7.44"
      return {}
    end)
    site:at("mysql " .. name):allow("one", t.like "@@socket", { path = "/run/mysqld.sock" })
  end
  return model, converted
end

local function upgrade(site, only, fails)
  return site:run({ "mysql_ha.upgrade", version = "5.7.44", packages = { "mysql-server" }, package_version = "5.7.44",
    only = only }, options(fails, "site_with_ssh"))
end

t.test("an upgrade converts a server that runs the new version with old system tables", function(site)
  local model, converted = with_converter(site)
  model.db2.host.files["/var/lib/mysql/mysql_upgrade_info"] = "5.7.30"
  for _ = 1, 2 do
    upgrade(site)
    t.equal({ converted, model.db2.starts }, { { "db2" }, 0 })
  end
end)

t.test("without mysql_upgrade_info, only a server of an abandoned upgrade is converted", function(site)
  local model, converted = with_converter(site)
  for _, own in ipairs { model.db2, model.db3 } do
    own.version, own.host.packages["mysql-server"] = "5.7.30", "5.7.30"
    own.host:allow("read", { "/usr/sbin/mysqld", "--verbose", "--help" }, {})
  end
  model.db2.host:once("run", t.like "^mysql_upgrade", t.error "ssh.exit")
  abandon(site, upgrade(site, nil, "ssh.exit"))
  upgrade(site, { "db3" })
  upgrade(site)
  t.equal(converted, { "db3", "db2" })
end)
