-- What a look at a site finds: the order of recoveries, and what concerns an alarm.
local broker_group = require "ark.lib.recovery.broker_group"
local findings = require "ark.lib.recovery.findings"
local run_scripts = require "ark.lib.run_scripts"
local t = require "testing"
local targets = require "ark.lib.recovery.targets"
local test = t.test

local function container(name, class, component, host)
  return { name = name, class = class, component = component, host = host or "h1", pair = class == "database" and "p"
    or nil }
end

local function names(list)
  local found = {}
  for index, finding in ipairs(list) do found[index] = finding.container or finding.port or finding.procedure end
  return found
end

test("hosts come first, lost databases last, and what is down before what fails", function()
  local found = findings.new()
  found:add_container(container("db", "database"), "it is gone", { fault = "hardware", is_down = true })
  found:add_container(container("csb", "middleware", "csb-broker"), "its probe fails")
  found:add_container(container("zk2", "middleware", "zk", "h2"), "its probe fails")
  found:add_container(container("zk3", "middleware", "zk", "h3"), "it does not run", { is_down = true })
  found:add_host("h9", "it does not answer")
  found:add_container(container("ovs", "base"), "it does not run", { is_down = true })
  found:add_container(container("csb", "middleware", "csb-broker"), "found twice")
  found:add({ host = "h2", port = 3701, procedure = "business_database", place = findings.FIRST, seen = "no writer" })
  local list = found:data().findings
  t.equal(names(list), { 3701, "host", "host", "zk3", "zk2", "csb", "db" })
  t.equal({ list[2].host, list[2].seen }, { "h1", "ovs: it does not run" })
end)

test("what others need comes first, also among databases and within ARMS", function()
  local function of_pair(name)
    local one = container(name, "database")
    one.pair = name
    return one
  end
  local found, looks = findings.new(), { findings.new(), findings.new() }
  for _, name in ipairs { "ark-metadb", "dbpaas-metadb_dbpaas", "dbpaas-metadb_minidbpaas" } do
    looks[1]:add_container(of_pair(name), "it does not run")
  end
  looks[1]:add_container(container("console", "middleware", "tlog-console"), "it does not run", { is_down = true })
  looks[2]:add_container(container("hbase", "middleware", "tlog-hbase"), ("long "):rep(40))
  looks[2]:add_container(container("console", "middleware", "tlog-console"), "its probe fails")
  for _, one in ipairs(looks) do found:take(one) end
  local list = found:data().findings
  t.equal(names(list), { "dbpaas-metadb_minidbpaas", "ark-metadb", "dbpaas-metadb_dbpaas", "hbase", "console" })
  t.equal({ list[4].seen, list[5].seen }, { ("long "):rep(24):gsub(" $", "") .. " ...", "it does not run" })
end)

test("an alarm concerns its host, and the other side of its database", function()
  local host = { host = "h1", procedure = "host" }
  local other_side = { host = "h2", container = "db2", pair = "p" }
  local beside = { host = "h1", container = "csb" }
  local lost = { container = "somewhere" }
  local all = { host, other_side, beside, lost }
  t.equal(targets.select(all, { host = "h1", container = "db1", pair = "p" }), { host, other_side })
  t.equal(targets.select(all, { host = "h1" }), { host, beside })
  t.equal(targets.select(all, { container = "somewhere" }), { lost })
  t.equal(targets.select(all, nil), all)
  -- It takes over from a database of the host.
  local successor = { host = "h2", port = 3701, pair = "instance 5", partner = "h1" }
  t.equal(targets.select({ successor }, { host = "h1" }), { successor })
  t.equal(targets.select({ successor }, { host = "h1", container = "csb" }), {})
end)

test("the role of a broker", function()
  local a, b, primary, replica = "10.0.1.33", "10.0.1.34", { brokerId = "0" }, { brokerId = 1 }
  t.equal(broker_group.role({ [a] = primary, [b] = replica, version = 7 }, a), "primary")
  t.equal(broker_group.role({ [a] = primary, [b] = replica }, b), "replica")
  t.equal(broker_group.role({ [b] = replica }, a), "primary")
  t.equal(broker_group.role({ [b] = primary }, a), "replica")
  t.equal(broker_group.role({ [a .. ":10911"] = primary }, a), "primary")
  for _, unknown in ipairs { {}, 7, "text", { [a] = primary, [b] = primary }, { { ip = a, brokerId = 0 } },
    { master = primary }, { [a] = 0, [b] = primary }, { [a] = {}, [b] = primary }, { [a] = { brokerId = -1 } },
    { [a .. ":1"] = primary, [a .. ":2"] = replica } } do
    t.equal(broker_group.role(unknown, a), nil)
  end
end)

local SCRIPTS = "/s/h1/ovs.sh\0docker run --name ovs base/openvswitch\n"
  .. "/s/h2/ovs.sh\0docker run --name ovs base/openvswitch\n"
  .. "/s/h1/a.sh\0docker run --name task_7_g0_csb-broker_csb_1 -e key=x csb/broker:1 start -p abc\n"
  .. "/s/old/b.sh\0docker run --name task_6_g0_csb-broker_csb_1 csb/broker:1\n"
  .. "/s/new/c.sh\0docker run --name task_7_g0_csb-broker_csb_2 csb/broker:1\n"

test("lost are containers with a run script that are nowhere, by host for the base", function()
  local control = { name = "h1", host = { vars = { run_scripts = "/s", control_host = "h1" } },
    answers = function() return true end,
    ssh = { read = function() return { exit_code = 0, stdout = SCRIPTS } end } }
  local world = { machines = { control, { name = "h2", host = { vars = {} } } } }
  local there = { container("ovs", "base"), container("task_7_g0_csb-broker_csb_1", "middleware", "csb-broker") }
  there[2].product, there[2].number = "csb", 1
  local lost = run_scripts.lost(world, there)
  t.equal({ #lost, lost[1].name, lost[1].host, lost[2].name, lost[2].host, lost[2].command },
    { 2, "ovs", "h2", "task_7_g0_csb-broker_csb_2" })
end)
