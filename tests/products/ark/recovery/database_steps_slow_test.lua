-- One side of a control database stops and comes back, with servers that are made up: what no real one does on demand.
local control_databases = require "ark.lib.control_databases"
local driver = require "products.driver"
local fake = require "products.ark.fake_machine"
local local_function = require "products.ark.local_function"
local t = require "testing"
local test = t.test

local CALL = "products.ark.drivers.call_local"
local START = local_function("maintenance/start.lua", "start_side")
local STOP = local_function("maintenance/stop.lua", "stop_side")

local function said(text) return { exit_code = 0, stdout = text, stderr = "" } end
local ROLE_AND_REPLICATION =
  "sh -c 'dbs' || exit; echo '--- and then ---'; 'my' '3306' '-e' 'SHOW SLAVE STATUS\\G'"
local WRITTEN = "my 3306 -e SHOW MASTER STATUS\\G"
local DEAD = { exit_code = 1, stdout = "", stderr = "no server" }

-- A database's container and its server: {runs, role, threads, connecting, lag, applied, written}. `autostart`: its
-- server replicates as soon as it runs; `applied`, `written`: positions in the other's and in its own binary log.
local function database(server, status)
  local function replication()
    local io = server.connecting and "Connecting" or server.threads and "Yes" or "No"
    return (server.source and "Master_Host: " .. server.source .. "\n" or "") .. ("Slave_IO_Running: %s\n"
      .. "Slave_SQL_Running: %s\nSeconds_Behind_Master: %s\nLast_SQL_Errno: %d\n"
      .. "Last_SQL_Error: %s\nRelay_Master_Log_File: bin.1\nExec_Master_Log_Pos: %d\n"):format(io,
      server.threads and "Yes" or "No", server.connecting and "NULL" or server.lag or "NULL", server.errno or 0,
      server.errno and "Duplicate" or "", server.applied or 100)
  end
  local function on_run(words)
    if words == "myadm start" then server.runs, server.threads = true, server.autostart == true end
    if words == "myadm stop" then server.runs = server.stuck == true end
    if words:find("START SLAVE", 1, true) then server.threads = true end
    if words:find("read_only = 0", 1, true) then server.role = "RW" end
    if words:find("read_only = 1", 1, true) then server.role = "RO" end
  end
  return {
    status = status or "running", on_run = on_run, answers = {
      [ROLE_AND_REPLICATION] = function()
        return server.runs and said("mysql 3306 [" .. server.role .. "]\n--- and then ---\n" .. replication()) or DEAD
      end,
      [WRITTEN] = function() return said(("File: bin.1\nPosition: %d\n"):format(server.written or 100)) end,
      ["my 3306 --batch -e SHOW MASTER STATUS"] = function()
        return said(("File\tPosition\nbin.1\t%d\n"):format(server.written or 100))
      end,
      ["my 3306 --batch -e SHOW SLAVE STATUS"] = function()
        return said("Slave_SQL_Running\tMaster_Log_File\tRead_Master_Log_Pos\tRelay_Master_Log_File\t"
          .. ("Exec_Master_Log_Pos\nYes\tbin.1\t100\tbin.1\t%d\n"):format(server.applied or 100))
      end,
      ["pgrep -x mysqld|mariadbd"] = function() return server.runs and said("12") or DEAD end,
    },
  }
end

local function side(host, container, role)
  return { host = host, container = container, id = container, role = role, container_runs = true, server_runs = true,
    addresses = { container .. ".example" } }
end

-- A world where h1 is the machine; `own` and `other` are databases. Both on h1 where `together`.
local function world(own, other, together)
  local machine = fake.machine { containers = { own = own, other = together and other or nil } }
  local swarm = fake.machine { containers = { own = own, other = other } }
  return {
    machine = machine, swarm = swarm.engine, grace = 30,
    before = { containers = {
      { name = "own", class = "database", policy = "always" },
      { name = "other", class = "database", policy = "always" },
    } },
  }
