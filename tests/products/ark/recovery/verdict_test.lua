-- What keeps a site from being healthy although no server is down, and what the verdict leaves out.
local closing = require "ark.lib.checks.closing"
local diagnosis = require "ark.lib.recovery.diagnosis"
local fake_site = require "products.ark.fake_site"
local instances = require "ark.lib.recovery.instances"
local machine = require "local"
local maintenance = require "ark.lib.recovery.maintenance"
local site = require "ark.site"
local t = require "testing"
local targets = require "ark.lib.recovery.targets"
local test = t.test

site.times.in_sync = 0
-- The script of the check really runs, with these commands in place of the network.
site.commands.ping = { "sh", "-c", 'case " $BLOCKED " in *" $0 "*) exit "$CODE" ;; esac' }
site.commands.connect = { "sh", "-c", 'case " $BLOCKED " in *" $0:$1 "*) exit "$CODE" ;; esac' }

-- `state`: of a database {role, source, lag, applied, filter}; of any container {blocked, code}: what it misses.
local function container(name, octet, state)
  local one = { name = "task_7_g0_" .. name, status = "running", address = octet and "10.0.1." .. octet }
  state = state or {}
  one.answers = { any = function(words)
    local script, arguments = words:match("^sh %-c (for target.*wait) sh (.*)$")
    if script then
      return machine.read({ "sh", "-c", "set -- " .. arguments .. "\n" .. script },
        { env = { BLOCKED = state.blocked or "", CODE = tostring(state.code or 1) } }).stdout
    end
    if words:find("SHOW MASTER STATUS", 1, true) then return "File\tPosition\nbin.1\t10\n" end
    return ("mysql 3306 [%s]\n--- and then ---\nMaster_Host: 10.0.1.%s\nSlave_IO_Running: Yes\nSlave_SQL_Running: %s\n"
      .. "Seconds_Behind_Master: %d\nRelay_Master_Log_File: bin.1\nExec_Master_Log_Pos: %d\n%s"):format(state.role,
      state.source, state.applier or "Yes", state.lag or 0, state.applied or 10, state.filter or "")
  end }
  return one
end

local function world_of(first, second, script)
  return fake_site.world(
    fake_site.machine { name = "h1", containers = first, vars = { run_scripts = "/s", control_host = "h1" },
      answers = fake_site.run_scripts({ ["/s/h1/a.sh"] = script }, function() return "" end) },
    fake_site.machine { name = "h2", containers = second, answers = { any = function() return "" end } })
end

-- The findings, the faults without a repair, and what is unknown, each as one text.
local function summary(seen)
  local findings = {}
  for index, one in ipairs(seen.findings) do findings[index] = (one.container or one.host) .. ": " .. one.seen end
  local unknown, faults = targets.unseen(seen.unseen)
  local function text(list) return (table.concat(list, "\n"):gsub("task_7_g0_", "")) end
  return { text(findings), text(faults), text(unknown) }
end

local function pair(replica, more)
  replica.role, replica.source = "RO", replica.source or 1
  return world_of({ container("ark-metadb_ark_1", 1, { role = "RW", source = 2 }), more },
    { container("ark-metadb_ark_2", 2, replica) })
end

test("a pair is healthy only if the replica follows its primary and has all changes", function()
  t.equal(summary(diagnosis.read(pair {})), { "", "", "" })
  local prefix, advice = "ark-metadb is not healthy: ark-metadb_ark_2 on h2: ",
    ". Check its SHOW PROCESSLIST for locks, and the network between both servers"
  t.equal(summary(diagnosis.read(pair { lag = 86401 })), { "", prefix .. "is 86401 s behind" .. advice, "" })
  t.equal(summary(diagnosis.read(pair { applied = 9 })),
    { "", prefix .. "has not applied its primary's changes within 0, although it reports no lag" .. advice, "" })
  for _, applier in ipairs { "Yes", "No" } do
    t.equal(summary(diagnosis.read(pair { source = 9, applier = applier })), { "", prefix .. "replicates from "
      .. "10.0.1.9, not from its partner ark-metadb_ark_1 on h1 (10.0.1.1). It may have rows of another database: have "
      .. "database support rebuild it", "" })
  end
end)

