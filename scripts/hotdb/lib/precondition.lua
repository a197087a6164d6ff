-- Conditions for what a fact records. `ctx:require` records each condition that holds, and the facts before it stay: a
-- resume would go on with what was seen before the refusal. These are asked in the fact itself, so after a refusal
-- nothing is recorded, and a resume looks again.
local M = {}

--- Refuses if a condition does not hold. Call it in the function of a fact. `name`: the condition; `holds`, `seen`: as
--- the conditions of this library return them.
function M.check(ctx, name, holds, seen)
  if not holds then ctx:refuse(("the precondition %q does not hold, and nothing was begun"):format(name), seen) end
end

return M
