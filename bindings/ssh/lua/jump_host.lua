-- Connects to the jump host of an inventory host, for the option `via` of any binding.
local native = ...

local limit = native.internal("inventory/limit")

---@param host table
---@param given table  the options of the script
---@return any  nil: the host has none, or the script has given its own `via`
return function(host, given)
  if given.via ~= nil or not host.via then return nil end
  local ssh = native.globals.require("ssh")
  return limit.use_as_route(ssh.connect { host = host.via, as_user = false, is_jump_host = true })
end
