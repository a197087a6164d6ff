-- A path for the files that mysql_ha.discover writes. The project must also work from another directory.
local machine = require "local"

---@param path string
---@return string
return function(path)
  if path:find("^[/~]") then return path end
  return machine.read({ "pwd" }).stdout:gsub("\n$", "") .. "/" .. path:gsub("^%./", "")
end
