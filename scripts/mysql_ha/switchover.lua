-- opshost plan mysql_ha.switchover --to db2
-- Writes fail for a moment, and no acknowledged write is lost. Until the promotion, every failure reopens the old
-- primary. After it, the way back is another switchover.
local ops, procedure = require "ops", require "ops.procedure"
local assumptions, candidates = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.candidates"
local clients, events = require "mysql_ha.lib.clients", require "mysql_ha.lib.events"
local groups, promotion = require "mysql_ha.lib.group", require "mysql_ha.lib.promotion"
local replication, semi_sync = require "mysql_ha.lib.replication", require "mysql_ha.lib.semi_sync"
local transactions, writes = require "mysql_ha.lib.transactions", require "mysql_ha.lib.writes"
local readiness, stall = require "mysql_ha.lib.checks.readiness", require "mysql_ha.lib.checks.stall"
local merge, sessions = require("ops.table").merge, require "mysql_ha.lib.sessions"
local log_rotation, list = require "mysql_ha.lib.server.log_rotation", require "ops.list"
local server_text, together = require "shared.lib.server.text", require "mysql_ha.lib.evidence.together"
local param = procedure.param

---@class mysql_ha.Switchover: mysql_ha.Promotion  The first of its replicas is the old primary.
---@field id string  the server_id of the old primary
---@field events string[]
---@field scheduler string
---@field damage string?  the new primary has skipped replication errors
---@field differences string[]?  of its settings
---@field rotates boolean?  true: its binary log is rotated before the outage

local ASSUMED = { "supported", "identity", "switchover privileges", "gtid", "login", "persisted" }

--- Chooses the new primary, or refuses.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param p table
---@return mysql_ha.Switchover
local function decide(ctx, group, p)
  local chosen = candidates.for_switchover(ctx, group, p)
  local old = group:get(chosen.old)
  chosen.semi_sync, chosen.channel = semi_sync.of_primary(old), replication.settings(group:get(chosen.new))
  chosen.acknowledgements = tonumber((chosen.semi_sync or {}).source_wait_for_replica_count) or 1
  chosen.id = tostring(old:value "@@server_id")
  chosen.events, chosen.scheduler = events.enabled(old), old:value "@@GLOBAL.event_scheduler"
  readiness.require(ctx, group, chosen)
  local replicas = list.map(chosen.replicas, function(name) return group:get(name) end)
  chosen.rotates = log_rotation.is_due(group:get(chosen.new), replicas) or nil
  return chosen
end

--- For a resume before writes have stopped. The recorded decision may be days old: it could promote a replica that has
--- broken since, or leave out replicas and events that were added.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.Switchover
---@param p table
local function decide_again(ctx, group, roles, p)
  for _, row in ipairs(assumptions:check(group, ASSUMED)) do
    if row.verdict ~= "confirmed" then ctx:refuse(("%s on %s: %s"):format(row.id, row.where, row.seen)) end
  end
  local now = decide(ctx, group, { to = roles.new, allow_older = p.allow_older })
  for _, field in ipairs { "replicas", "events" } do
    if table.concat(now[field], ",") ~= table.concat(roles[field], ",") then
      ctx:refuse(("the %s have changed since this run began. End it with `opshost resume %s --rollback`, and start "
        .. "a new one"):format(field, procedure.run_id()))
    end
  end
  local can_move, seen = clients.can_move(group, group:get(roles.new))
  if not can_move then ctx:refuse(seen) end
end

---@param roles mysql_ha.Switchover
---@return string[]  what clients may notice of the new primary
local function warnings(roles)
  local differences = roles.differences or {}
  return list.map(roles.damage and { roles.damage, unpack(differences) } or differences, function(clause)
    return "Warning: " .. clause
  end)
end

