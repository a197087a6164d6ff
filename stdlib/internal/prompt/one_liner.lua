-- Runs the code of `opshost eval`. It is as strict as a script, but has the modules, libraries and hosts as variables.
local native = ...

---@param source string valid Lua
---@param chunk_name string
---@param ... string
---@return any ...
return function(source, chunk_name, ...)
  native.internal("prompt/session").share_access()
  local variables = native.new_environment(chunk_name)
  local metatable = getmetatable(variables)
  local globals = metatable.__index --[[@as table]]
  metatable.__index = function(_, name)
    -- A script's own globals have only what differs from the standard ones.
    local global = rawget(globals, name) or rawget(native.globals, name)
    if global ~= nil then return global end
    local names = native.internal("prompt/names")
    if names.is_module(name) then return globals.require(name) end
    return names.value(name) or globals[name]
  end
  return setfenv(native.load(source, chunk_name), variables)(...)
end
