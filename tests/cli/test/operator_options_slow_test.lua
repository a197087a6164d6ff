-- What a test can do after a failure: pending clean-ups, skips, and the rollback of an earlier run.
local procedures = require "procedures"
local t = require "ops.test"

local write = procedures.write

local imports = write [[local on = require("ops.ensure").on(ctx, host)
  ctx:cleanup("open", function() host:write_file("/srv/door", "open") end)
  on:absent("/srv/data", { recursive = true })
  on:directory "/srv/data"
  ctx:step("import", { run = function() host:run { "import" } end })
  ctx:step("publish", { run = function() host:write_file("/srv/ready", "") end })]]
t.failure_test("a resume keeps imported data, and runs a clean-up that has failed", function(site)
  local host = site:host "web1"
  host.files = { ["/srv/data/old"] = "", ["/srv/door"] = "closed" }
  host:on("run", { "import" }, function() host.files["/srv/data/rows"] = "1" end)
  site:run(imports)
  local answers = { ["absent /srv/data (reopened)@1"] = "skip", ["import (reopened)@1"] = "skip" }
  site:resume { answers = answers, in_doubt = "correct" }
  t.equal(host.files, { ["/srv/data/rows"] = "1", ["/srv/door"] = "open", ["/srv/ready"] = "" })
end, { faults = { "error", "pause" } })

local deploys = write [[ctx:rolling({ "web1", "web2" }, { serial = 1 }, function(name)
    require("ops.ensure").on(ctx, require("ssh").connect { host = name }):file("/etc/motd", "new", { name = "motd" })
  end)]]

local function two_hosts(site)
  for _, name in ipairs { "web1", "web2" } do site:host(name).files["/etc/motd"] = "old" end
  return function() return { site:host("web1").files["/etc/motd"], site:host("web2").files["/etc/motd"] } end
end

t.failure_test("a skipped host stays pending until it is back", function(site)
  local contents = two_hosts(site)
  site:run(deploys)
  local fault = site:fault()
  if fault then
    local result = site:resume { skip_host = fault.host, yes = true }
    t.equal({ result.exit_code, result.state, #result.pending }, { 7, "partial", 1 })
    t.equal(result.pending[1].host, fault.host)
    t.equal(contents(), fault.host == "web1" and { "old", "new" } or { "new", "old" })
  end
  site:reconnect()
  local result = site:resume()
  t.equal({ result.state, result.pending, contents() }, { "done", {}, { "new", "new" } })
end, { faults = { "unreachable" } })

t.test("a rollback skips a list of steps", function(site)
  local contents = two_hosts(site)
  site:run(deploys)
  t.raises("usage.parameter", nil, function() site:rollback { skip_step = true } end)
  local result = site:rollback { skip_step = { "web1/motd", "web2/motd" } }
  t.equal({ result.state, #result.pending, contents() }, { "partial", 2, { "new", "new" } })
  t.equal({ site:resume().state, contents() }, { "rolled_back", { "old", "old" } })
end)

t.test("an earlier run is rolled back only with ignore_later_runs", function(site)
  local contents = two_hosts(site)
  local first = site:run(deploys).run
  site:run(write 'ctx:step("note", { run = function() host:write_file("/etc/motd", "new") end })')
  site:rollback { run = first, fails = "procedure.refused" }
  site:rollback { run = first, ignore_later_runs = true }
  t.equal(contents(), { "old", "old" })
end)

local three_commands = write([[ctx:step("migrate", function()
    for _, name in ipairs { "dump", "migrate", "index" } do host:run({ name }, { tracked = false }) end
  end)]])
t.crash_test('"correct" answers for the unfinished change of a function, not for its earlier ones', function(site)
  local host, sent = site:host "web1", {}
  for _, name in ipairs { "dump", "migrate", "index" } do
    host:on("run", { name }, function() sent[#sent + 1] = name end)
  end
  site:run(three_commands)
  site:resume { in_doubt = "correct" }
  t.equal(sent, { "dump", "migrate", "index" })
end)

-- BEFORE and INSIDE are the two positions at which the script can read the primary's position.
local SWITCHES = [[local last
  local function read() last = ctx:fact("position", function() return host:read_file "/primary" end) end
  BEFORE
  ctx:during("paused", { active = function() return host:read_file "/door" == "closed" end,
    enter = function() host:write_file("/door", "closed") end, leave = function() host:write_file("/door", "open") end,
  }, function()
    require("ops.ensure").on(ctx, host):file("/mode", "read-only")
    INSIDE
    ctx:step("copy", { repeatable = true, run = function() host:write_file("/replica", last) end })
  end)]]

for _, case in ipairs { { "INSIDE", "9" }, { "BEFORE", "3" } } do
  local switches = write(SWITCHES:gsub(case[1], "read()"):gsub("%u%u%u+", ""), 2)
  t.crash_test("a repair by hand, with a fact " .. case[1]:lower() .. " the block", function(site)
    local host, is_repaired = site:host "web1", false
    host.files = { ["/door"] = "open", ["/mode"] = "writable", ["/primary"] = "3" }
    site:run(switches)
    local is_paused = host.files["/door"] == "closed"
    site:resume { in_doubt = "correct", by_hand = function(blocks)
      t.equal({ blocks, host.files["/door"] }, { { "paused" }, "open" })
      host.files["/mode"], host.files["/primary"], is_repaired = "writable", "9", true
    end }
    t.equal(is_repaired, is_paused)
    t.equal({ host.files["/door"], host.files["/mode"] }, { "open", "read-only" })
    t.equal(host.files["/replica"], is_repaired and case[2] or "3")
  end)
end

t.test("only a crash test has a repair by hand", function(site)
  t.raises("usage.argument", nil, function() site:resume { by_hand = function() end } end)
end)
