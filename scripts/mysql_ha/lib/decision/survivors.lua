-- What a failover requires of the servers that remain. Its rehearsal checks the same.
local groups = require "mysql_ha.lib.group"

local survivors = { ASSUMPTIONS = { "supported", "identity", "privileges", "login" } }

--- The site for these assumptions.
---@param found mysql_ha.Situation
---@return mysql_ha.Group
function survivors.of(found)
  local group = groups.open(found.survivors)
  group.candidate = found.refusing and group:get(found.new)
  return group
end

return survivors
