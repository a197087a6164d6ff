-- opshost plan mysql_ha.repair
-- Reconnects the replicas, reopens a primary that has restarted read-only, and repairs stopped appliers. No transaction
-- is skipped, and no row is overwritten without a copy. lib/decision/repair.lua has the rules.
local list, ops, procedure = require "ops.list", require "ops", require "ops.procedure"
local applier_repair, assumptions = require "mysql_ha.lib.applier_repair", require "mysql_ha.lib.assumptions"
local evidence, fence = require "mysql_ha.lib.evidence", require "mysql_ha.lib.fence"
local findings, groups = require "mysql_ha.lib.findings", require "mysql_ha.lib.group"
local promotion, replication = require "mysql_ha.lib.promotion", require "mysql_ha.lib.replication"
local semi_sync, writes = require "mysql_ha.lib.semi_sync", require "mysql_ha.lib.writes"
local decision = require "mysql_ha.lib.decision"
local param, settings = procedure.param, require("mysql_ha.library").settings
local server_text = require "shared.lib.server.text"

-- The codes of MariaDB and MySQL 5.7, then those of MySQL 8.
local DAMAGED_RELAY_LOG = { [1594] = true, [13121] = true }
local LOGIN_REFUSED = 1045

--- Says why a replica is stopped. Returns whether to repair it.
---@param ctx ops.procedure.Context
---@param replica table
---@return boolean
local function explain(ctx, replica)
  ctx:log(("%s: I/O thread %s, applier %s%s"):format(replica.name, replica.io, replica.applier,
    replica.errno and (", error %d: %s"):format(replica.errno, replica.error) or ", without an error"))
  if replica.errno or replica.applier == "running" then return true end
  return ctx:choose("start " .. replica.name, { choices = { "start it", "leave it" }, assume = "start it",
    text = ("The applier of %s was stopped without an error, perhaps to keep a wrong statement from it. Start it?")
      :format(replica.name) }) == "start it"
end

--- Points a replica at its source again, with the site's login. That also fetches a damaged relay log again.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param replica table
---@param source mysql_ha.Server
local function reconnect(ctx, servers, replica, source)
  local server = servers:get(replica.name)
  local why = replica.io_errno == LOGIN_REFUSED and "with the login of the settings"
    or DAMAGED_RELAY_LOG[replica.errno] and "and fetch its relay log again"
  if not why and replica.io == "running" then return end
  local kept
  local step = ctx:step("reconnect " .. server.name, {
    title = ("connect %s to %s%s"):format(server.name, source.name, why and " " .. why or ""), repeatable = true,
    run = function()
      if why then
        kept = evidence.needs_relay_log(servers, server, source)
        if not kept then replication.follow(servers, server, source) end
        return kept
      end
      -- A thread that waits for its next attempt would sleep for up to a minute.
      server.db:stop_replica { thread = "io" }
      server.db:start_replica { thread = "io" }
    end,
  })
  if not ctx.planning then kept = ops.try(function() return step.value end, { "procedure.no_value" }) end
  if not kept then return end
  ctx:found(("%s is not connected to %s again, because that would delete its relay log: %s. When it has applied the "
    .. "relay log, run `%s`. If it cannot, run `%s`"):format(server.name, source.name, kept,
    servers:command("repair --target " .. server.name),
    replica.rebuild or servers:command("rebuild --target " .. server.name)))
end

--- The guard of the steps that follow from the diagnosis. A resume, or the operator's answer, may come long after it.
--- Without a new decision, they could kill, close or detach a server that has become the primary.
---@param servers mysql_ha.Group
---@param state mysql_ha.Repair
---@param request mysql_ha.Request
---@param decided_at number  ops.now() of the diagnosis, if this process has made it
---@return fun(): boolean, string
local function is_still_valid(servers, state, request, decided_at)
  return function()
    if ops.now() - decided_at > settings.times.query then
      local facts = evidence.read(servers, request)
      local result = decision.decide(facts, settings, request)
      local back = list.filter(facts.members, function(member)
        return member.state == "up" and list.contains(state.fence or {}, member.name)
      end)[1]
      local why = back and back.name .. " answers again, so it is not fenced" or result.refusal and result.refusal.text
        or result.action.primary ~= state.primary and ("the primary is %s now"):format(result.action.primary)
      if why then return false, promotion.way_out(servers, why) end
      decided_at = ops.now()
    end
    return true, state.primary .. " is still the server to follow"
  end
end

--- Steps that leave the primary as the only server that can take writes, and without a source.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param state mysql_ha.Repair
local function isolate(ctx, servers, state)
  fence.raise_all(ctx, servers, state.fence)
  for _, name in ipairs(state.close or {}) do
    ctx:step("stop writes on " .. name, { repeatable = true, run = function() writes.stop(servers:get(name)) end })
  end
  if not state.detaches then return end
  ctx:step("detach", { title = "remove the former source of " .. state.primary, repeatable = true,
    run = function() servers:get(state.primary).db:reset_replica() end })
end

---@param servers mysql_ha.Group
---@param state mysql_ha.Repair
local function set_semi_sync(servers, state)
  local primary = servers:get(state.primary)
  if state.semi_sync == "on" then replication.acknowledge(servers, primary, { source_enabled = "ON" }) end
  if state.semi_sync == "off" then semi_sync.set(primary, { source_enabled = "OFF" }) end
end

