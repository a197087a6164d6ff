-- Evidence that is slow, incomplete or out of date.
local t, three_servers = require "ops.test", require "products.mysql_ha.model"
local with_hosts = require "products.mysql_ha.model_with_hosts"

local function options(fails) return { inventory = "site/hosts.ini", scripts = "site", fails = fails } end
local function by_ssh(fails)
  return { inventory = "site/hosts.ini", scripts = "site_with_ssh", yes = true, fails = fails }
end
local function says(run, text) t.truthy(run.error.message:find(text, 1, true), run.error.message) end
local function slow(site, name, pattern)
  site:at("mysql " .. name):allow("query", t.like(pattern), t.error "mysql.timeout")
end

for _, query in ipairs { "metadata_locks", "INNODB_TRX" } do
  t.test(("a timeout of %s does not hide the marker of incomplete data"):format(query), function(site)
    local model = three_servers(site)
    model.db1.is_down = true
    site:at("mysql db2"):allow("query", "SHOW DATABASES", { { Database = "opshost_rebuilding" } })
    slow(site, "db2", query)
    says(site:run({ "mysql_ha.failover", to = "db2" }, options "procedure.refused"), "db2 lacks its databases")
  end)

  t.test(("a timeout of %s does not prevent a failover"):format(query), function(site)
    local model = three_servers(site)
    model.db1.is_down = true
    slow(site, "db2", query)
    site:run({ "mysql_ha.failover", to = "db2" }, options())
    t.equal(model.writers(), { "db2" })
  end)
end

t.test("a server whose databases are unknown is promoted only with --accept-loss", function(site)
  local model = three_servers(site)
  slow(site, "db2", "SHOW DATABASES")
  says(site:run({ "mysql_ha.switchover", to = "db2" }, options "procedure.refused"),
    "db2 has not answered SHOW DATABASES, so it may have incomplete data from a rebuild or a filter")
  model.db1.is_down = true
  says(site:run({ "mysql_ha.failover", to = "db2" }, options "procedure.refused"), "--to db2 --accept-loss`")
  site:run({ "mysql_ha.failover", to = "db2", accept_loss = true }, options())
  t.equal(model.writers(), { "db2" })
end)

-- db3 has applied 5 of its 10 transactions, and the binary logs of db1 begin after `purged`.
local function with_backlog(site, purged)
  local model = with_hosts(site)
  model.db3.executed, model.db3.is_held, model.db3.delay, model.db1.purged = 5, true, 604800, purged
  site:at("mysql db3"):allow("replicate_from", function() model.is_deleted, model.db3.io_error = true, nil end)
  return model
end

for purged, is_deleted in pairs { [5] = true, [6] = false } do
  t.test("a restart deletes a relay log only if the primary can send it again: " .. purged, function(site)
    local model = with_backlog(site, purged)
    function model.restart() model.db3.is_down = false end
    site:run({ "mysql_ha.restart", only = { "db3" } }, by_ssh())
    t.equal({ model.is_deleted or false, model.db3.starts, model.db3.receives }, { is_deleted, 1, true })
  end)
end

t.test("a server is not restarted if that deletes the only copy of its backlog", function(site)
  with_backlog(site, 6).db3.variables = { relay_log_recovery = "ON" }
  t.equal(site:run({ "mysql_ha.restart" }, by_ssh "procedure.refused").error.message, "a restart would delete the "
    .. "relay log of db3, but it first has to apply its relay log, which db1 cannot send again. Let it apply the relay "
    .. "log, with a shorter delay if it has one, or leave it out with --only")
end)

t.test("a repair keeps a relay log that the primary cannot send again", function(site)
  local model = with_backlog(site, 6)
  model.db3.receives, model.db3.io_error = false, { errno = 1045, message = "Access denied" }
  local run = site:run({ "mysql_ha.repair" }, by_ssh "procedure.found")
  t.equal(model.is_deleted, nil)
  says(run, "db3 is not connected to db1 again, because that would delete its relay log: it first has to apply its "
    .. "relay log, which db1 cannot send again. When it has applied the relay log, run `opshost run mysql_ha.repair "
    .. "--target db3`. If it cannot, run `opshost run mysql_ha.rebuild --target db3`")
end)

-- db1 has restarted read-only, and db3 does not answer. The repair stops at its question.
local function at_the_question(site)
  local model = three_servers(site)
  model.restart "db1"
  model.db3.is_down = true
  site:run({ "mysql_ha.repair", accept_loss = true }, options "answer.needed")
  return model
end

t.test("a late repair fences a server that is still silent", function(site)
  local model = at_the_question(site)
  site:resume { yes = true, fails = "procedure.found" }
  t.equal(model.writers(), { "db1" })
end)

t.test("a late repair does not fence a server that has come back as the primary", function(site)
  local model = at_the_question(site)
  model.db3.is_down, model.db3.source, model.db3.writable = false, nil, true
  model.db3.executed, model.db3.received, model.db2.source = 11, 11, "db3"
  says(site:resume { yes = true, fails = "procedure.found" }, "mysql_ha.rejoin --target db1")
  t.equal({ model.db3.is_down, model.writers() }, { false, { "db3" } })
end)

t.test("a late repair does not attach a server that has become the primary", function(site)
  local model = three_servers(site)
  model.restart "db1"
  model.db3.receives, model.db3.io_error = false, { errno = 1045, message = "Access denied" }
  site:run({ "mysql_ha.repair" }, options "answer.needed")
  model.db3.source, model.db3.writable, model.db1.source, model.db2.source = nil, true, "db3", "db3"
  site:resume { yes = true }
  t.equal({ model.writers(), model.db3.source }, { { "db3" } })
end)