end

local function of_pair(together)
  local own, other = side("h1", "own", "RW"), side(together and "h1" or "h2", "other", "RO")
  return { pair = { name = "pair", sides = { own, other } }, side = own, other = other }
end

-- Start ---------------------------------------------------------------------------------------------------------------

test("the side that writes: container, server, replication, both level, writable", function(site)
  local own = { runs = false, role = "RO", lag = 0 }
  local one = world(database(own, "exited"), database { runs = true, role = "RO", threads = true, lag = 0 })
  local run = driver.run(site, { CALL, START, one, of_pair(), true, false })
  t.equal(run.said, { "did start own", "did start the server in own", "did replicate in own",
    "already both sides of pair are level", "did make own writable" })
  t.equal(one.machine.did, { "start own", "exec own: myadm start", "exec own: my 3306 -e START SLAVE",
    "exec own: my 3306 -e SET GLOBAL read_only = 0" })
end)

test("a primary whose partner was opened during the maintenance comes back as its replica", function(site)
  for _, is_known in ipairs { true, false } do
    local own, of = { runs = false, role = is_known and "RW" or "RO", lag = 0 }, of_pair()
    of.is_replaced = is_known
    local one = world(database(own, "exited"), database { runs = true, role = "RW", threads = true, lag = 0 })
    driver.run(site, { CALL, START, one, of, true, false })
    t.equal({ own.role, own.threads }, { "RO", true })
  end
end)

test("a start is refused before any change if both servers are writable", function(site)
  local function writable() return database { runs = true, role = "RW", threads = true, lag = 0 } end
  local one = world(writable(), writable())
  local run = driver.run(site, { CALL, local_function("maintenance/start.lua", "check_other"), one, of_pair() },
    { fails = "procedure.refused" })
  t.equal(run.message, "pair is writable on h1 and in h2/other, and its data diverges. Find out which server the "
    .. "clients use, make the other read-only (SET GLOBAL read_only = 1), and run this again")
  t.equal(one.machine.did, {})
end)

