-- opshost plan mysql_ha.rejoin --target db1
-- Makes a former primary, or a replica that was left behind, a replica of the primary. Transactions that only the
-- target has are saved to a file; such a server needs a rebuild.
local list, machine, mysql = require "ops.list", require "local", require "mysql"
local ops, procedure = require "ops", require "ops.procedure"
local assumptions, events = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.events"
local fence, groups = require "mysql_ha.lib.fence", require "mysql_ha.lib.group"
local replication, semi_sync = require "mysql_ha.lib.replication", require "mysql_ha.lib.semi_sync"
local transactions, writes = require "mysql_ha.lib.transactions", require "mysql_ha.lib.writes"
local promotion = require "mysql_ha.lib.promotion"
local param, settings = procedure.param, require("mysql_ha.library").settings

---@param ctx any
---@param group mysql_ha.Group
---@param target mysql_ha.Server
---@return string
local function find_primary(ctx, group, target)
  local survey = group:survey()
  local writers = list.filter(survey.writable, function(name) return name ~= target.name end)
  if list.contains(writers, survey.root or "") then writers = { survey.root } end
  local why = survey.by_name[target.name].writable and (survey.root == target.name or #writers == 0)
    and target.name .. " is the primary" or #writers ~= 1 and "there is no single primary to replicate from"
  if why then ctx:refuse(("%s; `%s` names the next command"):format(why, group:command "status")) end
  -- Such a replica would fetch the extra transactions of a former primary as soon as that starts.
  for _, member in ipairs(survey.by_name[target.name].status and {} or survey.members) do
    if member.source == target.name and not member.writable then
      ctx:refuse(("%s still points to %s. Attach it first, with `%s`"):format(member.name, target.name,
        group:command("rejoin --target " .. member.name)))
    end
  end
  return writers[1]
end

--- Reports a target that cannot replicate, after saving what only it has.
---@param ctx any
---@param group mysql_ha.Group
---@param target mysql_ha.Server
---@param primary mysql_ha.Server
---@param extra string
---@param directory string
local function save(ctx, group, target, primary, extra, directory)
  local path = ctx:fact("file", function()
    return ("%s/%s-extra-%s.sql"):format(directory:gsub("/$", ""), target.name:gsub("[^%w._-]", "_"),
      os.date("!%Y%m%d-%H%M%S"))
  end)
  local _, failure = ctx:try("save", function()
    ctx:step("save the extra transactions", { repeatable = true, run = function()
      machine.mkdir(directory, { parents = true })
      if not target.service then return mysql.dump_transactions(target.db, path, primary:executed()) end
      -- The host has the mysqlbinlog of its server's version.
      local host, copy = target:host(), "/root/" .. path:match("[^/]*$")
      mysql.dump_transactions(mysql.connect { host = target.name, via = host }, copy, primary:executed())
      host:get(copy, path)
    end })
  end, { "mysql.*", "local.*", "ssh.*" })
  ctx:found(("%s has transactions that the primary lacks (%s), and stays read-only. %s. Replace its data with `%s`")
    :format(target.name, extra, failure and "They are NOT saved, so copy its binary logs first: " .. failure.message
      or "They are saved in " .. path, group:command("rebuild --target " .. target.name)))
end

---@param ctx any
---@param group mysql_ha.Group
---@param target mysql_ha.Server
---@param primary mysql_ha.Server
---@param channel table?
---@return boolean
local function attach(ctx, group, target, primary, channel)
  local how = ctx:fact("replication", function()
    return { channel = channel, semi_sync = semi_sync.of_primary(primary) }
  end)
  local _, failure = ctx:try("attach", function()
    replication.attach(ctx, group, target, primary, how)
    ctx:step("catch up", { run = function()
      target.db:wait_caught_up(primary.db, { timeout = settings.times.apply, every = "50ms" })
    end })
  end, groups.FAILURES)
  -- The run ends as done, so that it does not hold the servers against a repair or a failover.
  if failure then
    ctx:found(("%s has not caught up: %s. `%s` names the next command"):format(target.name, failure.message,
      group:command "status"))
  end
  return not failure
end

---@param ctx any
---@param group mysql_ha.Group
---@param target mysql_ha.Server
---@param primary mysql_ha.Server
---@param channel table?
---@param directory string
local function join(ctx, group, target, primary, channel, directory)
  -- Only a former primary knows which events were enabled.
  local ran = ctx:fact("events", function()
    return { names = events.enabled(target), scheduler = target:value "@@GLOBAL.event_scheduler" }
  end)
  ctx:step("stop writes", { title = "stop writes and events", repeatable = true,
    run = function() writes.stop(target) end })
  events.move(ctx, primary, ran.names, #ran.names > 0 and ran.scheduler == "ON")
  local extra = ctx:fact("extra transactions", function()
    -- MySQL sends a transaction a moment before it counts as executed.
    local first = transactions.extra(target, primary)
    if first ~= "" then ops.sleep("500ms") end
    return transactions.lacking(first, tostring(target:value "@@server_id"), primary:executed())
  end)
  if extra ~= "" then save(ctx, group, target, primary, extra, directory) end
  if extra ~= "" or not attach(ctx, group, target, primary, channel) then return end
  if settings.lossless and ctx:fact("semi-sync is off", function() return not semi_sync.of_primary(primary) end) then
    ctx:step("switch semi-sync on", { title = "switch semi-sync on", repeatable = true,
      run = function() replication.acknowledge(group, primary, { source_enabled = "ON" }) end })
  end
  fence.restore_keepalived(ctx, target)
  ctx:log(("%s replicates from %s, and has caught up."):format(target.name, primary.name))
end

return procedure.define {
  summary = "Make a returned server a replica of the primary", api = 1,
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
      local primary = group:get(ctx:fact("primary", function() return find_primary(ctx, group, target) end))
      -- In a pair, only the failover's journal still has the TLS options.
      local failover = ctx:last("mysql_ha.failover", { target = target.name })
      local channel = ctx:fact("replica settings", function()
        return replication.usual_settings(group, failover and failover.facts.roles and failover.facts.roles.channel)
      end)
      fence.lift(ctx, target)
      assumptions:require(ctx, groups.open { primary.name, target.name }, { "supported", "identity" })
      ctx:require("the replication account works", function()
        return replication.can_log_in(primary, target, replication.settings(target) or channel)
      end)
      ctx:guard(primary.name .. " is still the primary", function()
        if ops.try(function() return primary:is_writable() end, { "mysql.*" }) then return true end
        return false, promotion.way_out(group, "it is down or read-only")
      end, function()
        promotion.with_advice(ctx, group, function() join(ctx, group, target, primary, channel, p.save_to) end)
      end)
    end)
  end,
}
