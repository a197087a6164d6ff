-- Global variables of a server: reading them, setting them, and checking that they have the value.
local native = ...

local declare = native.internal("declare")
local default_timeout = native.internal("default_timeout")
local replication = native.internal("mysql/replication")

local module = declare.module("mysql", "MySQL and MariaDB: queries, changes, replication")
local add_method, limit = replication.add_method, replication.limit

module.record("VariableValue", "A global variable", {
  { "name", "string", "its name", required = true },
  { "value", "string", "the value that it has now", required = true },
})
module.record("SetGlobalOptions", "How to set a variable", {
  { "persist", "boolean", "true: the value also holds after a restart (SET PERSIST). It needs MySQL 8.0 or later",
    default = false },
  { "timeout", "duration", "timeout of each query; default: the connection's, or 60s" },
})
module.error("mysql.cannot_persist", "the server would not keep a variable over a restart; nothing was changed",
  "set the variable without `persist`, and write it to the server's option file")
module.error("mysql.variable_differs", "the server accepted the statement, but gave the variable another value",
  "choose a value within the variable's limits, which may depend on other variables. The old value is not restored",
  "VariableValue")

-- The value of a server variable as text; nil: no such variable.
---@param db table
---@param name string
---@param options table
---@return string?
local function variable_of(db, name, options)
  local row = db:one("SHOW GLOBAL VARIABLES WHERE Variable_name = ?", { name }, limit(options))
  return row and row.Value
end

-- Names of the same variable in MariaDB, MySQL, and MySQL from 8.0.26 on.
local APPLIERS = { "slave_parallel_threads", "slave_parallel_workers", "replica_parallel_workers" }

-- The server's name for the variable; `name` itself if there is no other.
---@param db table
---@param name string
---@param options table
---@return string
local function name_on(db, name, options)
  local known = false
  for _, other in ipairs(APPLIERS) do known = known or other == name:lower() end
  if not known or variable_of(db, name, options) then return name end
  for _, other in ipairs(APPLIERS) do
    if variable_of(db, other, options) then return other end
  end
  return name
end

-- Checking the result -----------------------------------------------------------------------------------------------

-- The value with its type: a number for numeric variables and switches, else text or nil.
---@param db table
---@param name string
---@param options table
---@return any
local function typed_value(db, name, options)
  return db:one("SELECT @@GLOBAL." .. name .. " AS value", nil, limit(options)).value
end

---@param value any
---@return boolean
local function is_number(value) return type(value) == "number" or type(value) == "cdata" end

-- The digits of a number, or of a text that is one; nil for other values. Exact beyond 2^53.
---@param value any
---@return string?
local function digits_of(value)
  if type(value) == "number" then return (value % 1 == 0 and "%.0f" or "%.6f"):format(value) end
  if type(value) == "cdata" then return tostring(value):match("^%-?%d+") end
  return type(value) == "string" and (value:match("^%-?%d+$") or value:match("^%-?%d+%.%d+$")) or nil
end

local SWITCH = { ON = "1", TRUE = "1", OFF = "0", FALSE = "0" }

---@param value any
---@return string? digits as digits_of; a switch is 1 or 0
local function comparable(value)
  if type(value) == "boolean" or type(value) == "string" then
    return SWITCH[tostring(value):upper()] or digits_of(value)
  end
  return digits_of(value)
end

---@param digits string
---@param other string
---@return boolean
local function is_same_number(digits, other)
  if digits:find(".", 1, true) or other:find(".", 1, true) then
    return math.abs(tonumber(digits) - tonumber(other)) < 1e-6
  end
  return digits:gsub("^0+", "") == other:gsub("^0+", "")
end

-- MySQL rounds these variables to a multiple of their block size. Only its manual has the sizes; MariaDB reports them.
local BLOCK_SIZES = {
  binlog_cache_size = 4096, binlog_stmt_cache_size = 4096, max_binlog_cache_size = 4096, max_binlog_size = 4096,
  max_binlog_stmt_cache_size = 4096, max_relay_log_size = 4096, key_buffer_size = 4096, read_buffer_size = 4096,
  max_allowed_packet = 1024, slave_max_allowed_packet = 1024, replica_max_allowed_packet = 1024,
  slave_pending_jobs_size_max = 1024, replica_pending_jobs_size_max = 1024, max_heap_table_size = 1024,
  net_buffer_length = 1024, query_alloc_block_size = 1024, query_prealloc_size = 1024, query_cache_size = 1024,
  range_alloc_block_size = 1024, transaction_alloc_block_size = 1024, transaction_prealloc_size = 1024,
  innodb_log_buffer_size = 1024, innodb_log_write_ahead_size = 512, key_cache_block_size = 512, join_buffer_size = 128,
  key_cache_age_threshold = 100, query_cache_min_res_unit = 8, innodb_redo_log_capacity = 2 ^ 20,
  myisam_max_sort_file_size = 2 ^ 20, replica_checkpoint_group = 8, slave_checkpoint_group = 8, rpl_read_size = 4096,
  select_into_buffer_size = 4096, set_operations_buffer_size = 128,
}
-- All others are only rounded down.
local MAY_ROUND_UP = { innodb_buffer_pool_size = true, select_into_buffer_size = true }

