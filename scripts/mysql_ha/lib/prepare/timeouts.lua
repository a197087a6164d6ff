-- mysql_ha.prepare --replica-timeout: its rule, and its steps. timeouts.lua explains the values.
local list, version = require "ops.list", require "ops.version"
local evidence, options = require "mysql_ha.lib.evidence", require "mysql_ha.lib.prepare.options"
local replication, timeouts = require "mysql_ha.lib.replication", require "mysql_ha.lib.checks.timeouts"
local times = require("mysql_ha.library").settings.times
local procedure = require "ops.procedure"

local NAME = timeouts.VARIABLE

local prepare_timeouts = {}

---@class mysql_ha.TimeoutChange
---@field server string
---@field seconds string
---@field is_set boolean  the running server has that timeout
---@field pace mysql_ha.Pace?  nil: the channel stays as it is
---@field reconnects boolean
---@field store "file"|"persist"|nil  nil: it is stored, or left to the operator

--- The primary gets the timeout too, because it may become a replica.
---@param draft mysql_ha.Draft
function prepare_timeouts.decide(draft)
  local seconds = draft.request.replica_timeout
  if not seconds then return end
  local wanted = { [NAME] = ("%d"):format(seconds) }
  draft.changes.timeouts = {}
  for _, setup in ipairs(draft.servers) do
    local change = { server = setup.name, seconds = wanted[NAME], is_set = setup.variables[NAME] == wanted[NAME],
      pace = setup.pace and timeouts.matching(setup.pace, seconds) }
    change.reconnects = setup.pace ~= nil and (change.pace ~= nil or not change.is_set)
    if next(options.not_stored(setup, wanted)) then
      local has_files = setup.files and not setup.files.obstacle and not setup.files.fixed[NAME]
      change.store = has_files and "file" or setup.persisted and "persist" or nil
      if not change.store then draft:store(setup, wanted) end
    end
    if change.store or change.reconnects or not change.is_set then table.insert(draft.changes.timeouts, change) end
  end
end

---@param server mysql_ha.Server
---@param pace mysql_ha.Pace
---@return string
local function statement(server, pace)
  local is_new = not server:is_mariadb() and version.compare(server.version:match("^[%d.]*%d"), "8.0.23") >= 0
  local sql = ("CHANGE MASTER TO MASTER_CONNECT_RETRY = %d"):format(pace.connect_retry)
    .. (pace.heartbeat and (", MASTER_HEARTBEAT_PERIOD = %.3f"):format(pace.heartbeat) or "")
    .. (pace.retry_count and (", MASTER_RETRY_COUNT = %.0f"):format(pace.retry_count) or "")
  return is_new and (sql:gsub("MASTER TO", "REPLICATION SOURCE TO"):gsub("MASTER_", "SOURCE_")) or sql
end

--- A connection keeps the timeout with which it was opened, so the replica connects again.
---@param job mysql_ha.Job
---@param server mysql_ha.Server
---@param seconds string
---@param pace mysql_ha.Pace?
local function reconnect(job, server, seconds, pace)
  local db, source = server.db, job.group:get(job.changes.sources[server.name])
  local status = db:replica_status()
  -- MariaDB changes a channel only with both threads stopped. Both products then delete the relay log.
  local thread = pace and (server:is_mariadb() or status and status.applier == "stopped") and "both" or "io"
  local kept = thread == "both" and not job.ctx.planning and evidence.needs_relay_log(job.group, server, source)
  if kept then
    job.ctx:fail(("a new heartbeat period would delete the relay log of %s, but %s. When it has applied the relay log, "
      .. "continue with `opshost resume %s`"):format(server.name, kept, procedure.run_id()))
  end
  if status then db:stop_replica { thread = thread } end
  if status and pace then db:execute(statement(server, pace)) end
  db:set_global(options.spelling(job.setups[server.name], NAME), seconds)
  if status then db:start_replica { thread = thread, discard_relay_log = thread == "both" } end
end

--- One server at a time, so that the other replicas acknowledge. The timeout is stored last: a restart before the
--- change of the channel would combine it with the old heartbeat.
---@param job mysql_ha.Job
function prepare_timeouts.apply(job)
  local by_name = {}
  local names = list.map(job.changes.timeouts or {}, function(change)
    by_name[change.server] = change
    return change.server
  end)
  job:each("timeout", names, function(server)
    local change, setup = by_name[server.name], job.setups[server.name]
    local before, spelling = setup.variables[NAME], options.spelling(setup, NAME)
    if change.reconnects then
      job.ctx:step("reconnect", { repeatable = true, timeout = times.attach, every = "100ms",
        title = ("SET GLOBAL %s = %s%s, and reconnect"):format(spelling, change.seconds, change.pace
          and (", with a heartbeat every %g s and a connect retry of %d s"):format(change.pace.heartbeat,
            change.pace.connect_retry) or ""),
        run = function() reconnect(job, server, change.seconds, change.pace) end,
        verify = function()
          local follows, seen = replication.follows(server, job.group:get(job.changes.sources[server.name]))
          return follows, seen
        end,
        undo = function() reconnect(job, server, before, change.pace and setup.pace) end })
    elseif not change.is_set then
      job:set(server, NAME, change.seconds)
    end
    if change.store == "file" then
      job:store(server, { [NAME] = change.seconds })
      job:reset_persisted(server, NAME)
    elseif change.store == "persist" then
      local stored = setup.persisted[NAME]
      job.ctx:step("persist", { repeatable = true, title = ("SET PERSIST %s = %s"):format(spelling, change.seconds),
        run = function() server.db:set_global(spelling, change.seconds, { persist = true }) end,
        undo = function()
          if stored then return server.db:set_global(spelling, stored, { persist = true }) end
          server.db:execute("RESET PERSIST IF EXISTS " .. spelling)
        end })
    end
  end)
end

return prepare_timeouts
