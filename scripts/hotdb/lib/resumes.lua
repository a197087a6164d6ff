-- Distinguishes a run that reaches a position for the first time from a resume that passes it again.
local M = {}

--- Records the fact `name`, and returns whether this process has recorded it.
---@param ctx any
---@param name string
---@return boolean
function M.is_first_pass(ctx, name)
  local is_first = false
  ctx:fact(name, function()
    is_first = true
    return true
  end)
  return is_first
end

--- For work that restores the service itself when it fails. Its steps are finished then, so a resume would only repeat
--- the error. Here each resume makes a new attempt, in the group "attempt N".
---@param ctx any
---@param attempt fun(): any  returns nothing after a success
---@param give_up fun(failure: any)  raises
function M.until_success(ctx, attempt, give_up)
  local number, failure = 1, attempt()
  while failure do
    if M.is_first_pass(ctx, ("attempt %d has failed"):format(number)) then give_up(failure) end
    number = number + 1
    failure = ctx:group("attempt " .. number, attempt)
  end
end

return M
