-- Steps that take one replica out of service and bring it back, for restart, upgrade and rebuild.
local list, ops, service = require "ops.list", require "ops", require "ops.service"
local boot, replication = require "mysql_ha.lib.boot", require "mysql_ha.lib.replication"
local evidence, promotion = require "mysql_ha.lib.evidence", require "mysql_ha.lib.promotion"
local semi_sync, version = require "mysql_ha.lib.semi_sync", require "ops.version"
local ring, settings = require "mysql_ha.lib.ring", require("mysql_ha.library").settings
local start_watch, times = require "mysql_ha.lib.server.start_watch", settings.times

local M = {
  ALLOW_STALL = require("ops.procedure").param.boolean { default = false,
    doc = "stop a replica although semi-synchronous commits then wait for it" },
}

--- Whether a server can be away without an effect on the clients.
---@param servers mysql_ha.Group
---@param name string
---@param allow_stall boolean?  true: commits may wait for it, or lose their acknowledgement
---@return boolean
---@return string seen
function M.is_dispensable(servers, name, allow_stall)
  local survey, acknowledging = servers:survey(), 0
  if not survey.primary then
    return false, ("%d servers are writable; see `%s`"):format(#survey.writable, servers:command "status")
  elseif survey.primary == name then
    return false, ("%s is the primary; first run `%s`"):format(name, servers:command "switchover")
  end
  for _, other in ipairs(survey.members) do
    -- The primary of a two-way pair does not need what it replicates.
    if other.source == name and other.name ~= survey.primary then
      return false, ("%s replicates from %s; first run `%s`"):format(other.name, name,
        servers:command("rejoin --target " .. other.name))
    end
    if other.name ~= name and other.source == survey.primary and other.status.io == "running"
      and other.semi_sync and other.semi_sync.replica_active then
      acknowledging = acknowledging + 1
    end
  end
  local own, waiting = survey.by_name[name], survey.by_name[survey.primary].semi_sync
  local is_connected = own.status ~= nil and own.status.io == "running"
  if is_connected and not allow_stall and waiting and waiting.primary_enabled and acknowledging < waiting.required then
    return false, ("commits on %s need %d semi-synchronous replicas, and %d would remain. With --allow-stall they wait "
      .. "until %s is back, or until the semi-sync timeout"):format(survey.primary, waiting.required, acknowledging,
      name)
  end
  return true, survey.primary .. " is the primary"
end

--- Runs steps that disturb a server. The roles are read again before each change, also in a resume: the server may have
--- been promoted since, and the steps would then stop or empty the primary.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param server mysql_ha.Server
---@param allow_stall boolean?
---@param body function
function M.while_dispensable(ctx, servers, server, allow_stall, body)
  ctx:guard("the primary can do without " .. server.name, function()
    return M.is_dispensable(servers, server.name, allow_stall)
  end, body, { in_rollback = false })
end

--- Refuses a server that opshost cannot restart, or that would start as a second primary.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
function M.require_restartable(ctx, server)
  if not server.runner then
    ctx:refuse(("a restart of %s needs ssh: name its service in settings.mysql_ha.service"):format(server.name))
  end
  local start = ctx:fact(server.name .. " starts read-only", function()
    if server:answers() then
      local state, seen = server:control():state()  -- raises if the name is misspelt
      -- Its stop would do nothing, and the restart would look successful.
      if state == "stopped" and not server.service then
        ctx:refuse(("%s answers, but %s. Check settings.mysql_ha.%s"):format(server.name, seen, server:control().kind))
      end
      if boot.persists_writable(server) then return { is_read_only = false, seen = "SET PERSIST has stored that" } end
    end
    local is_read_only, seen = boot.is_read_only(server)
    return { is_read_only = is_read_only, seen = seen }
  end)
  if start.is_read_only == false then
    ctx:refuse(("%s would start writable: %s. Configure read_only = ON first"):format(server.name, start.seen))
  elseif start.is_read_only == nil then
    ctx:confirm("read_only of " .. server.name, { text = ("The options of %s cannot be read (%s). Do they have "
      .. "read_only = ON?"):format(server.name, start.seen) })
  end
end

---@param server mysql_ha.Server
---@return boolean
function M.is_stopped(server)
  if not server.service then return server:control():state() == "stopped" end
  -- A unit that waits for its automatic restart does not count: it would start in the middle of the change.
  local state = service.status(server:host(), server.service).state
  return state == "stopped" or state == "failed"
end

---@param server mysql_ha.Server
local function stop(server) server:control():stop(times.start) end

--- Stops the service. A rollback starts it again, with the replication threads that ran. The lock covers the check of
--- the roles and the stop: afterwards other operators see a server that is down, and a failover need not wait.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param server mysql_ha.Server
---@param allow_stall boolean?
function M.stop(ctx, servers, server, allow_stall)
  local before = ctx:fact("state before the stop", function()
    local answers = server:answers()
    local status = answers and server.db:replica_status()
    return { answers = answers, replicates = status and status.io == "running" and status.applier == "running" }
  end)
  local step = {
    title = "stop " .. server.name, impact = "clients that read from " .. server.name .. " lose their connections",
    repeatable = true,
    run = function()
      if before.answers then return stop(server) end
      -- The service of a dead server may be fenced, or may start it again and again.
      ops.try(function() return stop(server) end, { "service.*", "ssh.exit" })
    end,
    undo = function()
      if not before.answers then return end
      local watch = start_watch(ctx, server)
      watch:start(times.start)
      ops.wait_until(watch:checking(function() return server:answers() end), { timeout = times.start, every = "200ms" })
      if before.replicates then server.db:start_replica() end
    end,
    undo_title = "start " .. server.name .. " as it was",
  }
  servers:locked(function()
    M.while_dispensable(ctx, servers, server, allow_stall, function() ctx:step("stop", step) end)
  end)
end

--- Starts the service. `has_changed`: its files were changed, so a rollback has to stop it before it restores them.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param has_changed boolean
function M.start(ctx, server, has_changed)
  local watch = start_watch(ctx, server)
  ctx:step("start", {
    title = "start " .. server.name, repeatable = true, timeout = times.start, every = "200ms",
    run = function() watch:start(times.start) end,
    verify = watch:checking(function() return server:answers() end),
    undo = function()
      if not has_changed then return end
      if server:answers() and server:is_writable() then
        ctx:fail(server.name .. " is the primary now, so it is not stopped. Switch over to another server first")
      end
      stop(server)
    end,
    undo_title = has_changed and "stop " .. server.name or nil,
  })
end

--- The only writable server beside `server`. The roles may have changed since the run began.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param server mysql_ha.Server
---@param expected string  the primary in a plan
---@return mysql_ha.Server
function M.primary_of(ctx, servers, server, expected)
  if ctx.planning then return servers:get(expected) end
  local writable = list.filter(servers:others(server.name), function(other)
    return other:answers() and other:is_writable()
  end)
  if #writable ~= 1 then
    ctx:fail(("%s needs one primary, and %d other servers are writable; see `%s`"):format(server.name, #writable,
      servers:command("status")))
  end
  return writable[1]
end

--- Makes a server a read-only replica of the present primary, and waits until it has caught up.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param server mysql_ha.Server
---@param expected string  the primary in a plan; a run or a resume looks for it
---@param channel table?  the replication settings that it had before a rebuild
---@param is_pair boolean?  true: the primary replicated from it
---@param is_rebuilt boolean?  true: a rebuild has replaced its data, and removed its channel
function M.replicate(ctx, servers, server, expected, channel, is_pair, is_rebuilt)
  ---@return mysql_ha.Server
  local function primary() return M.primary_of(ctx, servers, server, expected) end
  servers:locked(function()
    ctx:step("replicate", {
      title = "make " .. server.name .. " replicate from the primary", repeatable = true,
      timeout = times.attach, every = "200ms",
      run = function()
        local source = primary()
        -- A plan still sees the channel and the relay log that a rebuild will have deleted by now.
        local is_detached = is_rebuilt == true and ctx.planning
        local kept = not is_detached and evidence.needs_relay_log(servers, server, source) or nil
        if kept and not replication.is_source(assert(server.db:replica_status()), source) then
          ctx:fail(promotion.way_out(servers, ("%s cannot replicate from %s: %s"):format(server.name, source.name,
            kept)))
        end
        replication.follow(servers, server, source, { channel = channel, semi_sync = semi_sync.of_primary(source),
          keeps_channel = kept ~= nil, is_detached = is_detached })
      end,
      verify = function() return replication.follows(server, primary()) end,
      undo = function() end,
    })
  end)
  -- Without this wait, a rolling restart could stop the next replica while this one still lags or cannot apply.
  -- A rebuild does not check it again, because it may stop the replica next, to set its delay.
  ctx:wait(server.name .. " has caught up", function()
    if ctx.planning then return false, "only after the changes" end
    local status = server.db:replica_status()
    if status and status.delay > 0 then return true, ("it is delayed by %d s on purpose"):format(status.delay) end
    server.db:wait_caught_up(primary().db, { timeout = times.apply, every = "100ms" })
    return true, "it is in sync"
  end, { timeout = times.apply, recheck = not is_rebuilt })
  if not is_pair and not list.contains(settings.two_way, server.name) then return end
  -- After a restart, the primary's I/O thread would only try again in a minute.
  local name = ctx:fact("primary of the pair", function() return primary().name end)
  if is_pair and name == expected or ring.is_declared(server.name, name) then
    servers:locked(function() ring.connect(ctx, servers, servers:get(name), server) end)
  end
end

--- Delays a replica on purpose.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param seconds integer
function M.delay(ctx, server, seconds)
  ctx:step("delay", {
    title = ("delay %s by %d s again"):format(server.name, seconds), repeatable = true,
    run = function()
      local is_new = not server:is_mariadb() and version.compare(server:value("VERSION()"):match("^[%d.]+"), "8.1") >= 0
      server.db:stop_replica()
      server.db:execute(("CHANGE %s_DELAY = %d"):format(is_new and "REPLICATION SOURCE TO SOURCE" or "MASTER TO MASTER",
        seconds))
      server.db:start_replica()
    end,
    undo = function() end,
  })
end

--- Runs steps that write without the binary log, which MySQL's super_read_only forbids. read_only stays on.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param name string  of their group
---@param body function
function M.as_administrator(ctx, server, name, body)
  ctx:group(name, function()
    local is_on = ctx:fact("super_read_only", function()
      return server.db:variables("super_read_only").super_read_only == "ON"
    end)
    if is_on then
      ctx:cleanup("forbid local writes", function() server.db:set_global("super_read_only", "ON") end)
      ctx:step("allow local writes", { needs_no_undo = true,
        run = function() server.db:set_global("super_read_only", "OFF") end })
    end
    body()
  end)
end

--- Runs repeatable statements in one session, without the binary log.
---@param server mysql_ha.Server
---@param statements string[]
function M.run_unlogged(server, statements)
  server.db:session(function(session)
    for _, statement in ipairs { "SET SESSION sql_log_bin = 0", unpack(statements) } do
      session:execute(statement, nil, { repeatable = true, timeout = times.copy })
    end
  end)
end

return M
