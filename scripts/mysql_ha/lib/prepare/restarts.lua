-- Restarts servers with new options. Unlike mysql_ha.restart it needs no GTIDs, and each replica keeps its source.
local list, ops, merge = require "ops.list", require "ops", require("ops.table").merge
local promotion, replication = require "mysql_ha.lib.promotion", require "mysql_ha.lib.replication"
local option_files, options = require "mysql_ha.lib.prepare.option_files", require "mysql_ha.lib.prepare.options"
local keepalived, settings = require "keepalived", require("mysql_ha.library").settings
local start_watch = require "mysql_ha.lib.server.start_watch"
local scheduler, times = require "mysql_ha.lib.server.scheduler", settings.times

local restarts = {}

--- The roles are read again just before the restart, also in a resume or a rollback. With outdated roles, the step
--- would restart a new primary as a read-only replica, or make a former primary writable.
---@param job mysql_ha.Job
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
local function require_roles(job, server, primary)
local procedure = require "ops.procedure"
  local survey = job.group:survey()
  local own = survey.by_name[server.name]
  local why = server ~= primary and not list.contains(survey.writable, primary.name) and primary.name
      .. " is no longer writable"
    or server ~= primary and own.reachable and not own.status and server.name .. " is no replica"
  for _, name in ipairs(server == primary and survey.writable or {}) do
    local was_left_writable = job.members[name].writable and not list.contains(job.changes.close, name)
    if name ~= server.name and not (was_left_writable and survey.by_name[name].status) then
      why = name .. " is writable"
    end
  end
  if server == primary and own.status and not job.changes.sources[server.name] then why = "it is a replica now" end
  -- The log of a former primary lacks what it has applied since the switchover. A replica of it would skip that.
  for _, other in ipairs(server == job.primary and server ~= primary and survey.members or {}) do
    if other.source == server.name and other.name ~= primary.name then why = other.name .. " replicates from it" end
  end
  if why then job.ctx:fail(promotion.way_out(job.group, server.name .. " is not restarted, because " .. why)) end
  if server == primary or job.allow_stall or not own.reachable or own.status.io ~= "running" then return end
  local state = survey.by_name[primary.name].semi_sync
  if state and state.primary_active and (own.semi_sync or {}).replica_active and own.source == primary.name
    and state.replicas <= state.required then
    job.ctx:fail(("commits would wait for %s. When the other replicas acknowledge, continue with `opshost resume %s`")
      :format(server.name, procedure.run_id()))
  end
end

--- A script of keepalived that checks the server has moved the address to a replica. Without preemption it stays.
---@param job mysql_ha.Job
local function bring_address_back(job)
  local hosts = {}
  for name, member in pairs(job.members) do
    hosts[name] = member.has_keepalived and job.group:get(name):host() or nil
  end
  if not hosts[job.primary.name] then return end
  local cluster = keepalived.cluster(hosts)
  if not job.ctx.planning then cluster[job.primary.name]:wait_scripts_passing() end
  cluster:switch(job.primary.name)
end

--- What SET GLOBAL has changed is gone after a restart. This brings back what the roles depend on. It sends the same
--- statements whatever the server has started with, so that the plan lists them all.
---@param job mysql_ha.Job
---@param server mysql_ha.Server
---@param is_primary boolean
---@param before table<string, string>  its variables
local function restore(job, server, is_primary, before)
  local setup, waits = job.setups[server.name], before.rpl_semi_sync_source_enabled == "ON"
  ---@param name string
  ---@param value string?
  local function set(name, value)
    name = "rpl_semi_sync_" .. name
    server.db:set_global(options.spelling(setup, name), value or before[name])
  end
  if not is_primary then server.db:set_read_only(true) end
  if waits or option_files.equal(setup.files.values.rpl_semi_sync_source_enabled, "ON") then
    set("source_enabled", "OFF")
  end
  local is_former_primary = server == job.primary and not is_primary
  local acknowledged = before.rpl_semi_sync_replica_enabled
  if acknowledged == "ON" or acknowledged and is_former_primary and waits then set("replica_enabled", "ON") end
  if is_former_primary or job.changes.sources[server.name] then
    server.db:stop_replica { thread = "io" }
    server.db:start_replica { discard_relay_log = true }
  end
  -- The next attempt of a replica would come only after a minute.
  for _, name in ipairs(is_former_primary and {} or job:replicas_of(server.name)) do job:reconnect(name) end
  if not is_primary then return end
  -- Semi-sync comes before read_only = OFF, or the first commits would succeed without a copy on a replica.
  if waits then
    set "source_timeout"
    set "source_wait_point"
    job:wait_for_replicas()
  end
  server.db:set_read_only(false)
  if before.event_scheduler == "ON" then server.db:set_global("event_scheduler", "ON") end
  if settings.keepalived then bring_address_back(job) end
end

