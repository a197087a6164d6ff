-- Containers that are made anew: nothing is made twice, and the old one is there until the new one is well.
local driver = require "products.driver"
local fake_site = require "products.ark.fake_site"
local recreate = require "ark.steps.recreate"
local run_scripts = require "ark.lib.run_scripts"
local t = require "testing"
local test = t.test
local volumes = require "ark.lib.recovery.volumes"

local MAKE = "ark.steps.recreate.make"
local NAME = "task_7_g0_csb-broker_csb_1"
local SCRIPT = "docker run -d --restart=always --name " .. NAME .. " --net vlan1 --ip 10.0.1.5 csb/broker:1"

local function world_of(...)
  return fake_site.world(fake_site.machine { name = "h1", containers = { ... },
    vars = { run_scripts = "/s", control_host = "h1" }, answers = fake_site.run_scripts { ["/s/h1/a.sh"] = SCRIPT } })
end

local function names(world)
  local list = {}
  for index, summary in ipairs(world.machine.engine:containers()) do
    list[index] = summary.name:gsub("old%-%x+$", "old") .. " " .. summary.status
  end
  return list
end

test("the old container is kept, and stopped before the new one gets its name", function(site)
  local world = world_of { name = NAME, status = "running", address = "10.0.1.5" }
  local kept = driver.run(site, { MAKE, world, { name = NAME }, 30 }).value
  t.equal(names(world), { NAME .. " created", NAME .. ".old exited" })
  t.equal(world.machine.did, { "create " .. NAME .. ".new", "rename " .. NAME .. " " .. kept, "stop " .. kept,
    "rename " .. NAME .. ".new " .. NAME })
  local function policy(name) return world.machine.engine:container(name):inspect().HostConfig.RestartPolicy.Name end
  t.equal({ policy(NAME), policy(kept) }, { "always", "no" }, "a restart of the engine starts only the new one")
end)

test("begun again at its end it makes no other one, and restores into the one that is there", function(site)
  for _, old in ipairs { "running", "none" } do
    local world = old == "none" and world_of() or world_of { name = NAME, status = old, address = "10.0.1.5" }
    local into, changes = {}, nil
    local function on_restore(name) into[#into + 1] = name end
    driver.run(site, { "products.ark.drivers.remake_and_ask", world, { name = NAME }, on_restore },
      { questions = { { "finish", "yes", function() changes = #world.machine.did end } } })
    t.equal({ #world.machine.did, into }, { changes, { NAME .. ".new", NAME } })
  end
end)

test("what an unfinished recovery left is deleted, and its old container found", function(site)
  local old = { name = NAME .. ".old-aa", status = "exited", finished_at = "2026-01-02T00:00:00Z" }
  local older = { name = NAME .. ".old-bb", status = "exited", finished_at = "2026-01-01T00:00:00Z" }
  local world = world_of(older, old, { name = NAME .. ".new", status = "created" })
  t.equal(recreate.find_kept(world, { name = NAME }), old.name)
  driver.run(site, { MAKE, world, { name = NAME }, 30 })
  t.equal(world.machine.did, { "delete " .. NAME .. ".new", "create " .. NAME .. ".new",
    "rename " .. NAME .. ".new " .. NAME })
end)

test("an old container that a person kept beside one that served since is none to go back to", function()
  t.equal(recreate.find_kept(world_of { name = NAME .. ".old-aa", status = "exited" }, { name = NAME }), "")
end)

test("one that came back meanwhile is not made anew", function(site)
  local world = world_of { name = NAME, status = "running", address = "10.0.1.5" }
  local run = driver.run(site, { MAKE, world, { name = NAME, is_gone = true }, 30 }, { fails = "procedure.failed" })
  t.equal(run.message, NAME .. " is on h1 again, so it is not recreated")
  t.equal(world.machine.did, {})
end)

test("a volume without a name is new for each container", function()
  t.equal({ volumes.has_any({ mounts = { "/data", "/etc/hostinfo:/etc/hostinfo" } }),
    volumes.has_any({ mounts = { "/var/data:/data" } }) }, { false, true })
end)

test("a container of the base is made by the script of its own host", function(site)
  local scripts = { ["/s/h1/ovs.sh"] = "docker run --name ovs ovs:1", ["/s/h2/ovs.sh"] = "docker run --name ovs ovs:2" }
  local world = fake_site.world(fake_site.machine { name = "h2" }, fake_site.machine { name = "h1",
    vars = { run_scripts = "/s", control_host = "h1" }, answers = fake_site.run_scripts(scripts) })
  t.equal(run_scripts.find(world, "ovs", "h2").path, "/s/h2/ovs.sh")
  t.equal({ run_scripts.find(world, "ovs", "h3") }, { nil, "no run script creates a container ovs on h3" })
  driver.run(site, { MAKE, world, { name = "ovs", host = "h2", is_gone = true }, 30 })
  t.equal(world.machine.did, { "create ovs.new", "rename ovs.new ovs" })
end)

test("of several scripts for a container the latest task counts", function()
  local control = fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
    answers = fake_site.run_scripts { ["/s/6/a.sh"] = SCRIPT:gsub("task_7", "task_6"), ["/s/7/a.sh"] = SCRIPT } }
  local world = fake_site.world(control)
  local lost = run_scripts.lost(world, {})
  t.equal({ #lost, lost[1].name }, { 1, NAME })
  t.equal(run_scripts.paths(world, lost[1]), { "/s/6/a.sh", "/s/7/a.sh" })
  -- As ark.snapshot has it.
  t.equal(run_scripts.paths(world, { name = NAME, component = "csb-broker", product = "csb" }),
    { "/s/6/a.sh", "/s/7/a.sh" })
end)

test("run scripts that cannot be read are not taken for none", function()
  local world = fake_site.world(fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
    answers = { any = function() return { exit_code = 1, stdout = "", stderr = "find: /s: No such file\n" } end } })
  t.equal({ run_scripts.lost(world, {}) }, { nil, "the run scripts on h1 cannot be read: find: /s: No such file" })
end)
