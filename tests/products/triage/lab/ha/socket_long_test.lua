-- An inventory without a login to MySQL: root's socket login finds the faults of a replication group.
local list, machine, t = require "ops.list", require "local", require "testing"
local lab, tools = require "products.triage.lab.ha.faults", require "products.triage.lab.tools"

local OPSHOST = require("products.triage.catalogue").OPSHOST

lab.site()
local plain = machine.read_file(os.getenv("LAB_HA_INVENTORY")):gsub("mysql_[%w_]+=%S+", "")
local site = tools.site(tools.inventory(plain), "mysql", '{ triage = { timeout = "30s" } }')

t.test("the healthy group is checked completely", function() t.truthy(site:await({}).complete) end)

t.test("a stopped applier and a writable replica are found", function()
  local result = site:prove(list.filter(lab.faults, function(fault)
    return fault.name:find("its applier stops") or fault.name == "a replica is writable"
  end))
  for _, finding in ipairs(result.findings) do
    local shown = machine.read({ "sh", "-c", (finding.command:gsub("^opshost", OPSHOST)) }).stdout
    t.truthy(shown:find("primary_host"), finding.command)
  end
end)
