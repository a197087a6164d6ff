-- All declarations (host/runtime/natives/declaration_tables.hpp), with indexes by name.
local native = ...

local text = native.internal("front/text")
local types = native.internal("help/types")

---@class help.Catalog
---@field modules table[]  each also has `callables`, its functions and methods, and `named_types`
---@field callables table[]
---@field errors table[]
---@field error table<string, table>  by code
---@field owner table<table, string>  type -> the name of its module
---@field is_argument table  the set of types that scripts write
local Catalog = {}
Catalog.__index = Catalog

---@param fn table
---@param found table
---@return table found
local function parameter_types(fn, found)
  for _, param in ipairs(fn.params) do types.collect(param.type, found) end
  return found
end

---@param module table
---@param type table
function Catalog:adopt(module, type)
  if self.owner[type] or not types.is_named(type) then return end
  if type.module and type.module ~= module.name and self:module(type.module) then return end
  -- A shared interface, such as a route, has the name of the handle that implements it.
  local twin = type.kind == "handle" and text.find(module.named_types, type.name, "name")
  if twin and twin.kind == "handle" then return end
  self.owner[type] = module.name
  table.insert(module.named_types, type)
end

--- `close` of a C++ handle is built in (host/runtime/declare/handle.cpp), so no declaration has it.
---@param module table
---@param handle table
local function add_close(module, handle)
  local is_known, methods = native.pcall(native.methods, module.name, handle.type.name)
  if not is_known or not rawget(methods, "close") or text.find(handle.methods, "close", "name") then return end
  table.insert(handle.methods, { module = module.name, owner = handle.type.name, name = "close",
    qualified = handle.type.name .. ":close", params = {}, raises = {}, effect = "observe", reach = "nothing",
    example = handle.type.name:lower() .. ":close()",
    doc = "Close the handle; its other methods then raise `closed`. A shared connection ends with its last handle" })
end

---@param module table
function Catalog:add(module)
  module.callables, module.named_types = text.append({}, module.functions), {}
  for _, handle in ipairs(module.handles) do
    add_close(module, handle)
    text.append(module.callables, handle.methods)
    self:adopt(module, handle.type)
  end
  for _, type in ipairs(module.types) do
    self:adopt(module, type)
    local is_shared = self.owner[type] and type.kind ~= "handle" and not type.module
    if is_shared and not text.find(module.named_types, type) then table.insert(module.named_types, type) end
  end
  text.append(self.callables, module.callables)
  text.append(self.errors, module.errors)
end

--- A type belongs to the first module that declares it, else to the first that mentions it.
---@param modules table[]
---@return help.Catalog
function Catalog.new(modules)
  local self = setmetatable({ modules = modules, callables = {}, errors = {}, error = {}, owner = {},
    is_argument = {} },
    Catalog)
  for _, module in ipairs(modules) do self:add(module) end
  for _, module in ipairs(modules) do
    local mentioned = {}
    for _, fn in ipairs(module.callables) do
      types.collect(fn.result, parameter_types(fn, mentioned))
      parameter_types(fn, self.is_argument)
    end
    for _, type in ipairs(module.types) do types.collect(type, mentioned) end
    for _, failure in ipairs(module.errors) do
      types.collect(failure.detail, mentioned)
      self.error[failure.code] = self.error[failure.code] or failure
    end
    for _, type in ipairs(mentioned) do self:adopt(module, type) end
  end
  return self
end

--- Loads all modules of opshost.
---@return help.Catalog
function Catalog.load()
  for _, name in ipairs(native.own_modules()) do native.globals.require(name) end
  local catalog = Catalog.new(text.map(native.loaded_modules(), native.declarations))
  native.internal("help/examples")(catalog)
  return catalog
end

---@param name string
---@return table?
function Catalog:module(name) return text.find(self.modules, name, "name") end

---@param name string  "docker.connect", "Container:stop", "docker.Container.stop"
---@return table?
function Catalog:callable(name)
  local method = name:gsub("%.([%w_]+)$", ":%1")
  name = name:gsub("^param%.", "Params:")
  return text.map(self.callables, function(fn)
    return (fn.qualified == name or fn.qualified == method or fn.module .. "." .. fn.qualified == method) and fn
  end)[1]
end

---@param name string  "RunOptions", "local.RunOptions"
---@return table[]
function Catalog:types(name)
  local found = {}
  for _, module in ipairs(self.modules) do
    for _, type in ipairs(module.named_types) do
      if type.name == name or module.name .. "." .. type.name == name then found[#found + 1] = type end
    end
  end
  return text.unique(found)
end

---@param type table
---@return string  "local.RunOptions"
function Catalog:class(type) return text.join(".", self.owner[type] or type.module, type.name) end

--- The names of the functions that take or return the type, also inside another type.
---@param type table
---@return string[]
function Catalog:users(type)
  return text.map(self.callables, function(fn)
    return types.collect(fn.result, parameter_types(fn, {}))[type] and fn.qualified
  end)
end

--- Every name that has a help page, except error codes.
---@return string[]
function Catalog:names()
  local names = {}
  for _, module in ipairs(self.modules) do
    names[#names + 1] = module.name
    for _, fn in ipairs(module.callables) do names[#names + 1] = fn.qualified end
    for _, type in ipairs(module.named_types) do names[#names + 1] = type.name end
  end
  for _, topic in ipairs(native.internal("help/topics")) do names[#names + 1] = topic.name end
  return names
end

return Catalog
