-- The tables of a server, and the SQL with which mysql_ha.verify reads one.
local grants, list = require "mysql_ha.lib.checks.grants", require "ops.list"
local column_types = require "mysql_ha.lib.evidence.column_types"
local settings = require("mysql_ha.library").settings

local tables, quoted = {}, grants.quoted

---@class mysql_ha.Column
---@field name string
---@field type string
---@field full_type string?  with its length, sign or members
---@field charset string?
---@field collation string?

---@class mysql_ha.Table
---@field database string
---@field name string
---@field title string  DATABASE.TABLE
---@field has_row_locks boolean
---@field columns mysql_ha.Column[]
---@field key mysql_ha.Column[]?  a unique key without NULL, whose values can be written as literals
---@field index string?  the name of that key on the primary

---@alias mysql_ha.Key string[]  a literal for each column of the key

local NOT_REPLICATED = { "mysql", "sys", "information_schema", "performance_schema", settings.repair.schema }

-- The kinds of types that a key may have.
local KIND = { char = "text", varchar = "text", binary = "bytes", varbinary = "bytes" }
for name in ("tinyint smallint mediumint int bigint decimal year bit enum"):gmatch("%S+") do KIND[name] = "number" end
for name in ("date datetime timestamp time uuid inet4 inet6"):gmatch("%S+") do KIND[name] = "quoted" end

--- A server hides the tables and columns that an account may not read, and they would pass as equal.
---@param server mysql_ha.Server
---@param databases string[]?  nil: all
---@return string?
function tables.why_hidden(server, databases)
  local held = grants.own(server)
  for _, object in ipairs(databases and list.map(databases, function(name) return quoted(name) .. ".*" end)
    or { "*.*" }) do
    if not grants.giving(held, "SELECT", object) then
      return ("opshost's account may not see all tables of %s; grant it SELECT ON %s"):format(server.name, object)
    end
  end
  for _, row in ipairs(server.db:query "SHOW GRANTS") do
    local database = row[row.columns[1]]:match("^REVOKE .*SELECT.* ON [`\"](.*)[`\"]%.%*")
    if database and (databases and list.contains(databases, database)
      or not databases and not list.contains(NOT_REPLICATED, database)) then
      return ("SELECT on %s is revoked from opshost's account on %s; grant it again"):format(database, server.name)
    end
  end
  return nil
end

