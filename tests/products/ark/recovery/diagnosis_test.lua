-- What a look at a whole site finds, on hosts that are made up.
local diagnosis = require "ark.lib.recovery.diagnosis"
local fake_site = require "products.ark.fake_site"
local instances = require "ark.lib.recovery.instances"
local t = require "testing"
local targets = require "ark.lib.recovery.targets"
local test = t.test

test("a diagnosis lists what is stopped, what is missing, and what could not be checked", function()
  local csb, txc = "task_7_g0_csb-broker_csb_1", "task_7_g0_txc-server_txc_1"
  local world = fake_site.world(fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
    answers = fake_site.run_scripts { ["/s/h1/a.sh"] = "docker run --name " .. txc .. " txc:1" },
    containers = { { name = csb, status = "exited" }, { name = "kept", status = "exited", policy = "no" },
      { name = "task_7_g0_middleware-dncs_dncs_1", status = "running" } } })
  local seen = diagnosis.read(world)
  local found = {}
  for index, finding in ipairs(seen.findings) do
    found[index] = ("%s %s %s: %s"):format(finding.container, finding.procedure, finding.fault, finding.seen)
  end
  t.equal(found, { txc .. " txc hardware: it is gone", csb .. " csb software: it does not run (exited)" })
  t.equal({ seen.count, seen.states, seen.unseen }, { 3, { h1 = "up" },
    { { host = "h1", seen = "the domains that task_7_g0_middleware-dncs_dncs_1 knows" } } })
  t.equal(seen.notes[1], 'kept on h1 is stopped, and its restart policy is "no": left alone')
end)