---@param db table
---@param name string in lower case
---@param options table
---@return number
local function block_size(db, name, options)
  local block = 1
  if name == "innodb_buffer_pool_size" then
    block = math.max(2 ^ 20, (tonumber(variable_of(db, "innodb_buffer_pool_chunk_size", options)) or 0)
      * (tonumber(variable_of(db, "innodb_buffer_pool_instances", options)) or 1))
  end
  name = name:match("[^.]*$")  -- a named key cache: hot.key_buffer_size
  if not replication.server_of(db, options).mariadb then return BLOCK_SIZES[name] or block end
  local row = db:one("SELECT NUMERIC_BLOCK_SIZE AS size FROM information_schema.SYSTEM_VARIABLES WHERE "
    .. "VARIABLE_NAME = ?", { name:upper() }, limit(options))
  return math.max(block, tonumber(row and row.size) or 1)
end

-- The servers' warnings for "your value was replaced": ER_WRONG_ARGUMENTS, ER_TRUNCATED_WRONG_VALUE.
local REPLACED = { [1210] = true, [1292] = true }

-- Compares the variable with the value that was set. The server respells texts (sql_mode = 'ANSI' becomes a list), so
-- another text counts only if the server warned.
---@param db table
---@param name string in lower case
---@param wanted any
---@param actual any
---@param warnings table[]
---@param options table
---@return "same"|"rounded"|"differs"
local function compare(db, name, wanted, actual, warnings, options)
  local digits, actual_digits = comparable(wanted), comparable(actual)
  if digits and actual_digits then
    if is_same_number(digits, actual_digits) then return "same" end
    if is_number(actual) then
      local block, number = block_size(db, name, options), tonumber(actual_digits)
      local lost = tonumber(digits) - number
      if MAY_ROUND_UP[name] then lost = math.abs(lost) end
      -- A size of 0 switches a feature off.
      local is_rounded = block > 1 and number > 0 and number % block == 0 and lost >= 0 and lost < block
      return is_rounded and "rounded" or "differs"
    end
    -- An enumeration takes the index of a word: only 0 and 1 are certain to mean OFF and ON.
    if digits == "0" or digits == "1" then return "differs" end
  end
  if type(wanted) == "string" and wanted:lower() == tostring(actual):lower() then return "same" end
  for _, warning in ipairs(warnings) do
    if REPLACED[warning.code] then return "differs" end
  end
  return "same"
end

-- MySQL 5.7 shows the new size only when the resizing has ended, which may take hours.
---@param db table
---@param options table
---@return boolean
local function is_resizing(db, options)
  local row = db:one("SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_resize_status'", nil, limit(options))
  return row ~= nil and row.Value ~= "" and not row.Value:find("^Completed") and not row.Value:find("^Size did not")
end