--- Stores options, and restarts the server. A rollback restores the files, and restarts it again.
---@param job mysql_ha.Job
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
---@param wanted table<string, string>
---@param removes_filters boolean?
local function restart(job, server, primary, wanted, removes_filters)
  local ctx, is_primary = job.ctx, server == primary
  local before = merge(job.setups[server.name].variables, {})
  local step = { repeatable = true, title = ("restart %s, and reconnect replication"):format(server.name),
    impact = is_primary
      and ("writes fail until the primary %s has restarted"):format(server.name)
      or ("clients that read from %s lose their connections"):format(server.name),
    run = function()
      job.group:locked(function()
        if not ctx.planning then require_roles(job, server, primary) end
        -- One command, so that the server starts again even if opshost is killed.
        local watch = start_watch(ctx, server)
        watch:restart(times.start)
        if not ctx.planning then
          ops.wait_until(watch:checking(function() return server:answers() end),
            { timeout = times.start, every = "200ms" })
        end
        restore(job, server, is_primary, before)
      end)
    end }
  local files = job.setups[server.name].files --[[@as mysql_ha.Options]]
  local suspension = not is_primary and scheduler.inspect(ctx, server, true)
  scheduler.suspend(ctx, server, suspension)
  if next(wanted) or removes_filters and not files.obstacle and files.filtering[1] then
    ctx:handler("restart", step, function() job:store(server, wanted, removes_filters) end)
  else
    ctx:step("restart", step)
  end
  scheduler.restore(ctx, server, suspension)
  ctx:require("it has the new options", function()
    if ctx.planning then return true, "only after the changes" end
    local seen, v = job.group:survey().by_name[server.name], server.db:variables("log_%")
    local filter = removes_filters and promotion.filter_of(seen)
    return v.log_bin == "ON" and (v.log_replica_updates or v.log_slave_updates) == "ON" and not filter,
      ("log_bin = %s, log_slave_updates = %s, %s"):format(v.log_bin, v.log_replica_updates or v.log_slave_updates,
        filter or "no filter")
  end)
end

--- Restarts a replica, and waits until it has caught up, so that the next one can be away.
---@param job mysql_ha.Job
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
---@param wanted table<string, string>
local function restart_replica(job, server, primary, wanted)
  restart(job, server, primary, wanted)
  local source = server == job.primary and primary or job.group:get(job.changes.sources[server.name])
  -- Not checked again: the restart of its source stops this replica for a moment.
  job.ctx:wait(server.name .. " has caught up", function()
    if job.ctx.planning then return false, "only after the changes" end
    if assert(server.db:replica_status()).delay > 0 then return replication.follows(server, source) end
    server.db:wait_caught_up(source.db, { timeout = times.apply, every = "100ms" })
    return true, "it is in sync"
  end, { timeout = times.apply, recheck = false })
end

--- Stores the options of the replicas, and restarts those that need it, one at a time.
---@param job mysql_ha.Job
function restarts.replicas(job)
  local changes = job.changes
  job:each("options", list.filter(changes.order, function(name)
    return name ~= changes.primary and not list.contains(changes.unfilter, name)
  end), function(server)
    local wanted = changes.options[server.name] or {}
    if not list.contains(changes.restarts, server.name) then return job:store(server, wanted) end
    restart_replica(job, server, job.primary, wanted)
  end)
end

--- A primary that restarts in place gets read_only only afterwards. So it serves again even if opshost is killed.
---@param job mysql_ha.Job
---@param removes_filters boolean
local function restart_in_place(job, removes_filters)
  local wanted = job.changes.options[job.primary.name] or {}
  local first = merge(wanted, {})
  first.read_only, first.super_read_only = nil, nil
  restart(job, job.primary, job.primary, first, removes_filters)
  job.ctx:group("boot", function()
    job:store(job.primary, { read_only = wanted.read_only, super_read_only = wanted.super_read_only })
  end)
end

--- The servers with filters, and the primary. Returns the name of the primary at the end.
---@param job mysql_ha.Job
---@param servers string[]  the parameter
---@param successor string?
---@return string
function restarts.rest(job, servers, successor)
  local ctx, changes, primary = job.ctx, job.changes, job.primary
  if changes.unfilter[1] then
    ctx:point_of_no_return("filters", "the replicas may get transactions that the filters have kept from them")
    -- Mark first: once the filters are gone, nothing else shows that these replicas lack data.
    job:with_these_roles(function() job:mark() end)
  end
  -- An applier may stop at data that it lacks, so nothing waits for these.
  job:each("filters", list.filter(changes.unfilter, function(name) return name ~= primary.name end), function(server)
    restart(job, server, primary, changes.options[server.name] or {}, true)
  end)
  return ctx:group("primary", function()
    local is_filtered = list.contains(changes.unfilter, primary.name)
    if is_filtered or changes.primary_restart == "restart in place" then
      restart_in_place(job, is_filtered)
      return primary.name
    end
    job:store(primary, changes.options[primary.name] or {})
    if not changes.primary_restart then return primary.name end
    local switched = ctx:call("mysql_ha.switchover", { servers = servers, to = successor, resumable = true })
    restart_replica(job, primary, job.group:get(switched.new), {})
    return switched.new
  end)
end

return restarts
