-- The servers of a cluster that may be lost, so that the inventory no longer has them.
local groups, inventory, ops = require "mysql_ha.lib.group", require "ops.inventory", require "ops"

---@param selection string
---@return mysql_ha.Group  without servers, if the default selects none
return function(selection)
  local is_gone = selection == "@mysql"
    and not (ops.try(function() return inventory.hosts(selection) end, { "inventory.*" }) or {})[1]
  return is_gone and groups.open {} or groups.of_arguments { "--servers", selection }
end
