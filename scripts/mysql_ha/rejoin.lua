-- opshost plan mysql_ha.rejoin --target db1
-- Makes a former primary, or a replica that was left behind, a replica of the primary. Transactions that only the
-- target has are saved to a file; such a server needs a rebuild.
local machine, mysql = require "local", require "mysql"
local ops, procedure = require "ops", require "ops.procedure"
local assumptions, events = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.events"
local fence, groups = require "mysql_ha.lib.fence", require "mysql_ha.lib.group"
local replication, semi_sync = require "mysql_ha.lib.replication", require "mysql_ha.lib.semi_sync"
local transactions, writes = require "mysql_ha.lib.transactions", require "mysql_ha.lib.writes"
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local promotion, ring = require "mysql_ha.lib.promotion", require "mysql_ha.lib.ring"
local scheduler = require "mysql_ha.lib.server.scheduler"
local param, settings = procedure.param, require("mysql_ha.library").settings
local server_text = require "shared.lib.server.text"

--- Reports a target that cannot replicate, after saving what only it has.
---@param ctx ops.procedure.Context
---@param target mysql_ha.Server
---@param primary mysql_ha.Server
---@param extra string
---@param directory string
---@param cure string  a sentence with the next command
local function save(ctx, target, primary, extra, directory, cure)
  local path = ctx:fact("file", function()
    return ("%s/%s-extra-%s.sql"):format(directory:gsub("/$", ""), target.name:gsub("[^%w._-]", "_"),
      os.date("!%Y%m%d-%H%M%S"))
  end)
  local saved, failure = ctx:try("save", function()
    local step = ctx:step("save the extra transactions", { repeatable = true, assume = {}, run = function()
      local options = { allow_missing = true, local_file = target.route and true }
      machine.mkdir(directory, { parents = true })
      if target.route or not target.has_files then
        return mysql.dump_transactions(target.db, path, primary:executed(), options)
      end
      -- The host has the mysqlbinlog of its server's version.
      local host, copy = target:host(), "/root/" .. path:match("[^/]*$")
      local result = mysql.dump_transactions(mysql.connect { host = target.name, via = host }, copy, primary:executed(),
        options)
      host:get(copy, path)
      return result
    end })
    -- The step has no value if a hook has replaced it, or if that value looks like a secret.
    return (ops.try(function() return step.value end, { "procedure.no_value" }))
  end, { "mysql.*", "local.*", "ssh.*" })
  local missing = saved and saved.missing or ""
  local copy = failure and "They are NOT saved, so copy its binary logs first: " .. server_text.message(failure.message)
    or "They are saved in " .. path .. (missing == "" and "" or (", except %s, which its logs lack"):format(missing))
  ctx:found(("%s has transactions that the primary lacks (%s), and stays read-only. %s. %s"):format(target.name,
    extra, copy, cure))
end

--- A crash can take the end of a primary's log, after a replica has got it. A replica skips transactions with its own
--- server_id, so it uses another id until it has them again.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param target mysql_ha.Server
---@param primary mysql_ha.Server
---@param how mysql_ha.How
---@param own string
local function fetch_own(ctx, group, target, primary, how, own)
  local id = ctx:fact("server_id", function() return tonumber(target:value "@@server_id") end)
  ctx:step("fetch its own transactions", { repeatable = true,
    title = ("fetch %s, which %s has written and lost, under another server_id"):format(own, target.name),
    run = function()
      if target.db:replica_status() then target.db:stop_replica() end
      target.db:set_global("server_id", id)
      local position = target:is_mariadb() and target:value "@@GLOBAL.gtid_current_pos" or nil
      target.db:set_global("server_id", 2 ^ 32 - 1 - id)
      local _, failure = ops.try(function()
        replication.follow(group, target, primary, { channel = how.channel, position = position })
        if not ctx.planning then target.db:wait_caught_up(primary.db, { timeout = settings.times.apply }) end
      end, groups.FAILURES)
      target.db:stop_replica()
      target.db:set_global("server_id", id)
      if failure then error(failure, 0) end
    end })
end

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param target mysql_ha.Server
---@param primary mysql_ha.Server
---@param channel table?
---@param own string
---@return boolean
local function attach(ctx, group, target, primary, channel, own)
  local how = ctx:fact("replication", function()
    return { channel = channel, semi_sync = semi_sync.of_primary(primary) }
  end)
  local _, failure = ctx:try("attach", function()
    if own ~= "" then fetch_own(ctx, group, target, primary, how, own) end
    replication.attach(ctx, group, target, primary, how)
    ctx:step("catch up", { run = function()
      local status = not ctx.planning and target.db:replica_status()
      if status and status.delay > 0 then return end
      target.db:wait_caught_up(primary.db, { timeout = settings.times.apply, every = "50ms" })
    end })
  end, groups.FAILURES)
  -- The run ends as done, so that it does not hold the servers against a repair or a failover.
  if failure then
    ctx:found(("%s has not caught up: %s. `%s` names the next command"):format(target.name,
      server_text.message(failure.message), group:command "status"))
  end
  return not failure