-- Raises unless the variable has the value. Logs the server's warnings.
---@param db table
---@param name string in lower case
---@param wanted any
---@param warnings table[]
---@param options table
local function check_result(db, name, wanted, warnings, options)
  local verdict, actual = "same", nil
  local in_background = name == "innodb_buffer_pool_size" and is_resizing(db, options)
  -- Variables such as innodb_buffer_pool_dump_now start an action, and always read OFF.
  if not name:find("_now$") and not name:find("_abort$") then
    actual = typed_value(db, name, options)
    verdict = compare(db, name, wanted, actual, warnings, options)
  end
  local said = {}
  for _, warning in ipairs(warnings) do
    if warning.level ~= "Note" then said[#said + 1] = ("%s [%d]"):format(warning.message, warning.code) end
  end
  local reason = #said > 0 and "; the server warns: " .. table.concat(said, "; ") or ""
  if verdict == "rounded" then return end
  if verdict == "same" then
    if #said > 0 then native.warn(("%s: %s was set%s"):format(tostring(db), name, reason)) end
    return
  end
  local actual_text = digits_of(actual) or tostring(actual)
  local values = ("%s is %s instead of %s"):format(name, actual_text, digits_of(wanted) or tostring(wanted))
  if in_background then
    native.log("info", ("%s: %s, because the server is still resizing the buffer pool%s"):format(tostring(db), values,
      reason))
  else
    error(native.new_error("mysql.variable_differs", values .. reason
      .. "; choose a value within the variable's limits",
      { target = tostring(db), maybe_applied = true, detail = { name = name, value = actual_text } }), 0)
  end
end

---@param db table
---@param scope "GLOBAL"|"PERSIST"
---@param name string
---@param value any
---@param literal string? the value as SQL; nil: it is bound
---@param options table
---@return table result
local function set(db, scope, name, value, literal, options)
  return db:execute(("SET %s %s = %s"):format(scope, name, literal or "?"), not literal and { value } or nil,
    default_timeout.keep_usual { repeatable = true, timeout = options.timeout })
end

---@param db table
---@param name string
---@param value any
---@param literal string?
---@param options table
local function set_and_check(db, name, value, literal, options)
  local result = set(db, "GLOBAL", name, value, literal, options)
  if not native.is_plan() then check_result(db, name:lower(), value, result.warnings, options) end
end

---@param db table
---@param name string
---@param options table
local function require_persistence(db, name, options)
  local loads = variable_of(db, "persisted_globals_load", options)
  if loads == "ON" then return end
  local why = loads and "persisted_globals_load is OFF, so a restart would ignore it"
    or "only MySQL 8.0 and later have SET PERSIST"
  error(native.new_error("mysql.cannot_persist", ("%s was not set, because %s. Set it without `persist`, and write it "
    .. "to the server's option file"):format(name, why), { target = tostring(db) }), 0)
end

-- Methods -----------------------------------------------------------------------------------------------------------

add_method { "set_read_only",
  params = {
    { "wanted", "boolean", "true: only replication may change data" },
    { "options", "CallOptions?", "how long to wait" },
  },
  effect = "change", repeatable = true, waits = true,
  raises = { "mysql.access", "mysql.unreachable", "mysql.statement", "mysql.variable_differs" },
  doc = "Make the server read-only or writable; with super_read_only, if supported, also for administrators",
  run = function(db, wanted, options)
    local value = wanted and "ON" or "OFF"
    -- Setting super_read_only ON also sets read_only; setting read_only OFF also clears super_read_only.
    local name = wanted and variable_of(db, "super_read_only", options) and "super_read_only" or "read_only"
    set_and_check(db, name, value, value, options)
  end,
}

add_method { "variables",
  params = {
    { "pattern", "string?", "a pattern for LIKE: \"%timeout%\"; default: all" },
    { "options", "CallOptions?", "how long to wait" },
  },
  returns = "table<string, any>", returns_doc = "name -> value as text",
  waits = true, raises = { "mysql.access", "mysql.unreachable" },
  doc = "Read the server's global variables. The number of parallel appliers is also available under the names of"
    .. " other "
    .. "servers: slave_parallel_threads, slave_parallel_workers, replica_parallel_workers",
  run = function(db, pattern, options)
    local values = {}
    local all = "SHOW GLOBAL VARIABLES WHERE Variable_name LIKE ?"
    for _, row in ipairs(db:query(all, { pattern or "%" }, limit(options))) do
      values[row.Variable_name] = row.Value
    end
    if pattern and next(values) == nil then
      values[pattern] = variable_of(db, name_on(db, pattern, options), options)
    end
    return values
  end,
}

add_method { "set_global",
  params = {
    { "name", "string", "the variable" },
    { "value", "any", "its new value; a number may also be given as the text that variables() returns" },
    { "options", "SetGlobalOptions?", "persistence and timeout" },
  },
  effect = "change", repeatable = true, waits = true,
  raises = { "mysql.access", "mysql.unreachable", "mysql.statement", "mysql.variable_differs", "mysql.cannot_persist" },
  doc = "Set a global variable until the server restarts, or with `persist` permanently. It raises if the server "
    .. "stores another value, such as its maximum. Rounding to the block size of the variable is accepted. The "
    .. "number of parallel appliers can also be set by the names of other servers, see variables()",
  run = function(db, name, value, options)
    if not name:match("^[%w_.]+$") then
      error(native.new_error("usage.argument", string.format("%q is not a name of a variable", name)), 0)
    end
    name = name_on(db, name, options)
    -- A numeric variable refuses text, and a text variable refuses numbers.
    local literal = type(value) == "string" and digits_of(value) or nil
    if literal and not (variable_of(db, name, options) and is_number(typed_value(db, name, options))) then
      literal = nil
    end
    if options.persist then require_persistence(db, name, options) end
    set_and_check(db, name, value, literal, options)
    -- Only after the check: a value that the server has replaced must not outlast a restart.
    if options.persist then set(db, "PERSIST", name, value, literal, options) end
  end,
}
