-- The customer's MySQL in an installation: checked before the first change, and initialised for Aliware 3.0.
local customer_database = require "ark.lib.deployment.customer_database"
local driver = require "products.driver"
local t = require "testing"
local version = require "ops.version"
local test = t.test

local function database_of(server)
  return { server = server, address = "db", port = 3306, user = "ark", needs_schemas = true }
end

test("the version and ark.properties decide whether it is used, and whether it gets tables", function()
  local function open(release, in_container)
    return customer_database.open({}, { version = version.parse(release), ["metadata port"] = 3306,
      ["metadata in a container"] = { yes = in_container }, ["metadata user"] = "ark", ["metadata password"] = "x" },
      "db")
  end
  t.equal(open("3.0.5", true), nil)
  t.equal(open("3.0.5", false).needs_schemas, true)
  t.equal(open("3.1.0", false).needs_schemas, false)
end)

test("a server that the platform cannot use is refused, unless that is accepted", function(site)
  local function check(changes, accepted, fails)
    local row = { version = "5.6.40-log", charset = "utf8", lower_case = 1, is_read_only = 0 }
    for name, value in pairs(changes) do row[name] = value end
    local database = database_of { one = function() return row end }
    return driver.run(site, { "ark.lib.deployment.customer_database.check", database, accepted }, { fails = fails })
  end
  t.equal(check({}, {}).value.version, "5.6.40")
  for problem, changes in pairs { ["it has version 5.5.1"] = { version = "5.5.1" },
    ["its character set is latin1"] = { charset = "latin1" }, ["it is read-only"] = { is_read_only = 1 } } do
    t.equal(check(changes, {}, "procedure.refused").message,
      "the customer's database (ark at db:3306) is not ready: " .. problem
      .. ". Correct the server or ark.properties, or accept it with --accept 13")
    check(changes, { [13] = true })
  end
end)

test("a person is asked until each schema has tables", function(site)
  local rows = { { name = "other" }, { name = "edas" } }
  local database = database_of { query = function() return rows end }
  local call = { "ark.steps.deployment.middleware.initialise", database, { "EDAS", "dauth" } }
  local failure = driver.run(site, call,
    { questions = { { "initialise the customer's database", "done" } }, fails = "procedure.goal" })
  t.equal(failure.message,
    [[the manual step "initialise the customer's database" waited; last seen: no table in dauth]])
  rows[3] = { name = "dauth" }
  t.equal(driver.run(site, call).changes, {})
end)
