-- Replication that is brought back: what is sent to a server, and what a person is asked.
local fake = require "products.fake_run"
local replication = require "ark.lib.recovery.replication"
local t = require "testing"
local test = t.test

local DUPLICATE = "Could not execute Write_rows event on table lab.note; Duplicate entry '%d' for key 'PRIMARY', "
  .. "Error_code: 1062; handler error HA_ERR_FOUND_DUPP_KEY; the event's master log bin.000001, end_log_pos %d"
local PARALLEL = "Cannot execute the current event group in the parallel mode."

-- A server in the form of ark.recovery.database_server. `on_start(server)` says what happens when replication starts.
-- `did` gets what it was told.
local function new_server(options)
  local server = { name = options.name or "a", did = {}, variables = options.variables
    or { slave_parallel_workers = "16", slave_exec_mode = "STRICT" } }
  local state = { io = false, sql = false, log = "bin.000001", position = 100, errno = options.errno,
    error = options.error }
  server.state = state
  local function did(text) server.did[#server.did + 1] = text end
  local function run()
    state.io, state.sql, state.lag, state.errno, state.error = true, true, 0, nil, nil
    if options.on_start then options.on_start(server) end
  end
  function server.stop_with(errno, text)
    state.sql, state.lag, state.errno, state.error = false, nil, errno, text
  end
  function server.look() return { server_runs = true, role = "RO", replication = state } end
  function server.query(sql)
    if sql:find("MASTER STATUS", 1, true) then return { { File = "bin.000001", Position = "100" } } end
    if sql:find("SHOW KEYS", 1, true) then return { { Column_name = "id" } } end
    if sql:find("SHOW COLUMNS", 1, true) then return { { Field = "id" } } end
    if sql:find("checksum", 1, true) then return { { number = 1, checksum = 2 } } end
    if sql:find("SELECT", 1, true) then
      return { { columns = { "id", "text" }, id = 1, text = "of " .. server.name } }
    end
    if sql:find("'version%'", 1, true) then return { { Variable_name = "version", Value = "5.6.30" } } end
    local rows = {}
    for name, value in pairs(server.variables) do rows[#rows + 1] = { Variable_name = name, Value = value } end
    return rows
  end
  function server.stop()
    did("stop")
    state.io, state.sql = false, false
  end
  function server.start()
    did("start")
    run()
  end
  function server.set(name, value)
    did(("%s = %s"):format(name, value))
    server.variables[name] = tostring(value)
  end
  function server.close_gaps() did("close gaps") end
  function server.start_until(log, position)
    did(("until %s:%d"):format(log, position))
    state.position = position
  end
  return server
end

local function restore(server, partner, answers)
  local ctx = fake.ctx({ answers = answers })
  local ok, failure = pcall(replication.restore, ctx, server, partner)
  return ctx.said, not ok and failure or nil
end

test("threads that stopped are started, whatever the last error was", function()
  local server = new_server { errno = 1205, error = "Lock wait timeout exceeded" }
  restore(server, new_server { name = "b" })
  t.equal(server.did, { "start" })
end)

test("a plan does not list a broken replica as caught up", function()
  local function plan(server)
    local ctx = fake.ctx()
    ctx.planning, ctx.manual = true, function() end
    replication.restore(ctx, server, new_server { name = "b" })
    return ctx.said
  end
  t.equal(plan(new_server {}), { "did replicate in a", "already a has caught up" })
  t.equal(plan(new_server { on_start = function(server) server.stop_with(1146, "no table") end }),
    { "did replicate in a" })
end)

test("a server whose partner is dead only waits for it", function()
  local server = new_server { on_start = function(server)
    server.state.io, server.state.connecting, server.state.lag = false, true, nil
  end }
  restore(server, nil)
  t.equal(server.did, { "start" })
end)

test("events for one thread are applied by one, once no thread has left a gap", function()
  local server = new_server { on_start = function(server)
    if server.variables.slave_parallel_workers ~= "0" and server.state.position == 100 then
      server.stop_with(1755, PARALLEL)
    else
      server.state.position = 200
    end
  end }
  restore(server, new_server { name = "b" })
  t.equal(server.did, { "start", "stop", "close gaps", "stop", "slave_parallel_workers = 0", "start",
    "stop", "slave_parallel_workers = 16", "slave_exec_mode = STRICT", "start" })
end)

local function refuse_row(position)
  return function(server)
    if server.state.position < position then server.stop_with(1062, DUPLICATE:format(1, position)) end
  end
end

test("a row that exists already is replaced if a person says so", function()
  local server = new_server { on_start = refuse_row(150) }
  local said, failure = restore(server, new_server { name = "b" }, { ["the refused row"] = "replace" })
  t.equal(failure, nil)
  t.equal(server.did, { "start", "stop", "slave_parallel_workers = 0", "slave_exec_mode = IDEMPOTENT",
    "until bin.000001:150", "stop", "slave_parallel_workers = 16", "slave_exec_mode = STRICT", "start" })
  t.equal(said[#said], "log lab.note is equal on both sides")
end)

test("a row stays as it is if a person says so, and no setting is changed", function()
  local server = new_server { on_start = refuse_row(150) }
  local _, failure = restore(server, new_server { name = "b" }, { ["the refused row"] = "leave it" })
  t.equal(failure, { code = "procedure.failed",
    message = "a does not replicate, and the choice was to leave the row in lab.note as it is" })
  t.equal(server.did, { "start" })
end)

test("a mode that hides conflicts is not taken for the usual one", function()
  local server = new_server { on_start = refuse_row(150),
    variables = { slave_parallel_threads = "0", slave_exec_mode = "IDEMPOTENT" } }
  restore(server, new_server { name = "b" }, { ["the refused row"] = "replace", ["the mode afterwards"] = "STRICT" })
  t.equal(server.variables.slave_exec_mode, "STRICT")
end)

test("what the guide cannot repair, or what comes again, is for people", function()
  local other = new_server { on_start = function(server) server.stop_with(1146, "Table 'lab.x' doesn't exist") end }
  local said = restore(other, new_server { name = "b" })
  t.equal(said[#said], "asked have it repaired: a does not replicate, and the guide has no repair for that: error "
    .. "1146, Table 'lab.x' doesn't exist. Call the support of the databases; the run's journal has the state of its "
    .. "replication.")
  local again = new_server { on_start = function(server) server.stop_with(1755, PARALLEL) end }
  said = restore(again, new_server { name = "b" })
  t.equal(said[#said]:match("and (it stopped at the same place again after its repair)"),
    "it stopped at the same place again after its repair")
  t.equal(again.variables.slave_parallel_workers, "16")
end)
