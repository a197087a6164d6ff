-- Each changing function from each broken state: it reaches its result, or raises. In both cases the replica keeps
-- every row that it had received.
local machine = require "local"
local mysql = require "mysql"
local pair = require "bindings.mysql.lab.pair"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local sql, is_mariadb = pair.sql, support.is_mariadb
local UNAPPLIED, BROKEN, ACCESS = "mysql.unapplied", "mysql.replication_broken", "mysql.access"
-- Only MariaDB deletes its relay log at a start.
local AT_START = is_mariadb and UNAPPLIED or nil

local function unapplied()
  sql("REPLICA", "STOP SLAVE SQL_THREAD")
  return pair.write_received()
end

local function both_stopped()
  local text = unapplied()
  sql("REPLICA", "STOP SLAVE")
  return text
end

local function with_primary(fault, arrange)
  return function()
    local text = arrange()
    pair.break_primary(fault)
    if fault == "kill" and pair.status().Slave_IO_Running ~= "No" then
      pair.wait_for("Slave_IO_Running", "Connecting")
    end
    return text
  end
end

local ALL_DENIED = { start_replica = ACCESS, start_applier = ACCESS, start_io = ACCESS, stop_replica = ACCESS,
  reset_replica = ACCESS, replicate_from = ACCESS, apply_relay_log = ACCESS, set_read_only = ACCESS,
    set_global = ACCESS }

--- `arrange` returns the last row that the replica has received. `raises`: call -> error code. `to`: the server for
--- replicate_from. `fails`: a thread that stops again. `on`: the server that is called.
local STATES = {
  { "an unapplied relay log", arrange = unapplied, raises = { reset_replica = UNAPPLIED, wait_relay_log = BROKEN } },
  { "a stopped I/O thread", arrange = function()
    sql("REPLICA", "STOP SLAVE IO_THREAD")
    pair.write()
  end },
  { "both threads stopped before the relay log was applied", arrange = both_stopped,
    raises = { reset_replica = UNAPPLIED, wait_relay_log = BROKEN, start_applier = AT_START } },
  { "a dead primary and a stopped applier", arrange = with_primary("kill", unapplied), to = "TLS",
    raises = { reset_replica = UNAPPLIED, replicate_from = UNAPPLIED, wait_relay_log = BROKEN } },
  { "a dead primary and both threads stopped", arrange = with_primary("kill", both_stopped), to = "TLS",
    raises = { reset_replica = UNAPPLIED, replicate_from = UNAPPLIED, wait_relay_log = BROKEN, start_replica = AT_START,
      start_applier = AT_START, start_io = AT_START } },
  { "a frozen primary and both threads stopped", arrange = with_primary("freeze", both_stopped), to = "TLS",
    raises = { reset_replica = UNAPPLIED, replicate_from = UNAPPLIED, wait_relay_log = BROKEN, start_replica = AT_START,
      start_applier = AT_START, start_io = AT_START } },
  { "a failed applier", fails = "Slave_SQL_Running", to = "TLS", arrange = function()
    sql("REPLICA", "SET sql_log_bin = 0; INSERT INTO states.t VALUES (0, 'in the way')")
    sql("PRIMARY", "INSERT INTO states.t VALUES (0, 'duplicate')")
    local text = pair.write_received()
    pair.wait_for("Slave_SQL_Running", "No")
    return text
  end, raises = { reset_replica = UNAPPLIED, replicate_from = UNAPPLIED, wait_relay_log = BROKEN,
    apply_relay_log = BROKEN } },
  { "a failed I/O thread, because logs were purged", fails = "Slave_IO_Running", arrange = function()
    local text = pair.write_applied()
    sql("REPLICA", "STOP SLAVE IO_THREAD")
    pair.write()
    pair.purge("PRIMARY")
    sql("REPLICA", "STOP SLAVE; START SLAVE")
    pair.wait_for("Last_IO_Errno", "^1[23]")
    pair.wait_for("Slave_IO_Running", "No")
    return text
  end },
  { "local writes", arrange = function()
    sql("REPLICA", "STOP SLAVE; " .. ("ANALYZE TABLE states.t; "):rep(4))
    pair.write()
  end },
  { "a former primary", on = "PRIMARY", to = "REPLICA", arrange = function()
    pair.switch()
    pair.write("REPLICA")
  end, raises = { start_replica = "mysql.statement", start_applier = "mysql.statement", start_io = "mysql.statement",
    wait_relay_log = "mysql.not_a_replica", apply_relay_log = "mysql.not_a_replica" } },
  { "a named channel", channel = "named", arrange = function()
    sql("REPLICA", is_mariadb and "STOP SLAVE 'named' SQL_THREAD" or "STOP SLAVE SQL_THREAD")
    return pair.write_received()
  end, raises = { reset_replica = "usage.argument", replicate_from = "usage.argument", wait_relay_log = BROKEN } },
  { "a filter that dropped the last transaction", arrange = function()
    sql("REPLICA", "STOP SLAVE; " .. (is_mariadb and "SET GLOBAL replicate_ignore_table = 'states.dropped'"
      or "CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = (states.dropped)") .. "; START SLAVE")
    local text = pair.write_applied()
    sql("PRIMARY", "CREATE TABLE states.dropped (id INT); INSERT INTO states.dropped VALUES (1); "
      .. "DROP TABLE states.dropped")
    return text
  end },
  { "an account that may only read", user = "states_reader", to = "TLS", arrange = function()
    sql("REPLICA", "STOP SLAVE IO_THREAD")
  end, raises = ALL_DENIED },
}

