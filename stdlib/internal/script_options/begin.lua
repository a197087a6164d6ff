-- Called before a script with ops.options starts (host/cli/run/script_options.cpp).
local native = ...

---@param name string  as the operator has typed it
---@param summary string  its first comment; may be empty
---@param is_of_opshost table<string, true?>  the options that opshost takes from the words after the name
return function(name, summary, is_of_opshost)
  local started = native.internal("script_options/started")
  started.name, started.summary, started.is_of_opshost = name, summary ~= "" and summary or nil, is_of_opshost
end
