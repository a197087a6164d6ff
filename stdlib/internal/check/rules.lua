-- Compares what the parser has read with the declarations: fields, methods, arguments and option tables.
local native = ...

local Declarations = native.internal("source/declarations")

local TAKES_HOST_NAME = native.internal("takes_host_name")

local named, required = Declarations.named, Declarations.required

--- The declared type of an argument, or of a value inside one.
---@class check.Expected
---@field type table
---@field call string "local.write_file"
---@field path string "options.mode", "argv[2]"
---@field name string the last name in the path
---@field via check.Origin?
---@field is_guess boolean?
---@field takes_name boolean? it may also be a string that names hosts
---@field takes_number boolean? it is an argument of a command
---@field wants_entries boolean? the parser returns the entries of a table that is written here

--- An entry of a table constructor. A list element has the name "". `at` and `last` enclose its value.
---@alias check.Entry { name: string, literal: string?, at: integer, last: integer }

local rules = {}

--- Fields of modules that are neither functions nor types.
local MODULE_VALUES = { ops = { "args", "null" }, ["ops.procedure"] = { "param" }, ["ops.test"] = { "any", "hang" },
  ["ops.ensure"] = { "absent" } }
local TAKES_TABLE = { any = true, list = true, map = true, record = true }
local TAKES_NIL = { any = true, nothing = true, optional = true, record = true }
--- The options of a context's methods, and the functions, whose callbacks must return a boolean.
local CONDITIONS = { done = true, verify = true, verify_undo = true, active = true, running = true }
local TAKES_CONDITION = { ["Context:require"] = true, ["Context:guard"] = true, ["Context:wait"] = true,
  ["ops.wait_until"] = true }

---@param type table
---@return boolean
local function takes_table(type)
  if type.kind == "optional" then return takes_table(type.element) end
  for _, alternative in ipairs(type.alternatives) do
    if takes_table(alternative) then return true end
  end
  return TAKES_TABLE[type.kind] == true
end

---@param type table
---@return boolean
local function takes_nil(type)
  for _, alternative in ipairs(type.alternatives) do
    if takes_nil(alternative) then return true end
  end
  for _, field in ipairs(type.fields) do
    if field.required then return false end
  end
  return TAKES_NIL[type.kind] == true
end

--- The type of a table that is written where this type is expected; nil: several alternatives take one.
---@param expected check.Expected
---@return table?
function rules.table_type(expected)
  local type, only = required(expected.type), nil
  if not type or type.kind ~= "one_of" then return type end
  for _, alternative in ipairs(type.alternatives) do
    if takes_table(alternative) then
      if only then return nil end
      only = required(alternative)
    end
  end
  return only
end

---@param outer check.Expected
---@param type table
---@param suffix string of the path
---@param name string?
---@return check.Expected
function rules.inside(outer, type, suffix, name)
  return { type = type, call = outer.call, path = outer.path .. suffix, name = name or outer.name, via = outer.via,
    is_guess = outer.is_guess }
end

---@param callee source.Meaning of a declared function
---@param position integer
---@return check.Expected?
function rules.argument(callee, position)
  local param = Declarations.parameter(callee.fn, position)
  return param and { type = param.type, call = callee.fn.qualified, path = param.name, name = param.name,
    via = callee.via, is_guess = callee.is_guess,
    takes_name = position == 1 and TAKES_HOST_NAME[callee.fn.qualified] ~= nil }
end

--- `{ name = ...` in a table of this type. Returns what is expected of the value.
---@param scope check.Scope
---@param outer check.Expected
---@param type table
---@param name string
---@param at integer
---@return check.Expected?
function rules.option(scope, outer, type, name, at)
  if type.kind == "map" then return rules.inside(outer, type.element, "." .. name, name) end
  if type.kind ~= "record" then return nil end
  local field = named(type.fields, name)
  if not field then return scope:suspect("option", at, outer, type, name) end
  return rules.inside(outer, field.type, "." .. name, name)
end

---@param scope check.Scope
---@param expected check.Expected
---@param type table
---@param entries check.Entry[]
---@param at integer
function rules.required_options(scope, expected, type, entries, at)
  for _, field in ipairs(type.fields) do
    if field.required and not named(entries, field.name) then
      scope:suspect("missing_option", at, expected, type, field.name)
    end
  end
end

---@param scope check.Scope
---@param expected check.Expected
---@param literal string its source; "{}" for every table, whose entries have their own checks
---@param at integer
function rules.literal(scope, expected, literal, at)
  if literal == "{}" and takes_table(expected.type) then return end
  if expected.takes_name and literal:find("^[\"'%[]") then return end
  if expected.takes_number and literal:find("^%-?[.%d]") then return end
  -- bindings/ssh/lua/default_user.lua takes it before the declared function does.
  if literal == "false" and expected.name == "as_user" and expected.call:find("^Host:") then return end
  if literal == "false" and expected.name == "as_user" and expected.call == "ssh.connect" then return end
  local mismatch = native.literal_problem(expected.type, literal, expected.name)
  if mismatch == "" then return end
  scope:suspect("literal", at, expected, expected, mismatch,
    required(expected.type).kind == "string" and literal:match("^[.%d].*"))
end

