-- In the libraries' recorded runs, a hook's `step.host` is the machine on which the step then makes its changes.
local machine = require "local"
local t = require "ops.test"
local testing = require "testing"

local EXAMPLES = testing.path "../examples/libraries/"
local SITE = [[
local site = %s
site.steps = { [%q] = { ["*"] = { always = false, before = function(_, step)
  local address = step.host and require("ops.inventory").host(step.host).address
  print("hook", step.path, step.host or "none", address or "none")
end } } }
return site]]

local function check(site, library, recording, procedure)
  local recorded, scripts = EXAMPLES .. library .. "/scripts/site.lua", machine.temp()
  if machine.exists(recorded) then machine.run { "cp", "-rT", EXAMPLES .. library .. "/scripts", scripts } end
  machine.write_file(scripts .. "/site.lua",
    SITE:format(machine.exists(recorded) and ("dofile(%q)"):format(recorded) or "{}", procedure[1]))
  site:replay(EXAMPLES .. library .. "/" .. recording)
  local result = site:run(procedure, { inventory = EXAMPLES .. library .. "/site.yml", scripts = scripts })
  local changed, wrong, count = {}, {}, 0
  for _, change in ipairs(result.changes) do
    local target = change.on:match("^host (%S+)")
    if target then
      changed[change.step] = changed[change.step] or {}
      changed[change.step][target] = true
    end
  end
  for path, host, address in result.output:gmatch("hook\t([^\t]*)\t([^\t]*)\t([^\n]*)") do
    -- This task is about a DRDS node, and its hook works through another machine.
    local targets = not path:find("/scale down$") and changed[path]
    count = count + (targets and 1 or 0)
    wrong[#wrong + 1] = targets and not (targets[host] or targets[address]) and path .. ": " .. host or nil
  end
  t.truthy(count > 0, "steps that change a host")
  t.equal(table.concat(wrong, "\n"), "")
end

t.test("Tianqing's upgrade", function(site)
  check(site, "tianqing", "upgrade.rec", { "tianqing.upgrade", target = "tianqing", first = "10.5.0.1000",
    package = "tianqing-server_10.7.0.2800.tar.gz", password = "env:LAB_TIANQING_PASSWORD" })
end)

t.test("HotDB's pair", function(site)
  check(site, "hotdb", "pair.rec", { "hotdb.upgrade.pair", nodes = { "hotdb1", "hotdb2" },
    package = "hotdb-server-2.5.4-20200320-linux.tar.gz", sql = "hotdb_config_2.5.4.sql" })
end)

t.test("Ark's stop", function(site)
  check(site, "ark", "stop.rec", { "ark.maintenance.stop", target = "ark1", writable_side = "outage" })
end)

t.test("Ark's recovery", function(site) check(site, "ark", "recover.rec", { "ark.recover" }) end)

-- The names of the steps below a path of scripts/ whose source has this pattern, and no option `host`.
local function without_host(below, pattern)
  local names, folder = {}, testing.path "../scripts/" .. below
  for path in machine.read({ "find", folder, "-name", "*.lua" }).stdout:gmatch "[^\n]+" do
    for method, call in machine.read_file(path):gmatch "ctx:(%l+)(%b())" do
      local is_step = method == "step" or method == "wait" or method == "manual"
      if is_step and call:find(pattern) and not call:find "host = " then names[#names + 1] = call:match '"(.-)"' end
    end
  end
  return names
end

-- The recordings lack most procedures.
t.test("each step of HotDB names its host", function() t.equal(without_host("hotdb", "{"), {}) end)

t.test("each step of Ark that may be on the partner of a database names its host", function()
  t.equal(without_host("shared/replication", "{"), {})
  t.equal(without_host("ark/steps/control_database.lua", "{"), {})
  t.equal(without_host("ark/steps/replication.lua", "{"), {})
end)

t.test("each step of Tianqing that changes a machine names it, because the default is the cluster", function()
  t.equal(without_host("tianqing", ":run%("), {})
  t.equal(without_host("tianqing", "%.ssh:"), {})
end)