---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param primary mysql_ha.Server
---@param request mysql_ha.Request
local function reopen(ctx, servers, primary, request)
  ctx:step("allow writes", {
    title = "allow writes on " .. primary.name, repeatable = true,
    trust_done = true,
    done = function() return primary:is_writable() end,
    run = function()
      -- Decide again: before a late resume, another server may have taken writes that this one lacks.
      local result = evidence.decide(servers, request)
      local why = result.refusal and result.refusal.text
        or result.action.primary ~= primary.name and "it is no longer the primary"
      if why then ctx:fail(promotion.way_out(servers, ("%s stays read-only: %s"):format(primary.name, why))) end
      if not ctx.planning then promotion.require_alone(ctx, servers, primary) end
      -- Semi-sync comes first, or the first commits would succeed without a copy on a replica.
      set_semi_sync(servers, result.action)
      primary.db:set_read_only(false)
    end,
    undo = function() writes.stop(primary) end,
  })
  -- Switching semi-sync on restarts the I/O threads, and may have been interrupted between a stop and a start.
  ctx:step("start the I/O threads", {
    repeatable = true,
    run = function()
      for _, one in ipairs(servers:survey().members) do
        if one.source == primary.name and one.status.io == "stopped" and one.status.applier == "running" then
          servers:get(one.name).db:start_replica { thread = "io" }
        end
      end
    end,
  })
end

--- Reports what is still wrong, except on servers that have their report.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param is_reported table<string, boolean>
local function report(ctx, servers, is_reported)
  for _, finding in ipairs(ctx:fact("findings", function() return findings.of(servers, servers:survey()) end)) do
    if not is_reported[finding.server] then ctx:found(findings.sentence(finding)) end
  end
end

return procedure.define {
  summary = "Repair stopped replicas, and reopen a primary that has restarted read-only",
  command_timeout = "60s", urgent = require("mysql_ha.lib.checks.unfinished").URGENT,
  forbid_skips = "rows could be overwritten without a copy",
  params = {
    servers = groups.PARAM,
    target = param.string { optional = true, doc = "repair only this replica; default: all" },
    primary = param.string { optional = true, doc = "in a two-way pair without a writable side: the side to reopen" },
    accept_loss = param.boolean { default = false,
      doc = "reopen the primary although a server does not answer, and fence that server" },
    allow_async = param.boolean { default = false, doc = "switch semi-sync off if too few replicas can acknowledge" },
  },
  uses = groups.USES,
  run = function(ctx, p)
    local servers = groups.open(p.servers)
    local request = { procedure = "repair", target = p.target, primary = p.primary, accept_loss = p.accept_loss,
      allow_async = p.allow_async }
    return servers:locked(function()
      assumptions:require(ctx, servers, { "supported", "identity" })
      local decided_at = -math.huge
      local state = ctx:fact("diagnosis", function()
        local action = evidence.require_action(ctx, servers, request)
        decided_at = ops.now()
        return action
      end)
      local primary, is_reported = servers:get(state.primary), {}
      promotion.pass_on_finished(ctx, primary)
      ---@param replica table
      ---@return mysql_ha.Server
      local function source_of(replica) return servers:get(replica.source or primary.name) end
      local replicas = list.filter(state.replicas, function(replica) return explain(ctx, replica) end)
      if state.is_closed then
        local errant = state.errant and state.errant[1] and (" It does not get the errant transactions of %s."):format(
          table.concat(state.errant, ", "))
        ctx:confirm("reopen", { text = ("No server is writable. %s was the last primary, and has all transactions of "
          .. "the servers that answer.%s Allow writes on it?"):format(primary.name, errant or "") })
      end

      local is_valid = is_still_valid(servers, state, request, decided_at)
      -- A fence by hand is a question, and a guard is only checked before a change.
      if state.fence and state.fence[1] then ctx:require("the fence is still needed", is_valid) end

      -- Writes come before the appliers, but with semi-sync they need a connected replica.
      promotion.with_advice(ctx, servers, function()
        ctx:guard("the roles are unchanged", is_valid, function()
          isolate(ctx, servers, state)
          for _, replica in ipairs(replicas) do reconnect(ctx, servers, replica, source_of(replica)) end
          if state.attach and state.attach[1] then
            replication.attach_all(ctx, servers, state.attach, primary, { semi_sync = { source_enabled = "ON" } })
          end
        end, { in_rollback = false })
        if state.is_closed then
          reopen(ctx, servers, primary, request)
        elseif state.semi_sync then
          ctx:step("switch semi-sync " .. state.semi_sync, { title = "switch semi-sync " .. state.semi_sync,
            repeatable = true, run = function() set_semi_sync(servers, state) end })
        end
        promotion.finish_abandoned(ctx, servers, primary, state.former)
      end)
      for _, replica in ipairs(replicas) do
        -- A failure ends as a finding, so that the run does not hold the servers against a rebuild or a failover.
        local is_repaired, failure = ctx:try("repair " .. replica.name, function()
          return applier_repair.run(ctx, servers, servers:get(replica.name), source_of(replica), replica.rebuild)
        end, groups.FAILURES)
        if failure then
          ctx:found(("%s is not repaired: %s"):format(replica.name, server_text.message(failure.message)))
        end
        is_reported[replica.name] = not is_repaired
      end
      if not ctx.planning then report(ctx, servers, is_reported) end
      return { primary = primary.name }
    end)
  end,
}
