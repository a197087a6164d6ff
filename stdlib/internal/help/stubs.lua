-- The LuaCATS stub of a module, for lua-language-server.
local native = ...

local text = native.internal("front/text")
local types = native.internal("help/types")

---@class help.Stub  the list of its lines
---@field catalog help.Catalog
---@field module string
---@field is_result table  the set of types that scripts read
local Stub = {}
Stub.__index = Stub

local RENAMED = { nothing = "nil", duration = "ops.duration", size = "ops.size", secret = "ops.Secret" }

--- Fields that a module sets itself, so no declaration has them.
local UNDECLARED = {
  ops = "@field args string[] # the arguments of the script\n@field null userdata # null of JSON, YAML and SQL",
  ["ops.ensure"] = "@field absent any # in ensure.define: the subject does not exist",
  ["ops.library.Library"] = "@field name string\n@field version string\n@field settings table<string, any>",
  ["ops.test"] = "@field any any\n@field hang any",
  ["ops.procedure"] = "@field param ops.procedure.Params",
  ["ops.procedure.Context"] = "@field planning boolean # true in a plan",
}

--- An annotation ends at the line break.
---@param doc string?
---@return string
local function one_line(doc) return table.concat(text.words(doc or ""), " ") end

--- The class for the name of a type, else the name. Several modules have a Context, so this one has priority.
---@param name string
---@return string
function Stub:class_named(name)
  local named = self.catalog:types(self.module .. "." .. name)[1] or self.catalog:types(name)[1]
  return named and self.catalog:class(named) or name
end

--- "fun(string, Job)" becomes "fun(a1: string, a2: ssh.Job)": LuaCATS needs a name before each type.
---@param name string
---@return string
function Stub:function_type(name)
  local inside = name:match("^fun%((.*)%)$")
  if not inside then return "function" end
  local function hide_commas(nested) return (nested:gsub(",", ";")) end
  local params = text.words(inside:gsub("%b<>", hide_commas):gsub("%b()", hide_commas), "[^,]+")
  return "fun(" .. table.concat(text.map(params, function(param, i)
    param = one_line(param):gsub(";", ",")
    return param:find(": ") and param or ("a%d: %s"):format(i, self:class_named(param))
  end), ", ") .. ")"
end

--- "function(Context, any)" of a declaration in Lua. It may return any number of values.
---@param parameters string[]
---@return string
function Stub:callback_type(parameters)
  return ("(fun(%s): ...)"):format(table.concat(text.map(parameters, function(name, i)
    return ("%s: %s"):format(name == "Context" and "ctx" or "a" .. i, self:class_named(name))
  end), ", "))
end

---@param type table
---@return string
function Stub:type(type)
  local kind = type.kind
  if types.is_named(type) then return self.catalog:class(type) end
  if kind == "enumeration" then return type.name end
  if kind == "function" and type.parameters[1] then return self:callback_type(type.parameters) end
  if kind == "callback" or kind == "function" then return self:function_type(type.name) end
  if type.name == "string[]|ShellLine" then return "(string|number)[]|ops.ShellLine" end
  if kind == "one_of" then
    -- Some alternatives are only in the name.
    return (type.name:gsub("[^|]+", function(name)
      local known = text.find(type.alternatives, name, "name")
      return known and self:type(known) or name == "ShellLine" and "ops.ShellLine"
    end))
  end
  local element = type.element and self:type(type.element) or "any"
  if kind == "map" then return "table<string, " .. element .. ">" end
  if element:find("|") or element:find("%?$") or element:find("^fun%(") then element = "(" .. element .. ")" end
  local form = ({ optional = "%s?", list = "%s[]", stream = "fun(): %s?" })[kind]
  return form and form:format(element) or RENAMED[kind] or kind
end

---@param lines string
function Stub:comment(lines)
  for _, line in ipairs(text.lines(lines)) do table.insert(self, text.join(" ", "---", line)) end
end

---@param doc string?
function Stub:prose(doc) self:comment(table.concat(text.wrap(types.sentence(doc), 100), "\n")) end

---@param head string  "@field name?"
---@param type table
---@param doc string?
---@param also string?  further types: "|string"
function Stub:annotate(head, type, doc, also)
  self:comment(text.join(" # ", head .. " " .. self:type(type) .. (also or ""), one_line(doc)))
end

