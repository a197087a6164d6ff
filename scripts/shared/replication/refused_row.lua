-- The row that stopped an applier with error 1062: its key exists already. Shows how it differs on both sides, for a
-- person to decide about.
local secret = require "ops.secret"
local server_text = require "shared.lib.server.text"

local M = {}

---@class shared.RowOptions
---@field timeout number|string  of a query that may read a whole table
---@field secret_columns string[]?  Lua patterns for further columns whose values are not shown

--- Parses the error of an applier to {table, key, entry, log, position}; nil for other errors. `log` and `position`:
--- the end of the refused event in the binary log of the other side; `log` is nil where the server does not name it.
---@param message string
---@return table?
function M.parse(message)
  local name, entry, key = message:match("event on table ([^;]+); Duplicate entry '(.-)' for key '([^']+)'")
  local position = message:match("end_log_pos (%d+)")
  if not name or not position then return nil end
  -- MySQL says "source log" since 8.0.26. A parallel worker names the log first, and may call it FIRST later.
  local log = message:match("master log ([^,]+), end_log_pos") or message:match("source log ([^,]+), end_log_pos")
  return {
    table = name, key = key:match("[^.]+$"), entry = entry, position = tonumber(position),
    log = log ~= "FIRST" and log or nil,
  }
end

---@param text string
---@return string
local function name(text) return "`" .. text:gsub("`", "``") .. "`" end

---@param text string
---@return string
local function value(text) return "'" .. text:gsub("\\", "\\\\"):gsub("'", "''") .. "'" end
M.value = value

--- The table's name for SQL.
---@param refused {table: string}
---@return string
function M.table_name(refused)
  local schema, only = refused.table:match("^([^.]+)%.(.+)$")
  return schema and name(schema) .. "." .. name(only) or name(refused.table)
end

-- SQL for the key as the server's message has it: the values of several columns are joined with "-".
---@param server shared.ReplicaServer
---@param refused table
---@return string
local function key_of(server, refused)
  local columns = {}
  for _, row in ipairs(server.query(("SHOW KEYS FROM %s WHERE Key_name = %s"):format(M.table_name(refused),
    value(refused.key)))) do
    columns[#columns + 1] = name(row.Column_name)
  end
  return #columns == 1 and columns[1] or ("CONCAT_WS('-', %s)"):format(table.concat(columns, ", "))
end

---@param server shared.ReplicaServer
---@param refused table
---@param key string
---@param options shared.RowOptions
---@return table?
local function find(server, refused, key, options)
  return server.query(("SELECT * FROM %s WHERE %s = %s"):format(M.table_name(refused), key, value(refused.entry)),
    options.timeout)[1]
end

---@param column string
---@param options shared.RowOptions
---@return boolean
local function is_secret(column, options)
  for _, pattern in ipairs(options.secret_columns or {}) do
    if column:lower():find(pattern) then return true end
  end
  return (secret.classify(column) or secret.classify(column:lower())) ~= nil
end

local LONGEST = 80

-- The columns in which a row differs from the other one.
---@param row table?
---@param other table?
---@param options shared.RowOptions
---@return string
local function differences(row, other, options)
  if not row then return "no such row" end
  local parts = {}
  for _, column in ipairs(row.columns) do
    local text = tostring(row[column])
    if not other or text ~= tostring(rawget(other, column)) then
      parts[#parts + 1] = is_secret(column, options) and column .. " (not shown)"
        or server_text.message(("%s = %s"):format(column, #text > LONGEST and text:sub(1, LONGEST) .. "..." or text))
    end
  end
  return #parts > 0 and table.concat(parts, ", ") or "the same"
end

--- How the row differs on both servers: {here, there}, as texts; nil if `server` does not show it.
---@param server shared.ReplicaServer
---@param partner shared.ReplicaServer
---@param refused table
---@param options shared.RowOptions
---@return table?
function M.compare(server, partner, refused, options)
  local key = key_of(server, refused)
  local here = find(server, refused, key, options)
  if not here then return nil end
  local there = find(partner, refused, key, options)
  return { here = differences(here, there, options), there = differences(there, here, options) }
end

--- Number and checksum of all rows of the table on a server, as text. Reads the whole table.
---@param server shared.ReplicaServer
---@param refused {table: string}
---@param options shared.RowOptions
---@return string
function M.checksum(server, refused, options)
  local parts = {}
  for _, column in ipairs(server.query("SHOW COLUMNS FROM " .. M.table_name(refused))) do
    parts[#parts + 1] = ("IFNULL(%s, 'NULL')"):format(name(column.Field))
  end
  local row = server.query(("SELECT COUNT(*) AS number, BIT_XOR(CRC32(CONCAT_WS('#', %s))) AS checksum FROM %s"):format(
    table.concat(parts, ", "), M.table_name(refused)), options.timeout)[1]
  return ("%s rows, %s"):format(tostring(row.number), tostring(row.checksum))
end

return M
