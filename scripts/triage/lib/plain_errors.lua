-- Calls a function. A wrong option or selection of hosts is a mistake in the arguments, which needs no traceback.
local ops = require "ops"

---@generic T
---@param fn fun(): T
---@return T
return function(fn)
  local result, failure = ops.try(fn, { "inventory.*", "usage.script" })
  if not result then error(("%s [%s]"):format(failure.message, failure.code), 0) end
  return result
end
