-- Docker and the network come back in an order: the module, the daemon, the base, and a container that reaches its
-- gateway before the next one starts. With machines that are made up.
local docker_service = require "ark.lib.docker_service"
local driver = require "products.driver"
local fake = require "products.ark.fake_machine"
local local_function = require "products.ark.local_function"
local network = require "ark.lib.network"
local t = require "testing"
local test = t.test

local ROUTES = { exit_code = 0, stdout = "Iface\tDestination\tGateway\neth0\t00000000\t010E600A\t0003\n", stderr = "" }
local CALL, STOP = "products.ark.drivers.call_local", local_function("maintenance/stop.lua", "stop_docker")
local START = "ark.steps.docker.start"
local PING = "ping -c 1 -W 2 10.96.14.1"

local function container(answers) return { status = "exited", answers = answers } end

test("the module is loaded where it was before, and only once", function(site)
  local machine = fake.machine {}
  local call = { "ark.steps.docker.load_module", machine, true }
  t.equal(driver.run(site, call).said, { "did load openvswitch" })
  t.equal(driver.run(site, call).said, { "already load openvswitch" })
  t.equal(machine.did, { "ssh modprobe openvswitch" })
end)

test("a module that was not there before is not loaded", function(site)
  local machine = fake.machine {}
  driver.run(site, { "ark.steps.docker.load_module", machine, false })
  t.equal(machine.did, {})
end)

test("the first container with an address of its own tells about the network, wherever it comes", function()
  local function on(name, ...) return { name = name, networks = { ... } } end
  local bridged, first, second = on("bridged"), on("first"), on("second")
  bridged.networks = { bridge = "172.17.0.2" }
  first.networks, second.networks = { vlan214 = "10.96.14.5" }, { vlan214 = "10.96.14.6" }
  t.equal(network.witness { bridged, first, second }, first)
  t.equal(network.witness { bridged, { name = "none" } }, nil)
end)

test("after a boot any container tells about the network, but none that was stopped on purpose", function()
  local function on(name, class, running, policy)
    return { name = name, class = class, running = running, policy = policy or "always",
      networks = { vlan214 = "10.96.14.5" } }
  end
  local function chosen(...) return (network.witness_after_boot { ... } or { name = "none" }).name end
  local base, stopped = on("ovs", "base", true), on("stopped", "middleware", false, "no")
  local node, zk, broker = on("node", "drds_server", false), on("zk", "middleware", false), on("broker", "broker", true)
  t.equal(chosen(base, stopped, node, zk, broker), "broker")
  t.equal(chosen(base, stopped, node, zk), "zk")
  t.equal(chosen(base, stopped, node), "node")
  t.equal(chosen(base, stopped), "none")
end)

test("it has to reach its gateway; that it takes a while is no fault", function(site)
  local results = { { exit_code = 1, stdout = "", stderr = "" }, { exit_code = 0, stdout = "", stderr = "" } }
  local machine = fake.machine { containers = {
    one = container { ["cat /proc/net/route"] = ROUTES, [PING] = function() return table.remove(results, 1) end },
  } }
  local run = driver.run(site, { START, { machine = machine, witness = { name = "one" } }, { name = "one" } })
  t.equal(run.said, { "did start one", "did look at the network" })
end)

test("one that does not tell about the network is started, and that is all", function(site)
  local machine = fake.machine { containers = { one = container {} } }
  local run = driver.run(site, { START, { machine = machine, witness = { name = "other" } }, { name = "one" } })
  t.equal(run.said, { "did start one" })
end)

test("a gateway that does not answer, no way out, and a container that ended: nothing else is started", function(site)
  for _, case in ipairs {
    { { ["cat /proc/net/route"] = ROUTES, [PING] = { exit_code = 1, stdout = "", stderr = "" } },
      "one does not reach its gateway 10.96.14.1" },
    { { ["cat /proc/net/route"] = { exit_code = 0, stdout = "Iface\tDestination\n", stderr = "" } },
      "one has no default route" },
  } do
    local machine = fake.machine { containers = { one = container(case[1]) } }
    local failure = driver.run(site, { START, { machine = machine, witness = { name = "one" } }, { name = "one" } },
      { fails = "procedure.goal" })
    t.equal(failure.message, 'the step "look at the network" waited; last seen: ' .. case[2])
  end
end)

-- Docker's end --------------------------------------------------------------------------------------------------------

local ID = ("ab12"):rep(16)
local SHIM = "  44 /usr/bin/containerd-shim-runc-v2 -namespace moby -id " .. ID .. " -address /run/containerd.sock"

local function world(options)
  local machine = fake.machine(options)
  return { machine = machine, before = { containers = { { id = ID, name = "left" } } } }
end

test("Docker's end: the socket first, then the daemon, and no container is left", function(site)
  local one = world {}
  local run = driver.run(site, { CALL, STOP, one })
  t.equal(one.machine.did, { "stop unit docker.socket", "stop unit docker" })
  t.equal(run.said, { "did stop docker.socket", "did stop docker", "already no container outlives docker" })
end)

test("a container that outlives the daemon is named", function(site)
  local failure = driver.run(site, { CALL, STOP, world { processes = SHIM } },
    { fails = "procedure.goal" })
  t.equal(failure.message, 'the step "no container outlives docker" waited; last seen: these still run without Docker: '
    .. "left (process 44)")
end)

test("with live-restore nothing can be left to Docker's own stop", function()
  local plain, live = fake.machine {}, fake.machine { info = { LiveRestoreEnabled = true } }
  t.equal({ docker_service.ends_what_is_left(live, {}) }, { true, "nothing is left to Docker's own stop" })
  t.equal({ docker_service.ends_what_is_left(plain, { one = true }) }, { true, "it has no live-restore" })
  t.equal({ docker_service.ends_what_is_left(live, { one = true }) },
    { false, "Docker has live-restore there, so stopping it leaves the containers running; stop them by hand, or leave "
      .. "--exclude "
      .. "out" })
end)
