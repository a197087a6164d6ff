-- Asks the decision before each change of a member, also in a resume and a rollback.
local ops = require "ops"
local decision, layout = require "zookeeper.lib.decision", require "zookeeper.lib.layout"
local survey = require "zookeeper.lib.survey"
local times = require("zookeeper.library").settings.times

local guard = {}

local POLL = 0.25

--- Surveys and decides. Waits for an election, if only the quorum is missing.
---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param member zookeeper.Member
---@param request zookeeper.Request  its target is `member`
---@param is_harmless (fun(member: zookeeper.Member, facts: zookeeper.Facts): boolean)?  see guard.around
---@return boolean
---@return string seen
function guard.allows(ctx, group, member, request, is_harmless)
  -- After a change of membership, the recorded voters would give a wrong count for the quorum.
  local change = layout.change_of(member)
  if change then return false, change end
  local give_up = ops.now() + (ctx.planning and 0 or times.election)
  while true do
    local facts = survey.read(group, member)
    local verdict = decision.decide(facts, { action = request.action, target = member.name,
      accept_loss = request.accept_loss })
    if not verdict.refusal then return true, verdict.seen end
    if is_harmless and member:is_down() and is_harmless(member, facts) then return true, member.name .. " is down" end
    if verdict.rule ~= "quorum" or ops.now() >= give_up then
      return false, verdict.refusal .. (verdict.seen and ": " .. verdict.seen or "")
    end
    ops.sleep(POLL)
  end
end

--- Allows the changes of `body` and their undos only while the decision allows the action. An undo can also stop the
--- member, and another member may have failed since the run began.
---@param ctx ops.procedure.Context
---@param group zookeeper.Group
---@param member zookeeper.Member
---@param request zookeeper.Request  its target is `member`
---@param body function
---@param is_harmless (fun(member: zookeeper.Member, facts: zookeeper.Facts): boolean)?  overrules a refusal, if the
---  member is down
function guard.around(ctx, group, member, request, body, is_harmless)
  ctx:guard("the others have a quorum", function() return guard.allows(ctx, group, member, request, is_harmless) end,
    body, { in_rollback = true })
end

return guard
