-- Containers that are in the way of an installation.
local existing = require "ark.lib.deployment.existing"
local fake = require "products.ark.fake_site"
local maker = require "ark.lib.deployment.container_maker"
local t = require "testing"
local test = t.test

local OTHER_IMAGE = "zk on h1 has the image zk:1, and its run script has zk:2; delete or rename the container, or "
  .. "correct the script"
local ZK = { name = "zk", host = "h1", spec = { image = "zk:2", ip = "10.0.1.3" } }

local function check(listed)
  local _, result = pcall(existing.check, fake.ctx(), { hosts = { { name = "h1" } }, base = {}, scripts = { ZK },
    of = { h1 = fake.machine { name = "h1", answers = { any = function() return listed end } } } })
  return result.message and result.message:match("^other containers are in the way:\n  (.*)") or result
end

test("the address of a container of another task is not given twice", function()
  t.equal(check "/zk zk:2 10.0.1.3 10.0.1.3\n/old r/db:1  10.0.1.33\n/ovs ovs \n",
    { ["10.0.1.3"] = true, ["10.0.1.33"] = true })
  t.equal(check "/old r/db:1  10.0.1.3\n",
    "zk: old on h1 has its address 10.0.1.3; delete that container, or choose another address in Panama")
end)

test("a container with the name of a script and another image is refused, at the beginning and in its step", function()
  t.equal(check "/zk zk:1 10.0.1.3\n", OTHER_IMAGE)
  for _, status in ipairs { "running", "exited" } do
    local machine = fake.machine { name = "h1", containers = { { name = "zk", status = status, image = "zk:1" } } }
    t.equal(select(2, pcall(maker.run, fake.ctx(), machine, ZK)).message, OTHER_IMAGE)
    t.equal(machine.did, {})
  end
end)
