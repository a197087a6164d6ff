-- What a person is asked before Docker gets new settings.
local driver = require "products.driver"
local fake = require "products.ark.fake_site"
local t = require "testing"

t.test("a new folder for the data is confirmed for stopped containers, too", function(site)
  local machine = fake.machine { name = "h1", units = { docker = "stopped" },
    files = { ["/var/lib/docker/containers"] = {} },
    answers = { any = function(words) return words:find("^find /var/lib/docker/containers ") and "..." or "" end } }
  function machine.shims() return {} end
  local world = { hosts = { { name = "h1" } }, of = { h1 = machine }, docker_folder = "/data", registries = {} }
  local run = driver.run(site, { "ark.steps.deployment.engines.run", world },
    { questions = { { "restart Docker" } } })
  t.equal(run.asked[1], "Docker has to be restarted for its new settings. It keeps its data in /data then, and no "
    .. "longer knows these containers: 3 in /var/lib/docker on h1. Restart it?")
end)
