-- Containers that are in the way of an installation.
local driver = require "products.driver"
local fake = require "products.ark.fake_site"
local t = require "testing"
local test = t.test

local OTHER_IMAGE = "zk on h1 has the image zk:1, and its run script has zk:2; delete or rename the container, or "
  .. "correct the script"
local ZK = { name = "zk", host = "h1", spec = { image = "zk:2", ip = "10.0.1.3" } }

local function check(site, listed, fails)
  local world = { hosts = { { name = "h1" } }, base = {}, scripts = { ZK },
    of = { h1 = fake.machine { name = "h1", answers = { any = function() return listed end } } } }
  local result = driver.run(site, { "ark.lib.deployment.existing.check", world }, { fails = fails })
  return result.message and result.message:match("^other containers conflict with the installation:\n  "
    .. "(.*)") or result.value
end

test("the address of a container of another task is not given twice", function(site)
  t.equal(check(site, "/zk zk:2 10.0.1.3 10.0.1.3\n/old r/db:1  10.0.1.33\n/ovs ovs \n"),
    { ["10.0.1.3"] = true, ["10.0.1.33"] = true })
  t.equal(check(site, "/old r/db:1  10.0.1.3\n", "procedure.refused"),
    "zk: old on h1 has its address 10.0.1.3; delete that container, or choose another address in Panama")
end)

test("a container with a script's name and another image is refused, at the beginning and in its step", function(site)
  t.equal(check(site, "/zk zk:1 10.0.1.3\n", "procedure.refused"), OTHER_IMAGE)
  for _, status in ipairs { "running", "exited" } do
    local machine = fake.machine { name = "h1", containers = { { name = "zk", status = status, image = "zk:1" } } }
    local call = { "ark.steps.deployment.containers.run", machine, ZK }
    t.equal(driver.run(site, call, { fails = "procedure.refused" }).message, OTHER_IMAGE)
    t.equal(machine.did, {})
  end
end)
