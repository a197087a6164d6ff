-- opshost plan mysql_ha.failover
-- Fences a failed primary, gives a replica all of its transactions that any log still has, and promotes that replica.
-- If acknowledged writes may be lost, it says why, and needs --accept-loss. lib/decision/failover.lua has the rules.
local list, mysql, ops, procedure = require "ops.list", require "mysql", require "ops", require "ops.procedure"
local assess, assumptions = require "mysql_ha.lib.assessment", require "mysql_ha.lib.assumptions"
local catch_up, decision = require "mysql_ha.lib.catch_up", require "mysql_ha.lib.decision"
local events, evidence = require "mysql_ha.lib.events", require "mysql_ha.lib.evidence"
local fence, groups = require "mysql_ha.lib.fence", require "mysql_ha.lib.group"
local promotion, replication = require "mysql_ha.lib.promotion", require "mysql_ha.lib.replication"
local semi_sync, writes = require "mysql_ha.lib.semi_sync", require "mysql_ha.lib.writes"
local failed_logs, transactions = require "mysql_ha.lib.salvage.failed_logs", require "mysql_ha.lib.transactions"
local log_rotation, merge = require "mysql_ha.lib.server.log_rotation", require("ops.table").merge
local survivors = require "mysql_ha.lib.decision.survivors"
local param, settings = procedure.param, require("mysql_ha.library").settings

---@class mysql_ha.FailoverRoles: mysql_ha.Promotion, mysql_ha.Failover
---@field refusing string[]?  as in the situation
---@field locked string[]?  the survivors that a backup has locked
---@field rotates boolean?  true: the new primary begins a new binary log
---@field is_open boolean?  true: logs have failed, and this is the choice for a further attempt

--- The guard of the fence. A resume, or the operator's answer, may come long after the decision. Without a new
--- decision, the fence could kill a primary that works again.
---@param group mysql_ha.Group
---@param found mysql_ha.Situation
---@param decided_at number  ops.now() of that decision, if this process has made it
---@return fun(): boolean, string
local function is_still_needed(group, found, decided_at)
  return function()
    if ops.now() - decided_at > settings.times.query then
      local request = { procedure = "failover", old = found.old, to = found.new, accept_loss = true,
        allow_async = true, wanted = found.wanted }
      local refusal = evidence.decide(group, request).refusal
      if refusal then return false, promotion.way_out(group, refusal.text) end
      decided_at = ops.now()
    end
    return true, "no survivor is the primary, or hears " .. found.old
  end
end

--- Stops the I/O thread of a survivor, so that it receives nothing after the comparison. The applier starts first:
--- MariaDB deletes the relay log at the next start once both threads are stopped.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
local function stop_receiving(ctx, server)
  ctx:step("stop receiving", { repeatable = true, title = "start the applier, and stop the I/O thread", run = function()
    -- A writable survivor could commit after the comparison, and the new primary would lack those writes.
    if server:is_writable() then writes.stop(server) end
    local status = server.db:replica_status()
    if not status then return end
    semi_sync.set(server, { source_enabled = "OFF" })  -- or its applier waits for replicas of its own
    if status.applier == "stopped" and status.io ~= "stopped" and status.delay == 0 then
      server.db:start_replica { thread = "applier" }
    end
    server.db:stop_replica { thread = "io" }
  end })
end

--- A server that is left behind must not fetch from the old primary when that starts again. It may hang, so nothing
--- waits for it.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
local function isolate(ctx, server)
  local _, failure = ctx:try("isolate " .. server.name, function()
    ctx:step("stop receiving", { repeatable = true, title = "stop the I/O thread of " .. server.name, run = function()
      local limit = settings.times.query
      if server:is_writable() then writes.stop(server, limit) end
      if server.db:replica_status { timeout = limit } then server.db:stop_replica { thread = "io", timeout = limit } end
    end })
  end, { "mysql.*" })
  if failure then ctx:log(("%s may still connect to its source: %s"):format(server.name, failure.message)) end
end

--- Decides again, now that nothing is written or received. Fails if that shows a loss that is not accepted.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param earlier mysql_ha.Situation|mysql_ha.FailoverRoles
---@param p table
---@param more { locked: string[]?, to: string?, is_final: boolean?, failed_logs: table? }  fields of the request
---@return mysql_ha.FailoverRoles
local function choose(ctx, group, earlier, p, more)
  local locked = more.locked or earlier.locked
  local result = evidence.decide(group, { procedure = "failover", old = earlier.old, to = more.to or p.to,
    events = p.events, accept_loss = p.accept_loss, allow_async = p.allow_async, writable = earlier.writable,
    wanted = earlier.wanted or earlier.received, other_head = earlier.other_head, locked = locked,
    is_final = more.is_final, failed_logs = more.failed_logs or earlier.failed_logs or {}, planned = earlier.new or "",
    is_covered = earlier.is_covered, refusing = earlier.refusing })
  local roles = result.action
  if not roles then
    ctx:fail(("%s is stopped, and no server is promoted. %s. Now %s"):format(earlier.old,
      procedure.abandon_advice "outdated", decision.sentence(result.refusal)))
  end
  ---@cast roles mysql_ha.FailoverRoles
  roles.writable, roles.leaves_address = earlier.writable, earlier.leaves_address
  roles.locked, roles.refusing = locked, earlier.refusing
  roles.channel = earlier.channel or replication.settings(group:get(roles.new))
  roles.semi_sync = roles.has_semi_sync and { source_enabled = "ON" } or nil
  return roles