---@param scope check.Scope
---@param callee source.Meaning of a declared function
---@param count integer
---@param is_open boolean the last argument may give several values
---@param at integer
---@return nil
function rules.argument_count(scope, callee, count, is_open, at)
  local fn = callee.fn --[[@as table]]
  if fn.variadic then return end
  if count > #fn.params then return scope:suspect("extra_argument", at, callee, fn, count) end
  for i = count + 1, is_open and 0 or #fn.params do
    if not takes_nil(fn.params[i].type) then return scope:suspect("missing_argument", at, callee, fn, i) end
  end
end

--- True if the function that is expected here must return a boolean.
---@param callback check.Expected
---@return boolean
function rules.is_condition(callback)
  if callback.name == "fn" then return TAKES_CONDITION[callback.call] == true end
  return CONDITIONS[callback.name] == true and callback.call:find("^Context:") ~= nil
end

--- `return value` in a function that is written where `callback` is expected. Only tables and handles have a `type`.
---@param scope check.Scope
---@param callback check.Expected
---@param value source.Meaning
---@param at integer
function rules.returned(scope, callback, value, at)
  if not rules.is_condition(callback) or not value.type or value.is_ipairs then return end
  scope:suspect("not_boolean", at, { via = { via = value.via, also = callback.via },
    is_guess = value.is_guess or callback.is_guess }, callback, value.type)
end

---@param declarations source.Declarations
---@param name string
---@return string[]
local function members(declarations, name)
  local module, names = declarations:module(name), {}
  for _, fn in ipairs(module.functions) do names[#names + 1] = fn.name end
  for _, handle in ipairs(module.handles) do names[#names + 1] = handle.type.name end
  for _, type in ipairs(module.types) do names[#names + 1] = type.name end
  for _, value in ipairs(MODULE_VALUES[name] or {}) do names[#names + 1] = value end
  for _, submodule in ipairs(declarations:submodules(name)) do names[#names + 1] = submodule end
  return names
end

--- `owner.name`, for a module or a result.
---@param scope check.Scope
---@param owner source.Meaning
---@param name string
---@param at integer
---@return source.Meaning?
function rules.field(scope, owner, name, at)
  local type, module = owner.type, owner.module
  if type and type.kind == "record" then
    local field = named(type.fields, name)
    if not field then return scope:suspect("result_field", at, owner, type, name) end
    return Declarations.value(field.type, owner.via)
  end
  local handle = type and type.kind == "handle" and scope.known.declarations:handle(type)
  local method = handle and named(handle.methods, name)
  if method then
    -- The kinds of parameters are the only methods that are called with a dot.
    if method.owner == "Params" then return { fn = method, via = owner.via } end
    return { method = method, via = owner.via, is_guess = owner.is_guess }
  end
  if not module then return nil end
  if module == "ops.procedure" and name == "param" then
    return { type = scope.known.declarations:handle("Params").type, via = owner.via }
  end
  local fn = scope.known.declarations:fn(module, name)
  if fn then return { fn = fn, via = owner.via } end
  local names = members(scope.known.declarations, module)
  for _, member in ipairs(names) do
    if member == name then return nil end
  end
  scope:suspect("member", at, owner, module, name, names)
end

--- `owner:name`, for a value of a declared type.
---@param scope check.Scope
---@param owner source.Meaning
---@param name string
---@param at integer
---@return source.Meaning?
function rules.method(scope, owner, name, at)
  local type = owner.type --[[@as table]]
  if type.kind == "record" and not named(type.fields, name) then
    scope:suspect("method_of_data", at, owner, type, name)
  end
  local handle = type.kind == "handle" and scope.known.declarations:handle(type)
  local fn = handle and named(handle.methods, name)
  if fn then return { fn = fn, via = owner.via, is_guess = owner.is_guess } end
  -- All handles have `close`, which is not declared.
  if handle and name ~= "close" then scope:suspect("method", at, owner, handle, name) end
end

--- `module:name`, which passes the module as the first argument.
---@param scope check.Scope
---@param owner source.Meaning
---@param name string
---@param at integer
function rules.colon_call(scope, owner, name, at)
  local fn = scope.known.declarations:fn(owner.module, name)
  -- `any` may be meant to get the module: `local` is a target of several functions.
  if fn and fn.params[1] and fn.params[1].type.kind ~= "any" then scope:suspect("colon_call", at, owner, fn) end
end

--- An argument of a declared function that is a string without escapes.
---@param scope check.Scope
---@param expected check.Expected
---@param value string
---@param at integer
function rules.string_argument(scope, expected, value, at)
  local step = expected.path == "source" and expected.call:match("^Ensure:(.*)")
  -- An absolute path or a URL may exist only where the procedure runs.
  if not step or not value:find("^[^/]") or value:find("://", 1, true) then return end
  table.insert(scope.sources,
    { path = value, at = at, step = step, via = expected.via, may_be_caught = scope.may_be_caught })
end

--- `require "name"`
---@param scope check.Scope
---@param callee source.Meaning
---@param name string
---@param at integer
---@return source.Meaning?
function rules.require(scope, callee, name, at)
  local known = scope.known
  if known.declarations.is_loaded[name] then return { module = name, via = callee.via } end
  if not known.globals[name] and (named(known.removed, name) or not native.has_script(name, known.folders)) then
    scope:suspect("module", at, {}, known, name)
  end
end

return rules
