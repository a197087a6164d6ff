-- Looks up the declarations of the loaded modules by their names in scripts. A module's tables
-- (host/runtime/natives/declaration_tables.hpp) are built on first use.
local native = ...

--- What an expression is known to be. An unknown one has the meaning nil.
---@class source.Meaning
---@field module string? the table that `require` returned
---@field fn table? a declared function or method
---@field method table? a method that is read with a dot
---@field type table? a value of this type
---@field global { name: string, fields: string[] }? a global of Lua: string, os, require
---@field parameters check.Procedure? the parameters that its `run` gets
---@field is_ipairs boolean? the result of ipairs() for a list of `type`
---@field elements table<integer, source.Meaning?>? the variables of a `for` that iterates over it
---@field is_guess boolean? guessed from the name alone: ctx
---@field via check.Origin? the meaning is valid only if this variable is never assigned again

---@class source.Declarations
---@field names string[] of the loaded modules
---@field is_loaded table<string, true?>
---@field private tables table<string, table>
local Declarations = {}
Declarations.__index = Declarations

local FOLLOWED = { handle = true, record = true, list = true, stream = true }

---@type table<table, table<string, table?>>
local indexes = setmetatable({}, { __mode = "k" })

--- The function, method or field with this name.
---@param list table[]
---@param name string?
---@return table?
function Declarations.named(list, name)
  if not indexes[list] then
    indexes[list] = {}
    for i = #list, 1, -1 do indexes[list][list[i].name] = list[i] end
  end
  return indexes[list][name]
end

---@param type table?
---@return table?
function Declarations.required(type)
  while type and type.kind == "optional" do type = type.element end
  return type
end

---@param record table
---@param name string?
---@return table?
function Declarations.field_type(record, name)
  local field = Declarations.named(record.fields, name)
  return field and field.type
end

--- The meaning of a value of this type.
---@param type table?
---@param via check.Origin?
---@return source.Meaning?
function Declarations.value(type, via)
  type = Declarations.required(type)
  return type and FOLLOWED[type.kind] and { type = type, via = via } or nil
end

---@param fn table
---@param position integer
---@return table?
function Declarations.parameter(fn, position)
  return fn.params[position] or fn.variadic and fn.params[#fn.params] or nil
end

--- The position of options that a call may omit, although a function follows them: ops.each(list, fn).
---@param fn table
---@return integer?
function Declarations.options_before_function(fn)
  local options, last = fn.params[#fn.params - 1], fn.params[#fn.params]
  local is_options = options and options.type.kind == "optional" and options.type.element.kind == "record"
  return is_options and last.type.kind == "function" and #fn.params - 1 or nil
end

---@type string[], source.Declarations, string
local own, latest, latest_version

--- Loads those of the wanted modules that belong to opshost.
---@param wanted string[]? nil: all
---@return source.Declarations
function Declarations.load(wanted)
  own = own or native.own_modules()
  for _, name in ipairs(wanted or own) do
    for i = 1, #own do
      if own[i] == name then native.globals.require(name) end
    end
  end
  for _, name in ipairs(native.loaded_modules()) do
    -- Reading --inventory declares only half of it (inventory/module.lua).
    if name == "ops.inventory" then native.globals.require(name) end
  end
  -- Loading a module can add declarations to another one, so the tables are valid only until then.
  local names, count = native.loaded_modules(), 0
  for _ in pairs(native.globals.package.loaded) do count = count + 1 end
  local version = #names .. " " .. count
  if version ~= latest_version then
    latest, latest_version = setmetatable({ names = names, is_loaded = {}, tables = {} }, Declarations), version
    for _, name in ipairs(names) do latest.is_loaded[name] = true end
  end
  return latest
end

---@param name string of a loaded module
---@return table
function Declarations:module(name)
  self.tables[name] = self.tables[name] or native.declarations(name)
  return self.tables[name]
end

---@param module string
---@param name string?
---@return table?
function Declarations:fn(module, name) return Declarations.named(self:module(module).functions, name) end

---@param type table|string a type or its name
---@return { type: table, methods: table[] }?
function Declarations:handle(type)
  for _, name in ipairs(self.names) do
    for _, handle in ipairs(self:module(name).handles) do
      if handle.type == type or handle.type.name == type then return handle end
    end
  end
end

---@param type table
---@param name string?
---@return table?
function Declarations:method(type, name)
  local handle = self:handle(type)
  return handle and Declarations.named(handle.methods, name)
end

--- The modules that are also fields of this one: "inventory" for ops.
---@param module string
---@return string[]
function Declarations:submodules(module)
  local fields = {}
  for _, name in ipairs(self.names) do
    if name:sub(1, #module + 1) == module .. "." then fields[#fields + 1] = name:sub(#module + 2) end
  end
  return fields
end

return Declarations
