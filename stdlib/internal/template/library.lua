-- Finds the filters, tests, methods and functions of templates by name. The folder library/ defines them.
local native = ...

local signature = native.internal("template/signature")
local values = native.internal("template/values")

--- Names with spaces between -> signature (see signature.lua) and function.
---@alias template.Definitions table<string, [string, function]>

local library = {}

---@type table<string, table<string, template.Callable>>
local known = { filter = {}, test = {}, method = {}, ["function"] = {} }

for _, part in ipairs { "collections", "json", "random", "regex", "scalars", "strings", "tests", "yaml" } do
  for kind, definitions in pairs(native.internal("template/library/" .. part)) do
    for names, definition in pairs(definitions) do
      for name in names:gmatch("%S+") do known[kind][name] = signature(name, definition[1], definition[2]) end
    end
  end
end

---@param kind "filter"|"test"|"method"|"function"
---@param name string
---@return template.Callable
function library.find(kind, name)
  return known[kind][name:gsub("^ansible%.builtin%.", "")] or values.unsupported(("the %s %s"):format(kind, name))
end

return library
