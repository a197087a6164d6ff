local t = require "ops.test"

local RAISE = { "raise_limit.lua", conf = "db.cnf", reload = "hup" }
local OLD, NEW = "[mysqld]\nmax_connections = 100\n", "[mysqld]\nmax_connections = 500\n"

-- `server.settings` is the file as the server has last read it.
local function database(site)
  local here, server = site:host "local", { settings = OLD }
  here.files["db.cnf"] = OLD
  here:on("run", { "sh", "-c", "hup" }, function() server.settings = here.files["db.cnf"] end)
  return here, server
end

t.test("a second run changes nothing", function(site)
  database(site)
  site:run(RAISE)
  t.equal(site:run(RAISE).changes, {})
end)

t.test("a failed reload is rolled back", function(site)
  local here = database(site)
  here:once("run", { "sh", "-c", "hup" }, { exit_code = 1 })
  site:run(RAISE, { fails = "local.exit" })
  site:rollback()
  t.equal(here.files["db.cnf"], OLD)
end)

-- Nobody can ask a local program for its result after a crash, so the resume may need an operator.
t.crash_test("the server gets the new limit after a crash", function(site)
  local _, server = database(site)
  site:run(RAISE)
  site:resume { in_doubt = "correct" }
  t.equal(server.settings, NEW)
end)

t.failure_test("the server gets the new limit after a failure", function(site)
  local _, server = database(site)
  site:run(RAISE)
  site:resume { in_doubt = "correct" }
  t.equal(server.settings, NEW)
end)
