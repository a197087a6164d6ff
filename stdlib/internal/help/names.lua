-- The words that Tab offers after `help`.
local native = ...

---@return string[]
return function()
  for _, module in ipairs(native.own_modules()) do native.globals.require(module) end
  local names = native.declared_names()
  for _, file in ipairs(native.embedded_below("internal/docs/help/")) do
    names[#names + 1] = file.path:gsub("%.md$", "")
  end
  table.sort(names)
  return native.internal("front/text").unique(names)
end
