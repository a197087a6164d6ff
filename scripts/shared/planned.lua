-- Tells a plan from a run. A plan changes nothing, so there is nothing new to see behind its changes.
local M = {}

--- Whether this is a plan. `name`: of the step that tells it, for example "look again".
function M.is_plan(ctx, name)
  return ctx:step(name, { title = "the checks after the changes", run = function() return "yes" end,
    assume = "only in a run" }).value ~= "yes"
end

return M