end

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param target mysql_ha.Server
---@param primary mysql_ha.Server
---@param channel table?
---@param directory string
---@param pair { is_closed: boolean }|false  the two are a two-way pair
---@param is_suspended boolean  true: its options start the event scheduler, and this run has kept it off
local function join(ctx, group, target, primary, channel, directory, pair, is_suspended)
  -- Only a former primary knows which events were enabled.
  local ran = ctx:fact("events", function()
    return { names = events.enabled(target), scheduler = is_suspended and "ON"
      or target:value "@@GLOBAL.event_scheduler" }
  end)
  -- Writes stop before the comparison, or a later write on the target would be neither found nor saved.
  ctx:step("stop writes", { title = "stop writes and events", repeatable = true,
    run = function() writes.stop(target) end })
  if pair and pair.is_closed then ring.drain(ctx, primary, target) end
  events.move(ctx, primary, ran.names, #ran.names > 0 and ran.scheduler == "ON")
  local extra = ctx:fact("extra transactions", function()
    -- MySQL sends a transaction just before it is in gtid_executed. Without the pause, it could look errant.
    local first = transactions.extra(target, primary)
    if first ~= "" then ops.sleep("500ms") end
    return transactions.lacking(first, tostring(target:value "@@server_id"), primary:executed())
  end, { recheck = true })
  ---@return mysql_ha.Rejoin
  local function decide()
    local result = evidence.decide(group, { procedure = "rejoin", target = target.name })
    if not result.action then ctx:fail(promotion.way_out(group, result.refusal.text)) end
    return assert(result.action)
  end
  local action = ctx:fact("decision", decide, { recheck = true })
  -- Otherwise the primary could still apply the target's extra transactions.
  if action.ring and action.ring.is_closed and extra ~= "" then ring.cut(ctx, primary, target, true) end
  -- The rebuild would delete the target's relay log anyway. After any other obstacle, the target still needs that log.
  if action.stale_source and (extra ~= "" or action.needs_rebuild) then
    ring.cut(ctx, target, group:get(action.stale_source), true)
  end
  if extra ~= "" then
    local is_harmless = ctx:fact("they are harmless", function()
      local request = { procedure = "declare_harmless", target = target.name, examines = true }
      return evidence.decide(group, request).action ~= nil
    end)
    save(ctx, target, primary, extra, directory, is_harmless
      and ("They leave no difference in the data; continue with `%s`"):format(
        group:command("declare_harmless --target " .. target.name))
      or ("It needs a rebuild; continue with `%s`"):format(action.rebuild))
    return
  end
  local obstacle = action.obstacle
  if not obstacle then
    if not attach(ctx, group, target, primary, channel, action.own) then return end
    -- A replica skips transactions without an error, so only the comparison afterwards shows that.
    obstacle = not ctx.planning and ctx:fact("result", decide).obstacle or nil
  end
  if obstacle then
    ctx:found(decision.sentence(obstacle))
    return
  end
  if settings.lossless and ctx:fact("semi-sync is off", function() return not semi_sync.of_primary(primary) end) then
    ctx:step("switch semi-sync on", { title = "switch semi-sync on", repeatable = true,
      run = function() replication.acknowledge(group, primary, { source_enabled = "ON" }) end })
  end
  if pair then ring.connect(ctx, group, primary, target) end
  fence.restore_keepalived(ctx, target)
  local delay = ctx:fact("delay", function() return (target.db:replica_status() or { delay = 0 }).delay end)
  ctx:log(("%s replicates from %s, %s."):format(target.name, primary.name,
    delay > 0 and ("with its delay of %d s"):format(delay) or "and has caught up"))
end

return procedure.define {
  summary = "Make a returned server a replica of the primary",
  command_timeout = "60s",
  forbid_skips = "a server with other data could become a replica",
  params = {
    servers = groups.PARAM,
    target = param.string { doc = "the server to attach" },
    save_to = param.path { default = ".", doc = "the directory for transactions that only the target has" },
  },
  uses = groups.USES,
  run = function(ctx, p)
    local group = groups.open(p.servers)
    local target = group:get(p.target)
    return group:locked(function()
      local request, action = { procedure = "rejoin", target = target.name }, nil
      local primary = group:get(ctx:fact("primary", function()
        action = evidence.require_action(ctx, group, request)
        return action.primary
      end))
      promotion.pass_on_finished(ctx, primary)
      local pair = ctx:fact("two-way pair", function()
        return (action or evidence.decide(group, request).action or {}).ring or false
      end)
      -- In a pair, only the failover's journal still has the TLS options.
      local failover = ctx:last("mysql_ha.failover", { target = target.name })
      local channel = ctx:fact("replica settings", function()
        return replication.usual_settings(group, failover and failover.facts.roles and failover.facts.roles.channel)
      end)
      local suspension = scheduler.inspect(ctx, target)
      fence.lift(ctx, target, function()
        -- The primary would fetch whatever the target has, before the comparison.
        if pair and pair.is_closed then ctx:group("before the start", function() ring.cut(ctx, primary, target) end) end
        scheduler.suspend(ctx, target, suspension)
      end)
      scheduler.restore(ctx, target, suspension)
      assumptions:require(ctx, groups.open { primary.name, target.name }, { "supported", "identity" })
      ctx:require("the replication account works", function()
        return replication.can_log_in(primary, target, replication.settings(target) or channel)
      end)
      -- Before a resume, the primary may have been replaced. The target could be the new one, and must stay writable.
      ctx:guard(primary.name .. " is still the primary", function()
        if ops.try(function() return primary:is_writable() end, { "mysql.*" }) then return true end
        return false, promotion.way_out(group, "it is down or read-only")
      end, function()
        promotion.with_advice(ctx, group, function()
          join(ctx, group, target, primary, channel, p.save_to, pair, suspension ~= false)
          promotion.finish_abandoned(ctx, group, primary)
        end)
      end, { in_rollback = false })
    end)
  end,
}
