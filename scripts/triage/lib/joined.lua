-- Joins lists.

---@generic T
---@param ... T[]
---@return T[]  a new list with the elements of all of them
return function(...)
  local all = {}
  for _, part in ipairs { ... } do table.move(part, 1, #part, #all + 1, all) end
  return all
end
