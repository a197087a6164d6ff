-- True in an undo or a clean-up. These put back what a step has changed, and must not stop at a precaution.
local native = ...

local step_kind = native.internal("step_kind")

---@return boolean
return function() return step_kind.reverts(native.step_path()) end
