-- Finds the entries of `steps` in site.lua that mean a procedure.
local native = ...

local names = native.internal("names")

---@param name string
---@return string
local function path_of(name)
  local script = not name:find("%.lua$") and native.find_script(name)
  return script and native.absolute_path(script.file) or name
end

---@param steps table<string, table>
---@param procedure string  a module name or an absolute path
---@return string[]
return function(steps, procedure)
  local path, entries = path_of(procedure), {}
  for _, name in ipairs(names.sorted(steps)) do
    local ending = "/" .. name:gsub("^%./", "")
    if path_of(name) == path or path:sub(-#ending) == ending then entries[#entries + 1] = name end
  end
  return entries
end
