-- opshost plan mysql_ha.failover
-- Replaces a dead primary by the replica that has received most. It loses no acknowledged write under lossless
-- semi-sync; in every other case it says why it might, and needs --accept-loss.
local list, mysql, ops, procedure = require "ops.list", require "mysql", require "ops", require "ops.procedure"
local assumptions, candidates = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.candidates"
local events, fence = require "mysql_ha.lib.events", require "mysql_ha.lib.fence"
local groups, promotion = require "mysql_ha.lib.group", require "mysql_ha.lib.promotion"
local replication, semi_sync = require "mysql_ha.lib.replication", require "mysql_ha.lib.semi_sync"
local assess, transactions = require "mysql_ha.lib.assessment", require "mysql_ha.lib.transactions"
local param, settings = procedure.param, require("mysql_ha.library").settings

--- Ends the flow of transactions to a survivor. The applier starts first: MariaDB deletes the relay log at the next
--- start once both threads are stopped.
---@param ctx any
---@param server mysql_ha.Server
local function stop_receiving(ctx, server)
  ctx:step("stop receiving", { repeatable = true, title = "start the applier, and stop the I/O thread", run = function()
    local status = server.db:replica_status()
    if not status then return end
    semi_sync.set(server, { source_enabled = "OFF" })  -- or its applier waits for replicas of its own
    if status.applier == "stopped" and status.delay == 0 then
      -- A replica that cannot apply still counts with what it has received.
      ops.try(function() return server.db:apply_relay_log { timeout = settings.times.apply, every = "50ms" } end,
        { "mysql.replication_broken", "mysql.unapplied" })
    end
    server.db:stop_replica { thread = "io" }
  end })
end

--- Compares the survivors, now that none of them receives anything.
---@param ctx any
---@param group mysql_ha.Group
---@param found table  of `assess`
---@param p table
---@return table
local function choose(ctx, group, found, p)
  local survivors = groups.open(found.survivors):survey().members
  for _, member in ipairs(survivors) do
    if member.error then error(member.error, 0) end
  end
  local chosen, why = candidates.for_failover(survivors, p)
  local lost = chosen and transactions.lacking(found.received, "", chosen.received) or ""
  if not chosen or lost ~= "" then
    ctx:fail(promotion.way_out(group, chosen and "a restart has discarded the relay log with " .. lost or why))
  end
  ---@cast chosen table
  return { old = found.old, new = chosen.name, received = chosen.received,
    replicas = list.filter(found.survivors, function(name) return name ~= chosen.name end),
    acknowledgements = found.has_semi_sync and chosen.semi_sync.required or 1,
    channel = replication.settings(group:get(chosen.name)),
    semi_sync = found.has_semi_sync and { source_enabled = "ON" } or nil }
end

--- A resume may come long after the assessment.
---@param group mysql_ha.Group
---@param found table
---@return boolean
---@return string seen
local function is_still_needed(group, found)
  for _, name in ipairs(found.survivors) do
    local server = group:get(name)
    local status = server.db:replica_status { timeout = settings.times.query }
    local hears = status and status.io == "running" and group:source_of(status) == found.old
    if hears or server:is_writable() then
      return false, promotion.way_out(group, name .. (hears and " hears " .. found.old or " is writable"))
    end
  end
  return true, "no survivor is writable, or hears " .. found.old
end

---@param ctx any
---@param group mysql_ha.Group
---@param found table
---@param p table
---@return mysql_ha.Server
local function replace(ctx, group, found, p)
  ctx:guard("there is no primary", function() return is_still_needed(group, found) end, function()
    fence.raise(ctx, group:get(found.old))
    ctx:each(found.survivors, {}, function(name) stop_receiving(ctx, group:get(name)) end)
  end)
  local roles = ctx:fact("roles", function() return choose(ctx, group, found, p) end)
  local new = group:get(roles.new)
  ---@return string
  local function lacks() return mysql.gtid_subtract(roles.received, new:executed()) end
  ctx:step("apply the relay log", { title = "apply the relay log", repeatable = true, run = function()
    if new.db:replica_status() then new.db:apply_relay_log { timeout = settings.times.apply, every = "20ms" } end
    if not ctx.planning and lacks() ~= "" then
      ctx:fail(promotion.way_out(group, "a restart has discarded the relay log with " .. lacks()))
    end
  end })
  promotion.prepare(ctx, group, roles)
  promotion.finish(ctx, group, roles, lacks)
  events.move(ctx, new, p.events, #p.events > 0)
  return new
end

return procedure.define {
  summary = "Replace a dead primary by its most advanced replica", api = 1,
  forbid_skips = "two servers could accept writes, or acknowledged writes could be lost",
  params = {
    servers = groups.PARAM,
    old = param.string { optional = true, doc = "the failed primary; needed if it still answers" },
    to = param.string { optional = true, doc = "the new primary; default: the replica that has received most" },
    accept_loss = param.boolean { default = false, doc = "continue although acknowledged writes may be lost" },
    allow_async = param.boolean { default = false, doc = "continue although no replica is left to acknowledge" },
    events = param.strings { default = {}, doc = "events to enable on the new primary, as DATABASE.EVENT" },
  },
  uses = groups.USES,
  run = function(ctx, p)
    local group = groups.open(p.servers)
    return group:locked(function()
      local found = ctx:fact("situation", function() return assess(ctx, group, p) end)
      assumptions:require(ctx, groups.open(found.survivors), { "supported", "identity", "login" })
      local verdict = found.risks[1] and ("Acknowledged writes after %s may be lost: %s."):format(found.received,
        table.concat(found.risks, "; ")) or "No acknowledged write is lost: a surviving replica has received each one."
      ctx:log(verdict)
      ctx:point_of_no_return("failover", ("%s can only come back as a replica. %s"):format(found.old, verdict))
      local new = promotion.with_advice(ctx, group, function() return replace(ctx, group, found, p) end)

      local idle = ctx:fact("idle events", function() return events.replicated(new) end)
      if idle[1] and not p.events[1] then
        ctx:log(("These events do not run until the rejoin of %s shows which were enabled: %s"):format(found.old,
          table.concat(idle, ", ")))
      end
      for _, server in ipairs(group.servers) do
        if not list.contains(found.survivors, server.name) then
          ctx:log(("Bring %s back with `%s`"):format(server.name, group:command("rejoin --target " .. server.name)))
        end
      end
      return { old = found.old, new = new.name, lossless = not found.risks[1] }
    end)
  end,
}
