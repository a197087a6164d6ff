-- Finds what a dump lacks or changes, although mysqldump reports nothing.
local native = ...

local client = native.internal("mysql/dump/client")
local replication = native.internal("mysql/replication")

local losses = {}

---@class mysql.DumpedTable
---@field db string
---@field name string
---@field type string "BASE TABLE", "SYSTEM VERSIONED"
---@field engine string

---@class mysql.DumpedColumn
---@field db string
---@field table_name string
---@field name string
---@field type string "enum"
---@field definition string "enum('a','b')"
---@field charset string?
---@field default_value string?

---@class mysql.BeforeDump
---@field can_dump_versions boolean? true: --dump-history is needed, and the server could restore its result
---@field obstacle string? why not, if it is needed
---@field has_prepared boolean? an XA transaction was prepared
---@field doubt string? why the dump may lack objects

local SYSTEM = { mysql = true, sys = true, information_schema = true, performance_schema = true }
-- The rows of these are in other tables or on other servers, and in no dump.
local LINKS = { MRG_MYISAM = true, FEDERATED = true, SPIDER = true, CONNECT = true, OQGRAPH = true }

---@param name string
---@return string
local function quoted(name) return "`" .. name:gsub("`", "``") .. "`" end

---@param list string[] empty: all
---@param name string
---@return boolean
local function selects(list, name)
  for _, other in ipairs(list) do
    -- With lower_case_table_names, the server has another spelling than the caller.
    if other:lower() == name:lower() then return true end
  end
  return #list == 0
end

--- A dump may succeed where this further connection fails, also in its tunnel.
---@param fn fun(): any
---@return any result
---@return string? failure
local function attempt(fn)
  local ok, result = native.pcall(fn)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
  return nil, result.message
end

---@class mysql.DumpScope
---@field databases string[] empty: all
---@field tables string[] empty: all
---@field query fun(sql: string, values: any[]?): table[]

---@param db table
---@param databases string[]
---@param options table
---@param seconds number for all queries together
---@return mysql.DumpScope
local function scope_of(db, databases, options, seconds)
  local now = native.globals.require("ops").now
  local deadline = now() + seconds
  return { databases = databases, tables = options.tables, query = function(sql, values)
    return replication.check(db, sql, { values = values, timeout = math.max(deadline - now(), 1) }) or {}
  end }
end

