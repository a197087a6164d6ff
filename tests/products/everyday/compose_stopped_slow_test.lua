local t = require "ops.test"

local RESTORE = "procedures/restore.lua"

local function shop(site)
  local host = site:host "app1"
  host.files["/srv/shop/.env"] = ""
  local app = require "everyday.testing.compose"(host, { directory = "/srv/shop",
    services = { web = "shop:1", worker = "shop:1", db = "db:1" } })
  app.data = "before"
  host:allow("run", t.like "^load ", function(argv)
    t.equal({ app.containers.web.state, app.containers.db.state }, { "exited", "running" })
    app.data = argv[2]
    return { exit_code = app.load_fails and 1 or 0 }
  end)
  return app, function() return { app.data, app.containers.web.state, app.containers.worker.state } end
end

t.test("the body and its undo run while the services are stopped", function(site)
  local _, state = shop(site)
  t.equal(#site:plan(RESTORE).changes, #site:run(RESTORE).changes)
  t.equal(state(), { "backup", "running", "running" })
  site:rollback()
  t.equal(state(), { "before", "running", "running" })
end)

t.test("a service that was stopped stays stopped", function(site)
  local app, state = shop(site)
  app.containers.worker.state = "exited"
  site:run(RESTORE)
  t.equal(state(), { "backup", "running", "exited" })
end)

for on_failure, expected in pairs { stay = "exited", leave = "running" } do
  t.test("after a failure with " .. on_failure, function(site)
    local app = shop(site)
    app.load_fails = true
    site:run({ RESTORE, on_failure = on_failure }, { fails = "ssh.exit" })
    t.equal(app.containers.web.state, expected)
  end)
end

for field, values in pairs { health = { "unhealthy", "healthy" }, state = { "exited", "running" } } do
  t.test("a service that is " .. values[1] .. " afterwards fails the run, and a rollback repairs it", function(site)
    local app, state = shop(site)
    app.on_start = function(_, it) it[field] = values[app.data == "backup" and 1 or 2] end
    site:run(RESTORE, { fails = "procedure.failed" })
    site:rollback()
    t.equal(state(), { "before", "running", "running" })
  end)
end

t.test("a service that was unhealthy does not block the run or its rollback", function(site)
  local app, state = shop(site)
  app.containers.web.health = "unhealthy"
  site:run(RESTORE)
  site:rollback()
  t.equal(state(), { "before", "running", "running" })
end)

t.test("an unknown service is refused before the stop", function(site)
  local _, state = shop(site)
  site:run({ RESTORE, services = { "web", "wroker" } }, { fails = "procedure.failed" })
  t.equal(state(), { "before", "running", "running" })
end)

t.test("compose.up reports that it skips `while_stopped` without a new image", function(site)
  local _, state = shop(site)
  local result = site:run("procedures/up_while_stopped.lua")
  t.truthy(result.output:find("skips `while_stopped` in /srv/shop", 1, true), result.output)
  t.equal(state(), { "before", "running", "running" })
end)

t.crash_test("a resume starts the services again", function(site)
  local _, state = shop(site)
  site:run(RESTORE)
  site:resume()
  t.equal(state(), { "backup", "running", "running" })
end)
