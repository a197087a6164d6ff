-- Which side of a business database becomes writable, on hosts that are made up.
local fake_site = require "products.ark.fake_site"
local instances = require "ark.lib.recovery.instances"
local procedure = require "ops.procedure"
local replication = require "ark.lib.recovery.replication"
local t = require "testing"
local worlds = require "ark.lib.recovery.world"
local test = t.test

package.loaded["ops.procedure"] = { param = procedure.param, define = function(about) return about end }
local recovery = require "ark.recovery.business_database"
package.loaded["ops.procedure"] = procedure

local DATA, MARK = "/u01/my3701/data/mysql", "/var/lib/ark-recovery-rebuilds/h1:3701"

-- A site whose hosts h1 and h2 have the sides: {listed, role, replication, starts_as, files}; without `role` a
-- server is dead. The run is for h1. Returns what was changed, and the message of its error or open question.
local function recover(sides, on_switch)
  local machines, did = {}, {}
  for index, name in ipairs { "h1", "h2" } do
    local side = sides[name]
    machines[index] = fake_site.machine { name = name, vars = { dbnode_user = "looker" },
      files = side.files or { [DATA] = {} },
      answers = { ["ps -eo pid,args -ww"] = "PID COMMAND\n  1 systemd\n",
        any = function() return { exit_code = side.role and 0 or 1, stdout = "" } end } }
    machines[index].ssh.run = function()
      did[#did + 1] = "start " .. name
      side.role, side.replication = side.starts_as or "RO", {}
    end
  end
  local world = fake_site.world(unpack(machines))
  worlds.of_host = function() return world end
  function worlds.also(_, _, name)
    return setmetatable({ machine = worlds.machine(world, name) }, { __index = world })
  end
  instances.platform, instances.switches, replication.restore = function() return {} end, function() return {} end,
    function() end
  function instances.list()
    return { { pair = "5", host = "h1", address = "h1", port = 3701, role = sides.h1.listed },
      { pair = "5", host = "h2", address = "h2", port = 3701, role = sides.h2.listed } }
  end
  function instances.server(_, instance)
    local side = sides[instance.host]
    return { name = instances.name(instance),
      look = function()
        return { role = side.role, server_runs = side.role ~= nil, replication = side.replication,
          error = not side.role and "its server does not answer" or nil }
      end,
      set = function()
        did[#did + 1] = "shut " .. instance.host
        side.role = "RO"
      end }
  end
  local ctx = fake_site.ctx()
  local manual = ctx.manual
  function ctx.manual(self, name, step)
    if name ~= "force the switch" then return manual(self, name, step) end
    did[#did + 1] = "switch to " .. step.args.to.host
    sides[step.args.to.host].role = "RW"
    if on_switch then on_switch() end
  end
  local ok, failure = pcall(recovery.run, ctx, { target = "h1", fault = "software" })
  return did, not ok and (failure.message or error(failure, 0)) or nil
end

test("a side whose rebuild is not over never takes over", function()
  local function half() return { listed = "slave", role = "RO", files = { [DATA] = {}, [MARK] = {} } } end
  t.equal({ recover({ h1 = half(), h2 = { listed = "master", role = "RO", replication = {} } }) },
    { { "switch to h2" }, "the data of h1:3701" })
  t.equal({ recover({ h1 = half(), h2 = { listed = "master" } }) },
    { { "start h2", "switch to h2" }, "the data of h1:3701" })
end)

test("if both sides are down, the primary is started and made writable", function()
  t.equal({ recover({ h1 = { listed = "slave" }, h2 = { listed = "master" } }) },
    { { "start h2", "switch to h2", "start h1" } })
end)

test("an old primary that comes back writable is shut", function()
  t.equal({ recover({ h1 = { listed = "slave", starts_as = "RW" }, h2 = { listed = "master", role = "RW" } }) },
    { { "start h1", "shut h1" } })
end)

test("the new primary is not shut for an old one that is back", function()
  local sides = { h1 = { listed = "slave", role = "RO", replication = {} }, h2 = { listed = "master" } }
  local did, failure = recover(sides, function()
    sides.h1.listed, sides.h2.listed, sides.h2.role = "master", "slave", "RW"
  end)
  t.equal(did, { "switch to h1" })
  t.equal(failure, "h1:3701 and h2:3701 are both writable, and their data diverges. Find out which one the clients "
    .. "use, make the other read-only (SET GLOBAL read_only = 1), and run this again")
end)
