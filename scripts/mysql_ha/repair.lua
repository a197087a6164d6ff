-- opshost plan mysql_ha.repair
-- Reconnects the replicas, reopens a primary that has restarted read-only, and repairs stopped appliers. No transaction
-- is skipped, and no row is overwritten without a copy.
local list, procedure = require "ops.list", require "ops.procedure"
local applier_repair, assumptions = require "mysql_ha.lib.applier_repair", require "mysql_ha.lib.assumptions"
local findings, groups = require "mysql_ha.lib.findings", require "mysql_ha.lib.group"
local replication, transactions = require "mysql_ha.lib.replication", require "mysql_ha.lib.transactions"
local writes = require "mysql_ha.lib.writes"
local param = procedure.param

-- The codes of MariaDB and MySQL 5.7, then those of MySQL 8.
local DAMAGED_RELAY_LOG = { [1594] = true, [13121] = true }
local LOGIN_REFUSED = 1045

--- Why the read-only server at the top must not take writes; nil: it may.
---@param servers mysql_ha.Group
---@param survey table
---@return string?
local function obstacle_to_reopening(servers, survey)
  if not survey.root then return "the replicas do not show which server was the primary" end
  ---@param left_out string
  ---@return string
  local function repair_without(left_out)
    return groups.open(list.filter(servers.names, function(name) return name ~= left_out end)):command "repair"
  end
  for _, one in ipairs(survey.members) do
    if not one.reachable then
      return ("%s does not answer, and may be the primary. Start it. If it is lost or fenced, leave it out with `%s`")
        :format(one.name, repair_without(one.name))
    end
  end
  for _, other in ipairs(servers:others(survey.root)) do
    local extra = transactions.extra(other, servers:get(survey.root))
    local is_detached = extra ~= "" and not survey.by_name[other.name].source
    if is_detached and transactions.extra(servers:get(survey.root), other) ~= "" then
      return ("%s and %s each have transactions that the other lacks. If a failover has replaced %s, leave it out with "
        .. "`%s`; its rejoin then saves %s")
        :format(survey.root, other.name, other.name, repair_without(other.name), extra)
    elseif extra ~= "" then
      return ("%s lacks %s, which %s has. Promote the most advanced server with `%s`"):format(survey.root, extra,
        other.name, servers:command("failover --old " .. survey.root))
    end
  end
  return nil
end

--- The primary, and what is wrong with each of its replicas.
---@param ctx any
---@param servers mysql_ha.Group
---@param only string?
---@return { primary: string, is_closed: boolean, replicas: table[] }
local function diagnose(ctx, servers, only)
  local survey, replicas = servers:survey(), {}
  local why = #survey.writable > 1 and table.concat(survey.writable, " and ") .. " are writable"
    or not survey.primary and obstacle_to_reopening(servers, survey)
  if why then
    local advice = why:find("`") and "" or ("; see `%s`"):format(servers:command "status")
    ctx:refuse("nothing is repaired, because " .. why .. advice)
  end
  local primary = survey.primary or survey.root
  for _, one in ipairs(survey.members) do
    local status = one.source == primary and (only or one.name) == one.name and (one.errant or "") == "" and one.status
    if status and (status.io ~= "running" or status.applier ~= "running") then
      local failure = status.applier_error or status.io_error
      replicas[#replicas + 1] = { name = one.name, io = status.io, applier = status.applier,
        errno = failure and failure.errno, error = failure and failure.message,
        io_errno = status.io_error and status.io_error.errno }
    end
  end
  return { primary = primary, is_closed = not survey.primary, replicas = replicas }
end

--- Says why a replica is stopped. Returns whether to repair it.
---@param ctx any
---@param replica table
---@return boolean
local function explain(ctx, replica)
  ctx:log(("%s: I/O thread %s, applier %s%s"):format(replica.name, replica.io, replica.applier,
    replica.errno and (", error %d: %s"):format(replica.errno, replica.error) or ", without an error"))
  if replica.errno or replica.applier == "running" then return true end
  return ctx:choose("start " .. replica.name, { choices = { "start it", "leave it" }, default = "start it",
    text = ("The applier of %s was stopped without an error, perhaps to keep a wrong statement from it. Start it?")
      :format(replica.name) }) == "start it"
