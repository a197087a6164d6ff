-- What the prompt needs to know after a line.
local native = ...

local session = native.internal("prompt/session")

---@return { mode: string, has_changed: boolean }
return function()
  local has_changed = session.has_changed
  session.has_changed = false
  return { mode = session.mode and session.mode.label() or "", has_changed = has_changed }
end
