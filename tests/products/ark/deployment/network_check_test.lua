-- The containers of a task reach their gateway.
local fake = require "products.ark.fake_site"
local network_check = require "ark.lib.deployment.network_check"
local t = require "testing"

t.test("a container with an address of its own has to reach its gateway", function()
  local answers = { ["cat /proc/net/route"] = "Iface\tDestination\tGateway\tFlags\neth0\t00000000\t0101000A\t0003\n" }
  local world = { hosts = { { name = "h1" }, { name = "h2" } },
    scripts = { { name = "a", host = "h1", spec = {} }, { name = "b", host = "h1", spec = { ip = "10.0.1.9" } } },
    of = { h1 = fake.machine { name = "h1", containers = { { name = "b", status = "running", answers = answers } } } } }
  answers["ping -c 1 -W 2 10.0.1.1"] = { exit_code = 1, stdout = "", stderr = "" }
  local _, failure = pcall(network_check.run_for_task, fake.ctx(), world)
  t.equal(failure.message, 'the step "look at the network" waited; last seen: b does not reach its gateway 10.0.1.1')
  answers["ping -c 1 -W 2 10.0.1.1"] = ""
  network_check.run_for_task(fake.ctx(), world)
end)
