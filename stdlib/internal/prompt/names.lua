-- Libraries, hosts and groups as variables of the prompt and of `eval`. A variable of the user comes first, then a
-- module, a library, a host, a group.
local native = ...

local text = native.internal("front/text")

local names = {}

--- The variables that were used so far, and what they are.
---@type table<string, "library"|"host"|"group"|"hosts"|nil>
names.used = {}
local values = {}

---@param name any
---@return boolean
function names.is_module(name) return text.find(native.own_modules(), name) ~= nil end

---@return table[] hosts with at least `name` and `groups`
local function outline() return native.chosen_inventory() and native.internal("inventory/chosen").outline() or {} end
names.outline = outline

--- Connects to nothing, and loads no library.
---@param name any
---@return "library"|"host"|"group"|"hosts"|nil kind "hosts" for the table `host`
function names.kind(name)
  if type(name) ~= "string" or not name:find("^[%a_][%w_]*$") or names.is_module(name) then return nil end
  if native.internal("library/registry").locate(name) then return "library" end
  local all = outline()
  if text.find(all, name, "name") then return "host" end
  for _, host in ipairs(all) do
    if text.find(host.groups, name) then return "group" end
  end
  return name == "host" and "hosts" or nil
end

---@param name any
---@return any value nil: nothing has this name
function names.value(name)
  local kind = values[name] == nil and names.kind(name)
  if kind == "library" then
    values[name] = native.internal("prompt/names/library").node(name)
  elseif kind then
    local variables = native.internal("prompt/names/host")
    values[name] = kind == "hosts" and variables.all or variables.all[kind == "group" and "@" .. name or name]
  end
  if kind then names.used[name] = kind end
  return values[name]
end

--- For completion.
---@return string[]
function names.all()
  local all, found = outline(), native.internal("library/registry").names()
  for _, host in ipairs(all) do text.append(text.append(found, { host.name }), host.groups) end
  found[#found + 1] = all[1] and "host"
  return text.map(text.unique(found), function(name) return name:match("^[%a_][%w_]*$") end)
end

return names
