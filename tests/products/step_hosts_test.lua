-- In the libraries' recorded runs, a hook's `step.host` is the machine on which the step then makes its changes.
local machine = require "local"
local t = require "ops.test"
local testing = require "testing"

local EXAMPLES = testing.path "../examples/libraries/"
local SITE = [[
local site = %s
site.steps = { [%q] = { [%q] = { always = false, before = function(_, step)
  local address = step.host and require("ops.inventory").host(step.host).address
  print("hook", step.path, step.host or "none", address or "none")
end } } }
return site]]

local function check(site, library, recording, procedure, key)
  local recorded, scripts = EXAMPLES .. library .. "/scripts/site.lua", machine.temp()
  if machine.exists(recorded) then machine.run { "cp", "-rT", EXAMPLES .. library .. "/scripts", scripts } end
  machine.write_file(scripts .. "/site.lua",
    SITE:format(machine.exists(recorded) and ("dofile(%q)"):format(recorded) or "{}", procedure[1], key or "*"))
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
    -- These work on a cluster and on a DRDS node, through another machine.
    local targets = not (path:find(" of the old sabre$") or path:find("/scale down$")) and changed[path]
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

t.test("HotDB's dump", function(site)
  check(site, "hotdb", "pair.rec", { "hotdb.upgrade.pair", nodes = { "hotdb1", "hotdb2" },
    package = "hotdb-server-2.5.4-20200320-linux.tar.gz", sql = "hotdb_config_2.5.4.sql" }, "back up *")
end)

t.test("Ark's stop", function(site)
  check(site, "ark", "stop.rec", { "ark.maintenance.stop", target = "ark1", writable_side = "outage" })
end)
