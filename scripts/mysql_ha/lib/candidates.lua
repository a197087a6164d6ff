-- Chooses the new primary, or refuses.
local mysql, version = require "mysql", require "ops.version"
local findings, promotion = require "mysql_ha.lib.findings", require "mysql_ha.lib.promotion"
local transactions = require "mysql_ha.lib.transactions"

local candidates = {}

--- Replication works from an older series to a newer one, but not the other way.
---@param member table
---@param other table
---@return boolean
local function is_newer(member, other)
  return version.compare(member.version:match("^%d+%.%d+"), other.version:match("^%d+%.%d+")) > 0
end

---@param survey table
---@param member table
---@param allow_older boolean
---@return string?
local function obstacle_to_switchover(survey, member, allow_older)
  local old = survey.by_name[survey.primary]
  if member == old then return old.name .. " is the primary already" end
  if member.source ~= old.name then return ("%s does not replicate directly from %s"):format(member.name, old.name) end
  for _, other in ipairs(survey.members) do
    if is_newer(member, other) and not (other == old and allow_older) then
      return ("%s (%s) could not replicate from %s (%s)%s"):format(other.name, other.version, member.name,
        member.version, other == old and "; if you upgrade it next, add --allow-older" or "")
    end
  end
  if old.semi_sync and old.semi_sync.primary_enabled then
    if not (member.semi_sync and member.semi_sync.wait_point) then
      return member.name .. " lacks the plugin for a semi-sync primary"
    end
  end
  local filter = promotion.filter_of(old)
  return filter and ("%s has the filter %s"):format(old.name, filter) or promotion.obstacle(member)
end

--- The roles of a switchover. Replicas of replicas keep their source.
---@param ctx any
---@param group mysql_ha.Group
---@param p { to: string?, allow_older: boolean }
---@return table  { old, new, replicas }
function candidates.for_switchover(ctx, group, p)
  local survey = group:survey()
  local problem = findings.of(group, survey)[1]
  if problem then ctx:refuse(findings.sentence(problem)) end
  local best, obstacles = nil, {}
  for _, server in ipairs(p.to and { group:get(p.to) } or group:others(survey.primary)) do
    local member = survey.by_name[server.name]
    local obstacle = obstacle_to_switchover(survey, member, p.allow_older)
    obstacles[#obstacles + 1] = obstacle
    if not obstacle and (not best or (member.status.lag or 0) < (best.status.lag or 0)) then best = member end
  end
  if not best then
    ctx:refuse(("no switchover is possible: %s. `%s` shows the servers"):format(
      obstacles[1] and table.concat(obstacles, "; ") or "there is no replica", group:command "status"))
  end
  ---@cast best table
  local replicas = { survey.primary }
  for _, member in ipairs(survey.members) do
    if member ~= best and member.source == survey.primary then replicas[#replicas + 1] = member.name end
  end
  return { old = survey.primary, new = best.name, replicas = replicas }
end

---@param member table
---@param survivors table[]
---@return string  the GTIDs that other survivors have received, and the member has not
local function lacks(member, survivors)
  local lacking = ""
  for _, other in ipairs(survivors) do
    lacking = mysql.gtid_union(lacking, transactions.lacking(other.received, other.server_id, member.received))
  end
  return lacking
end

--- The survivor that has received everything that any other one has; among equals, that with the oldest version.
---@param survivors table[]  members of a survey
---@param p { to: string?, accept_loss: boolean }
---@return table? member
---@return string  without a member: why; with one: the GTIDs that it lacks, which takes --to and --accept-loss
function candidates.for_failover(survivors, p)
  local best, obstacles = nil, {}
  for _, member in ipairs(survivors) do
    if member.name == (p.to or member.name) then
      local lacking, failure = lacks(member, survivors), member.status and member.status.applier_error
      local obstacle = promotion.obstacle(member)
        or failure and member.received ~= member.executed and member.name .. " cannot apply: " .. failure.message
      if not obstacle and p.to and p.accept_loss then return member, lacking end
      obstacle = obstacle or lacking ~= "" and ("%s lacks %s"):format(member.name, lacking)
      obstacles[#obstacles + 1] = obstacle or nil
      if not obstacle and (not best or is_newer(best, member)) then best = member end
    end
  end
  if best then return best, "" end
  return nil, obstacles[1] and table.concat(obstacles, "; ") or p.to .. " is not among the survivors"
end

return candidates
