-- Short queries are awaited on the loop, everything else on a blocking thread. Both use the same connections, in turn.
-- opshost: any version
local machine = require "local"
local ops = require "ops"
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local NUMBERS = support.numbers(900)

local function for_numbers(columns) return ("SELECT i, %s FROM %s AS n"):format(columns, NUMBERS) end

local function use_in_turn(session)
  for i = 1, 3 do
    t.equal(session:one("SELECT " .. i .. " AS a, NULL AS b").a, i)
    t.equal(session:one("SELECT ? AS a", { "text" .. i }).a, "text" .. i)
    t.equal(#session:one("SELECT REPEAT('x', 3000000) AS long_text").long_text, 3000000)
    t.equal(#session:query("SELECT REPEAT('x', 3000000) AS long_text FROM DUAL WHERE FALSE"), 0)
    t.equal(session:execute("DO 0").affected, 0)
    local rows = session:query(for_numbers("CONCAT('name of ', i) AS name") .. " ORDER BY i")
    t.equal({ #rows, rows[900].i, rows[900].name }, { 900, 900, "name of 900" })
    local read, bytes = 0, 0
    for row in session:rows(for_numbers("REPEAT('x', 5000) AS text") .. " ORDER BY i") do
      read, bytes = read + 1, bytes + #row.text
    end
    t.equal({ read, bytes }, { 900, 4500000 })
    t.raises("mysql.unknown_table", nil, function() session:query("SELECT 1 FROM no_such") end)
    t.equal(session:one("SELECT '" .. ("y"):rep(40000) .. "' AS a").a, ("y"):rep(40000))
  end
end

test("one connection serves short queries, long values, errors and changes in turn", function()
  support.connect():session(use_in_turn)
end)

test("so does an encrypted one", function()
  if not support.has_modern_tls then t.skip "this server has no TLS 1.2" end
  support.connect({ port = tonumber(support.env("LAB_MYSQL_TLS_PORT")), user = support.env("LAB_MYSQL_TLS_USER"),
    tls = { ca = support.env("LAB_MYSQL_CA") } }):session(use_in_turn)
end)

-- How often the blocking threads of this process have gone to sleep.
local function sleeps_of_threads()
  local status = machine.read({ "sh", "-c", "cat /proc/$PPID/task/*/status; true" }).stdout
  local sum = 0
  for sleeps in status:gmatch("Name:%s*opshost%-wait.-\nvoluntary_ctxt_switches:%s*(%d+)") do sum = sum + sleeps end
  return sum
end

test("a short query wakes no thread", function()
  local db = support.connect()
  db:one("SELECT 1")
  local before = sleeps_of_threads()
  for i = 1, 500 do t.equal(db:one("SELECT " .. i .. " AS a").a, i) end
  t.truthy(before > 0, "a thread has opened the connection")
  t.truthy(sleeps_of_threads() - before < 50, "the threads sleep on")
end)

local function with_lock_held(fn)
  support.administrator():session(function(holder)
    t.equal(holder:one("SELECT GET_LOCK('on_loop', 20) AS locked").locked, 1)
    fn(function()
      ops.wait_until(function()
        return #holder:query("SELECT 1 FROM information_schema.processlist WHERE state = 'User lock'") > 0
      end, { timeout = "20s", every = "10ms", what = "the query to wait for the lock" })
    end, holder)
  end)
end

-- The server sends more than its buffer holds, and then waits for the lock in the middle of a row.
local STALLS = for_numbers("REPEAT('x', 50) AS text, IF(i = 700, GET_LOCK('on_loop', 60), 0) AS locked")

-- The same for the pool, which refuses a GET_LOCK that it can see.
local function stalls_in_function()
  support.recreate(support.administrator(), "FUNCTION", "app.stall", "() RETURNS INT NO SQL "
    .. "RETURN GET_LOCK('on_loop', 60)")
  return (STALLS:gsub("GET_LOCK%b()", "stall()"))
end

local function beside(first, second)
  ops.each({ 1, 2 }, { parallel = 2 }, function(i) (i == 1 and first or second)() end)
end

test("other fibers run while a query waits for its answer, or for the rest of its rows", function()
  for statement, count in pairs { ["SELECT GET_LOCK('on_loop', 60) AS locked"] = 1, [STALLS] = 900 } do
    with_lock_held(function(until_waiting, holder)
      local rows
      beside(function()
        support.connect():session(function(session)
          rows = session:query(statement)
          session:execute("DO RELEASE_LOCK('on_loop')")
        end)
      end, function()
        until_waiting()
        holder:execute("DO RELEASE_LOCK('on_loop')")
      end)
      t.equal({ #rows, rows[math.min(count, 700)].locked }, { count, 1 })
    end)
  end
end)

test("a connection that is lost between rows gives an error, and no part of the rows", function()
  local db, stalls = support.connect(), stalls_in_function()
  with_lock_held(function(until_waiting, holder)
    local id = db:one("SELECT CONNECTION_ID() AS id").id
    beside(function() t.raises("mysql.lost", nil, function() db:query(stalls) end) end, function()
      until_waiting()
      holder:execute("KILL CONNECTION " .. id)
    end)
    holder:execute("DO RELEASE_LOCK('on_loop')")
  end)
  t.equal(db:one("SELECT 1 AS a").a, 1)
end)

test("an error between rows is raised", function()
  local db = support.connect()
  t.raises("mysql.statement", nil, function()
    db:query(for_numbers("(SELECT m.i FROM " .. NUMBERS .. " AS m WHERE m.i = 1 OR n.i = 700) AS other"))
  end)
  t.equal(db:one("SELECT 1 AS a").a, 1)
end)

test("a timeout between rows ends the statement on the server", function()
  local db, stalls = support.connect(), stalls_in_function()
  db:one("SELECT 1")  -- so that the time is not spent on connecting
  with_lock_held(function(_, holder)
    t.raises("mysql.timeout", nil, function() db:query(stalls, nil, { timeout = "500ms" }) end)
    support.wait_nothing_left(holder, "%IF(i = 700%")
  end)
  t.equal(db:one("SELECT 1 AS a").a, 1)
end)

test("a result and its rows tell the same columns, and no other result shares them", function()
  local db = support.connect()
  local first = db:query("SELECT 1 AS a, NULL AS b")
  t.equal({ first.columns, first[1].columns, first[1].column_info[2].name }, { { "a", "b" }, { "a", "b" }, "b" })
  table.remove(first.columns)
  t.equal(first[1].columns, { "a", "b" })
  t.equal(db:query("SELECT 1 AS a, NULL AS b").columns, { "a", "b" })
  local long = db:query(for_numbers("REPEAT('x', 500) AS text, NULL AS more, NULL AS timeout"))
  t.equal({ #long, long[1].more == nil, long[1].timeout == nil, long[900].columns[2] }, { 900, true, true, "text" })
end)
