-- For a failover: which survivor is the best new primary, which servers can follow it, and what choosing it could lose.
local list, preference = require "ops.list", require "mysql_ha.lib.decision.preference"
local history, rejoin = require "mysql_ha.lib.decision.history", require "mysql_ha.lib.decision.rejoin"
local topology, transactions = require "mysql_ha.lib.decision.topology", require "mysql_ha.lib.transactions"
local drift, effort = require "mysql_ha.lib.decision.drift", require "mysql_ha.lib.decision.effort"
local verdict = require "mysql_ha.lib.decision.verdict"

local candidate = {}

-- Seconds of further outage that are better than a primary with other settings.
local WORTH_WAITING = 30
-- Estimates are rough. The choice that the operator has seen changes only if it saves more seconds than this.
local WORTH_CHANGING = 5

---@class mysql_ha.Candidate
---@field member mysql_ha.Member
---@field reached string
---@field sources mysql_ha.Source[]
---@field lacks string  of the old primary's transactions, after all sources
---@field flaw string?  why only the operator may choose it
---@field is_able boolean  true: it has no flaw except a rule of the site
---@field is_locked boolean
---@field harm string?  what promoting it does to the data
---@field seconds number  until it can take writes
---@field drift mysql_ha.Drift
---@field refuses_replicas boolean
---@field has_fallback boolean  true: the failover chooses another server if the logs fail for this one

---@param view mysql_ha.View
---@param found mysql_ha.History
---@param member mysql_ha.Member
---@param request mysql_ha.Request
---@return mysql_ha.Candidate
function candidate.of(view, found, member, request)
  local reached, sources = history.reach(found, member,
    request.reads_no_logs or request.is_final and member.name == request.to)
  local extra, skipped = found.extra[member], rejoin.skipped(member, found.wanted)
  local may_be_seeded = found.seed and list.contains(found.seed.doubtful, member) and not member.older
  local harm = member.filter and ("%s has the filter %s"):format(member.name, member.filter) or member.unchecked
    or skipped ~= "" and ("%s has skipped transactions up to %s"):format(member.name, skipped)
    or extra ~= "" and not history.is_successor(view, found, member)
    and ("%s has %s, which would become data of the primary"):format(member.name,
      may_be_seeded and ("%s of its own (errant, unless %s began as a copy with them)"):format(extra, found.old.name)
      or found.is_errant[member] and "the errant transactions " .. extra or extra .. " of its own") or nil
  local obstacle = history.obstacle_to_applying(member)
  local flaw = harm or obstacle
  return { member = member, reached = reached, sources = sources, harm = harm, is_able = not flaw,
    seconds = effort.seconds(view, member, obstacle and member.executed or member.received, reached, sources)
      - (member.name == request.planned and WORTH_CHANGING or 0),
    drift = drift.of(view, member, found.old), refuses_replicas = list.contains(request.refusing or {}, member.name),
    has_fallback = request.planned ~= nil or not (request.wanted or request.keeps_choice),
    is_locked = member.lock ~= nil or list.contains(request.locked or {}, member.name),
    lacks = transactions.lacking(found.wanted, "", reached), flaw = flaw or preference.objection(member) }
end

---@class mysql_ha.LeftBehind  A server that keeps its source and its relay log.
---@field name string
---@field why string
---@field command string?  its rebuild, if its data differs. On MariaDB, the new primary's first write can hide that