local function runs(column)
  return function(state)
    if state.fails == column then return end
    pair.wait_for(column, column == "Slave_IO_Running" and "[YC]" or "Yes", state.on)
  end
end

local folder = machine.temp()

--- `keeps`: it leaves replication as it is.
local CALLS = {
  { "wait_relay_log", keeps = true, call = function(db) db:wait_relay_log { timeout = "20s", every = "20ms" } end },
  { "set_global", keeps = true, call = function(db) db:set_global("max_connect_errors", 1000) end,
    check = function(state) t.equal(sql(state.on, "SELECT @@max_connect_errors"), "1000") end },
  { "dump and restore", keeps = true, call = function(db, state)
    mysql.dump(db, folder .. "/states.sql")
    mysql.restore(support.administrator("TLS"), folder .. "/states.sql", { database = "app" })
    t.equal(sql("TLS", "SELECT * FROM app.t ORDER BY id; DROP TABLE app.t"), pair.rows(state.on))
  end },
  { "set_read_only", keeps = true, call = function(db) db:set_read_only(true) end,
    check = function(state) t.truthy(sql(state.on, "SELECT @@read_only"):find("^[1O]N?$")) end },
  { "reset_replica", call = function(db) db:reset_replica() end,
    check = function(state) t.equal(pair.status(state.on), nil) end },
  { "replicate_from", call = function(db, state) db:replicate_from(pair.address(state.to)) end, check = function(state)
    t.equal(tonumber(pair.status(state.on).Master_Port), pair.port(state.to))
    if state.fails then return pair.wait_for("Last_IO_Errno", "^1[23]", state.on) end
    pair.write_applied(state.to, state.on)
    t.equal(pair.rows(state.on), pair.rows(state.to))
  end },
  { "start_applier", call = function(db) db:start_replica { thread = "applier" } end,
    check = runs("Slave_SQL_Running") },
  { "start_io", call = function(db) db:start_replica { thread = "io" } end, check = runs("Slave_IO_Running") },
  { "start_replica", call = function(db) db:start_replica() end, check = function(state)
    runs("Slave_IO_Running")(state)
    runs("Slave_SQL_Running")(state)
  end },
  { "apply_relay_log", call = function(db) db:apply_relay_log { every = "20ms" } end, check = function(state, received)
    t.truthy(not received or pair.has(state.on, received), "the last row is not applied")
    t.truthy(pair.status().Using_Gtid == "Slave_Pos" or pair.status().Auto_Position == "1", "GTIDs are off")
  end },
  { "stop_replica", call = function(db) db:stop_replica() end, check = function(state)
    local status = pair.status(state.on) or { Slave_IO_Running = "No", Slave_SQL_Running = "No" }
    t.equal({ status.Slave_IO_Running, status.Slave_SQL_Running }, { "No", "No" })
  end },
}

local function threads(state)
  local status = pair.status(state.on) or {}
  return { status.Slave_IO_Running ~= "No", status.Slave_SQL_Running, status.Master_Port, status.Using_Gtid }
end

sql("REPLICA", "SET sql_log_bin = 0; DROP USER IF EXISTS states_reader@localhost; CREATE USER states_reader@localhost; "
  .. "GRANT SELECT, EVENT, TRIGGER, " .. (is_mariadb and "SLAVE MONITOR" or "REPLICATION CLIENT")
  .. " ON *.* TO states_reader@localhost")

for _, state in ipairs(STATES) do
  state.on, state.to, state.raises = state.on or "REPLICA", state.to or "PRIMARY", state.raises or {}
  t.test("from " .. state[1], function()
    local arranged, received = nil, nil
    for _, entry in ipairs(CALLS) do
      if not arranged then
        pair.reset(state.channel)
        received = state.arrange()
        arranged = threads(state)
      end
      local db = support.administrator(state.on, { user = state.user, database = "states" })
      local ok, failure = pcall(entry.call, db, state)
      t.equal({ entry[1], not ok and failure.code or nil }, { entry[1], state.raises[entry[1]] }, tostring(failure))
      if ok and entry.check then entry.check(state, received) end
      pair.wait("the received rows after " .. entry[1], function()
        return not received or pair.is_in_relay_log(received) or pair.has(state.on, received)
      end)
      if ok and not entry.keeps then
        arranged = nil
      elseif entry[1] ~= "apply_relay_log" then
        t.equal({ entry[1], threads(state) }, { entry[1], arranged })
      end
    end
  end)
end

t.test("the pair is as the lab made it", function()
  pair.reset()
  sql("REPLICA", "SET sql_log_bin = 0; DROP USER states_reader@localhost; SET GLOBAL max_connect_errors = DEFAULT")
  t.equal(mysql.topology { primary = support.administrator(), replica = support.administrator("REPLICA") }.problems, {})
end)
