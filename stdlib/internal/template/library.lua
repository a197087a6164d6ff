-- Returns callables.lua with all definitions of the folder library/.
local native = ...

local callables = native.internal("template/callables")

--- Names with spaces between -> signature (see signature.lua) and function.
---@alias template.Definitions table<string, [string, function]>

for _, part in ipairs { "collections", "json", "markup", "random", "regex", "scalars", "strings", "tests", "yaml" } do
  for kind, definitions in pairs(native.internal("template/library/" .. part)) do callables.add(kind, definitions) end
end

return callables
