-- The Lua part of `mysql`.
local native = ...

local declare = native.internal("declare")

local module = declare.module("mysql", "MySQL and MariaDB: queries, changes, replication")
local fetch_more, close_cursor = native.hidden("mysql").fetch_more, native.hidden("mysql").close_cursor

local route = native.internal("mysql/route")
module.exports.connect = native.internal("mysql/inventory")(route.remembering(module.exports.connect))
module.exports.dump = native.internal("mysql/dump/dump")
module.exports.dump_rules = native.internal("mysql/dump/rules")
module.exports.dump_transactions = native.internal("mysql/dump/transactions")
module.exports.restore = native.internal("mysql/dump/restore")
for name, fn in pairs(native.internal("mysql/dump/binary_logs")) do module.exports[name] = fn end
for _, name in ipairs { "gtid_compare", "gtid_subtract", "gtid_union" } do
  module.exports[name] = native.internal("mysql/gtid").exports[name]
end

local function new_error(code, message)
  error(native.new_error(code, message), 0)
end

local function check_column(rows, name)
  local columns = rows.columns
  for _, column in ipairs(columns) do
    if column == name then return end
  end
  new_error("usage.argument", ("`json_columns` has %q, and the columns are %s"):format(name,
    table.concat(columns, ", ")))
end

-- `before` is the number of rows in earlier parts.
local function with_tables(rows, options, before)
  local names = options and options.json_columns
  if not names then return rows end
  for _, name in ipairs(names) do
    if before == 0 then check_column(rows, name) end
    local from_json = native.globals.require("data").from_json
    for i, row in ipairs(rows) do
      local text = rawget(row, name)
      if text ~= nil then row[name] = from_json(text, { file = ("column %q of row %d"):format(name, before + i) }) end
    end
  end
  return rows
end

-- Reads the rows after `part`, which has a cursor. Each part has the same timeout as the first.
local function next_part(part, options, before)
  local limit = { timeout = options and options.timeout or part.timeout }
  return with_tables(fetch_more(part.more, limit), options, before)
end

-- Puts off the next garbage collection while `count` rows are most of the heap: it would walk them all and free little.
local function put_off_collection(count, columns)
  local least_kib = count * (72 + 24 * columns) / 1024  -- a table, its place in the list, a slot for each column
  if collectgarbage("count") < 2 * least_kib and collectgarbage("isrunning") then
    collectgarbage("restart", -1)  -- LuaJIT: as if a collection had just ended
  end
end

