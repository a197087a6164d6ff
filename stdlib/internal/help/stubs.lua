-- The LuaCATS stub of a module, for lua-language-server.
local native = ...

local text = native.internal("front/text")
local types = native.internal("help/types")

---@class help.Stub  the list of its lines
---@field catalog help.Catalog
local Stub = {}
Stub.__index = Stub

local RENAMED = { nothing = "nil", duration = "ops.duration", size = "ops.size", secret = "ops.Secret" }

--- An annotation ends at the line break.
---@param doc string?
---@return string
local function one_line(doc) return table.concat(text.words(doc or ""), " ") end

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
    local named = self.catalog:types(param)[1]
    return param:find(": ") and param or ("a%d: %s"):format(i, named and self.catalog:class(named) or param)
  end), ", ") .. ")"
end

---@param type table
---@return string
function Stub:type(type)
  local kind = type.kind
  if types.is_named(type) then return self.catalog:class(type) end
  if kind == "enumeration" then return type.name end
  if kind == "callback" or kind == "function" then return self:function_type(type.name) end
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
function Stub:annotate(head, type, doc)
  self:comment(text.join(" # ", head .. " " .. self:type(type), one_line(doc)))
end

---@param type table  a record or an enumeration
function Stub:data(type)
  local is_argument = self.catalog.is_argument[type]
  self:prose(type.doc)
  self:comment((type.kind == "record" and "@class (exact) " or "@alias ") .. self.catalog:class(type))
  for _, choice in ipairs(type.choices) do self:comment('| "' .. choice .. '"') end
  for _, field in ipairs(type.fields) do
    local is_optional = field.type.kind == "optional" or is_argument and not field.required
    self:annotate("@field " .. field.name .. (is_optional and "?" or ""), types.required(field.type),
      field.replaced_by and "old: use " .. field.replaced_by
      or types.with_rules(field.doc, is_argument and field.default_text and "default " .. field.default_text))
  end
  table.insert(self, "")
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
  self:comment(text.join("\n", fn.replaced_by and "@deprecated", fn.waits and "@async"))
  local names = { fn.variadic and "..." or nil }
  for i, param in ipairs(fn.params) do
    names[i] = fn.variadic and i == #fn.params and "..." or param.name
    self:annotate("@param " .. names[i] .. (names[i] ~= "..." and types.may_be_omitted(param.type) and "?" or ""),
      types.required(param.type), param.doc or param.type.kind == "record" and param.type.doc or nil)
  end
  if types.result(fn) then self:annotate("@return", fn.result, fn.result_doc) end
  table.insert(self, ("function %s%s(%s) end\n"):format(owner, fn.name, table.concat(names, ", ")))
end

---@param type table
---@param methods table[]
function Stub:handle(type, methods)
  self:prose(type.doc)
  self:comment("@class " .. self.catalog:class(type))
  table.insert(self, "local " .. type.name .. " = {}\n")
  for _, method in ipairs(methods) do self:callable(method, type.name .. ":") end
end

---@param catalog help.Catalog
---@param module table
---@return string
return function(catalog, module)
  local stub = setmetatable({ catalog = catalog }, Stub)
  for _, type in ipairs(module.named_types) do
    if catalog.owner[type] == module.name and not text.find(module.handles, type, "type") then
      if type.kind == "handle" then stub:handle(type, {}) else stub:data(type) end
    end
  end
  for _, handle in ipairs(module.handles) do stub:handle(handle.type, handle.methods) end
  stub:prose(module.summary)
  if module.doc then stub:comment("\n" .. module.doc) end
  stub:comment("@class " .. module.name)
  -- The module sets this value itself, so no declaration has it.
  if module.name == "ops.procedure" then stub:comment("@field param table<string, fun(options: table?): any>") end
  table.insert(stub, "local M = {}\n")
  for _, fn in ipairs(module.functions) do stub:callable(fn, "M.") end
  return table.concat(stub, "\n") .. "\nreturn M\n"
end
