-- A few faults of hosts, units and containers at once.
local catalogue, t = require "products.triage.catalogue", require "testing"
local faults, machines = require "products.triage.lab.nodes.faults", require "products.triage.lab.nodes.machines"

catalogue.declare(t.test, machines.site("root"), faults, true)
