-- Recoveries of single components, on hosts that are made up.
local diagnosis = require "ark.lib.recovery.diagnosis"
local driver = require "products.driver"
local fake_site = require "products.ark.fake_site"
local survey = require "ark.lib.survey"
local t = require "testing"
local test = t.test

-- Control databases ---------------------------------------------------------------------------------------------------

local PAIR = "task_7_g0_ark-metadb_ark_"
local REPLICATES = [[
                   Master_Host: %s
              Slave_IO_Running: %s
             Slave_SQL_Running: %s
         Seconds_Behind_Master: 0
         Relay_Master_Log_File: bin.000001
           Exec_Master_Log_Pos: 10
                Last_SQL_Errno: %d
]]

-- The binary log of a server since its start: who made each change, the partner being 9. The log's own events are no
-- changes.
local function events(makers)
  local lines = { "Log_name\tPos\tEvent_type\tServer_id\tEnd_log_pos\tInfo", "bin.1\t4\tFormat_desc\t1\t9\tx" }
  for _, maker in ipairs(makers or {}) do
    lines[#lines + 1] = ("bin.1\t9\tGtid\t%d\t9\tx\nbin.1\t9\tWrite_rows_v1\t%d\t9\tx"):format(maker, maker)
  end
  return table.concat(lines, "\n") .. "\n"
end

-- A container with a server in this state: {role, runs, replicates, uptime, changes, before}. `before`: the log that it
-- has ended to begin the present one: {changes, ended_by}.
local function database(number, server)
  local one = { name = PAIR .. number, status = "running", address = "10.0.1." .. number,
    mounts = { "/data/db:/u01/my3306/data" } }
  one.answers = { any = function(words)
    if words:find("^sh %-c for target") then return "" end
    if words:find("Uptime", 1, true) then return "Variable_name\tValue\nUptime\t" .. server.uptime .. "\n" end
    if words:find("BINARY LOGS", 1, true) then
      return "Log_name\tFile_size\n" .. (server.before and "bin.1\t136\n" or "") .. "bin.2\t50\n"
    end
    -- 136 bytes end with a Rotate of 36.
    if words:find("IN 'bin.1' FROM 100", 1, true) then
      return "Event_type\tServer_id\n" .. server.before.ended_by .. "\t1\n"
    end
    if words:find("IN 'bin.1'", 1, true) then return events(server.before.changes) end
    if words:find("IN 'bin.2'", 1, true) then return events(server.changes) end
    if words:find("--batch -e SHOW SLAVE STATUS", 1, true) then return "Master_Server_Id\n9\n" end
    if words:find("MASTER STATUS\\G", 1, true) then return "File: bin.000001\nPosition: 10\n" end
    if words:find("MASTER STATUS", 1, true) then return "File\tPosition\nbin.000001\t10\n" end
    if not server.runs then return { exit_code = 1, stdout = "", stderr = "no server" } end
    local threads = server.replicates and "Yes" or "No"
    return ("mysql 3306 [%s]\n--- and then ---\n%s"):format(server.role, REPLICATES:format(
      server.source or "10.0.1." .. 3 - number, threads, server.errno and "No" or threads, server.errno or 0))
  end }
  function one.on_run(words)
    if words == "myadm start" then server.runs, server.role = true, "RO" end
    if words:find("START SLAVE", 1, true) then server.replicates = true end
    if words:find("read_only = 0", 1, true) then server.role = "RW" end
  end
  return one
end

local SCRIPT = ("docker run -d --name %s1 -v /data/db:/u01/my3306/data ark/mysql:5.6"):format(PAIR)

-- The first side is down and was written to `idle` seconds ago, the other one is read-only since `uptime` seconds and
-- got changes from the first one. `is_lost`: the first one has a container, and no data; `is_marked`: a rebuild of it
-- was begun.
local function pair(idle, uptime, is_lost, is_marked)
  local own = { uptime = 0 }
  local other = { runs = true, role = "RO", replicates = true, uptime = uptime, changes = { 9, 9 } }
  local function on_host(words)
    if words:find("stat -c", 1, true) then return is_lost and "" or idle .. "\n" end
    if words:find("rebuilds$") then return is_marked and PAIR .. "1\n" or "" end
    local has_files = not is_lost and words:find("/data/db/mysql$")
    return { exit_code = has_files and 0 or 1, stdout = "", stderr = "" }
  end
  local world = fake_site.world(
    fake_site.machine { name = "h1", containers = { database(1, own) }, answers = fake_site.run_scripts(
      { ["/s/h1/a.sh"] = SCRIPT }, on_host), vars = { run_scripts = "/s", control_host = "h1" } },
    fake_site.machine { name = "h2", containers = { database(2, other) } })
  local container = { name = PAIR .. 1, class = "database", pair = "ark-metadb", host = "h1",
    mounts = { "/data/db:/u01/my3306/data" } }
  return world, container, own, other
end

local RECOVER, PREPARE_AND_RECOVER = "products.ark.drivers.recover", "products.ark.drivers.prepare_and_recover"
local H2_WRITES = { "the writable side", "h2" }

-- `...`: the questions that it must ask.
local function recover(site, world, container, fault, ...)
  return driver.run(site, { RECOVER, "control_database", world, container, fault }, { questions = { ... } })
end

test("the side that was down gets its role back if the other one was read-only before", function(site)
  local world, container, own, other = pair(5, 1000)
  recover(site, world, container, "software")
  t.equal({ own.role, other.role }, { "RW", "RO" })
end)

test("if both were down, their roles of now tell nothing, and a person says which one writes", function(site)
  local world, container, own, other = pair(1000, 5)
  recover(site, world, container, "software", H2_WRITES)
  t.equal({ own.role, other.role }, { "RO", "RW" })
end)

test("the other side may have written until its own start: then its changes are missing, or are its own", function(site)
  for _, changes in ipairs { {}, { 9, 1 } } do
    local world, container, own, other = pair(5, 1000)
    other.changes = changes
    recover(site, world, container, "software", H2_WRITES)
    t.equal({ own.role, other.role }, { "RO", "RW" })
  end
end)

test("a log that was begun without a restart goes on with the one before it", function(site)
  for ended_by, writable in pairs { Rotate = "RW", Stop = "RO" } do
    local world, container, own, other = pair(5, 1000)
    other.changes, other.before = {}, { changes = { 9 }, ended_by = ended_by }
    recover(site, world, container, "software", ended_by == "Stop" and H2_WRITES or nil)
    t.equal({ ended_by, own.role }, { ended_by, writable })
  end
end)

test("a container that is gone has not lost its data if that is in a volume", function(site)
  local world, container, own = pair(5, 1000)
  local run = driver.run(site, { PREPARE_AND_RECOVER, "control_database", world, container, "hardware" })
  t.equal({ run.said[1], own.role }, { ("log the data of %s1 is still on h1, and is used again"):format(PAIR), "RW" })
end)

test("a primary is opened before its broken replica is repaired, unless the operator wants to wait", function(site)
  local question = ("replication of %s2, 1/the primary first"):format(PAIR)
  for answer, role in pairs { ["open it"] = "RW", wait = "RO" } do
    local world, container, own, other = pair(5, 1000)
    other.errno = 1032
    local run = driver.run(site, { RECOVER, "control_database", world, container, "software" }, {
      answers = { [question] = answer }, questions = { { "have it repaired", "repaired", function()
        t.equal({ answer, own.role }, { answer, role })
        other.errno = nil
      end } } })
    t.equal({ run.said[1], own.role, other.role },
      { "log ark-metadb has no writable server: NOBODY CAN WRITE", "RW", "RO" })
  end
end)

test("a primary that lacks changes of its replica is not opened early", function(site)
  local world, container, own, other = pair(5, 1000)
  own.errno, other.errno = 1032, 1032
  recover(site, world, container, "software", { "have it repaired" })
  t.equal({ own.role, other.role }, { "RO", "RO" })
end)

test("replication from another server is never started, and the primary does not wait for it", function(site)
  local world, container, own, other = pair(5, 1000)
  other.source, other.replicates = "10.0.1.77", false
  driver.run(site, { RECOVER, "control_database", world, container, "software" }, { fails = "procedure.failed" })
  t.equal({ own.role, other.replicates }, { "RW", false })
end)

test("a paused server is unpaused, and keeps its role without a question", function(site)
  local world, container, own = pair(1000, 5)
  own.runs, own.role, own.replicates, container.status = true, "RW", true, "paused"
  select(2, next(world.machine.containers)).status = "paused"
  recover(site, world, container, "software")
  t.equal(world.machine.did, { "unpause " .. container.name })
end)

local MARK = ("/var/lib/ark-recovery-rebuilds/%s1"):format(PAIR)

-- The question for the rebuild of the first side, and an operator who does it.
local function rebuilt(own)
  return { "rebuild " .. PAIR .. 1, "rebuilt", function() own.runs, own.role, own.replicates = true, "RO", true end }
end

test("data that is gone is rebuilt by people, whatever the alarm says, and again if that was broken off", function(site)
  for _, fault in ipairs { "hardware", "software", "crash" } do
    local world, container, own, other = pair(5, 1000, true)
    driver.run(site, { PREPARE_AND_RECOVER, "control_database", world, container, fault },
      { answers = { ["the writable side"] = "h2" }, questions = { { "rebuild " .. container.name } } })
    t.truthy(world.machine.files[MARK])
    recover(site, world, container, "software", rebuilt(own))
    t.equal({ own.role, other.role, world.machine.files[MARK] }, { "RO", "RW" })
  end
end)

test("a server starts with what a broken-off rebuild left only if a person says that it is complete", function(site)
  local world, container, own = pair(5, 1000)
  world.machine.files[MARK] = {}
  recover(site, world, container, "software", { "the data of " .. container.name })
  t.equal(own.runs, nil)
  recover(site, world, container, "hardware", { "the data of " .. container.name, "complete" })
  t.equal({ own.role, world.machine.files[MARK] }, { "RW" })
  own.runs, own.replicates, own.role, world.machine.files[MARK] = false, false, nil, {}
  recover(site, world, container, "software", { "the data of " .. container.name, "rebuild it" }, rebuilt(own))
end)

-- What a look finds of the first side: "FAULT in PHASE: SEEN".
local function seen_of(world)
  for _, finding in ipairs(diagnosis.read(world).findings) do
    if finding.container == PAIR .. 1 then
      return ("%s in %s: %s"):format(finding.fault, finding.phase, finding.seen)
    end
  end
  return nil
end

test("data that is gone comes last, because people rebuild it, whether its container runs or not", function()
  local world = pair(5, 1000, true)
  t.equal(seen_of(world), "hardware in redundancy: ark-metadb: its data is gone, or its disk is not mounted")
  world.machine.container(nil, PAIR .. 1):stop()
  t.equal(seen_of(world),
    "hardware in redundancy: it does not run (exited), and its data is gone, or its disk is not mounted")
end)

test("a rebuild without an end is found also if its database is well, and its mark is removed then", function(site)
  local world, container, own = pair(5, 1000, false, true)
  own.runs, own.role, own.replicates = true, "RW", true
  t.equal(seen_of(world), "hardware in redundancy: a rebuild of its data was started, and is not confirmed as complete")
  world.machine.files[MARK] = {}
  recover(site, world, container, "hardware")
  t.equal({ own.role, world.machine.files[MARK] }, { "RW" })
end)

test("the side that is to write does so before the other one is rebuilt", function(site)
  local world, container, own, other = pair(5, 1000, true)
  recover(site, world, container, "software", H2_WRITES, { "rebuild " .. container.name })
  t.equal({ other.role, own.role }, { "RW" })
end)

test("a server that replicates has not lost its data, whatever the alarm says", function(site)
  local world, container, own = pair(5, 1000)
  own.runs, own.role, own.replicates = true, "RW", true
  local run = recover(site, world, container, "hardware")
  t.equal({ run.said, own.role },
    { { ("log ark-metadb was left alone, because no fault was found: h1/%s1 writes"):format(PAIR) }, "RW" })
end)

-- Containers ----------------------------------------------------------------------------------------------------------

-- Runs `call` on a container whose probe passes after `polls` pauses, or after a restart. Returns the changes.
local function with_slow_server(site, call, status, started_at, polls)
  local one = { name = "one", status = status, started_at = started_at, answers = {} }
  local world = fake_site.world(fake_site.machine { name = "h1", containers = { one } })
  local did = world.machine.did
  function one.on_start() one.answers["/check.sh"] = did[#did - 1] == "stop one" and "fine" or nil end
  driver.run(site, { call, call:find("await_well") and world.machine or world,
    { name = "one", labels = { ["aliyun.probe.cmd"] = "/check.sh" } } }, { tick = function()
    polls = polls - 1
    if polls == 0 then one.answers["/check.sh"] = "fine" end
  end, replace = { ["ark.site"] = { times = { start = "20s", found_starting = "20s" } } } })
  return did
end

test("recovery waits `times.start` for a starting server before it restarts the server", function(site)
  local revive, future = "ark.steps.revival.revive", "2999-01-01T00:00:00Z"
  t.equal(with_slow_server(site, revive, "exited", nil, 15), { "start one" })
  t.equal(with_slow_server(site, revive, "exited", nil, 30), { "start one", "stop one", "start one" })
  t.equal(with_slow_server(site, revive, "running", future, 15), {})
  t.equal(with_slow_server(site, revive, "running", nil, 15), { "stop one", "start one" })
  t.equal(with_slow_server(site, "ark.lib.container_steps.await_well", "running", future, 15), {})
end)

test("a paused container whose server is dead is restarted, and not only unpaused", function(site)
  local one = { name = "one", status = "paused", answers = {} }
  function one.on_start() one.answers["/check.sh"] = "fine" end
  local world = fake_site.world(fake_site.machine { name = "h1", containers = { one } })
  driver.run(site, { "ark.steps.revival.revive", world,
    { name = "one", labels = { ["aliyun.probe.cmd"] = "/check.sh" } } })
  t.equal(world.machine.did, { "unpause one", "stop one", "start one" })
end)

test("a ZooKeeper server that refuses the question does not count as one that waits for others", function()
  local zookeepers = require "ark.lib.recovery.zookeepers"
  local name = "task_7_g0_zk_middleWare_1"
  for text, waits in pairs { ["srvr is not executed because it is not in the whitelist."] = false,
    ["This ZooKeeper instance is not currently serving requests"] = true } do
    local world = fake_site.world(fake_site.machine { name = "h1", containers = { { name = name, status = "running",
      answers = { any = function() return text end } } } })
    t.equal((zookeepers.waits_for_others(world, survey.containers(world.swarm)[1])), waits)
  end
end)

test("a TXC server with a lost disk: a person hears of its transactions, even if its container is there", function(site)
  local name = "task_7_g0_txc-server_txc_"
  local world = fake_site.world(fake_site.machine { name = "h1", containers = {
    { name = name .. 1, status = "running" }, { name = name .. 2, status = "exited" } } })
  local container = { name = name .. 1, component = "txc-server", labels = {} }
  driver.run(site, { RECOVER, "txc", world, container, "software" })
  driver.run(site, { RECOVER, "txc", world, container, "hardware" }, { questions = { { "transactions" } } })
end)

-- DRDS ----------------------------------------------------------------------------------------------------------------

local function drds_script(number)
  return ("docker run -d --name task_7_g0_drds-server_drds_%d --ip 10.0.1.4%d drds:1"):format(number, number)
end

local SCALE_DOWN, RELEASE = { "scale down", "scaled down" }, { "release", "released" }

-- Recovers a lost node of which the console shows this, and checks that the only change puts its run script away.
-- `...`: the questions that it must ask. Returns the hooks that were called.
local function replace(site, shown, ...)
  local stand_in = { name = "task_7_g0_drds-server_drds_4", status = "running", address = "10.0.1.44" }
  local manager = { name = "task_7_g0_drds-manager_drds", status = "running", address = "10.0.1.40",
    answers = { any = function() return "" end } }
  local world = fake_site.world(fake_site.machine { name = "h1", vars = { run_scripts = "/s", control_host = "h1" },
    answers = fake_site.run_scripts { ["/s/h1/a.sh"] = drds_script(1), ["/s/h2/b.sh"] = drds_script(2) },
    files = { ["/s/h1/a.sh"] = {} } }, fake_site.machine { name = "h2", containers = { stand_in, manager } })
  local called = {}
  local hooks = { ["ark.drds.node"] = function() return shown end, ["ark.drds.stand_in"] = function()
    called[#called + 1] = "stand-in"
    return stand_in.address
  end }
  local options = { questions = { ... }, tick = function() shown = "UNUSED" end,
    replace = { ["shared.site_hooks"] = { find = function(name) return hooks[name] end } } }
  -- The script is away once that was said.
  function world.machine.ssh.exists() return #world.machine.did == 0 and {} or nil end
  driver.run(site, { RECOVER, "drds_server", world,
    { name = "task_7_g0_drds-server_drds_1", component = "drds-server", product = "drds", number = 1,
      address = "10.0.1.41", class = "drds_server", is_gone = true }, "hardware" }, options)
  local did = world.machine.did
  t.equal({ #did, did[1]:match("/s/h1/a.sh /var/lib/ark%-recovery/released$") },
    { 1, "/s/h1/a.sh /var/lib/ark-recovery/released" })
  return called
end

test("a replaced node does not count as lost: its run script is put away", function(site)
  t.equal(replace(site, "main, 4c8g, 5.1", SCALE_DOWN, RELEASE), { "stand-in" })
end)

test("a node that somebody has replaced is not replaced again", function(site)
  t.equal(replace(site, "UNUSED, 4c8g, 5.1", RELEASE), {})
  t.equal(replace(site, "none"), {})
end)
