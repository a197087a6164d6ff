-- The new primary, as the decision chooses it.
local evidence = require "mysql_ha.lib.evidence"

local candidates = {}

--- The roles of a switchover. Refuses if there are none.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param p { to: string?, allow_older: boolean }
---@return table  { old, new, replicas, sources }
function candidates.for_switchover(ctx, group, p)
  return evidence.require_action(ctx, group, { procedure = "switchover", to = p.to, allow_older = p.allow_older })
end

return candidates
