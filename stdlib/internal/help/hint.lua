-- What Tab shows about a function at the prompt.
local native = ...

local types = native.internal("help/types")

---@param module string
---@param qualified string
---@return string
return function(module, qualified)
  local fn = native.internal("help/catalog").new({ native.declarations(module) }):callable(qualified)
  return fn and types.signature(fn) .. "\n" .. types.sentence(fn.doc) or ""
end