test("a replica with a filter is not healthy, unless that is intended or only ignores MySQL's schemas", function()
  local function fault(filter) return summary(diagnosis.read(pair { filter = filter .. "\n" }))[2] end
  t.equal(fault "Replicate_Ignore_DB: mysql,app", "ark-metadb is not healthy: ark-metadb_ark_2 on h2: replicates with "
    .. 'the filter "Replicate_Ignore_DB = mysql,app". It may lack rows: have database support rebuild it. '
    .. "If the filter is intended, add it to `replication_filters` of ark.site")
  for _, filter in ipairs { "Replicate_Do_DB: mysql", "Replicate_Wild_Do_Table: a.%",
    "Replicate_Ignore_Server_Ids: 7" } do
    t.truthy(fault(filter) ~= "", filter)
  end
  t.equal({ fault "Replicate_Wild_Ignore_Table: mysql.%,sys.%", fault "Replicate_Do_DB: " }, { "", "" })
  site.replication_filters = { "Replicate_Do_DB = app" }
  t.equal(fault "Replicate_Do_DB: app", "")
  site.replication_filters = {}
end)

test("a Swarm manager that hangs is a fault of its host, and one without a connection is left out", function()
  local function check(exit_code, stdout)
    local seen = diagnosis.read(fake_site.world(fake_site.machine { name = "h1",
      containers = { { name = "swarm-manager", status = "running" } }, answers = { any = function(words)
        return words:find("/_ping$") and { exit_code = exit_code, stdout = stdout, stderr = "" } or ""
      end } }))
    local skipped = {}
    for _, one in ipairs(seen.skipped) do skipped[#skipped + 1] = one.seen:match("^the Swarm.*") end
    return { summary(seen)[1], skipped[1] }
  end
  t.equal(check(0, "connected\n"), { "" })
  t.equal(check(124, "connected\n"), { "h1: swarm-manager: port 4000 is open, but a request got no reply within 20s" })
  t.equal(check(124, ""), { "", "the Swarm manager on h1 (no connection to h1:4000)" })
end)

test("the verdict names the containers whose server nothing has checked", function()
  local empty, probed = container("csb-broker_csb_1"), container("csb-broker_csb_2")
  empty.labels, probed.labels = { ["aliyun.probe.cmd"] = "/bin/ls" }, { ["aliyun.probe.url"] = "tcp://container:1" }
  local seen = diagnosis.read(world_of({ empty, probed }, { container("txc-server_txc_1") }))
  local function names(target) return (closing.left_out(seen, target) or ""):match("usable probe %((.*)%)") end
  t.equal(names(), "task_7_g0_csb-broker_csb_1, task_7_g0_txc-server_txc_1")
  t.equal(names { host = "h2" }, "task_7_g0_txc-server_txc_1")
  t.equal(names { host = "h1", container = probed.name }, nil)
end)

test("a primary without a replica is a fault, unless a host is out for maintenance", function()
  local world = world_of({ container("ark-metadb_ark_1", 1, { role = "RW", source = 2 }) }, {})
  t.equal(summary(diagnosis.read(world))[2], "ark-metadb is not healthy: it has 1 server instead of 2")
  world.away = { h3 = "run" }
  t.equal(summary(diagnosis.read(world))[2], "")
end)

test("an outage is recovered before the redundancy of a database", function()
  local world = pair({ applier = "No" }, { name = "task_7_g0_csb-broker_csb_1", status = "exited" })
  local found = diagnosis.read(world).findings
  t.equal({ #found, found[1].seen, found[1].phase, found[2].phase },
    { 2, "ark-metadb: has its SQL thread stopped", "redundancy", "start" })
end)

test("a container has to answer at its address, to one of several clients", function()
  local function check(first, second)
    local world = world_of({ container("csb-broker_csb_1", 5) },
      { container("txc-server_txc_1", 6, first), container("txc-server_txc_2", 7, second) })
    -- The gateway answers.
    function world.machine.ask() return { exit_code = 0, stdout = "Iface x\neth0 00000000 0101000A\n" } end
    return summary(diagnosis.read(world))
  end
  local blocked, broken = { blocked = "10.0.1.5" }, { blocked = "10.0.1.5", code = 127 }
  t.equal(check(blocked, {}), { "", "", "" })
  t.equal(check(blocked, blocked), { "", "csb-broker_csb_1 on h1: 10.0.1.5 does not answer pings from "
    .. "txc-server_txc_1, txc-server_txc_2. Check the network and the firewall", "" })
  t.equal(check(broken, broken), { "", "", "csb-broker_csb_1 on h1: 10.0.1.5 could not be checked from "
    .. "txc-server_txc_2: `commands.ping` of ark.site exited with 127" })
  site.service_ports["csb-broker"] = { 8086 }
  local closed = { blocked = "10.0.1.5:8086" }
  local seen = check(closed, closed)
  site.service_ports["csb-broker"] = nil
  t.truthy(seen[2]:find("10.0.1.5:8086 does not answer connections", 1, true), seen[2])
end)

test("a container without its network is a finding, and one with another address is a fault", function()
  local lost = container("csb-broker_csb_1")
  lost.is_disconnected = true
  t.equal(summary(diagnosis.read(world_of({ lost }, {})))[1], "csb-broker_csb_1: it is disconnected from its network")
  local script = "docker run --name task_7_g0_csb-broker_csb_1 --net vlan1 --ip 10.0.1.5 csb:1"
  t.equal(summary(diagnosis.read(world_of({ container("csb-broker_csb_1", 5) }, {}, script)))[2], "")
  t.equal(summary(diagnosis.read(world_of({ container("csb-broker_csb_1", 9) }, {}, script)))[2],
    "csb-broker_csb_1 on h1 has the address 10.0.1.9, and its run script has 10.0.1.5. Correct the script, or "
    .. "disconnect the container from vlan1 and run this again")
end)

test("the platform has to list the writable server as the only master", function()
  local function problem(first, second)
    local list = { { pair = 5, host = "h1", address = "a", port = 1, role = first },
      { pair = 5, host = "h2", address = "b", port = 1, role = second }, { pair = 6, address = "c", role = "master" } }
    return instances.listing_problem(list, list[1])
  end
  t.equal(problem("master", "slave"), nil)
  t.truthy(problem("master", "master"))
  t.equal(problem("slave", "master"), "the business database h1:1 is writable, but the platform lists h1:1 as slave, "
    .. "so clients may use the wrong server. Correct the roles in the console of DBPaaS")
end)

test("a host in maintenance is named; if its Docker runs, its faults are reported and not repaired", function()
  local world = world_of({}, { { name = "task_7_g0_csb-broker_csb_1", status = "exited" },
    { name = "task_7_g0_txc-server_txc_1", status = "exited", policy = "no" } })
  world.away = { h2 = "R" }
  local seen = diagnosis.read(world)
  maintenance.leave_out(world, seen)
  local faults = select(2, targets.unseen(seen.unseen))
  t.equal({ seen.findings, #faults }, { {}, 2 })
  t.equal(faults[1], "h2 task_7_g0_csb-broker_csb_1: it does not run (exited). It was not recovered, because h2 is out "
    .. 'for maintenance: end that with ark.maintenance.start, or answer "maintenance of h2" with "brought back"')
  world.swarm.answered.h2, seen = nil, { findings = { { host = "h2", place = 0 } }, unseen = {}, skipped = {} }
  maintenance.leave_out(world, seen)
  t.equal(seen, { findings = {}, unseen = {}, skipped = { { seen = "h2, which is out for maintenance since run R" } } })
end)