---@param server mysql_ha.Server
---@param databases string[]?  nil: those of applications
---@return table<string, { database: string, name: string, title: string, has_row_locks: boolean }>  by quoted name
function tables.list(server, databases)
  local found = {}
  for _, row in ipairs(server.db:query("SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, ENGINE AS engine, TABLE_TYPE AS "
    .. "type FROM information_schema.TABLES WHERE TABLE_SCHEMA " .. (databases and "IN" or "NOT IN") .. " ("
    .. ("?"):rep(#(databases or NOT_REPLICATED), ", ") .. ")", databases or NOT_REPLICATED)) do
    if not row.type:find("VIEW") and (not databases or list.contains(databases, row.db)) then
      found[quoted(row.db) .. "." .. quoted(row.name)] = { database = row.db, name = row.name,
        title = row.db .. "." .. row.name, has_row_locks = row.engine == "InnoDB" and row.type ~= "SEQUENCE" }
    end
  end
  return found
end

--- The stored columns. A virtual one has no data, and on MariaDB may depend on the time.
---@param server mysql_ha.Server
---@param of { database: string, name: string }
---@return mysql_ha.Column[]  empty: there is no such table
function tables.columns(server, of)
  local full_types = column_types.read(server, of)
  return list.map(list.filter(server.db:query("SELECT TABLE_SCHEMA AS db, TABLE_NAME AS tbl, COLUMN_NAME AS name, "
    .. "DATA_TYPE AS type, CHARACTER_SET_NAME AS charset, COLLATION_NAME AS coll, EXTRA AS extra FROM "
    .. "information_schema.COLUMNS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION",
    { of.database, of.name }), function(row)
    return row.db == of.database and row.tbl == of.name and not (row.extra or ""):find("VIRTUAL")
  end), function(row)
    return { name = row.name, type = row.type, full_type = full_types[row.name], charset = row.charset,
      collation = row.coll }
  end)
end

--- Equal for columns that can hold the same values, and that the same SQL can compare.
---@param columns mysql_ha.Column[]
---@return string
function tables.definition(columns)
  return table.concat(list.map(columns, function(column)
    return ("%s %s %s"):format(quoted(column.name), column.full_type or column.type,
      ((column.collation or ""):gsub("^utf8mb3", "utf8")))
  end), ", ")
end

--- The primary key, or another unique one.
---@param server mysql_ha.Server
---@param of mysql_ha.Table  with its columns
---@return mysql_ha.Column[]?
---@return string? index  its name
function tables.key(server, of)
  local by_name, keys, order = {}, {}, {}
  for _, column in ipairs(of.columns) do by_name[column.name] = KIND[column.type] and column end
  for _, row in ipairs(server.db:query(("SHOW INDEX FROM %s.%s"):format(quoted(of.database), quoted(of.name)))) do
    local name, column = row.Key_name, by_name[row.Column_name or ""]
    if keys[name] == nil then keys[name], order[#order + 1] = {}, name end
    local is_usable = column and row.Non_unique == 0 and row.Null ~= "YES" and not row.Sub_part
      and row.Index_type == "BTREE" and rawget(row, "Visible") ~= "NO" and rawget(row, "Ignored") ~= "YES"
    if not is_usable then keys[name] = false elseif keys[name] then table.insert(keys[name], column) end
  end
  local index = list.filter(order, function(name) return keys[name] ~= false end)[1]
  return keys[index or ""], index
end

--- A text that differs for different values, whatever the collation, the time zone or the display width.
---@param column mysql_ha.Column
---@return string
local function exact(column)
  local name, kind = quoted(column.name), column.type
  local value = (kind:find("blob$") or kind:find("text$")) and ("SHA2(%s, 256)"):format(name)
    or kind == "timestamp" and ("UNIX_TIMESTAMP(%s)"):format(name)
    or (kind == "float" or kind == "double") and ("%s + 0e0"):format(name)
    or ("HEX(CAST(%s AS BINARY))"):format(name)
  return ("IF(%s IS NULL, 'N', CONCAT(%s))"):format(name, value)
end

--- NULL if a row exceeds max_allowed_packet.
---@param of mysql_ha.Table
---@return string
local function digest(of)
  return ("LEFT(SHA2(CONCAT(%s), 256), 16)"):format(table.concat(list.map(of.columns, exact), ", ',', "))
end

---@param of mysql_ha.Table
---@return string  the columns k1, k2, ..., for tables.key_of
local function key_columns(of)
  local parts = {}
  for i, column in ipairs(of.key) do
    local form = ({ number = "CONCAT(%s + 0)", quoted = "CONCAT(%s)" })[KIND[column.type]] or "HEX(%s)"
    parts[i] = form:format(quoted(column.name)) .. " AS k" .. i
  end
  return table.concat(parts, ", ")
end

--- A value enters a statement only as digits, so that no data can become SQL.
---@param of mysql_ha.Table
---@param row table
---@return mysql_ha.Key
function tables.key_of(of, row)
  local key = {}
  for i, column in ipairs(of.key) do
    local kind, value = KIND[column.type], row["k" .. i]
    assert(value:find(kind == "quoted" and "^[%x :.-]+$" or kind == "number" and "^%-?[%d.]+$" or "^%x*$"),
      "a key has an unexpected form")
    key[i] = kind == "number" and value or kind == "quoted" and ("'%s'"):format(value)
      or kind == "bytes" and ("X'%s'"):format(value)
      or ("_%s X'%s' COLLATE %s"):format(column.charset, value, quoted(column.collation))
  end
  return key
end

local LARGEST_LISTED_ENUM = 1000

--- Servers use no index for < and > on an ENUM, and would read the whole table for each chunk. So this lists numbers.
---@param column mysql_ha.Column
---@param operator "="|">"|"<"|"<="
---@param literal string
---@return string
local function comparison(column, operator, literal)
  local name, size = quoted(column.name), operator ~= "=" and column_types.enum_size(column.full_type)
  if not size or size > LARGEST_LISTED_ENUM then return ("%s %s %s"):format(name, operator, literal) end
  -- 0 is the invalid value, which rows may have. With a number above `size`, MySQL would use no index.
  local own, numbers = tonumber(literal), {}
  for number = operator == ">" and own + 1 or 0, operator == ">" and size or operator == "<" and own - 1 or own do
    numbers[#numbers + 1] = number
  end
  return numbers[1] and ("%s IN (%s)"):format(name, table.concat(numbers, ", ")) or "FALSE"
end

--- The condition for the rows with this key, after it, or up to it.
---@param of mysql_ha.Table
---@param operator "="|">"|"<="
---@param key mysql_ha.Key
---@return string
function tables.condition(of, operator, key)
  local condition = comparison(of.key[#key], operator, key[#key])
  for i = #key - 1, 1, -1 do
    condition = ("%s AND %s"):format(comparison(of.key[i], "=", key[i]), condition)
    if operator ~= "=" then
      condition = ("(%s OR %s)"):format(comparison(of.key[i], operator == ">" and ">" or "<", key[i]), condition)
    end
  end
  return condition
end

--- A condition for a person, with printable texts as they are.
---@param condition string
---@return string
function tables.readable(condition)
  return (condition:gsub("_%w+ X'(%x*)' COLLATE `[%w_]+`", function(digits)
    local text = digits:gsub("..", function(pair) return string.char(tonumber(pair, 16)) end)
    return not text:find("[^ -~]") and not text:find("['\\]") and ("'%s'"):format(text) or nil
  end))
end

---@param of mysql_ha.Table
---@param columns string
---@param where string
---@param index string?
---@return string
local function select_from(of, columns, where, index)
  return ("SELECT %s FROM %s.%s%s WHERE %s"):format(columns, quoted(of.database), quoted(of.name),
    index and (" FORCE INDEX (%s)"):format(quoted(index)) or "", where)
end

--- Selects the key of the last one of `count` rows.
---@param of mysql_ha.Table
---@param where string
---@param count integer
---@param after mysql_ha.Key?  the key after which `where` begins
---@return string
function tables.boundary_query(of, where, count, after)
  -- With the table's name, ORDER BY does not take an alias for a column of the same name.
  local order = list.map(of.key, function(column) return quoted(of.name) .. "." .. quoted(column.name) end)
  -- At its last member, a leading ENUM is constant. With it in ORDER BY, the server would sort all remaining rows.
  for i, literal in ipairs(after or {}) do
    if i == #of.key or tostring(column_types.enum_size(of.key[i].full_type)) ~= literal then break end
    table.remove(order, 1)
  end
  -- If the listed members have most of the rows, MySQL would scan the index from its start.
  local index = column_types.enum_size(of.key[1].full_type) and of.index
  return ("%s ORDER BY %s LIMIT 1 OFFSET %d"):format(select_from(of, key_columns(of), where, index),
    table.concat(order, ", "), count - 1)
end

--- Selects `n` and `total`, which is negative if a row has no digest. With XOR, two equal rows would cancel out.
---@param of mysql_ha.Table
---@param where string
---@return string
function tables.sum_query(of, where)
  return select_from(of, ("COUNT(*) AS n, CONCAT(IFNULL(SUM(IFNULL(CAST(CONV(%s, 16, 10) AS UNSIGNED), -1%s)), 0)) AS "
    .. "total"):format(digest(of), ("0"):rep(35)), where)
end

--- Selects the key and the `digest` of each row.
---@param of mysql_ha.Table
---@param where string
---@return string
function tables.rows_query(of, where)
  return select_from(of, ("%s, %s AS digest"):format(key_columns(of), digest(of)), where)
end

return tables
