-- Which side of a business database becomes writable, on hosts that are made up.
local driver = require "products.driver"
local fake_site = require "products.ark.fake_site"
local t = require "testing"
local test = t.test

local DATA, MARK = "/u01/my3701/data/mysql", "/var/lib/ark-recovery-rebuilds/h1:3701"

local function applied(position) return { io = true, sql = true, lag = 0, log = "bin.1", position = position } end

-- A site whose hosts h1 and h2 have the sides: {listed, role, replication, starts_as, files, after_look, written,
-- is_stuck, is_broken}; without `role` a server is dead.
-- The run is for h1. Returns what was changed, and the message of its error.
-- `options`: {switches, open_question, fails}; `switches`: a person is asked to force the switch.
local function recover(site, sides, options)
  local machines, did = {}, {}
  for index, name in ipairs { "h1", "h2" } do
    local side = sides[name]
    machines[index] = fake_site.machine { name = name, vars = { dbnode_user = "looker" },
      files = side.files or { [DATA] = {} },
      answers = { ["ps -eo pid,args -ww"] = "PID COMMAND\n  1 systemd\n",
        any = function() return { exit_code = side.role and 0 or 1, stdout = "" } end } }
    machines[index].ssh.run = function()
      did[#did + 1] = "start " .. name
      if not side.is_broken then side.role, side.replication = side.starts_as or "RO", {} end
    end
  end
  local world = fake_site.world(unpack(machines))
  local worlds = { of_host = function() return world end }
  function worlds.also(_, _, name)
    local other = fake_site.world(unpack(machines))
    other.machine = machines[name == "h1" and 1 or 2]
    return other
  end
  local instances = { platform = function() return {} end, switches = function() return {} end }
  function instances.list()
    return { { pair = "5", host = "h1", address = "h1", port = 3701, role = sides.h1.listed },
      { pair = "5", host = "h2", address = "h2", port = 3701, role = sides.h2.listed } }
  end
  function instances.server(_, instance)
    local side = sides[instance.host]
    return { name = instance.host .. ":" .. instance.port,
      look = function()
        local seen = { role = side.role, server_runs = side.role ~= nil, replication = side.replication,
          container_runs = true,
          error = not side.role and "its server does not answer" or nil }
        if side.after_look then side.after_look() end
        return seen
      end,
      side = {},
      query = function() return { { File = "bin.1", Position = side.written or 0 } } end,
      stop = function() end,
      start = function()
        did[#did + 1] = "replicate " .. instance.host
        if not side.is_stuck then side.replication = applied(9) end
      end,
      set = function()
        did[#did + 1] = "shut " .. instance.host
        side.role = "RO"
      end }
  end
  local function switch(text)
    local host = text:match("so that (h%d):3701 writes")
    did[#did + 1] = "switch to " .. host
    sides[host == "h1" and "h2" or "h1"].listed, sides[host].listed, sides[host].role = "slave", "master", "RW"
  end
  local call = { "products.ark.drivers.recover_business_database", { target = "h1", fault = "software" } }
  local run = driver.run(site, call, {
    questions = options.switches and { { "force the switch", "switched", switch }, options.open_question },
    fails = options.fails,
    replace = { ["ark.lib.recovery.world"] = worlds, ["ark.lib.recovery.instances"] = instances,
      ["ark.lib.checks.closing"] = { end_recovery = function() end },
      ["ark.steps.replication"] = { restore = function() end },
      ["ark.site"] = { times = { database_start = "5s", database_level = "3s", in_sync = 0 } } },
  })
  return did, options.fails and run.message
end

test("a side whose rebuild is not over never takes over", function(site)
  local function half() return { listed = "slave", role = "RO", files = { [DATA] = {}, [MARK] = {} } } end
  local options = { switches = true, open_question = { "the data of h1:3701" } }
  t.equal({ recover(site, { h1 = half(), h2 = { listed = "master", role = "RO", replication = {} } }, options) },
    { { "switch to h2" } })
  t.equal({ recover(site, { h1 = half(), h2 = { listed = "master" } }, options) },
    { { "start h2", "switch to h2" } })
end)

test("if both sides are down, both are started, and the primary is made writable", function(site)
  t.equal({ recover(site, { h1 = { listed = "slave" }, h2 = { listed = "master" } }, { switches = true }) },
    { { "start h2", "start h1", "switch to h2" } })
end)

test("a dead primary is started before a forced switch, which goes to the replica only if that has all", function(site)
  local function outcome(is_stuck)
    return (recover(site, { h1 = { listed = "slave", role = "RO", replication = applied(4), is_stuck = is_stuck },
      h2 = { listed = "master", written = 9 } }, { switches = true }))
  end
  t.equal(outcome(false), { "start h2", "replicate h1", "switch to h1" })
  t.equal(outcome(true), { "start h2", "replicate h1", "switch to h2" })
end)

test("a primary that does not start leaves the forced switch to the replica", function(site)
  local sides = { h1 = { listed = "slave", role = "RO", replication = applied(4) },
    h2 = { listed = "master", is_broken = true } }
  t.equal({ recover(site, sides, { switches = true }) }, { { "start h2", "switch to h1" } })
end)

test("a replica that starts writable is shut, and two writable masters end the recovery", function(site)
  t.equal({ recover(site, { h1 = { listed = "slave", starts_as = "RW" }, h2 = { listed = "master" } },
    { switches = true }) }, { { "start h2", "start h1", "shut h1", "switch to h2" } })
  local _, failure = recover(site, { h1 = { listed = "master", starts_as = "RW" },
    h2 = { listed = "master", starts_as = "RW" } }, { fails = "procedure.failed" })
  t.truthy(failure:find("are both writable", 1, true), failure)
end)

test("an old primary that comes back writable is shut", function(site)
  local sides = { h1 = { listed = "slave", starts_as = "RW" }, h2 = { listed = "master", role = "RW" } }
  t.equal({ recover(site, sides, {}) }, { { "start h1", "shut h1" } })
end)

test("the new primary is not shut for an old one that is back", function(site)
  local sides = { h1 = { listed = "slave", role = "RO", replication = {} },
    h2 = { listed = "master", files = {} } }
  -- It is back as soon as the run has seen the switch.
  function sides.h2.after_look()
    if sides.h1.role == "RW" then sides.h1.listed, sides.h2.listed, sides.h2.role = "master", "slave", "RW" end
  end
  local did, failure = recover(site, sides, { switches = true, fails = "procedure.failed" })
  t.equal(did, { "switch to h1" })
  t.equal(failure, "h1:3701 and h2:3701 are both writable, and their data diverges. Find out which one the clients "
    .. "use, make the other read-only (SET GLOBAL read_only = 1), and run this again")
end)
