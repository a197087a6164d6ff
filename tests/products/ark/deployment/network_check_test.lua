-- The containers of a task reach their gateway.
local driver = require "products.driver"
local fake = require "products.ark.fake_site"
local t = require "testing"

t.test("a container with an address of its own has to reach its gateway", function(site)
  local answers = { ["cat /proc/net/route"] = "Iface\tDestination\tGateway\tFlags\neth0\t00000000\t0101000A\t0003\n" }
  local world = { hosts = { { name = "h1" }, { name = "h2" } },
    scripts = { { name = "a", host = "h1", spec = {} }, { name = "b", host = "h1", spec = { ip = "10.0.1.9" } } },
    of = { h1 = fake.machine { name = "h1", containers = { { name = "b", status = "running", answers = answers } } } } }
  answers["ping -c 1 -W 2 10.0.1.1"] = { exit_code = 1, stdout = "", stderr = "" }
  local call = { "ark.steps.deployment.network.run_for_task", world }
  local failure = driver.run(site, call, { fails = "procedure.goal" })
  t.equal(failure.message,
    'the step "h1/look at the network" waited; last seen: b does not reach its gateway 10.0.1.1')
  answers["ping -c 1 -W 2 10.0.1.1"] = ""
  driver.run(site, call)
end)
