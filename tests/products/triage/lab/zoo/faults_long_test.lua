-- Each fault of this lab: alone, and with two others.
local catalogue, t = require "products.triage.catalogue", require "testing"
local data, machine = require "data", require "local"
local lab = require "products.triage.lab.zoo.faults"

local site = lab.site()
catalogue.declare(t.test, site, lab.faults, false)

t.test("a host that is given by name gets the checks of ZooKeeper", function()
  site:await {}
  local home = machine.temp()
  machine.mkdir(home .. "/.ssh")
  machine.write_file(home .. "/.ssh/config", ("Host zoo\n HostName %s\n User root\n IdentityFile %s\n"
    .. " UserKnownHostsFile %s\n"):format(os.getenv("LAB_ZOO2"), os.getenv("LAB_ZOO_SSH_KEY"),
    os.getenv("LAB_ZOO_KNOWN_HOSTS")), { mode = "0600" })
  local output = machine.read({ catalogue.OPSHOST, "run", "triage.site", "zoo", "--only", "zookeeper", "--json" },
    { accept = { 0, 2 }, env = { HOME = home } }).stdout
  local result = data.from_json(output)
  t.truthy(result.healthy and result.passed >= 4, output)
end)

t.test(lab.outage.name, function() site:prove { lab.outage } end)