---@param type table  a record or an enumeration
function Stub:data(type)
  local is_argument = self.catalog.is_argument[type]
  self:prose(type.doc)
  self:comment((type.kind == "record" and "@class (exact) " or "@alias ") .. self.catalog:class(type))
  for _, choice in ipairs(type.choices) do self:comment('| "' .. choice .. '"') end
  for _, field in ipairs(type.fields) do
    local is_optional = field.type.kind == "optional" or is_argument and not field.required
    -- ssh's Lua part takes `as_user = false` before C++ checks the options.
    local takes_false = is_argument and field.name == "as_user" and self.catalog:class(type):find("^ssh%.")
    self:annotate("@field " .. field.name .. (is_optional and "?" or ""), types.required(field.type),
      types.with_rules(field.doc, is_argument and field.default_text and "default " .. field.default_text),
      takes_false and "|false" or nil)
  end
  -- The server accepts unknown keys in a table constructor, unless their value cannot have this type. It would then
  -- also accept reading them, so results do not get it.
  if type.kind == "record" and is_argument and not self.is_result[type] then
    self:comment('@field [string] "unknown field"')
  end
  table.insert(self, "")
end

---@param fn table
---@param owner string
---@param omitted integer  the position of a parameter
function Stub:overload_without(fn, owner, omitted)
  local params = { owner:find(":$") and "self: " .. self:class_named(owner:sub(1, -2)) or nil }
  for i, param in ipairs(fn.params) do
    if i ~= omitted then params[#params + 1] = param.name .. ": " .. self:type(param.type) end
  end
  local result = types.result(fn) and ": " .. self:type(fn.result) .. (fn.result.kind == "any" and ", ..." or "") or ""
  self:comment(("@overload fun(%s)%s"):format(table.concat(params, ", "), result))
end

---@param fn table
---@param owner string  "M." or "Host:"
function Stub:callable(fn, owner)
  self:prose(fn.doc)
  self:comment("\n")
  self:prose(text.join("; ", types.effect(fn), types.waiting(fn)))
  if fn.raises[1] then self:comment("\nRaises:") end
  for _, code in ipairs(fn.raises) do
    self:comment(text.join(": ", "- `" .. code .. "`", one_line((self.catalog.error[code] or {}).meaning)))
  end
  if fn.example then self:comment("\n```lua\n" .. fn.example:gsub("\n$", "") .. "\n```") end
  if fn.waits then self:comment("@async") end
  local names = { fn.variadic and "..." or nil }
  for i, param in ipairs(fn.params) do
    names[i] = fn.variadic and i == #fn.params and "..." or param.name
    self:annotate("@param " .. names[i] .. (names[i] ~= "..." and types.may_be_omitted(param.type) and "?" or ""),
      types.required(param.type), param.doc or param.type.kind == "record" and param.type.doc or nil,
      i == 1 and native.internal("takes_host_name")[fn.qualified] and "|string" or nil)
  end
  if types.result(fn) then self:annotate("@return", fn.result, fn.result_doc) end
  -- A function that calls one of the script passes on all its results, or returns nil and an error.
  if fn.result and fn.result.kind == "any" and text.find(fn.params, "fn", "name") then
    self:comment("@return any ...")
  end
  local options_at = native.internal("source/declarations").options_before_function(fn)
  if options_at then self:overload_without(fn, owner, options_at) end
  table.insert(self, ("function %s%s(%s) end\n"):format(owner, fn.name, table.concat(names, ", ")))
end

---@param type table
---@param methods table[]
function Stub:handle(type, methods)
  self:prose(type.doc)
  self:comment("@class " .. self.catalog:class(type))
  self:comment(UNDECLARED[self.catalog:class(type)] or "")
  table.insert(self, "local " .. type.name .. " = {}\n")
  -- The kinds of parameters are called with a dot.
  for _, method in ipairs(methods) do self:callable(method, type.name .. (type.name == "Params" and "." or ":")) end
end

---@param catalog help.Catalog
---@param module table
---@return string
return function(catalog, module)
  local stub = setmetatable({ catalog = catalog, module = module.name, is_result = {} }, Stub)
  for _, fn in ipairs(catalog.callables) do types.collect(fn.result, stub.is_result) end
  for _, type in ipairs(module.named_types) do
    if catalog.owner[type] == module.name and not text.find(module.handles, type, "type") then
      if type.kind == "handle" then stub:handle(type, {}) else stub:data(type) end
    end
  end
  for _, handle in ipairs(module.handles) do stub:handle(handle.type, handle.methods) end
  stub:prose(module.summary)
  if module.doc then stub:comment("\n" .. module.doc) end
  stub:comment("@class " .. module.name)
  stub:comment(UNDECLARED[module.name] or "")
  for _, other in ipairs(module.name == "ops" and catalog.modules or {}) do
    -- Only some submodules are also fields.
    local part = other.name:match("^ops%.(%w+)$")
    if part and pcall(function() return native.globals.require("ops")[part] end) then
      stub:comment(("@field %s %s"):format(part, other.name))
    end
  end
  table.insert(stub, "local M = {}\n")
  for _, fn in ipairs(module.functions) do stub:callable(fn, "M.") end
  return table.concat(stub, "\n") .. "\nreturn M\n"
end
