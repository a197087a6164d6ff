-- The declarations of a module's functions and methods, hidden ones too, by qualified name.
local native = ...

local known = {}

---@param name string
---@return table<string, table> functions
---@return table module
return function(name)
  if not known[name] then
    require(name)
    local module, found = native.declarations(name, true), {}
    local lists = { module.functions, module.native_functions }
    for _, handle in ipairs(module.handles) do lists[#lists + 1] = handle.methods end
    for _, list in ipairs(lists) do
      for _, info in ipairs(list) do found[info.qualified] = info end
    end
    known[name] = { found, module }
  end
  return known[name][1], known[name][2]
end
