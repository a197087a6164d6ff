-- The full types of a table's columns, spelt the same on all supported servers.
local column_types = {}

local IS_INTEGER = { tinyint = true, smallint = true, mediumint = true, int = true, bigint = true }

--- Removes what depends on the server's version, and not on the values that a column can hold.
---@param text string  COLUMN_TYPE of information_schema
---@return string
function column_types.normalised(text)
  local name = text:match("^%a*")
  if name == "enum" or name == "set" then return text end
  -- MariaDB names the storage format in a comment, such as /* mariadb-5.3 */.
  text = text:gsub("%s*/%*.-%*/", "")
  -- MySQL 8.0.19 has dropped display widths, except with ZEROFILL, where they change what a client reads.
  if IS_INTEGER[name] and not text:find("zerofill") then return (text:gsub("%(%d+%)", "")) end
  return ({ ["year(4)"] = "year", geomcollection = "geometrycollection" })[text] or text
end

--- The number of members of an ENUM; nil for another type.
---@param text string?  COLUMN_TYPE
---@return integer?
function column_types.enum_size(text)
  local members = (text or ""):match("^enum%(('.*')%)$")
  -- The server doubles a quote in a member, so only the commas between members remain.
  local commas = members and members:gsub("'[^']*'", "")
  return commas and not commas:find("[^,]") and #commas + 1 or nil
end

---@param server mysql_ha.Server
---@param of { database: string, name: string }
---@return table<string, string?>  by the name of the column
function column_types.read(server, of)
  local found = {}
  for _, row in ipairs(server.db:query("SELECT TABLE_SCHEMA AS db, TABLE_NAME AS tbl, COLUMN_NAME AS name, COLUMN_TYPE "
    .. "AS type FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?",
    { of.database, of.name })) do
    if row.db == of.database and row.tbl == of.name then found[row.name] = column_types.normalised(row.type) end
  end
  return found
end

return column_types
