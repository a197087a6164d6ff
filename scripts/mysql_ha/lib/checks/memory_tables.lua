-- A restart empties MEMORY tables. The server logs that at the first use of each, which on a replica is an errant
-- transaction.
local grants, list = require "mysql_ha.lib.checks.grants", require "ops.list"

local memory_tables = {}

local QUERY = [[
SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name FROM information_schema.TABLES
WHERE TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema') AND ENGINE = 'MEMORY'
  AND TABLE_TYPE <> 'TEMPORARY' ORDER BY 1, 2]]

--- The server lists only tables on which opshost's account has a privilege.
---@param server mysql_ha.Server
---@return string[]  "DATABASE.TABLE"
function memory_tables.names(server)
  return list.map(server.db:query(QUERY), function(row) return row.db .. "." .. row.name end)
end

--- Whether that list is complete.
---@param server mysql_ha.Server
---@return boolean
function memory_tables.are_visible(server)
  local held = grants.own(server)
  return (grants.giving(held, "SELECT", "*.*") or grants.giving(held, "REFERENCES", "*.*")) ~= nil
end

return memory_tables