--- The rows of a query of information_schema that are about dumped tables.
---@param scope mysql.DumpScope
---@param sql string ends with a condition, and selects `db`
---@param field string has the name of the table
---@return table[]
local function catalog(scope, sql, field)
  local rows = {}
  -- With one name, servers open only the tables of that database.
  for i = 1, math.max(#scope.databases, 1) do
    local name = scope.databases[i]
    for _, row in ipairs(scope.query(sql .. (name and " AND table_schema = ?" or ""), name and { name })) do
      if not SYSTEM[row.db] and selects(scope.tables, row[field]) then rows[#rows + 1] = row end
    end
  end
  return rows
end

local TABLES = "SELECT table_schema AS db, table_name AS name, table_type AS type, engine AS engine FROM "
  .. "information_schema.tables WHERE "
local COLUMNS = "SELECT table_schema AS db, table_name AS table_name, column_name AS name, data_type AS type, "
  .. "column_type AS definition, character_set_name AS charset, column_default AS default_value "
  .. "FROM information_schema.columns WHERE "
local VERSIONED = "SYSTEM VERSIONED"

---@param scope mysql.DumpScope
---@return string? why --dump-history would fail, or its dump could not be restored on this server
local function obstacle_to_versions(scope)
  local server = scope.query("SHOW GLOBAL VARIABLES WHERE Variable_name IN ('secure_timestamp', "
    .. "'system_versioning_insert_history')")
  if #server < 2 then return "the server is older than MariaDB 10.11" end
  for _, variable in ipairs(server) do
    if variable.Value == "YES" then return "secure_timestamp is YES" end
  end
  local column = catalog(scope, COLUMNS .. "generation_expression = 'ROW START' AND data_type = 'bigint'",
    "table_name")[1]
  return column and ("mysqldump cannot dump history together with %s.%s, which is versioned by transaction ids")
    :format(column.db, column.table_name)
end

--- Sets `obstacle` or `can_dump_versions`, if a dumped table has history.
---@param scope mysql.DumpScope
---@param before mysql.BeforeDump
local function check_versions(scope, before)
  if not catalog(scope, TABLES .. "table_type = '" .. VERSIONED .. "'", "name")[1] then return end
  before.obstacle = obstacle_to_versions(scope)
  before.can_dump_versions = not before.obstacle
end

--- Raises if mysqldump would leave out objects that the account cannot see.
---@param db table
---@param scope mysql.DumpScope
---@param options table
---@return string? doubt
local function require_grants(db, scope, options)
  local omissions, cure
  local _, failure = attempt(function()
    omissions, cure = native.internal("mysql/dump/grants")(scope.query, scope.databases, options)
  end)
  if not omissions then return failure and "the account's grants could not be checked: " .. failure end
  local text = "the account cannot see " .. omissions
  client.fail(db, "mysql.dump", ("%s, so the dump could be incomplete; nothing was written. Run: %s To dump less, name "
    .. '`tables`, or put "--skip-triggers" or "--skip-routines" into `arguments`'):format(text, cure),
    { detail = { message = text } })
end

--- What has to be known before mysqldump starts. What cannot be read here, `after` reports as lost.
---@param db table
---@param databases string[]
---@param options table
---@return mysql.BeforeDump
function losses.before(db, databases, options)
  local scope, before = scope_of(db, databases, options, math.min(options.timeout, 60)), {}
  before.doubt = not replication.is_state_unknown() and require_grants(db, scope, options) or nil
  if native.is_plan() then return before end
  local _, failure = attempt(function() if options.history then check_versions(scope, before) end end)
  before.obstacle = before.obstacle or failure
  before.has_prepared = options.position and attempt(function() return scope.query("XA RECOVER")[1] ~= nil end)
  return before
end

-- Values ------------------------------------------------------------------------------------------------------------

--- The condition that a FLOAT is not the one nearest to its text, which has 6 digits. MySQL 5.7 has no cast to FLOAT.
---@param value string
---@return string
local function is_rounded(value)
  return (("ABS(@ - CONCAT(@)) >= POW(2, GREATEST(FLOOR(LOG2(NULLIF(ABS(CONCAT(@)), 0))), -126) - 24)")
    :gsub("@", { ["@"] = value }))
end

--- The condition that a text does not come back from another character set.
---@param value string
---@param own string?
---@param other string
---@return string
local function is_garbled(value, own, other)
  return ("NOT CAST(%s AS BINARY) <=> CAST(CONVERT(CONVERT(%s USING %s) USING %s) AS BINARY)")
    :format(value, value, other, quoted(own or "binary"))
end

-- The condition that a JSON value has a decimal number, which compares equal to its double. MySQL 5.7 cannot list the
-- members of a value, so there only a change of the text shows one.
local HAS_DECIMAL = (([[@ = # AND (LENGTH(CAST(@ AS CHAR CHARACTER SET utf8mb4)) <> LENGTH(#)
  /*!80004 OR EXISTS (SELECT 1 FROM JSON_TABLE(JSON_EXTRACT(JSON_ARRAY(@), '$**.*', '$**[*]'), '$[*]'
    COLUMNS (opshost_member JSON PATH '$')) AS members WHERE JSON_TYPE(opshost_member) = 'DECIMAL') */)]])
  :gsub("%s+", " "):gsub("#", "CAST(CAST(@ AS CHAR CHARACTER SET utf8mb4) AS JSON)"))

-- These come back from utf8mb4 unchanged.
local EXACT_CHARSETS = { "utf8", "utf8mb3", "utf8mb4", "latin1", "utf16", "utf16le", "utf32", "binary" }
local SUSPECTS = COLUMNS .. "extra NOT LIKE '%STORED%' AND extra NOT LIKE '%VIRTUAL%' AND (data_type IN ('float', "
  .. "'json', 'enum', 'set') OR LOCATE(CHAR(63), column_default) OR character_set_name NOT IN ('"
  .. table.concat(EXACT_CHARSETS, "', '") .. "'))"

--- What mysqldump changes. `condition` gives SQL that is true for an affected row, or nothing if there can be none.
---@type {text: string, condition: fun(column: mysql.DumpedColumn, name: string): string|false|nil}[]
local CHANGES = {
  { text = "FLOAT values of %s are rounded to 6 digits", condition = function(column, name)
    -- FLOAT(M,D) is written with all the digits that it was stored with.
    return column.type == "float" and not column.definition:find(",") and is_rounded(name)
  end },
  { text = "dates, times or binary strings inside JSON values of %s become text", condition = function(column, name)
    return column.type == "json" and ("%s <> CAST(CAST(%s AS CHAR CHARACTER SET utf8mb4) AS JSON)"):format(name, name)
  end },
  { text = "decimal numbers inside JSON values of %s become doubles", condition = function(column, name)
    return column.type == "json" and HAS_DECIMAL:gsub("@", { ["@"] = name })
  end },
  { text = "characters of %s that have no Unicode code point of their own are replaced",
    condition = function(column, name)
      return column.charset and not selects(EXACT_CHARSETS, column.charset)
        and is_garbled(name, column.charset, "utf8mb4")
    end },
  -- SHOW CREATE TABLE prints a question mark for what utf8mb3 lacks.
  { text = "ENUM or SET values of %s with emoji or other 4-byte characters are lost", condition = function(column, name)
    return column.definition:find("?", 1, true) and is_garbled(name, column.charset, "utf8")
  end },
  { text = "ENUM or SET values of %s confuse the member '' with no member", condition = function(column, name)
    if not column.definition:find("[(,]''[,)]") then return nil end
    return column.type == "enum" and name .. " + 0 = 0"
      or ("BIT_COUNT(@ + 0) <> (@ <> '') + LENGTH(@) - LENGTH(REPLACE(@, ',', ''))"):gsub("@", { ["@"] = name })
  end },
  { text = "column defaults of %s are rounded or lose characters", condition = function(column, name)
    local default, value = column.default_value or "", "DEFAULT(" .. name .. ")"
    if column.type == "float" then
      return default:find("^[%d.e+-]+$") and not column.definition:find(",") and is_rounded(value)
    end
    -- Only MariaDB quotes a default; MySQL writes such characters in hexadecimal.
    return column.charset and default:find("^'.*%?.*'$") and is_garbled(value, column.charset, "utf8")
  end },
}

---@param tables mysql.DumpedTable[]
---@return string
local function names_of(tables)
  local names, most = {}, 10
  for i, one in ipairs(tables) do names[i] = one.db .. "." .. one.name end
  table.sort(names)
  return table.concat(names, ", ", 1, math.min(#names, most))
    .. (#names > most and (" and %d more tables"):format(#names - most) or "")
end

--- Adds to `found`, so that a failure keeps what was found before it.
---@param scope mysql.DumpScope
---@param tables mysql.DumpedTable[]
---@param has_versions boolean
---@param found table<table, mysql.DumpedTable[]> by the entry of CHANGES
local function search_values(scope, tables, has_versions, found)
  local columns = {}
  for _, column in ipairs(catalog(scope, SUSPECTS, "table_name")) do
    local key = quoted(column.db) .. "." .. quoted(column.table_name)
    columns[key] = columns[key] or {}
    table.insert(columns[key], column)
  end
  for _, one in ipairs(tables) do
    local key = quoted(one.db) .. "." .. quoted(one.name)
    for _, change in ipairs(columns[key] and not LINKS[one.engine:upper()] and CHANGES or {}) do
      local conditions = {}
      for _, column in ipairs(columns[key]) do
        conditions[#conditions + 1] = change.condition(column, quoted(column.name)) or nil
      end
      if conditions[1] and scope.query(("SELECT 1 FROM %s%s WHERE (%s) LIMIT 1"):format(key,
        has_versions and one.type == VERSIONED and " FOR SYSTEM_TIME ALL" or "", table.concat(conditions, ") OR (")))[1]
      then
        found[change] = found[change] or {}
        table.insert(found[change], one)
      end
    end
  end
end

---@param scope mysql.DumpScope
---@param options table
---@param before mysql.BeforeDump
---@param has_versions boolean
---@return string[]
---@return boolean is_known true: it has found a loss, and not only failed
local function lost_data(scope, options, before, has_versions)
  local lost, found = {}, {}
  local _, failure = attempt(function()
    local tables, versioned = catalog(scope, TABLES .. "engine IS NOT NULL", "name"), {}
    for _, one in ipairs(tables) do versioned[#versioned + 1] = one.type == VERSIONED and one or nil end
    if versioned[1] and options.history and not has_versions then
      lost[1] = ("the dump lacks the earlier row versions of %s: %s"):format(names_of(versioned),
        before.obstacle or "mysqldump has no --dump-history; install that of MariaDB 10.11 or later")
    end
    if options.check_values then search_values(scope, tables, has_versions, found) end
  end)
  for _, change in ipairs(CHANGES) do
    lost[#lost + 1] = found[change] and "in the dump, " .. change.text:format(names_of(found[change]))
  end
  local is_known = lost[1] ~= nil
  lost[#lost + 1] = failure and "it is unknown whether the dump is exact, because the check failed: " .. failure
  return lost, is_known
end

--- For a database without a connection, before its dump.
---@param query fun(sql: string, values: any[]?): table[]
---@param database string
---@param check_values boolean
---@return string[] lost
---@return boolean with_versions true: the dump needs --dump-history
function losses.predict(query, database, check_values)
  local scope, before = { databases = { database }, tables = {}, query = query }, {}
  check_versions(scope, before)
  local with_versions = before.can_dump_versions == true
  return lost_data(scope, { history = true, check_values = check_values }, before, with_versions), with_versions
end

-- Positions ---------------------------------------------------------------------------------------------------------

--- Tables without transactions are read as they are later, not as they were at the position.
---@param db table
---@param scope mysql.DumpScope
---@return string?
local function unstable_tables(db, scope)
  local names = {}
  for row in db:rows("SELECT t.table_schema AS db, t.table_name AS name FROM information_schema.tables t JOIN "
    .. "information_schema.engines e ON e.engine = t.engine WHERE e.transactions = 'NO' ORDER BY 1, 2") do
    if not SYSTEM[row.db] and selects(scope.databases, row.db) and selects(scope.tables, row.name) then
      names[#names + 1] = row.db .. "." .. row.name
    end
  end
  return names[1] and ("%s%s no transactions: rows written there during the dump reach a seeded replica twice")
    :format(names[1], #names > 1 and (" and %d more tables have"):format(#names - 1) or " has")
end

--- Checks a complete dump against its server.
---@param db table
---@param databases string[]
---@param options table
---@param before mysql.BeforeDump
---@param result table of the script
---@return string[] warnings
---@return string[] lost those of the warnings that name changed data, or say that it could not be searched
---@return boolean is_inexact
function losses.after(db, databases, options, before, result)
  local timeout = native.internal("default_timeout").of_change(options)
  local scope = scope_of(db, databases, options, timeout - result.duration)
  local warnings = { before.doubt }
  local is_locked = (" " .. table.concat(options.arguments or {}, " ")):find(" --lock-all-tables", 1, true)
  if options.position and not is_locked then warnings[#warnings + 1] = unstable_tables(db, scope) end
  if before.has_prepared then
    warnings[#warnings + 1] = "an XA transaction was prepared when the dump began; a seeded replica may lack its rows, "
      .. "and then stops at its commit"
  end
  local lost, is_inexact = lost_data(scope, options, before, client.said(result, "versions") ~= nil)
  for _, text in ipairs(lost) do warnings[#warnings + 1] = text end
  return warnings, lost, is_inexact
end

return losses
