-- A second installation: where the containers of its task are, and when that is not certain.
local driver = require "products.driver"
local fake = require "products.ark.fake_site"
local t = require "testing"
local test = t.test

local ZK = "task_7_g0_zk_ark_1"

-- `about`: {kept, h1, h2}, the lines that list the run scripts and the containers.
local function world_of(about)
  local world = { hosts = {}, of = {}, scripts_folder = "/task_7", scripts = { { name = ZK } } }
  for i, name in ipairs { "h1", "h2" } do
    world.hosts[i] = { name = name }
    world.of[name] = fake.machine { name = name, files = { ["/task_7"] = {} }, answers = { any = function(words)
      return about[words:find("^find") and "kept" or name] or ""
    end } }
  end
  world.client = world.of.h1
  return world
end

local READ, REFUSED = "ark.lib.deployment.earlier_places.read", { fails = "procedure.refused" }

local function read(site, about) return driver.run(site, { READ, world_of(about) }).value end

local function refusal(site, about)
  return driver.run(site, { READ, world_of(about) }, REFUSED).message:match("^the task does not match the site:\n  "
    .. "(.*)")
end

test("a container stays where it is, and a lost one comes back where its run script is", function(site)
  t.equal(read(site, {}), {})
  t.equal(read(site, { kept = "h1/" .. ZK .. ".sh\n", h1 = "ovs\n", h2 = "ovs\n" .. ZK .. "\n" }), { [ZK] = "h2" })
  t.equal(read(site, { kept = "h1/ovs.sh\nh2/ovs.sh\nh2/" .. ZK .. ".sh\n" }), { [ZK] = "h2" })
end)

test("a container with two hosts is refused", function(site)
  t.equal(refusal(site, { h1 = ZK, h2 = ZK }), ZK .. ": it is on h1 and on h2; delete the outdated one")
  t.equal(refusal(site, { kept = ("h2/%s.sh\nh1/%s.sh\n"):format(ZK, ZK) }),
    ZK .. ": it is gone, and /task_7 has run scripts of it for h1 and for h2; delete the outdated one")
end)

test("a container that another task has replaced is not made beside its successor", function(site)
  t.equal(refusal(site, { kept = "h1/" .. ZK .. ".sh\n", h2 = "task_9_g0_zk_ark_1\n" }),
    ZK .. ": task_9_g0_zk_ark_1 on h2 replaces it; delete that container, or take this script out of the archive")
  t.equal(read(site, { h2 = "task_9_g0_zk_ark_2\ntask_9_g0_zk_mq_1\ntask_7_g1_zk_ark_1\n" }), {})
end)

test("a DRDS node that a recovery has released does not come back", function(site)
  local world, node = world_of {}, "task_7_g0_drds-server_drds_1"
  world.scripts = { { name = node, class = "drds_server" } }
  t.equal(driver.run(site, { READ, world }).value, {})
  local released = "/var/lib/ark-recovery/released/" .. node .. ".sh"
  world.client.files[released] = {}
  local failure = driver.run(site, { READ, world }, REFUSED)
  t.equal(failure.message, "the task does not match the site:\n  " .. node .. ": a recovery has released it; take its "
    .. "script out of the archive, or delete " .. released .. " to recreate it")
end)