end

--- Steps that apply the relay log of the chosen server, and the logs of others.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.FailoverRoles
---@param p table
---@return mysql_ha.FailedLogs
local function transfer(ctx, group, roles, p)
  local new = group:get(roles.new)
  if roles.lock then ctx:log(("The applier of %s is blocked by %s."):format(new.name, roles.lock)) end
  if (roles.backlog or 0) > 0 then
    ctx:log(("%s has %d transaction%s to apply from its relay log."):format(new.name, roles.backlog,
      roles.backlog == 1 and "" or "s"))
  end
  -- The relay log may have the only copy of acknowledged writes, and the promotion deletes it.
  ctx:step("apply the relay log", { repeatable = true,
    title = roles.skips_relay_log and "stop the applier" or "apply the relay log",
    run = function()
      if roles.skips_relay_log then return new.db:stop_replica() end
      if new.db:replica_status() then new.db:apply_relay_log { timeout = settings.times.apply, every = "20ms" } end
      local lacking = ctx.planning and "" or mysql.gtid_subtract(roles.received, new:executed())
      if lacking == "" then return end
      ctx:fail(promotion.way_out(group, "a restart has discarded the relay log with " .. lacking))
    end })
  return roles.sources and roles.sources[1] and select(2, catch_up.from_logs(ctx, group, roles, p.save_to)) or {}
end

--- The logs that must not be tried again.
---@param group mysql_ha.Group
---@param roles mysql_ha.FailoverRoles
---@param failures mysql_ha.FailedLogs  of this attempt
---@return mysql_ha.FailedLogs|false  false: the chosen server has got all that the logs have
local function spent_logs(group, roles, failures)
  local lacking = transactions.lacking(roles.reached or roles.wanted, "", group:get(roles.new):executed())
  if lacking == "" then return false end
  local logs = merge(roles.failed_logs or {}, failures)
  if next(failures) then return logs end
  for _, source in ipairs(roles.sources or {}) do
    logs[failed_logs.name(source)] = ("%s still lacks %s"):format(roles.new, lacking)
  end
  return logs
end

--- Steps that give the new primary all transactions that can be had. If a log fails, the decision continues without it,
--- and may choose another server. The attempts end, because no log fails twice for a server.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.FailoverRoles
---@param p table
---@param attempt integer
---@return mysql_ha.FailoverRoles  as they are afterwards
local function complete(ctx, group, roles, p, attempt)
  local name = "attempt " .. attempt
  local failures = attempt == 1 and transfer(ctx, group, roles, p)
    or ctx:group(name, function() return transfer(ctx, group, roles, p) end)
  if not (roles.sources and roles.sources[1]) then return roles end
  local spent = ctx:fact(failed_logs.fact(attempt), function()
    return not ctx.planning and spent_logs(group, roles, failures)
  end)
  -- The earlier verdict may count transactions that the new primary has not got.
  local final = ctx:fact(attempt == 1 and "final roles" or "roles after " .. name, function()
    if ctx.planning then return roles end
    -- A site's own decision may ignore failed logs, and would then name them in every attempt.
    local stays = not spent or not roles.failed_logs
    local chosen = choose(ctx, group, roles, p, { to = stays and roles.new or nil, failed_logs = spent or nil,
      is_final = true })
    chosen.is_open = chosen.new ~= roles.new or chosen.sources[1] ~= nil
    return chosen
  end, { recheck = true })
  if not final.is_open then return final end
  if final.new ~= roles.new then ctx:log(("%s is the best choice now."):format(final.new)) end
  return complete(ctx, group, final, p, attempt + 1)
