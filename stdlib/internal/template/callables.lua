-- The filters, tests, methods and functions of templates, by name. library.lua adds them.
local native = ...

local signature = native.internal("template/signature")
local values = native.internal("template/values")

local callables = {}

---@type table<string, table<string, template.Callable>>
local known = { filter = {}, test = {}, method = {}, ["function"] = {} }

--- The filters that return markup for markup, and those that need to see it.
local KEEPS_MARKUP = { capitalize = true, indent = true, lower = true, string = true, upper = true }
local TAKES_MARKUP = { d = true, default = true, e = true, escape = true, mandatory = true, ternary = true }
--- For these, markup is a string like any other. Python's other operations escape their arguments or results.
local READS_MARKUP = { b64encode = true, bool = true, count = true, float = true, int = true, join = true,
  length = true, quote = true, replace = true, to_json = true, to_nice_json = true, tojson = true }

---@param kind string
---@param name string
---@param call template.Callable
---@return template.Callable
local function with_markup(kind, name, call)
  if kind == "function" or kind == "filter" and TAKES_MARKUP[name] then return call end
  return function(arguments, keywords)
    if values.kind(arguments[1]) ~= "markup" then return call(arguments, keywords) end
    local keeps = kind == "filter" and (KEEPS_MARKUP[name] or name == "trim" and #arguments + #keywords.keys == 1)
    if not (keeps or kind == "test" or kind == "filter" and READS_MARKUP[name]) then
      values.unsupported(("the %s %s after e or tojson"):format(kind, name))
    end
    local result = call({ arguments[1].text, unpack(arguments, 2) }, keywords)
    return keeps and values.markup(result) or result
  end
end

---@param kind string
---@param definitions template.Definitions
function callables.add(kind, definitions)
  for names, definition in pairs(definitions) do
    for name in names:gmatch("%S+") do
      known[kind][name] = with_markup(kind, name, signature(name, definition[1], definition[2]))
    end
  end
end

---@param kind "filter"|"test"|"method"|"function"
---@param name string
---@return template.Callable
function callables.find(kind, name)
  return known[kind][name:gsub("^ansible%.builtin%.", "")] or values.unsupported(("the %s %s"):format(kind, name))
end

return callables
