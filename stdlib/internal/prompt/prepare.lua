-- Prepares the environment that all lines of a prompt share.
local native = ...

---@param is_terminal boolean false: the lines come from a pipe
return function(is_terminal)
  local variables, session = native.chunk_environment(true), native.internal("prompt/session")
  session.is_open, session.is_typed = true, is_terminal
  session.share_access()
  native.internal("echo").pager = native.internal("prompt/output")
  native.has_terminal() -- it keeps its first answer, which would be false during a completion
  if is_terminal then
    session.prepare(variables)
    native.internal("procedure/run").before_each_change(function()
      session.has_changed = true
      native.announce_interrupts()
    end)
    native.internal("inventory/unfollowed").is_at_prompt = true
  end
  local metatable = getmetatable(variables)
  local others = metatable.__index
  metatable.__index = function(_, name)
    local is_free = rawget(native.globals, name) == nil and not session.variables[name]
    local value = is_free and native.internal("prompt/names").value(name)
    if value then return value end
    if type(others) == "function" then return others(variables, name) end
    return others[name]
  end
end
