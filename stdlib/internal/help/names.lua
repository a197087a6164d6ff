-- The words that Tab offers after `help`.
local native = ...

---@return string[]
return function()
  local names = native.internal("front/text").unique(native.internal("help/catalog").load():names())
  table.sort(names)
  return names
end