--- Checks everything that can be checked while the old primary still takes writes.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param p table
---@return mysql_ha.Switchover
---@return boolean  false: an earlier process has decided
local function check(ctx, group, p)
  assumptions:require(ctx, group, ASSUMED)
  local is_fresh = false
  local roles = ctx:fact("roles", function()
    is_fresh = true
    return decide(ctx, group, p)
  end)
  -- The clients move only after the point of no return. A failure there would leave them on a read-only server.
  ctx:require("the clients can move", function() return clients.can_move(group, group:get(roles.new)) end)
  for _, warning in ipairs(warnings(roles)) do ctx:log(warning .. ".") end
  return roles, is_fresh
end

---@param group mysql_ha.Group
---@param roles mysql_ha.Switchover
---@return string  what the old primary has and the new one lacks
local function lacks(group, roles)
  -- If the new primary answers first, it can only seem to lack more.
  local of_old, of_new = together(function() return group:get(roles.old):executed() end,
    function() return group:get(roles.new):executed() end)
  return transactions.lacking(of_old, roles.id, of_new)
end

--- Attaches each replica by the address that it had before. A certificate may be valid only for that.
---@param roles mysql_ha.Switchover
---@return mysql_ha.How
local function way_back(roles) return merge(roles, { is_way_back = true }) end

--- Makes the old primary writable again. Never call it after the promotion: it may lack writes of the new primary. The
--- replicas are attached afterwards, because one that hangs would prolong the outage.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.Switchover
local function reopen(ctx, group, roles)
  local old = group:get(roles.old)
  promotion.require_alone(ctx, group, old)
  writes.resume(old, roles.semi_sync, roles.scheduler, roles.is_pair)
end

--- The outage, up to the promotion.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.Switchover
---@param p table
---@param is_fresh boolean
local function hand_over(ctx, group, roles, p, is_fresh)
  local old, new, limit, began = group:get(roles.old), group:get(roles.new), p.max_outage, nil
  ctx:step("stop writes", {
    title = "stop writes and events, and end the sessions of clients", repeatable = true,
    impact = ("writes fail until the promotion; after %s the switchover is given up"):format(ops.duration_text(limit)),
    run = function()
      -- In a resume the outage may have begun already.
      if is_fresh and not ctx.planning then promotion.read_ahead(group, roles) end
      promotion.require_alone(ctx, group, old)
      if not is_fresh and old:is_writable() then decide_again(ctx, group, roles, p) end
      began = ops.now()
      ops.deadline(limit, function()
        writes.forbid(old, limit)
        sessions.end_all(ctx, old, limit)
      end)
    end,
    undo = function()
      reopen(ctx, group, roles)
      for _, name in ipairs { new.name, unpack(roles.replicas, 2) } do
        local server = group:get(name)
        -- The new primary of a pair has kept its channel, but may wait for acknowledgements.
        if roles.is_pair and server == new or not replication.follows(server, old) then
          replication.follow(group, server, old, way_back(roles))
        end
      end
    end,
  })
  ops.deadline(math.max(limit - (began and ops.now() - began or 0), 0.001), function()
    -- Without this wait, the new primary could be detached before it has received the last acknowledged writes.
    -- In a resume, "allow writes" compares the servers again. A question here would leave them without a primary.
    ctx:wait(new.name .. " has all transactions", function()
      local extra = lacks(group, roles)
      return extra == "", "it lacks " .. (extra == "" and "none" or extra)
    end, { timeout = limit, every = "1ms", recheck = false })
    promotion.prepare(ctx, group, roles, function() end)  -- the undo above takes these back too
    -- An administrator or an XA transaction can write in spite of read_only. The new primary would lack that write.
    ctx:require("the old primary has stood still", function()
      if ctx.planning then return true end
      if old:is_writable() then return false, "it is writable again" end
      local has_none, seen = sessions.none_prepared(old, sessions.prepared(old))
      if not has_none then return false, seen end
      local extra = lacks(group, roles)
      return extra == "", extra == "" and "no new transactions" or "it has written " .. extra
    end, { recheck = false })
  end)
