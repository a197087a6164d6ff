-- Starts a new binary log on a future primary. To find the position of a replica that connects, a server reads its
-- current log from the start, which takes about 10 s for each GB. With semi-sync, all commits wait for that.
local list, ops = require "ops.list", require "ops"
local settings = require("mysql_ha.library").settings

local log_rotation = {}

--- A smaller log is read about as fast as it is rotated.
local LARGE = 4 * 1024 * 1024

---@param server mysql_ha.Server
---@param sql string
---@return table[]
local function query(server, sql) return server.db:query(sql, nil, { timeout = settings.times.query }) end

--- A rotation also deletes expired logs. A delayed replica fetches its whole delay again when it gets a new source.
---@param server mysql_ha.Server
---@param replicas mysql_ha.Server[]
---@return boolean
local function may_expire_needed_logs(server, replicas)
  local kept = math.huge
  for _, row in ipairs(query(server, "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('binlog_expire_logs_seconds', "
    .. "'expire_logs_days')")) do
    local seconds = (tonumber(row.Value) or 0) * (row.Variable_name == "expire_logs_days" and 86400 or 1)
    if seconds > 0 then kept = math.min(kept, seconds) end
  end
  return kept < math.huge and #list.filter(replicas, function(replica)
    local status = replica.db:replica_status { timeout = settings.times.query }
    return status ~= nil and status.delay > 0 and status.delay + settings.times.apply >= kept
  end) > 0
end

--- Whether a rotation would shorten the outage. It only reads, and raises no error of a server. Record the result in a
--- fact from before the outage, so that a resume does not rotate in the middle of the outage.
---@param server mysql_ha.Server
---@param replicas mysql_ha.Server[]  those that will connect to it
---@return boolean
function log_rotation.is_due(server, replicas)
  return ops.try(function()
    -- A rotation needs only RELOAD. Without the privilege to see the size, assume a large log.
    local logs = ops.try(function() return query(server, "SHOW BINARY LOGS") end, { "mysql.access" })
    local is_large = not logs or logs[1] ~= nil and tonumber(logs[#logs].File_size) > LARGE
    return is_large and not may_expire_needed_logs(server, replicas)
  end, { "mysql.*" }) or false
end

--- A step that rotates the log, without a GTID. A failure only costs time later, so it is logged and the run continues.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param source mysql_ha.Server?  its working primary. The applier waits while the old log is synced, and the step lets
---  it catch up, so that this backlog does not move into the outage
function log_rotation.rotate(ctx, server, source)
  ctx:step("rotate the binary log", {
    title = "begin a new binary log, so that replicas connect faster",
    repeatable = true, skip_if_unplanned = true, undo = function() end,
    run = function()
      local limit = settings.times.query
      local _, failure = ops.try(function()
        server.db:execute("FLUSH LOCAL BINARY LOGS", nil, { timeout = limit })
        if source and not ctx.planning then server.db:wait_caught_up(source.db, { timeout = limit, every = "10ms" }) end
      end, { "mysql.*", "wait.timeout" })
      if failure then
        ctx:log(("The outage may be longer, because the log rotation on %s did not finish: %s"):format(server.name,
          failure.message))
      end
    end,
  })
end

return log_rotation
