-- True in an undo or a clean-up. These must not stop at a refusal that protects no data.
local native = ...

local step_kind = native.internal("step_kind")

---@return boolean
return function() return step_kind.reverts(native.step_path()) end
