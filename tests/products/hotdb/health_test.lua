-- What the closing health check and the copy of the site's files must not let pass with exit code 0.
local driver = require "products.driver"
local t = require "testing"
local test = t.test

local function new_node(name)
  return { name = name, kind = "node", title = "compute node", folder = "/new",
    processes = function() return { { pid = 7 } } end, old_folder = function() return "/old" end,
    machine = { port_answers = function(_, port) return port == 3325 end, run = function() end } }
end

local function close(site, scope, missing, fails)
  scope.hosts, scope.programs = {}, { new_node "db1" }
  scope.before = { db1 = { ports = { service = 3323, manager = 3325 } } }
  return driver.run(site, { "hotdb.lib.checks.health.close", scope }, { fails = fails,
    replace = { ["hotdb.lib.program.environment"] = { missing = function() return missing end } } })
end

test("a variable that the restart has lost is a finding", function(site)
  local message = close(site, {}, { "LANG" }, "procedure.found").message
  t.truthy(message:find("compute node on db1: its restart has lost LANG", 1, true), message)
end)

test("a pair that still has its old problem is not called healthy", function(site)
  local function said(problems)
    local pair = { problems = { "db2: keepalived does not run" }, pair = { problems = function() return problems end } }
    return table.concat(close(site, { pair = pair }, {}).said, "\n")
  end
  local unrepaired, repaired = said { "db2: keepalived does not run" }, said {}
  t.truthy(unrepaired:find("warning: no failover, as before the run: db2", 1, true), unrepaired)
  t.equal(unrepaired:match("virtual address and failover"), nil)
  t.truthy(repaired:find("virtual address and failover", 1, true), repaired)
  t.equal(repaired:match("warning.*"), nil)
end)

test("files to keep that come too late are a finding", function(site)
  local settings = { from = "2.4.9", package = { version = "2.5.1" }, list = {},
    texts = function() return { live = {}, new = {} } end }
  local message = driver.run(site, { "hotdb.steps.folder.configure", new_node "db1", settings }, {
    fails = "procedure.found",
    replace = { ["hotdb.site"] = { keep = { "conf/site.jks" } },
      ["hotdb.lib.program.site_files"] = { find = function() return { { path = "conf/site.jks" } } end } },
  }).message
  t.truthy(message:find("the files of `keep` were not copied. Copy them from /old", 1, true), message)
end)