end

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param found mysql_ha.Situation
---@param p table
---@param decided_at number
---@return mysql_ha.FailoverRoles
local function replace(ctx, group, found, p, decided_at)
  local old, is_only_killed = group:get(found.old), false
  -- Fence before the comparison: a primary that still runs could acknowledge writes that the new one never gets.
  local is_needed = is_still_needed(group, found, decided_at)
  ---@param body function
  local function while_needed(body) ctx:guard("there is no primary", is_needed, body, { in_rollback = false }) end
  while_needed(function()
    is_only_killed = found.needs_old_log and fence.kill_before_hook(ctx, old) or false
    if not is_only_killed then fence.raise(ctx, old) end
    fence.raise_all(ctx, group, found.fence)
  end)
  -- An I/O thread that connects to a dead host takes seconds to stop, and one guard sends one change at a time.
  ctx:each(found.survivors, {}, function(name) while_needed(function() stop_receiving(ctx, group:get(name)) end) end)
  while_needed(function()
    for _, one in ipairs(found.left_behind or {}) do isolate(ctx, group:get(one.name)) end
  end)
  local locked = list.filter(found.new and found.survivors or {}, function(name)
    return writes.is_locked(ctx, group:get(name))
  end)
  local roles = ctx:fact("roles", function()
    local chosen = choose(ctx, group, found, p, { locked = locked })
    chosen.rotates = not chosen.lock and not list.contains(locked, chosen.new) and log_rotation.is_due(
      group:get(chosen.new), list.map(chosen.replicas, function(name) return group:get(name) end))
    return chosen
  end, { recheck = true })
  -- It comes first, so that what the replicas lack is in the new log.
  if roles.rotates then log_rotation.rotate(ctx, group:get(roles.new)) end
  roles = complete(ctx, group, roles, p, 1)

  local new = group:get(roles.new)
  -- The kill alone does not prevent a restart, after which the old primary could take writes beside the new one.
  if is_only_killed then fence.raise(ctx, old) end
  if list.contains(locked, new.name) then ctx:log(("Writes on %s will wait for a backup lock."):format(new.name)) end
  if roles.verdict then ctx:log(roles.verdict.text) end
  for _, warning in ipairs(roles.warnings or {}) do ctx:log(("Warning: %s."):format(warning)) end
  promotion.prepare(ctx, group, roles)
  promotion.finish(ctx, group, roles, function() return mysql.gtid_subtract(roles.received, new:executed()) end)
  events.move(ctx, new, p.events, #p.events > 0)
  return roles
end

--- Says what is left to do.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.FailoverRoles
---@param p table
local function report(ctx, group, roles, p)
  local idle = ctx:fact("idle events", function() return events.replicated(group:get(roles.new)) end)
  if idle[1] and not p.events[1] then
    ctx:log(("These events do not run until the rejoin of %s shows which were enabled: %s"):format(roles.old,
      table.concat(idle, ", ")))
  end
  local needs_rebuild = {}
  for _, one in ipairs(roles.left_behind or {}) do
    local text = ("%s is left behind, with its relay log, because %s"):format(one.name, one.why)
    needs_rebuild[one.name] = one.command
    if one.command then
      ctx:found(("%s. Replace its data with `%s`"):format(text, one.command))
    else
      ctx:log(text .. ".")
    end
  end
  for _, server in ipairs(group:others(roles.new)) do
    if not list.contains(roles.replicas, server.name) and not needs_rebuild[server.name] then
      ctx:log(("Bring %s back with `%s`"):format(server.name, group:command("rejoin --target " .. server.name)))
    end
  end
end

return procedure.define {
  summary = "Replace a failed primary by a replica, with all transactions that any log still has",
  command_timeout = "60s", urgent = require("mysql_ha.lib.checks.unfinished").URGENT,
  forbid_skips = "two servers could accept writes, or acknowledged writes could be lost",
  params = {
    servers = groups.PARAM,
    old = param.string { optional = true, doc = "the failed primary; needed if it still answers" },
    to = param.string { optional = true, doc = "the new primary; default: the replica that loses least" },
    retry_logs = param.boolean { optional = true, doc = "try the logs again that have failed in the last failover" },
    accept_loss = param.boolean { default = false, doc = "continue although acknowledged writes may be lost" },
    allow_async = param.boolean { default = false, doc = "continue although no replica is left to acknowledge" },
    events = param.strings { default = {}, doc = "events to enable on the new primary, as DATABASE.EVENT" },
    leave_address = param.boolean { default = false, doc = "continue although keepalived cannot move its address" },
    save_to = param.path { default = ".", doc = "the directory for transactions that the new primary gets from logs" },
  },
  uses = groups.USES,
  run = function(ctx, p)
    local group = groups.open(p.servers)
    return group:locked(function()
      local decided_at = -math.huge
      local found = ctx:fact("situation", function()
        local situation = assess(ctx, group, p, true, { retry_logs = p.retry_logs })
        decided_at = ops.now()
        return situation
      end)
      assumptions:require(ctx, survivors.of(found), survivors.ASSUMPTIONS)
      ctx:point_of_no_return("failover", ("%s replaces %s, which can only come back as a replica%s"):format(
        found.new or "a replica", found.old, table.concat { found.warnings and found.warnings[1]
          and ". Warning: " .. table.concat(found.warnings, "; ") or "",
        found.verdict and ". Expected: " .. found.verdict.text or "" }))
      local roles = promotion.with_advice(ctx, group, function() return replace(ctx, group, found, p, decided_at) end)
      report(ctx, group, roles, p)
      local verdict = roles.verdict or { kind = found.risks[1] and "may be lost" or "semi-sync" }
      return { old = found.old, new = roles.new, lossless = verdict.kind ~= "may be lost", verdict = verdict.kind }
    end)
  end,
}
