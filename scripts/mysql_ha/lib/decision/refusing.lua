-- Finds the servers to which no replica could log in, such as one in offline_mode. That is no obstacle to promoting
-- another server.
local assumptions, groups = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.group"
local list = require "ops.list"

---@param names string[]  of servers that answer
---@return string[]
return function(names)
  local rows = assumptions:check(groups.open(names), { "login" })
  return list.map(list.filter(rows, function(row) return row.verdict ~= "confirmed" and row.where ~= "" end),
    function(row) return row.where end)
end