end

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.Switchover
local function promote(ctx, group, roles)
  local new = group:get(roles.new)
  -- A plan omits ctx:log, so it shows the warnings here.
  ctx:point_of_no_return("promotion", table.concat({ new.name .. " may have taken writes; the way back is another "
    .. "switchover", unpack(ctx.planning and warnings(roles) or {}) }, ". "))
  promotion.finish(ctx, group, roles, function()
    -- If the old primary has died since the last comparison, continue: an error here would leave no primary.
    return ops.try(function() return lacks(group, roles) end, { "mysql.*" }) or ""
  end)
  events.move(ctx, new, roles.events, roles.scheduler == "ON")
  local errant = ctx.planning and "" or ctx:fact("errant transactions", function()
    return group:survey().by_name[roles.old].errant or ""
  end)
  if errant ~= "" then
    ctx:found(("%s has written %s after the switchover. Save that with `%s`"):format(roles.old, errant,
      group:command("rejoin --target " .. roles.old)))
  end
  if roles.damage then
    ctx:found(("the new primary %s. Compare them with those of %s: `%s`"):format(roles.damage, roles.old,
      group:command "verify"))
  end
end

--- Reopens the old primary by forward steps, which also works in the middle of another procedure.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.Switchover
---@param p table
---@param failure table
local function give_up(ctx, group, roles, p, failure)
  local old, reason, is_reopened_now = group:get(roles.old), server_text.message(failure.message), false
  ctx:step("reopen", { repeatable = true, undo = function() end, run = function()
    reason = stall.reason(old, group:get(roles.new), failure, p.max_outage)
    reopen(ctx, group, roles)
    is_reopened_now = true
  end })
  replication.attach_all(ctx, group, { roles.new, unpack(roles.replicas, 2) }, old, way_back(roles))
  local text = ("the switchover was given up, and %s takes writes again: %s"):format(old.name, reason)
  if not p.resumable then
    ctx:found(("%s. Try again with `%s`"):format(text, group:command("switchover --to " .. roles.new)))
  elseif is_reopened_now then  -- a resume passes here, and begins the next attempt
    ctx:fail(("%s. Try again with `opshost resume %s`"):format(text, procedure.run_id()))
  end
end

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param p table
---@return { old: string, new: string }?  nil: it was given up
local function attempt(ctx, group, p)
  local roles, is_fresh = check(ctx, group, p)
  if roles.rotates then log_rotation.rotate(ctx, group:get(roles.new), group:get(roles.old)) end
  local _, failure = ctx:try("outage", function() hand_over(ctx, group, roles, p, is_fresh) end,
    { "procedure.require", unpack(groups.FAILURES) })
  return promotion.with_advice(ctx, group, function()
    if failure then return give_up(ctx, group, roles, p, failure) end
    promote(ctx, group, roles)
    -- A resume does not repeat the lines of the earlier process, so a late one would say nothing.
    if not is_fresh then ctx:log(("The switchover from %s to %s is finished."):format(roles.old, roles.new)) end
    return { old = roles.old, new = roles.new }
  end)
end

return procedure.define {
  summary = "Make a replica the primary, without losing a write",
  command_timeout = "60s",
  forbid_skips = "two servers could accept writes",
  params = {
    servers = groups.PARAM,
    to = param.string { optional = true, doc = "the new primary; default: the most suitable replica" },
    max_outage = param.duration { default = "10s", doc = "after this time without writes, the old primary reopens" },
    allow_older = param.boolean { default = false, doc = "the old primary may have an older version, in an upgrade" },
    resumable = param.boolean { default = false, doc = "if it is given up, fail, so that a resume tries again" },
  },
  uses = groups.USES,
  run = function(ctx, p)
    local group = groups.open(p.servers)
    return group:locked(function()
      local result, number = attempt(ctx, group, p), 1
      while not result and p.resumable do
        number = number + 1
        result = ctx:group("attempt " .. number, function() return attempt(ctx, group, p) end)
      end
      return result
    end)
  end,
}
