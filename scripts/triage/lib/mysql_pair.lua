-- Recognises two MySQL servers that replicate from each other by the site's intent.
local list = require "ops.list"

local mysql_pair = {}

--- Whether the setting two_way of mysql_ha names two servers of a group.
---@param group triage.MysqlMember[]
---@return boolean
function mysql_pair.is_declared(group)
  local declared = require("mysql_ha.library").settings.two_way
  return #list.filter(group, function(member) return list.contains(declared, member.name) end) == 2
end

return mysql_pair
