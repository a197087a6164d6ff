-- Stops and allows writes. Both last until the server restarts: a server always boots read-only.
local list, ops = require "ops.list", require "ops"
local semi_sync = require "mysql_ha.lib.semi_sync"
local probe = require "mysql_ha.lib.evidence.probe"
local settings = require("mysql_ha.library").settings
local kill = require "mysql_ha.lib.server.kill"
local server_text = require "shared.lib.server.text"

local writes = {}

-- Bit 33 is READ_ONLY ADMIN, which an account may also have through roles.
local BYPASSING = [[
WITH RECURSIVE holder AS (
  SELECT User FROM mysql.global_priv WHERE CAST(JSON_VALUE(Priv, '$.access') AS UNSIGNED) & (1 << 33)
  UNION SELECT m.User FROM mysql.roles_mapping m JOIN holder ON m.Role = holder.User)
SELECT DISTINCT User AS name FROM mysql.global_priv JOIN holder USING (User)
WHERE JSON_VALUE(Priv, '$.is_role') IS NULL AND User <> SUBSTRING_INDEX(CURRENT_USER(), '@', 1) ORDER BY 1]]

--- The other accounts that can write to a read-only server. MySQL has none, because of super_read_only.
---@param server mysql_ha.Server
---@return string[]
function writes.bypassing(server)
  return server:is_mariadb() and list.map(server.db:query(BYPASSING), function(row) return row.name end) or {}
end

-- InnoDB shows its times in the system's time zone, while NOW() is in that of the session.
local SYSTEM_TIME = "CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')"
local BLOCKERS = ([=[
SELECT p.ID AS id, p.USER AS user, LEFT(p.INFO, 80) AS statement,
  GREATEST(IF(p.INFO IS NULL, 0, p.TIME), COALESCE(TIMESTAMPDIFF(SECOND, t.trx_started, %s), 0)) AS seconds
FROM information_schema.PROCESSLIST p LEFT JOIN information_schema.INNODB_TRX t ON t.trx_mysql_thread_id = p.ID
WHERE p.USER <> 'system user' AND (t.trx_rows_modified > 0 OR LOWER(CONVERT(p.INFO USING latin1))
  REGEXP '^[[:space:]]*(insert|update|delete|replace|load|alter|create|drop|truncate|rename|optimize|commit)')
HAVING seconds >= ? ORDER BY seconds DESC]=]):format(SYSTEM_TIME)

--- Long writes. read_only would wait for them or make them fail, and the replicas would need as long to apply them.
---@param server mysql_ha.Server
---@return { id: integer, user: string, seconds: integer, statement: string? }[]
function writes.blockers(server)
  return list.map(server.db:query(BLOCKERS, { math.max(settings.max_lag, 1) }), function(row)
    return { id = row.id, user = row.user, seconds = row.seconds,
      statement = row.statement and server_text.statement(row.statement) }
  end)
end

---@param server mysql_ha.Server
---@return boolean  it has no long write
---@return string seen
function writes.are_short(server)
  local first = server:is_writable() and writes.blockers(server)[1]
  return not first, first and ("the session %s of %s has been writing for %s s on %s; wait for it, or KILL it")
    :format(first.id, first.user, first.seconds, server.name) or ""
end

--- Makes a server read-only, and stops its events. On MariaDB, an administrator's event writes in spite of read_only.
---@param server mysql_ha.Server
---@param timeout number?  for the wait behind running writes
function writes.forbid(server, timeout)
  if server:value "@@GLOBAL.event_scheduler" == "ON" then server.db:set_global("event_scheduler", "OFF") end
  server.db:set_read_only(true, { timeout = timeout })
end

--- The same, and ends the sessions of accounts that bypass read_only. Those that can only read stay.
---@param server mysql_ha.Server
---@param timeout number?  for the wait behind running writes
function writes.stop(server, timeout)
  local accounts = writes.bypassing(server)
  writes.forbid(server, timeout)
  for _, name in ipairs(accounts) do
    if name ~= settings.replication.user then
      server.db:execute(("KILL CONNECTION USER `%s`"):format((name:gsub("`", "``"))), nil, { repeatable = true })
    end
  end
end

--- A step that finds out whether a backup holds a MariaDB. That shows FLUSH TABLES WITH READ LOCK only to a statement
--- that wants to write, which a survey may not send. This one changes nothing.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@return boolean
function writes.is_locked(ctx, server)
  if not ctx:fact(server.name .. " is a MariaDB", function() return server:is_mariadb() end) then return false end
  return ctx:step("probe " .. server.name, { title = "check that no backup locks " .. server.name, repeatable = true,
    assume = "free", undo = function() end, run = function()
      local _, failure = ops.try(function()
        return server.db:execute("DO (SELECT 1 FROM mysql.db LIMIT 1 FOR UPDATE NOWAIT)")
      end, { "mysql.lock_timeout", "mysql.access" })
      return failure and failure.code == "mysql.lock_timeout" and "locked" or "free"
    end }).value == "locked"
end

--- Reads the roles again: no other server that answers may be writable.
---@param group mysql_ha.Group
---@param server mysql_ha.Server
---@return boolean
---@return string seen
function writes.are_stopped_elsewhere(group, server)
  for _, other in ipairs(ops.each(group:others(server.name), {}, function(one) return probe.is_writable(one) end)) do
    if other.value then return false, other.item.name .. " is writable" end
  end
  return true, "no other server is writable"
end

--- Takes back writes.stop, on a primary that has no successor.
---@param server mysql_ha.Server
---@param values table<string, string>?  its former semi-sync
---@param scheduler string  its former event_scheduler
---@param is_pair boolean?  true: it keeps its channel, which a switchover may have stopped
function writes.resume(server, values, scheduler, is_pair)
  if server.db:replica_status() then
    server.db[is_pair and "start_replica" or "reset_replica"](server.db, { discard_relay_log = true })
  end
  -- Semi-sync comes before writes, or the first commits would succeed without a copy on a replica.
  if values then semi_sync.set(server, values) end
  -- The statement of a killed opshost may still wait for a lock, and would take effect later.
  for _, row in ipairs(server.db:query("SELECT ID AS id FROM information_schema.PROCESSLIST WHERE INFO LIKE "
    .. "'SET GLOBAL %read_only = ON'")) do
    kill(function() server.db:execute("KILL QUERY " .. row.id, nil, { repeatable = true }) end)
  end
  server.db:set_read_only(false)
  if scheduler == "ON" then server.db:set_global("event_scheduler", "ON") end
end

return writes
