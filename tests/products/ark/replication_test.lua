-- Replication that is brought back: what is sent to a server, and what a person is asked.
local driver = require "products.driver"
local t = require "testing"
local test = t.test

local DUPLICATE = "Could not execute Write_rows event on table lab.note; Duplicate entry '%d' for key 'PRIMARY', "
  .. "Error_code: 1062; handler error HA_ERR_FOUND_DUPP_KEY; the event's master log bin.000001, end_log_pos %d"
local PARALLEL = "Cannot execute the current event group in the parallel mode."

local function event(kind, ends, info) return { Event_type = kind, End_log_pos = tostring(ends), Info = info } end
-- By the position of the first one: the refused transaction has two tables, and the next one a third.
local EVENTS = {
  ["100"] = { event("Table_map", 120, "table_id: 7 (lab.note)"), event("Write_rows", 150, "table_id: 7") },
  ["150"] = { event("Table_map", 160, "table_id: 8 (lab.tag)"), event("Xid", 180, "COMMIT /* xid=5 */"),
    event("Table_map", 200, "table_id: 9 (lab.later)") },
}

-- A server in the form of ark.recovery.database_server. `on_start(server)` says what happens when replication starts.
-- `did` gets what it was told.
local function new_server(options)
  local server = { name = options.name or "a", did = {}, variables = options.variables
    or { slave_parallel_workers = "16", slave_exec_mode = "STRICT" } }
  local state = { io = false, sql = false, log = "bin.000001", position = 100, errno = options.errno,
    error = options.error }
  server.state = state
  server.tables = { ["lab.note"] = options.size or 1, ["lab.tag"] = 1, ["lab.use"] = 1, ["lab.later"] = 1,
    ["opshost_saved.1_lab_note"] = 1 }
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
    if sql:find("BINLOG EVENTS", 1, true) then return EVENTS[sql:match("FROM (%d+)")] or {} end
    if sql:find("referential_constraints", 1, true) then return { sql:find("'tag'") and { child = "lab.use" } } end
    if sql:find("information_schema.tables", 1, true) then
      local size = server.tables[table.concat({ sql:match("'(.-)' AND table_name = '(.-)'") }, ".")]
      return { size and { size = size } or nil }
    end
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
  function server.run_unlogged(statements)
    local copy = statements[#statements]:match(" TO (.*)"):gsub("`", "")
    did("save " .. copy)
    server.tables[copy] = 1
  end
  function server.close_gaps() did("close gaps") end
  function server.start_until(log, position)
    did(("until %s:%d"):format(log, position))
    state.position = position
  end
  return server
end

local RESTORE = "ark.steps.replication.restore"

local function restore(site, server, partner, questions, fails)
  return driver.run(site, { RESTORE, server, partner }, { questions = questions, fails = fails })
end

test("threads that stopped are started, whatever the last error was", function(site)
  local server = new_server { errno = 1205, error = "Lock wait timeout exceeded" }
  restore(site, server, new_server { name = "b" })
  t.equal(server.did, { "start" })
end)

test("a plan does not list a broken replica as caught up", function(site)
  local function plan(server)
    local output = driver.plan(site, { RESTORE, server, new_server { name = "b" } }).output
    return { output:find("replicate in a", 1, true) ~= nil, output:find("a has caught up", 1, true) ~= nil }
  end
  t.equal(plan(new_server {}), { true, true })
  t.equal(plan(new_server { errno = 1146, error = "no table" }), { true, false })
end)

test("a server whose partner is dead only waits for it", function(site)
  local server = new_server { on_start = function(server)
    server.state.io, server.state.connecting, server.state.lag = false, true, nil
  end }
  restore(site, server, nil)
  t.equal(server.did, { "start" })
end)

test("events for one thread are applied by one, once no thread has left a gap", function(site)
  local server = new_server { on_start = function(server)
    if server.variables.slave_parallel_workers ~= "0" and server.state.position == 100 then
      server.stop_with(1755, PARALLEL)
    else
      server.state.position = 200
    end
  end }
  restore(site, server, new_server { name = "b" })
  t.equal(server.did, { "start", "stop", "close gaps", "stop", "slave_parallel_workers = 0", "start",
    "stop", "slave_parallel_workers = 16", "slave_exec_mode = STRICT", "start" })
end)

local function refuse_row(position)
  return function(server)
    if server.state.position < position then server.stop_with(1062, DUPLICATE:format(1, position)) end
  end
end

test("a row is replaced if confirmed, after a copy of all that its transaction can overwrite", function(site)
  local server = new_server { on_start = refuse_row(150) }
  local said = restore(site, server, new_server { name = "b" }, { { "the refused row", "replace" } }).said
  t.equal(server.did, { "start", "save opshost_saved.2_lab_note", "save opshost_saved.1_lab_tag",
    "save opshost_saved.1_lab_use", "stop", "slave_parallel_workers = 0", "slave_exec_mode = IDEMPOTENT",
    "until bin.000001:150", "stop", "slave_parallel_workers = 16", "slave_exec_mode = STRICT", "start" })
  t.equal(said[#said], "log lab.note is equal on both servers")
end)

test("no row is replaced without a copy", function(site)
  for why, server in pairs {
    ["too much for a copy"] = new_server { on_start = refuse_row(150), size = 3e9 },
    ["was not found in the binary log of b"] = new_server { on_start = refuse_row(900) },
  } do
    local asked = restore(site, server, new_server { name = "b" }, { { "have it repaired" } }).asked
    t.truthy(asked[1]:find(why, 1, true), asked[1])
    t.equal(server.did, { "start" })
  end
end)

test("a row stays as it is if confirmed by the operator, and no setting is changed", function(site)
  local server = new_server { on_start = refuse_row(150) }
  local failure = restore(site, server, new_server { name = "b" }, { { "the refused row", "leave it" } },
    "procedure.failed")
  t.equal(failure.message, "a does not replicate, because you chose to keep the conflicting row in lab.note")
  t.equal(server.did, { "start" })
end)

test("a mode that hides conflicts is not taken for the usual one", function(site)
  local server = new_server { on_start = refuse_row(150),
    variables = { slave_parallel_threads = "0", slave_exec_mode = "IDEMPOTENT" } }
  restore(site, server, new_server { name = "b" },
    { { "the refused row", "replace" }, { "the mode afterwards", "STRICT" } })
  t.equal(server.variables.slave_exec_mode, "STRICT")
end)

test("what the guide cannot repair, or what comes again, is for people", function(site)
  local other = new_server { on_start = function(server) server.stop_with(1146, "Table 'lab.x' doesn't exist") end }
  local asked = restore(site, other, new_server { name = "b" }, { { "have it repaired" } }).asked
  t.equal(asked[1], "a does not replicate, and the guide has no repair for that: error "
    .. "1146, Table 'lab.x' doesn't exist. Call database support; the run's journal has the state of its "
    .. "replication.")
  local again = new_server { on_start = function(server) server.stop_with(1755, PARALLEL) end }
  asked = restore(site, again, new_server { name = "b" }, { { "have it repaired" } }).asked
  t.equal(asked[1]:match("and (it stopped at the same position again after its repair)"),
    "it stopped at the same position again after its repair")
  t.equal(again.variables.slave_parallel_workers, "16")
end)
