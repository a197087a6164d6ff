-- Asks the decision whether a failover may begin, and refuses otherwise.
local events, evidence = require "mysql_ha.lib.events", require "mysql_ha.lib.evidence"
local catch_up, decision = require "mysql_ha.lib.catch_up", require "mysql_ha.lib.decision"
local clients, list = require "mysql_ha.lib.clients", require "ops.list"
local refusing_replicas = require "mysql_ha.lib.decision.refusing"
local ops, times = require "ops", require("mysql_ha.library").settings.times
local merge, words_of = require("ops.table").merge, require("mysql_ha.lib.decision.failover").words_of

---@class mysql_ha.Situation: mysql_ha.Failover
---@field risks string[]  those of the verdict
---@field leaves_address boolean?  true: keepalived cannot move its address to the new primary
---@field needs_old_log boolean?  the old primary's binary log has to be read after its server is killed
---@field refusing string[]?  the survivors to which no replica could log in

--- The first decision. Replicas notice a dead host only after their timeout, so they get some time for that: a refusal
--- would cost the operator a new run, and another wait for that host.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param request mysql_ha.Request
---@return mysql_ha.Situation
local function decide(ctx, group, request)
  local result, limit = evidence.decide(group, request), ops.now() + 2 * times.query
  while result.refusal and result.refusal.may_pass and ops.now() < limit do
    request.probed = result.refusal.server
    if not group:get(request.probed).is_off then break end
    ops.sleep(0.25)
    result = evidence.decide(group, request)
  end
  if not result.action then ctx:refuse(decision.sentence(result.refusal)) end
  request.probed = assert(result.action).old
  return result.action
end

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param p table
---@param reads_logs boolean?  true: the caller gives the new primary transactions from the logs of other servers
---@param on_failure { retry_logs: boolean? }?  given: it chooses again when a log fails
---@return mysql_ha.Situation
return function(ctx, group, p, reads_logs, on_failure)
  local request = { procedure = "failover", old = p.old, to = p.to, events = p.events, accept_loss = p.accept_loss,
    allow_async = p.allow_async, reads_no_logs = not reads_logs, keeps_choice = not on_failure,
    retry_logs = on_failure and on_failure.retry_logs }
  local found = decide(ctx, group, request)
  local refusing = refusing_replicas(found.survivors)
  if list.contains(refusing, found.new) and #refusing < #found.survivors and not p.to then
    request.refusing = refusing
    found = evidence.require_action(ctx, group, request)
  end
  found.refusing = refusing
  local is_possible, seen = true, ""
  if found.sources[1] then is_possible, seen = catch_up.is_possible(group:get(found.new), p.save_to) end
  if not is_possible then
    local refusal = evidence.decide(group, merge(request, { reads_no_logs = true })).refusal
    if refusal then
      ctx:refuse(("%s needs transactions from the %s log of %s, but %s. Correct that, and try again. Without them, %s")
        :format(found.new, found.sources[1].log, found.sources[1].server, seen, decision.sentence(refusal)))
    end
  end
  for _, name in ipairs(p.events) do
    local server = group:get(found.new)
    if not list.contains(events.replicated(server), name) and not list.contains(events.enabled(server), name) then
      ctx:refuse(("there is no event %s. Name events as DATABASE.EVENT, or leave them out: `%s`"):format(name,
        group:command "failover"))
    end
  end
  local obstacle = clients.obstacle_to_failover(group, group:get(found.old), group:get(found.new))
  if obstacle and not p.leave_address then
    ctx:refuse(("the clients could not move to %s: %s. To move them yourself, use `%s`"):format(found.new, obstacle,
      group:command(words_of(request, {}) .. " --leave-address")))
  end
  found.leaves_address = obstacle ~= nil
  found.needs_old_log = found.verdict.kind == "compared" or (found.sources[1] or {}).server == found.old
  found.risks = found.verdict.risks
  return found
end