test("a host that comes back during the look has not lost its containers", function()
  local csb = "task_7_g0_csb-broker_csb_1"
  local scripts = fake_site.run_scripts { ["/s/h2/a.sh"] = "docker run --name " .. csb .. " csb:1" }
  local answers = {}
  local world = fake_site.world(fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
    answers = answers }, fake_site.machine { name = "h2" })
  function answers.any(words)
    -- Another look lists the containers once more.
    world.swarm.answered = { h1 = true, h2 = true }
    return scripts.any(words)
  end
  function world.swarm.containers()
    world.swarm.answered, world.swarm.units = { h1 = true }, { h2 = "unreachable" }
    return {}
  end
  local seen = diagnosis.read(world)
  t.equal({ #seen.findings, seen.findings[1].procedure, seen.awaited }, { 1, "host", { h2 = { csb } } })
end)

local BETWEEN = "--- and then ---\n"

-- A container that says this to every question.
local function server(name, said, address)
  return { name = "task_7_g0_" .. name, status = "running", address = address,
    labels = { ["aliyun.probe.cmd"] = "/check.sh" },
    answers = { any = function(words)
      if words:find("SHOW MASTER STATUS", 1, true) then return "File\tPosition\nbin.1\t10\n" end
      return words:find("^sh %-c for target") and "" or said
    end } }
end

-- A side of a control database that replicates. The platform's own one also says which business databases there are.
local function side(name, role, more)
  local status = "Slave_IO_Running: Yes\nSlave_SQL_Running: Yes\nSeconds_Behind_Master: 0\n"
    .. "Relay_Master_Log_File: bin.1\nExec_Master_Log_Pos: 10\n"
  return server(name, ("mysql 3306 [%s]\n%s%s%s"):format(role, BETWEEN, status, more and BETWEEN .. more or ""))
end

test("a healthy site starts one program in each container, and one more in primaries and in a client", function()
  local known = '{"doms": ["a.b"], "count": 1}'
  local listed = "#Cluster Name\nc  broker-a  0  10.0.1.33:10911  V3\n"
  local listing = "instance_id\thost_name\tip\tport\trole\n5\telsewhere\t10.0.0.9\t3701\tmaster\n"
  local containers = { {
    server("middleware-mq-deploy-namesrv_mq_1", "fine\n" .. BETWEEN .. listed),
    server("middleware-mq-deploy-broker_mq_1", "fine\n", "10.0.1.33"),
    server("middleware-dncs_dncs_1", BETWEEN .. known),
    server("csb-broker_csb_1", "fine\n"),
    side("ark-metadb_ark_1", "RW"), side("dbpaas-metadb_dbpaas_1", "RO", listing),
  }, {
    server("middleware-mq-deploy-namesrv_mq_2", "fine\n" .. BETWEEN .. listed),
    server("middleware-dncs_dncs_2", BETWEEN .. known),
    side("ark-metadb_ark_2", "RO"), side("dbpaas-metadb_dbpaas_2", "RW", listing),
  } }
  local vars = { run_scripts = "/s", control_host = "h1", dbnode_user = "looker" }
  local world = fake_site.world(fake_site.machine { name = "h1", vars = vars, containers = containers[1],
    answers = fake_site.run_scripts {} }, fake_site.machine { name = "h2", containers = containers[2] })
  local seen = diagnosis.read(world)
  t.equal({ seen.findings, seen.notes }, { {}, {} })
  t.equal(targets.unseen(seen.unseen), { "the business database 10.0.0.9:3701: the inventory has no such host" })
  for _, of_host in ipairs(containers) do
    for _, one in ipairs(of_host) do
      local has_more = one.address or one.name:find("ark_1$") or one.name:find("dbpaas_2$")
      t.equal({ one.name, one.asked }, { one.name, has_more and 2 or 1 })
    end
  end
end)

test("a database server that was stopped on purpose is left alone, and is a fault", function()
  for role, text in pairs { RO = "ark-metadb has no writable server", RW = "ark-metadb is not healthy" } do
    local stopped = { name = "task_7_g0_ark-metadb_ark_1", status = "exited", policy = "no" }
    local seen = diagnosis.read(fake_site.world(fake_site.machine { name = "h1", containers = { stopped } },
      fake_site.machine { name = "h2", containers = { side("ark-metadb_ark_2", role) } }))
    local _, faults = targets.unseen(seen.unseen)
    t.equal({ seen.findings, #faults, faults[1]:sub(1, #text) }, { {}, 1, text })
  end
end)

test("what is not recognised is unknown, and nothing is restarted for it", function()
  local seen = diagnosis.read(fake_site.world(fake_site.machine { name = "h1", containers = {
    server("middleware-mq-deploy-namesrv_mq_1", BETWEEN), server("middleware-mq-deploy-broker_mq_1", "", "10.0.1.33"),
    side("ark-metadb_ark_1", "online"), { name = "stranger", status = "running" } } }))
  t.equal(seen.findings, {})
  t.equal(targets.unseen(seen.unseen), {
    'task_7_g0_ark-metadb_ark_1 on h1: its role is unknown: `dbs` exited with 0 and printed "mysql 3306 [online]"',
    "the registration of the brokers: task_7_g0_middleware-mq-deploy-namesrv_mq_1: `sh /home/admin/rmq/bin/mqadmin "
      .. "clusterList` exited with 0 and printed nothing; no name server could be queried",
    "stranger on h1 has no known class: add it to `classes` of ark.site" })
end)

-- States of a business database. Of the last one the data is gone.
local function answering(role)
  return { container_runs = true, server_runs = true, role = role, replication = { sql = true, connecting = true } }
end
local REPLICA, WRITER = answering "RO", answering "RW"
local DEAD = { container_runs = true, server_runs = false, error = "its server does not answer" }
local LOST = { container_runs = true, server_runs = false, error = "its server does not answer" }

-- What a look finds on two hosts with the sides of a business database, which are in these states; nil: that host is
-- down. `platform`: roles of the platform's own database; `more`: further containers of the first host. Returns a list
-- of "HOST WHAT in PHASE: SEEN".
local function business(sides, platform, more)
  local rows = "instance_id\thost_name\tip\tport\trole\n5\th1\th1\t3701\tmaster\n5\th2\th2\t3701\tslave\n"
  local vars, files = { dbnode_user = "looker" }, { ["/u01/my3701/data/mysql"] = {} }
  local on_first = more or {}
  on_first[#on_first + 1] = side("dbpaas-metadb_dbpaas_1", platform[1], rows)
  local world = fake_site.world(
    fake_site.machine { name = "h1", vars = vars, containers = on_first, files = sides.h1 ~= LOST and files or {} },
    fake_site.machine { name = "h2", vars = vars, containers = { side("dbpaas-metadb_dbpaas_2", platform[2], rows) },
      files = files })
  local original = instances.server
  instances.server = function(_, instance) return { look = function() return sides[instance.host] end } end
  local containers = world.swarm.containers
  function world.swarm.containers()
    local list = containers()
    if not sides.h1 then world.swarm.answered.h1, world.swarm.units.h1 = nil, "unreachable" end
    return list
  end
  local ok, seen = pcall(diagnosis.read, world)
  instances.server = original
  if not ok then error(seen, 0) end
  local found, phases = {}, { "hosts", "start", "roles", "recreate", "redundancy" }
  for _, stage in ipairs(require("ark.lib.recovery.agenda").new():stages(seen.findings, phases)) do
    for _, batch in ipairs(stage) do
      local one = batch[1]
      found[#found + 1] = ("%s %s in %s: %s"):format(one.host, one.port or one.container or one.procedure,
        one.phase, one.seen)
    end
  end
  return found
end

test("a business database that nobody can write to: hosts first, then its switch, the lost side last", function()
  t.equal(business({ h1 = LOST, h2 = REPLICA }, { "RW", "RO" }), {
    "h2 3701 in roles: business database 3701: no server is writable",
    "h1 3701 in redundancy: business database 3701: its data is gone, or its disk is not mounted",
  })
  t.equal(business({ h1 = DEAD, h2 = REPLICA }, { "RW", "RO" })[2],
    "h1 3701 in redundancy: business database 3701: its server does not answer")
  t.equal(business({ h1 = LOST, h2 = WRITER }, { "RW", "RO" }), {
    "h1 3701 in redundancy: business database 3701: its data is gone, or its disk is not mounted" })
  t.equal({ unpack(business({ h2 = REPLICA }, { "RW", "RO" }), 1, 2) },
    { "h1 host in hosts: it does not answer", "h2 3701 in roles: business database 3701: no server is writable" })
end)

test("if both sides are down, the one with its data comes first", function()
  t.equal(business({ h1 = LOST, h2 = DEAD }, { "RW", "RO" }), {
    "h2 3701 in roles: business database 3701: its server does not answer; no server is writable",
    "h1 3701 in redundancy: business database 3701: its data is gone, or its disk is not mounted",
  })
end)

test("a dead primary comes before a dead replica, and a side that replicates before one that may lack data", function()
  local function first(sides) return business(sides, { "RW", "RO" })[1]:match("^h%d 3701 in roles") end
  local alone = { container_runs = true, server_runs = true, role = "RO" }
  t.equal(first { h1 = DEAD, h2 = DEAD }, "h1 3701 in roles")
  t.equal(first { h1 = alone, h2 = REPLICA }, "h2 3701 in roles")
  t.equal(first { h1 = alone, h2 = DEAD }, "h2 3701 in roles")
end)

test("what a switch needs comes before it: the platform's database and ADHA", function()
  local more = { { name = "task_7_g0_adha-console_adha", status = "exited" },
    { name = "task_7_g0_csb-broker_csb_1", status = "exited" } }
  t.equal(business({ h1 = DEAD, h2 = REPLICA }, { "RO", "RO" }, more), {
    "h1 task_7_g0_dbpaas-metadb_dbpaas_1 in roles: dbpaas-metadb_dbpaas: no server is writable",
    "h1 task_7_g0_adha-console_adha in roles: it does not run (exited)",
    "h2 3701 in roles: business database 3701: no server is writable",
    "h1 task_7_g0_csb-broker_csb_1 in recreate: it does not run (exited)",
    "h1 3701 in redundancy: business database 3701: its server does not answer",
  })
end)

test("a read-only side whose partner is nowhere is not called well", function()
  local seen = diagnosis.read(fake_site.world(fake_site.machine { name = "h1",
    containers = { side("ark-metadb_ark_1", "RO") } }))
  local missed = { "the primary of ark-metadb, which is on no host that answers" }
  t.equal(targets.unseen(seen.unseen), missed)
  t.equal(targets.unseen(seen.unseen, { host = "h2", container = "x", pair = "ark-metadb" }), missed)
  t.equal(targets.unseen(seen.unseen, { host = "h1", container = "csb" }), {})
end)

test("what a probe does not tell: a port of DRDS, and the monitor of ADHA", function()
  local world = fake_site.world(fake_site.machine { name = "h1", containers = {
    server("drds-server_drds_1", BETWEEN .. "3406\n", "10.0.1.41"), server("drds-server_drds_2", BETWEEN, "10.0.1.42"),
    server("adha-console_adha", { exit_code = 1, stdout = BETWEEN, stderr = "" }) } })
  local found = {}
  for index, one in ipairs(diagnosis.read(world).findings) do found[index] = one.container .. ": " .. one.seen end
  t.equal(found, { "task_7_g0_adha-console_adha: its monitor does not run",
    "task_7_g0_drds-server_drds_1: its port 3406 is closed" })
end)
