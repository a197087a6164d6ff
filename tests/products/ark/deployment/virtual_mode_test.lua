-- A task for virtual machines: its containers have the addresses and ports of their hosts.
local driver = require "products.driver"
local run_scripts = require "ark.lib.run_scripts"
local t = require "testing"
local task = require "ark.lib.deployment.task"
local virtual_mode = require "ark.lib.deployment.virtual_mode"
local test = t.test

local HOSTS = { { name = "h1", address = "10.0.0.1" }, { name = "h2", address = "10.0.0.2" } }

local function script(name, options, host)
  local spec = run_scripts.parse(("docker run --name=%s %s image"):format(name, options))
  local one = run_scripts.container({ name = name, spec = spec }, host)
  one.spec = spec
  return one
end

test("the words for the mode", function()
  for _, mode in ipairs { "virtual", "VM", "虚拟机模式" } do t.equal(virtual_mode.is_meant(mode), true) end
  for _, mode in ipairs { "physical", "物理机模式" } do t.equal(virtual_mode.is_meant(mode), false) end
end)

test("a requested address chooses the host, and what needs a network of its own is told", function()
  local scripts = { script("a", "--net=host -e RequestedIP=10.0.0.2"), script("b", "--net=vlan7 --ip=10.0.1.9"),
    script("c", "--net=host -e RequestedIP=10.0.0.3"), script("d", "--net=host -e RequestedIP=10.0.0.2", "h1"),
    script("a", "--net=host") }
  t.equal(virtual_mode.bind(scripts, HOSTS), { "b: on virtual machines it needs --net=host, and no --ip",
    "c: no host of the inventory has its address 10.0.0.3",
    "d: its address 10.0.0.2 is not that of h1, in whose folder it is", "a: two run scripts create it" })
  t.equal(scripts[1].host, "h2")
end)

test("a virtual machine has room for one control database", function(site)
  local world = { of = { h1 = HOSTS[1], h2 = HOSTS[2] }, scripts = {} }
  local function add(name, fails)
    table.insert(world.scripts, script("task_7_g0_" .. name, "--net=host"))
    task.assign(world.scripts, (task.places(world.scripts, HOSTS, {})))
    return driver.run(site, { "products.ark.drivers.give_addresses", world }, { fails = fails })
  end
  add "ark-metadb_ark_1"
  t.equal(add("ark-metadb_ark_2").value, { "10.0.0.1", "10.0.0.2" })
  t.equal(add("dbpaas-metadb_dbpaas_1", "procedure.refused").message:match("\n  (.*)"),
    "task_7_g0_ark-metadb_ark_1 and task_7_g0_dbpaas-metadb_dbpaas_1 on h1")
end)
