-- The diagnosis of zookeeper.recover. It reads the clock and the members, so call it inside a fact.
local list, ops = require "ops.list", require "ops"
local decision, files = require "zookeeper.lib.decision", require "zookeeper.lib.files"
local health, revival = require "zookeeper.lib.health", require "zookeeper.lib.revival"
local outdated, survey = require "zookeeper.lib.recovery.outdated", require "zookeeper.lib.survey"

--- Surveys and decides until no election is under way, or for `patience` seconds.
---@param ensemble zookeeper.Group
---@param request table  for decision.decide
---@param patience number
---@return zookeeper.Diagnosis
local function settled(ensemble, request, patience)
  local give_up = ops.now() + patience
  while true do
    local facts = survey.read(ensemble)
    local plan = decision.decide(facts, request)
    local running = list.filter(facts.members, function(own) return own.is_voter and own.state == "waiting" end)
    -- An election looks like a lost quorum. Without the wait, recover would stop members that are about to serve.
    local may_settle = not request.from and (#running >= health.majority(ensemble) or plan.may_serve)
    if not may_settle or ops.now() >= give_up then
      plan.members = {}
      for _, own in ipairs(facts.members) do plan.members[own.name] = own end
      return plan
    end
    ops.sleep(1)
  end
end

--- Surveys and decides. Refuses the run if the decision does.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param p { from: string?, accept_loss: boolean }
---@param patience number  seconds to wait for an election that may be under way
---@param earlier zookeeper.Diagnosis?  from before the stops
---@return zookeeper.Diagnosis
return function(ctx, ensemble, p, patience, earlier)
  local change = outdated.new_layout(ensemble)
  if change then ctx:refuse(change) end
  local request = { action = "recover", from = p.from, accept_loss = p.accept_loss, earlier = earlier }
  local plan = settled(ensemble, request, patience)
  if plan.refusal then
    ctx:refuse(plan.refusal .. (plan.risks and ". To accept that, add --accept-loss" or "")
      .. (plan.needs_backup and (": `%s`"):format(ensemble:command("restore --from BACKUP")) or ""))
  end
  -- Checked already here, because a later refusal would leave all members stopped.
  for _, member in ipairs(plan.has_quorum and {} or revival.emptied(ensemble, plan)) do
    files.require_movable(ctx, member)
  end
  return plan
end