-- Reads a large answer in parts, so that other fibers can run in between.
local function whole(query)
  return function(self, sql, values, options)
    local rows = with_tables(query(self, sql, values, options), options, 0)
    if not rows.more then return rows end
    local count, last = #rows, rows
    while last.more do
      last = next_part(last, options, count)
      for i = 1, #last do rows[count + i] = last[i] end
      count = count + #last
      put_off_collection(count, #last.columns)
    end
    getmetatable(rows).__index.more = nil
    return rows
  end
end

native.declare_handle("mysql", "Rows", "Rows of a query, from rows(): for row in rows do ... end")
local check_close = native.declare_function("mysql", { "close", owner = "Rows", params = {},
  doc = "Drop the unread rows and their connection. Call it after a `break`; otherwise both are kept until "
    .. "garbage collection. A session or transaction cannot be used any more if its rows were not read "
    .. "to the end" })

-- Iterates a query part by part. Earlier parts can be collected before the next one is read.
local function each_row(query)
  return function(self, sql, values, options)
    local part, i, before = with_tables(query(self, sql, values, options), options, 0), 0, 0
    local function step()
      i = i + 1
      local row = part and part[i]
      while row == nil do
        if not (part and part.more) then
          part = nil
          return nil
        end
        before = before + #part
        part, i = next_part(part, options, before), 1
        row = part[1]
      end
      return row
    end
    local function close(...)
      check_close(...)
      if part and part.more then close_cursor(part.more) end
      part = nil
    end
    return setmetatable({}, { __call = step, __index = { close = function(_, ...) close(...) end },
      __tostring = function() return "rows of " .. tostring(self) end, __metatable = "Rows" })
  end
end

local function only_row(query)
  return function(self, sql, values, options)
    local rows = query(self, sql, values, options)
    if #rows > 1 then
      new_error("mysql.many_rows",
        "the query has " .. #rows .. " rows, and one() accepts at most one; add a WHERE or LIMIT 1")
    end
    return rows[1]
  end
end

module.error("mysql.many_rows", "`one` was given a query with several rows", "select a single row, or use `query`")

local QUERY_PARAMS = {
  { "sql", "string", "one SELECT, SHOW, DESCRIBE, EXPLAIN or WITH ... SELECT" },
  { "values", "any", "a list with one value for each ? in the statement" },
  { "options", "QueryOptions?", "how to query" },
}
local RAISES = {
  "mysql.not_a_query", "mysql.unreachable", "mysql.access", "mysql.lost", "mysql.timeout", "mysql.statement",
  "data.syntax",
}

local function add_queries(type_name)
  local methods = native.methods("mysql", type_name)
  local first_rows = methods.query
  methods.query = whole(first_rows)
  module.method(type_name, { "one", params = QUERY_PARAMS, returns = "any", waits = true, raises = RAISES,
    returns_doc = "the row, or nil",
    doc = "Query one row", run = only_row(methods.query) })
  module.method(type_name, { "rows", params = QUERY_PARAMS, returns = "Rows", waits = true, raises = RAISES,
    returns_doc = "an iterator: for row in db:rows(...) do ... end",
    doc = "Query any number of rows, one after the other, in constant memory",
    run = each_row(first_rows) })
end

local on_pool, without_session_state = native.methods("mysql", "Database"), native.internal("mysql/session_state")
on_pool.query, on_pool.execute = without_session_state(on_pool.query), without_session_state(on_pool.execute)

add_queries("Database")
add_queries("Session")
add_queries("Transaction")

-- A connection of the block's own -----------------------------------------------------------------------------------

local hidden = native.hidden("mysql")
local open_session, begin = hidden["Database:open_session"], hidden["Database:begin"]
local commit, rollback = hidden["Transaction:commit"], hidden["Transaction:rollback"]
local statements_of = hidden["Transaction:statements"]

local in_transaction = native.methods("mysql", "Transaction")
local execute = in_transaction.execute
in_transaction.execute = function(self, sql, values, options, ...)
  if type(options) == "table" and options.repeatable == true and not native.internal("mysql/is_reverting")() then
    new_error("usage.argument", "remove `repeatable`: it has no effect in a transaction, where a resume asks whether "
      .. "the commit was applied")
  end
  return execute(self, sql, values, options, ...)
end

-- Returns the results of fn. `finish(handle, ok)` runs in any case.
local function use(handle, fn, finish)
  local function ended(ok, ...)
    finish(handle, ok, (...))
    if not ok then error((...), 0) end
    return ...
  end
  return ended(native.pcall(fn, handle))
end

module.method("Database", { "session",
  params = { { "fn", "function", "called as fn(session); the connection is closed when it returns" } },
  returns = "any", returns_doc = "the result of fn",
  waits = true, raises = { "mysql.unreachable", "mysql.access", "mysql.busy", "mysql.session_ended" },
  doc = "Use one connection for several statements, which share temporary tables, variables and locks",
  run = function(self, fn)
    return use(open_session(self), fn, function(session) session:close() end)
  end,
})

module.error("mysql.not_rolled_back", "a transaction failed, and not all of it could be rolled back",
  "check the tables that have no transactions; err.cause is the original error")

-- The error of fn, with a note that some changes remain. It keeps its code.
local function with_remains(transaction, failure, kept)
  local known = native.is_error(failure)
  local message = (known and failure.message or tostring(failure)) .. "; not all of the transaction was rolled back: "
    .. kept
  return native.new_error(known and failure.code or "mysql.not_rolled_back", message, {
    target = known and failure.target or tostring(transaction), detail = known and failure.detail or nil,
    maybe_applied = true, cause = native.to_error(failure),
  })
end

module.method("Database", { "transaction",
  params = { { "fn", "function", "called as fn(transaction)" } },
  returns = "any", returns_doc = "the result of fn", effect = "change",
  waits = true,
  raises = { "mysql.unreachable", "mysql.access", "mysql.deadlock", "mysql.lock_timeout", "mysql.lost",
    "mysql.busy", "mysql.not_transactional",
    "mysql.not_rolled_back", "mysql.session_ended" },
  doc = "Run statements in a transaction: committed when fn returns, rolled back when it raises. Changes by "
    .. "stored functions that `query` calls belong to it, too",
  run = function(self, fn)
    -- A table without transactions changes before the gate sees the commit.
    if route.borrowed[self] then route.borrowed[self]("a transaction on " .. tostring(self)) end
    return use(begin(self, native.is_plan()), fn, function(transaction, ok, failure)
      if ok then
        local statements = statements_of(transaction)
        if #statements == 0 then return transaction:close() end
        local is_committed, refusal = native.pcall(commit, transaction, statements)
        if is_committed then return end
        -- A commit that the gate refuses was not sent, so the transaction still has its locks.
        transaction:close()
        error(refusal, 0)
      end
      -- A stopped fiber cannot wait. The server rolls back when the connection closes.
      local rolled_back, kept
      if not native.is_stop(failure) then rolled_back, kept = native.pcall(rollback, transaction) end
      transaction:close()
      if rolled_back and kept then error(with_remains(transaction, failure, kept), 0) end
    end)
  end,
})

native.internal("mysql/variables")
native.internal("mysql/blockers")
native.internal("mysql/catch_up")
native.internal("mysql/relay_log")
native.internal("mysql/replica_threads")
native.internal("mysql/replica_source")
module.exports.topology = native.internal("mysql/topology")

return module.seal()