test("a server that replicates by itself, and is behind, is not opened before it is level", function(site)
  local own = { runs = false, role = "RO", autostart = true, lag = 7 }
  local seen = {}
  local options = { tick = function()
    own.lag = own.lag - 1
    seen[#seen + 1] = own.role
  end }
  local one = world(database(own, "exited"), database { runs = true, role = "RO", threads = true, lag = 0 })
  driver.run(site, { CALL, START, one, of_pair(), true, false }, options)
  t.equal({ own.lag, own.role, seen }, { 0, "RW", { "RO", "RO", "RO", "RO", "RO", "RO", "RO" } })
  t.equal(one.machine.did, { "start own", "exec own: myadm start", "exec own: my 3306 -e SET GLOBAL read_only = 0" })
end)

test("one that never gets level is not opened", function(site)
  local own = { runs = true, role = "RO", threads = true, lag = 600 }
  local one = world(database(own), database { runs = true, role = "RO", threads = true, lag = 0 })
  local failure = driver.run(site, { CALL, START, one, of_pair(), true, false }, { fails = "procedure.goal" })
  t.equal({ failure.message, one.machine.did },
    { 'the step "replicate in own" waited; last seen: 600 s behind', {} })
end)

test("the other side that does not follow holds it back", function(site)
  local own = { runs = true, role = "RO", threads = true, lag = 0 }
  local one = world(database(own), database { runs = true, role = "RO", threads = true, lag = 3 })
  local failure = driver.run(site, { CALL, START, one, of_pair(), true, false }, { fails = "procedure.goal" })
  t.equal({ failure.message, one.machine.did },
    { 'the step "both sides of pair are level" waited; last seen: h2/other is not in sync: 3 s behind', {} })
end)

test("a receiver that has just connected knows of no lag: what it has applied counts", function(site)
  local own = { runs = true, role = "RO", threads = true, lag = 0, applied = 97 }
  local options = { tick = function() own.applied = own.applied + 1 end }
  driver.run(site, { CALL, START, world(database(own), database { runs = true, role = "RO", threads = true, lag = 0 }),
    of_pair(), true, false }, options)
  t.equal({ own.applied, own.role }, { 100, "RW" })
  own.applied, own.role = 97, "RO"
  local one = world(database(own), database { runs = true, role = "RO", threads = true, lag = 0 })
  t.equal({ control_databases.may_write(one, of_pair(), false, true) },
    { false, "h1/own is not in sync: it has applied bin.1:97, and h2/other has written bin.1:100" })
end)

test("whatever breaks between the look and the change holds it back", function(site)
  for _, case in ipairs {
    { function(_, other) other.role = "RW" end, "h2/other is writable: two primaries would diverge" },
    { function(_, other) other.runs = false end, "h2/other does not answer" },
    { function(_, other) other.lag = 2 end, "h2/other is not in sync: 2 s behind" },
    { function(_, other) other.threads, other.errno = false, 1062 end,
      "h2/other is not in sync: error 1062: Duplicate" },
    { function(own) own.source = "10.0.0.9" end,
      "h1/own replicates from 10.0.0.9, not from its partner other on h2 (other.example)" },
    { function(own) own.lag = 4 end, "h1/own is not in sync: 4 s behind" },
    { function(own) own.threads = false end, "h1/own is not in sync: receiver stopped, applier stopped" },
  } do
    local own = { runs = true, role = "RO", threads = true, lag = 0 }
    local other = { runs = true, role = "RO", threads = true, lag = 0 }
    local one = world(database(own), database(other))
    local failure = driver.run(site, { CALL, START, one, of_pair(), true, false },
      { fails = "procedure.guard", before_change = function() case[1](own, other) end })
    t.equal({ failure.message, own.role, one.machine.did }, {
      'the guard "only one side of pair is writable" does not allow make own writable; seen: ' .. case[2], "RO", {} })
  end
end)

test("a plan is not held back by what only a run makes level", function()
  local own = { runs = true, role = "RO", threads = false }
  local one = world(database(own), database { runs = true, role = "RO", threads = true, connecting = true })
  t.equal({ control_databases.may_write(one, of_pair(), false, false) }, { true, "h2/other is read-only" })
end)

test("a dead other side: a person said to go on, and its receiver finds nobody", function(site)
  local own = { runs = true, role = "RO", threads = true, connecting = true }
  local one = world(database(own), database({ runs = false, role = "RO" }))
  local run = driver.run(site, { CALL, START, one, of_pair(), true, true })
  t.equal({ own.role, run.said[#run.said] }, { "RW", "did make own writable" })
  own.role = "RO"
  t.equal({ control_databases.may_write(one, of_pair(), false, false) }, { false, "h2/other does not answer" })
end)

test("with a dead other side, the relay log is applied before the server is opened", function(site)
  local own = { runs = true, role = "RO", threads = true, connecting = true, applied = 97 }
  driver.run(site, { CALL, START, world(database(own), database { runs = false }), of_pair(), true, true },
    { tick = function() own.applied = own.applied + 1 end })
  t.equal({ own.applied, own.role }, { 100, "RW" })
end)

test("both sides on the host: the read-only one first, which finds its partner when that comes", function(site)
  local own = { runs = false, role = "RO", lag = 0 }
  local other = { runs = false, role = "RO", connecting = true }
  local one = world(database(own, "exited"), database(other, "exited"), true)
  local pair = of_pair(true)
  local first = { pair = pair.pair, side = pair.other, other = pair.side }
  local run = driver.run(site, { CALL, START, one, first, false, false })
  t.equal(run.said, { "did start other", "did start the server in other", "did replicate in other" })
  -- It connects once there is somebody, some time after.
  local looks = 0
  local function tick()
    looks = looks + 1
    if looks == 3 then other.connecting, other.lag = false, 0 end
  end
  local second = driver.run(site, { CALL, START, one, pair, true, false }, { tick = tick })
  t.equal(second.said, { "did start own", "did start the server in own", "did replicate in own",
    "did both sides of pair are level", "did make own writable" })
  t.equal({ own.role, other.role, looks }, { "RW", "RO", 3 })
end)

-- Stop ----------------------------------------------------------------------------------------------------------------

test("the server first, then the container, held back from coming up with Docker", function(site)
  local one = world(database { runs = true, role = "RW", threads = true, lag = 0 },
    database { runs = true, role = "RO", threads = true, lag = 0 })
  driver.run(site, { CALL, STOP, one, of_pair(), false })
  t.equal(one.machine.did, { "exec own: myadm stop", "policy of own no", "stop own 30" })
end)

test("a replica with another source, or one that receives nothing and reports no lag, is not a survivor", function(site)
  for seen, other in pairs { ["it replicates from 10.0.0.9, not"] = { source = "10.0.0.9" },
    ["it has not applied its primary's changes within 10s"] = { source = "own.example", applied = 90 } } do
    other.runs, other.role, other.threads, other.lag = true, "RO", true, 0
    local one = world(database { runs = true, role = "RW", threads = true, lag = 0 }, database(other))
    local failure = driver.run(site, { CALL, STOP, one, of_pair(), false }, { fails = "procedure.guard" })
    t.truthy(failure.message:find(seen, 1, true), failure.message)
    t.equal(one.machine.did, {})
  end
end)

test("a stop that ended and left the server: its container is not stopped", function(site)
  local one = world(database { runs = true, role = "RW", threads = true, lag = 0, stuck = true },
    database { runs = true, role = "RO", threads = true, lag = 0 })
  local failure = driver.run(site, { CALL, STOP, one, of_pair(), false }, { fails = "procedure.goal" })
  t.equal({ failure.message, one.machine.did },
    { 'the step "stop the server in own" waited; last seen: its server runs', { "exec own: myadm stop" } })
end)

test("a container that is paused holds a server: it is never taken for stopped", function()
  local machine = fake.machine { containers = { own = database({ runs = true, role = "RO" }, "paused"),
    gone = database({}, "exited"), again = database({}, "restarting") } }
  t.equal({ control_databases.server_runs(machine, "own") }, { true, "paused" })
  t.equal({ control_databases.server_runs(machine, "again") }, { true, "restarting" })
  t.equal({ control_databases.server_runs(machine, "gone") }, { false, "exited" })
  t.equal({ control_databases.server_runs(machine, "none") }, { false, "gone" })
end)

test("a server that runs has to tell its role; one that does not run has none to get back", function()
  local function known(server, role)
    local of = of_pair()
    of.side.role = role
    return { control_databases.role_is_known(world(database(server), database {}), of) }
  end
  t.equal(known({ runs = true }, "RO"), { true, "own is RO" })
  t.equal(known({ runs = false }), { true, "own: no server runs in it" })
  t.equal(known({ runs = true }), { false, "own: its server runs, and its role is not known (it did not answer)" })
end)

test("the other side breaks between the stop of the server and that of its container", function(site)
  local other = { runs = true, role = "RO", threads = true, lag = 0 }
  local one = world(database { runs = true, role = "RW", threads = true, lag = 0 }, database(other))
  local function before_change(name)
    if name == "stop" then other.threads, other.errno = false, 1062 end
  end
  local failure = driver.run(site, { CALL, STOP, one, of_pair(), false },
    { fails = "procedure.guard", before_change = before_change })
  t.equal({ failure.message, one.machine.did },
    { 'the guard "the other side of pair carries it" does not allow stop own; seen: h2/other: it does not replicate: '
      .. "error 1062, Duplicate", { "exec own: myadm stop", "policy of own no" } })
end)
