-- For the line editor in a mode.
local native = ...

---@param typed string
---@return boolean  true: Enter only adds a line
return function(typed) return assert(native.internal("prompt/session").mode).is_unfinished(typed) end
