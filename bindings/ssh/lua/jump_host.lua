-- Connects to the jump host of an inventory host, for the option `via` of any binding.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local limit = native.internal("inventory/limit")

---@param host table
---@param given table  the options of the script
---@return any  nil: the host has none, or the script has given its own `via`
return function(host, given)
  if given.via ~= nil or not host.via then return nil end
  return limit.use_as_route(inventory_host.connect_route(native.globals.require("ssh").connect,
    { host = host.via, as_user = false, is_jump_host = true }))
end
