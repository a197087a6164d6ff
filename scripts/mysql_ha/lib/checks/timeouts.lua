-- How soon a replica notices a dead source. Three values belong together: the variable slave_net_timeout, and the
-- heartbeat period and connect retry of the channel. With a heartbeat longer than the timeout, an idle replica
-- reconnects all the time.
local list, merge, ops = require "ops.list", require("ops.table").merge, require "ops"
local times = require("mysql_ha.library").settings.times

local timeouts = {}

---@class mysql_ha.Pace  The timing of a channel, in seconds. The fields are those of mysql.ReplicaSettings.
---@field heartbeat number?  0: none is sent
---@field connect_retry integer?
---@field retry_count integer?  MySQL only; 0: no limit

--- As option_files.canonical has it.
timeouts.VARIABLE = "replica_net_timeout"

-- In seconds. The recommended timeout is not shorter, because a source may be silent while it searches a large binary
-- log for the position of a replica.
local RECOMMENDED, LONGEST_SHORT = 8, 10
-- MySQL 8.0's default. That of 8.4 is 10, so with short retries a replica would give up within a minute.
local RETRY_COUNT = 86400

--- The timeout of a server; nil: unknown.
---@param server mysql_ha.Server
---@return integer?
local function timeout_of(server)
  local row = server.db:query("SHOW GLOBAL VARIABLES WHERE Variable_name IN ('slave_net_timeout', "
    .. "'replica_net_timeout')", nil, { timeout = times.query })[1]
  return row and tonumber(row.Value)
end

--- The heartbeat period of a MySQL, which its status lacks. opshost's account may be able to read only one of the
--- tables, and MySQL 5.7 may keep the value in a file.
---@param server mysql_ha.Server
---@return number?
local function heartbeat_of_mysql(server)
  for _, sql in ipairs { "SELECT Heartbeat AS period FROM mysql.slave_master_info",
    "SELECT HEARTBEAT_INTERVAL AS period FROM performance_schema.replication_connection_configuration" } do
    local rows = ops.try(function() return server.db:query(sql, nil, { timeout = times.query }) end, { "mysql.access" })
    if rows and rows[1] then return tonumber(rows[1].period) end
  end
  return nil
end

---@param server mysql_ha.Server
---@return mysql_ha.Pace?  nil: it has no source
function timeouts.pace(server)
  local channel = server.db:replica_settings { timeout = times.query }
  if not channel then return nil end
  local is_mariadb = server:is_mariadb()
  return { heartbeat = is_mariadb and channel.heartbeat or heartbeat_of_mysql(server),
    connect_retry = channel.connect_retry, retry_count = not is_mariadb and channel.retry_count or nil }
end

--- The pace that matches a timeout. Shorter periods stay, and so does the time after which a MySQL stops retrying.
---@param pace mysql_ha.Pace
---@param timeout integer
---@return mysql_ha.Pace?  nil: it matches already
function timeouts.matching(pace, timeout)
  local half, heartbeat = timeout / 2, pace.heartbeat or 0
  local wanted = { heartbeat = heartbeat > 0 and math.min(heartbeat, half) or half,
    connect_retry = math.min(pace.connect_retry, math.floor(half)) }
  if wanted.heartbeat == pace.heartbeat and wanted.connect_retry == pace.connect_retry then return nil end
  wanted.retry_count = pace.retry_count
    and math.min(math.ceil(pace.retry_count * pace.connect_retry / math.max(wanted.connect_retry, 1)), 2 ^ 32 - 1)
  return wanted
end

--- Adapts the settings for a new channel to the server's timeout: they may come from another server, or be missing.
--- Without a heartbeat in CHANGE MASTER, the server takes half of its timeout.
---@param server mysql_ha.Server
---@param channel table?  mysql.ReplicaSettings
---@return table?
function timeouts.fit(server, channel)
  if channel and channel.connect_retry and not channel.heartbeat then return channel end
  local timeout = timeout_of(server)
  if not timeout then return channel end
  local fitted = merge(channel or {}, {})
  if (fitted.heartbeat or 0) >= timeout then fitted.heartbeat = nil end
  if not fitted.connect_retry and timeout <= LONGEST_SHORT then
    fitted.connect_retry = math.max(math.floor(timeout / 2), 1)
    fitted.retry_count = not server:is_mariadb() and RETRY_COUNT or nil
  end
  return next(fitted) and fitted or channel
end

--- A sentence about long timeouts, with the command that shortens them; nil: all are short.
---@param group mysql_ha.Group
---@param found { name: string, timeout: integer? }[]
---@return string?
function timeouts.offer(group, found)
  local slow = list.map(list.filter(found, function(one) return (one.timeout or 0) > LONGEST_SHORT end),
    function(one) return ("%s: %d s"):format(one.name, one.timeout) end)
  return slow[1] and ("A failover from a dead host has to wait for the replica timeout (%s). To shorten it, run `%s`")
    :format(table.concat(slow, ", "), group:command(("prepare --replica-timeout %ds"):format(RECOMMENDED)))
end

--- What the doctor mentions. None of it prevents a switchover or a failover.
---@param group mysql_ha.Group
---@return string[]
function timeouts.notes(group)
  local found = list.map(ops.each(group.servers, {}, function(server)
    return ops.try(function()
      local timeout = timeout_of(server)
      return { name = server.name, timeout = timeout, pace = timeout and timeouts.pace(server) }
    end, { "mysql.*" }) or { name = server.name }
  end), function(result) return result.value end)
  local notes = { (timeouts.offer(group, found)) }
  for _, one in ipairs(found) do
    local heartbeat = one.pace and one.pace.heartbeat
    if heartbeat and (heartbeat == 0 or heartbeat >= one.timeout) then
      notes[#notes + 1] = ("%s reconnects whenever its source is idle for %d s, because its heartbeat period is %g s. "
        .. "To correct that, run `%s`"):format(one.name, one.timeout, heartbeat, group:command(
        ("prepare --replica-timeout %ds"):format(one.timeout > LONGEST_SHORT and RECOMMENDED
          or math.max(one.timeout, 2))))
    end
  end
  return notes
end

return timeouts