--- Divides the other servers. One that is locked, full or broken must not hold up the failover, or lose its relay log.
---@param view mysql_ha.View
---@param found mysql_ha.History
---@param chosen mysql_ha.Candidate
---@return mysql_ha.Member[] replicas  those without a flaw first, because the first ones have to acknowledge
---@return mysql_ha.LeftBehind[]
function candidate.followers(view, found, chosen)
  local good, flawed, left = {}, {}, {}
  local new = setmetatable({ executed = chosen.reached }, { __index = chosen.member })
  for _, member in ipairs(view:others(found.old)) do
    -- If the new primary waits for a lock too, the others get the same time.
    local follower = chosen.member.lock and setmetatable({ lock = false }, { __index = member }) or member
    local is_delayed = member.replica ~= nil and member.replica.delay > 0
    local _, of_others = topology.own(member.received, member)
    local extra = transactions.lacking(found.is_errant[member] and of_others or member.received, member.id,
      chosen.reached)
    local why = rejoin.obstacle(follower, new) or not is_delayed and history.obstacle_to_applying(member)
      or extra ~= "" and ("it has %s, which %s lacks"):format(extra, new.name)
    if member ~= chosen.member and why then
      local differs = not member.is_empty and rejoin.difference(member, new) and not view:below(member)[1]
      left[#left + 1] = { name = member.name, why = why,
        command = differs and view:command("rebuild --target " .. member.name) or nil }
    elseif member ~= chosen.member then
      table.insert((is_delayed or member.lock or found.is_errant[member]) and flawed or good, member)
    end
  end
  for _, member in ipairs(flawed) do good[#good + 1] = member end
  return good, left
end

--- The best candidate loses nothing, has intact rows, can take the clients and the replicas, suits the site's rules,
--- and serves soonest.
---@param view mysql_ha.View
---@param found mysql_ha.History
---@param candidates mysql_ha.Candidate[]
---@return mysql_ha.Candidate?
function candidate.best(view, found, candidates)
  ---@param one mysql_ha.Candidate
  ---@param set fun(candidate: mysql_ha.Candidate): string
  ---@return integer
  local function surpassed(one, set)
    return #list.filter(candidates, function(other)
      return transactions.lacking(set(other), "", set(one)) == ""
    end)
  end

  -- Without a fallback, only the site's rules may choose a server that first needs the logs of others, and only if no
  -- flag accepts a loss: with --accept-loss, a log that fails would lose what a surviving replica has.
  local has_rules = #list.filter(view.members, preference.has_rule) > 0
  local lead, lead_of_excluded, soonest = {}, 0, math.huge
  for _, one in ipairs(candidates) do
    local is_safe = one.has_fallback
      or has_rules and not verdict.of(view, found, one.reached, candidate.risks(view, found, one)).risks[1]
    lead[one] = is_safe and math.huge or surpassed(one, function(it) return it.member.received end)
    if one.is_able and one.flaw then lead_of_excluded = math.max(lead_of_excluded, lead[one]) end
    if not one.flaw then soonest = math.min(soonest, one.seconds) end
  end
  return topology.best(candidates, function(one)
    local member = one.member
    local has_failed = member.replica ~= nil and member.replica.applier_error ~= nil
    local is_alone = view.settings.lossless and not candidate.followers(view, found, one)[1]
    return { not one.harm, one.lacks == "", one.is_able, surpassed(one, function(it) return it.reached end),
      not preference.objection(member) and lead[one] >= lead_of_excluded, not one.refuses_replicas,
      not one.drift.damage, not one.is_locked, not view.settings.keepalived or member.has_keepalived ~= false,
      not is_alone, lead[one], -topology.series(member), not member.has_filters, preference.rank(member, found.old),
      -math.max(one.seconds, soonest + WORTH_WAITING), -one.drift.weight, -math.floor(one.seconds), not has_failed,
      surpassed(one, function(it) return it.member.received end),
      surpassed(one, function(it) return it.member.executed end) }
  end)
end

--- Transactions that a survivor has, that may be acknowledged writes, and that the new primary lacks.
---@param found mysql_ha.History
---@param member mysql_ha.Member
---@param chosen mysql_ha.Candidate
---@return string
function candidate.unproven(found, member, chosen)
  return found.is_errant[member] and "" or transactions.lacking(found.extra[member], member.id, chosen.reached)
end

---@param view mysql_ha.View
---@param found mysql_ha.History
---@param chosen mysql_ha.Candidate
---@return string[]
function candidate.risks(view, found, chosen)
  local risks = { chosen.harm }

  -- If --old names a dead replica, its local statements would count as writes of the primary.
  local last = view.roles.last
  if last and view:below(last)[1] and not view:below(found.old)[1] then
    risks[#risks + 1] = ("the replicas point to %s, so %s may not have been the primary"):format(last.name,
      found.old.name)
  end
  if chosen.lacks ~= "" and not verdict.is_unacknowledged(view, found, chosen.reached) then
    risks[#risks + 1] = ("%s lacks %s of %s, and cannot get that"):format(chosen.member.name, chosen.lacks,
      found.old.name)
  end
  for _, member in ipairs(found.survivors) do
    -- Another attempt may read that server, and then lose nothing.
    if member ~= chosen.member and chosen.lacks ~= "" then risks[#risks + 1] = member.unchecked end
    local own = candidate.unproven(found, member, chosen)
    if member ~= chosen.member and own ~= "" then
      risks[#risks + 1] = ("%s has %s, which it may have acknowledged as a primary"):format(member.name, own)
    end
  end
  return risks
end

return candidate