end

--- Points a replica at its primary again, with the site's login. That also fetches a damaged relay log again.
---@param ctx any
---@param servers mysql_ha.Group
---@param replica table
---@param primary mysql_ha.Server
local function reconnect(ctx, servers, replica, primary)
  local server = servers:get(replica.name)
  local why = replica.io_errno == LOGIN_REFUSED and "with the login of the settings"
    or DAMAGED_RELAY_LOG[replica.errno] and "and fetch its relay log again"
  if not why and replica.io == "running" then return end
  ctx:step("reconnect " .. server.name, {
    title = ("connect %s to %s%s"):format(server.name, primary.name, why and " " .. why or ""), repeatable = true,
    run = function()
      if why then return replication.follow(servers, server, primary) end
      -- A thread that waits for its next attempt would sleep for up to a minute.
      server.db:stop_replica { thread = "io" }
      server.db:start_replica { thread = "io" }
    end,
  })
end

---@param ctx any
---@param servers mysql_ha.Group
---@param primary mysql_ha.Server
local function reopen(ctx, servers, primary)
  ctx:step("allow writes", {
    title = "allow writes on " .. primary.name, repeatable = true,
    done = function() return primary:is_writable() end,
    run = function()
      -- A resume may come here much later.
      local survey = servers:survey()
      local why = survey.root ~= primary.name and "it is no longer the primary"
        or obstacle_to_reopening(servers, survey)
      if why then ctx:fail(("%s stays read-only, because %s"):format(primary.name, why)) end
      writes.open(servers, primary)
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
---@param ctx any
---@param servers mysql_ha.Group
---@param is_reported table<string, boolean>
local function report(ctx, servers, is_reported)
  for _, finding in ipairs(ctx:fact("findings", function() return findings.of(servers, servers:survey()) end)) do
    if not is_reported[finding.server] then ctx:found(findings.sentence(finding)) end
  end
end

return procedure.define {
  summary = "Repair stopped replicas, and reopen a primary that has restarted read-only", api = 1,
  forbid_skips = "rows could be overwritten without a copy",
  params = {
    servers = groups.PARAM,
    target = param.string { optional = true, doc = "repair only this replica; default: all" },
  },
  uses = groups.USES,
  run = function(ctx, p)
    local servers = groups.open(p.servers)
    if p.target then servers:get(p.target) end
    return servers:locked(function()
      assumptions:require(ctx, servers, { "supported", "identity" })
      local state = ctx:fact("diagnosis", function() return diagnose(ctx, servers, p.target) end)
      local primary, is_reported = servers:get(state.primary), {}
      local replicas = list.filter(state.replicas, function(replica) return explain(ctx, replica) end)
      if state.is_closed then
        ctx:confirm("reopen", { text = ("No server is writable. %s was the last primary, and has all transactions. "
          .. "Allow writes on it?"):format(primary.name) })
      end

      -- Writes come before the appliers, but with semi-sync they need a connected replica.
      for _, replica in ipairs(replicas) do reconnect(ctx, servers, replica, primary) end
      if state.is_closed then reopen(ctx, servers, primary) end
      for _, replica in ipairs(replicas) do
        -- A failure ends as a finding, so that the run does not hold the servers against a rebuild or a failover.
        local is_repaired, failure = ctx:try("repair " .. replica.name, function()
          return applier_repair.run(ctx, servers, servers:get(replica.name), primary)
        end, groups.FAILURES)
        if failure then ctx:found(("%s is not repaired: %s"):format(replica.name, failure.message)) end
        is_reported[replica.name] = not is_repaired
      end
      if not ctx.planning then report(ctx, servers, is_reported) end
      return { primary = primary.name }
    end)
  end,
}
