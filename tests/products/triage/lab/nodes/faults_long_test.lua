-- Each fault of hosts, units and containers: alone, and with two others.
local catalogue, t = require "products.triage.catalogue", require "testing"
local faults, machines = require "products.triage.lab.nodes.faults", require "products.triage.lab.nodes.machines"

local site = machines.site("root")
catalogue.declare(t.test, site, faults, false)

t.test("a loop of restarts that has ended by itself is no problem", function()
  machines.start("node1", "relay", { "Restart=always", "StartLimitIntervalSec=0" },
    "sleep 1; [ -e /run/relay-is-set ] || exit 3; exec sleep 600")
  local ok, failure = pcall(function()
    site:await { { name = "the loop", host = "node1", check = "services.units", says = "^triage%-relay.* restarted" } }
    machines.sh("node1", "touch /run/relay-is-set")
    site:await {}
  end)
  machines.stop("node1", "relay")
  machines.sh("node1", "rm -f /run/relay-is-set")
  if not ok then error(failure, 0) end
end)
