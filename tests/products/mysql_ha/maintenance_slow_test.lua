-- Restart, upgrade and repair at every crash and failure, and the refusals of a rebuild.
local t, with_hosts = require "ops.test", require "products.mysql_ha.model_with_hosts"

local UPGRADE = { "mysql_ha.upgrade", version = "8.4.3", packages = { "mysql-server" }, package_version = "8.4.3",
  to = "db2" }

local function options(fails)
  return { inventory = "site/hosts.ini", scripts = "site_with_ssh", yes = true, fails = fails }
end

local function all(model, field) return { model.db1[field], model.db2[field], model.db3[field] } end

t.crash_test("a resume restarts each server once", function(site)
  local model = with_hosts(site)
  site:run({ "mysql_ha.restart", to = "db2" }, options())
  site:resume { yes = true }
  t.equal({ all(model, "starts"), model.roles() }, { { 1, 1, 1 }, { "db2", "-", "db2", { "db2" } } })
end)

t.failure_test("a rollback restores the version of a replica", function(site)
  local model = with_hosts(site)
  site:run({ "mysql_ha.upgrade", version = "8.4.3", packages = { "mysql-server" }, package_version = "8.4.3",
    only = { "db3" } }, options())
  site:reconnect()
  site:rollback { yes = true }
  t.equal({ all(model, "version"), model.db3.is_down or false }, { { "8.4.2", "8.4.2", "8.4.2" }, false })
end)

t.test("an upgrade by packages", function(site)
  local model = with_hosts(site)
  site:run(UPGRADE, options())
  t.equal({ all(model, "version"), model.writers() }, { { "8.4.3", "8.4.3", "8.4.3" }, { "db2" } })
  t.equal(site:run(UPGRADE, options()).changes, {})
end)

t.test("the point of no return is the first start of another series", function(site)
  local model = with_hosts(site, "8.0.33")
  model.db2.has_bad_option = true
  site:run(UPGRADE, options "procedure.require")
  site:rollback { yes = true }
  t.equal(all(model, "version"), { "8.0.33", "8.0.33", "8.0.33" })
  model.db2.has_bad_option, model.db3.has_bad_option = false, true
  site:run(UPGRADE, options "procedure.require")
  site:rollback { yes = true, fails = "procedure.no_return" }
  model.db3.has_bad_option = false
  site:resume { yes = true }
  t.equal(all(model, "version"), { "8.4.3", "8.4.3", "8.4.3" })
end)

t.test("a resume does not stop a server that has become the primary", function(site)
  local model = with_hosts(site)
  site:at("mysql db2"):once("replicate_from", t.error "mysql.lost")
  site:run({ "mysql_ha.restart" }, options "mysql.lost")
  model.db1.writable, model.db1.source = false, "db3"
  model.db3.writable, model.db3.source, model.db3.source_enabled = true, nil, "ON"
  site:resume { yes = true, fails = "procedure.guard" }
  t.equal(model.db3.starts, 0)
end)

t.test("wrong parameters of an upgrade", function(site)
  for _, params in ipairs {
    { "mysql_ha.upgrade", version = "8.4", packages = { "mysql-server" } },
    { "mysql_ha.upgrade", version = "8.4.3" },
    { "mysql_ha.upgrade", version = "8.4.3", archive = "a.tar", package_version = "1" },
  } do
    site:run(params, options "procedure.refused")
  end
end)

t.crash_test("a primary that has restarted takes writes again, with semi-sync", function(site)
  local model = with_hosts(site)
  model.restart "db1"
  site:run({ "mysql_ha.repair" }, options())
  site:resume { yes = true }
  t.equal(model.writers(), { "db1" })
end)

t.test("a primary that has lost a transaction stays read-only", function(site)
  local model = with_hosts(site)
  model.db1.executed = 9
  model.restart "db1"
  local run = site:run({ "mysql_ha.repair" },
    { inventory = "site/hosts.ini", scripts = "site", fails = "procedure.refused" })
  t.truthy(run.error.message:find("`opshost run mysql_ha.failover --old db1`", 1, true), run.error.message)
end)

t.test("a rebuild refuses a server that others need", function(site)
  local model = with_hosts(site)
  local function refusal(target)
    return site:run({ "mysql_ha.rebuild", target = target }, options "procedure.refused").error.message
  end
  t.equal(refusal "db1", "db1 cannot be rebuilt now: db1 is the primary; first run `opshost run mysql_ha.switchover`")
  model.db3.source = "db2"
  t.equal(refusal "db2", "db2 cannot be rebuilt now: db3 replicates from db2; first run "
    .. "`opshost run mysql_ha.rejoin --target db3`")
  model.restart "db1"
  t.equal(refusal "db3", "db3 cannot be rebuilt now: 0 servers are writable; see `opshost run mysql_ha.status`")
end)
