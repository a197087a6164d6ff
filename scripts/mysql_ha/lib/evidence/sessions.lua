-- What the sessions of a server wait for: a lock, the disk, a replica, or each other.
local list = require "ops.list"
local settings = require("mysql_ha.library").settings

local sessions = {}

-- Seconds after which a wait for a table counts as an outage. All later statements on that table wait too.
local JAMMED_AFTER = 30

---@class mysql_ha.Session
---@field id integer
---@field user string
---@field command string
---@field state string  in lower case
---@field seconds integer
---@field row_wait integer?  seconds for which it has waited for a row lock
---@field holds ("rows"|"tables"|"server")?  what it is known to have locked

-- InnoDB shows its times in the system's time zone, while NOW() is in that of the session.
local TRANSACTIONS = [[
SELECT trx_mysql_thread_id AS id, trx_rows_locked AS locked,
  TIMESTAMPDIFF(SECOND, trx_wait_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')) AS waited
FROM information_schema.INNODB_TRX ORDER BY trx_started]]

-- Locks of FLUSH TABLES WITH READ LOCK and LOCK TABLES. MariaDB shows them only with the plugin metadata_lock_info.
local LOCKS = {
  mysql = [[
SELECT t.PROCESSLIST_ID AS id, l.OBJECT_TYPE <> 'TABLE' AS is_global FROM performance_schema.metadata_locks l
JOIN performance_schema.threads t ON t.THREAD_ID = l.OWNER_THREAD_ID WHERE l.LOCK_STATUS = 'GRANTED' AND
  (l.OBJECT_TYPE IN ('GLOBAL', 'COMMIT') AND l.LOCK_TYPE = 'SHARED'
  OR l.LOCK_TYPE IN ('SHARED_READ_ONLY', 'SHARED_NO_READ_WRITE'))]],
  mariadb = [[
SELECT THREAD_ID AS id, LOCK_MODE LIKE 'MDL_BACKUP%' AS is_global FROM information_schema.METADATA_LOCK_INFO
WHERE LOCK_MODE REGEXP 'FTWRL|BACKUP_WAIT_COMMIT|SHARED_READ_ONLY|SHARED_NO_READ_WRITE']],
}

--- SHOW PROCESSLIST needs no temporary table, so it also works on a full disk.
---@param query fun(sql: string, is_optional: boolean?): table[]?
---@param is_mariadb boolean
---@return mysql_ha.Session[]  the oldest first
function sessions.read(query, is_mariadb)
  local all, by_id = {}, {}
  for _, row in ipairs(query "SHOW PROCESSLIST" or {}) do
    if row.Info ~= "SHOW PROCESSLIST" then
      all[#all + 1] = { id = row.Id, user = row.User, command = row.Command, state = (row.State or ""):lower(),
        seconds = tonumber(row.Time) or 0 }
      by_id[tostring(row.Id)] = all[#all]
    end
  end
  -- Without PROCESS, this query fails. The one above only leaves out the sessions of other accounts.
  for _, row in ipairs(query(TRANSACTIONS) or {}) do
    local session = by_id[tostring(row.id)] or {}
    session.row_wait, session.holds = row.waited, not row.waited and tonumber(row.locked) > 0 and "rows" or nil
  end
  for _, row in ipairs(query(LOCKS[is_mariadb and "mariadb" or "mysql"], true) or {}) do
    local session = by_id[tostring(row.id)] or {}
    session.holds = (row.is_global == 1 or session.holds == "server") and "server" or "tables"
  end
  table.sort(all, function(a, b) return a.seconds > b.seconds or a.seconds == b.seconds and a.id < b.id end)
  return all
end

---@param session mysql_ha.Session
---@return boolean
local function is_client(session)
  return session.user ~= "system user" and session.command ~= "Daemon" and not session.command:find("^Binlog Dump")
end

---@param session mysql_ha.Session
---@return boolean
local function waits_for_lock(session) return session.state:find("^waiting for .*lock$") ~= nil end

--- Names the session that another one waits for. If the server does not show it, names the oldest ones.
---@param all mysql_ha.Session[]
---@param waiter mysql_ha.Session
---@return string
local function holder_of(all, waiter)
  local clients = list.filter(all, function(one)
    return is_client(one) and not waits_for_lock(one) and not one.row_wait
  end)
  local holders = list.filter(clients, function(one)
    return one.holds ~= nil and (one.holds == "rows") == (waiter.row_wait ~= nil)
  end)
  local suspects = holders[1] and holders or clients
  local names = list.map({ unpack(suspects, 1, math.min(#suspects, 3)) },
    function(one) return ("%s of %s"):format(one.id, one.user) end)
  local lock = waiter.row_wait and "a row lock" or "a " .. waiter.state:match("^waiting for (.*)")
  if #holders == 1 then
    return ("%s of the session %s. Wait for it, or KILL %s"):format(lock, names[1], holders[1].id)
  end
  -- A prepared XA transaction keeps its locks without a session.
  if not names[1] then return lock .. " without a session. See XA RECOVER" end
  return ("%s, probably of the session %s. Wait for it, or KILL it"):format(lock, table.concat(names, " or "))
end

--- The lock that blocks the applier, or every write.
---@param all mysql_ha.Session[]
---@param is_writable boolean
---@return string?
function sessions.lock(all, is_writable)
  for _, session in ipairs(all) do
    -- A backup may hold the primary for a moment.
    if session.holds == "server" and (not is_writable or session.seconds > settings.max_lag) then
      return ("a global read lock of the session %s of %s. Wait for it, or KILL %s"):format(session.id, session.user,
        session.id)
    end
  end
  local applier = not is_writable and list.filter(all, function(session)
    return session.user == "system user" and (waits_for_lock(session) or (session.row_wait or 0) >= 1)
  end)[1]
  return applier and holder_of(all, applier) or nil
end

---@param all mysql_ha.Session[]
---@return string?  what shows a full disk
function sessions.disk(all)
  local waiter = list.filter(all, function(session)
    return session.state == "waiting for disk space" or session.state == "waiting for someone to free space"
  end)[1]
  return waiter and ("the session %s is %s"):format(waiter.id, waiter.state)
end

local COMMITTING = { ["commit"] = true, ["waiting for handler commit"] = true, ["query end"] = true }

--- The oldest statement that commits now. Its age includes the time before its commit.
---@param all mysql_ha.Session[]
---@param id integer?  only this session
---@return mysql_ha.Session?
function sessions.old_commit(all, id)
  return list.filter(all, function(session)
    return is_client(session) and session.id == (id or session.id) and session.seconds > settings.max_lag
      and (COMMITTING[session.state] or session.state:find("semi-sync ack", 1, true) ~= nil)
  end)[1]
end

---@param all mysql_ha.Session[]
---@return string?  describes the sessions that have waited for long for another one
---@return boolean? is_jammed
function sessions.blocked(all)
  local waiters = list.filter(all, function(session)
    local seconds = session.row_wait or waits_for_lock(session) and session.seconds or 0
    return is_client(session) and seconds > settings.max_lag
  end)
  return waiters[1] and ("%d session%s waited up to %d s for %s"):format(#waiters, #waiters == 1 and " has" or "s have",
    waiters[1].row_wait or waiters[1].seconds, holder_of(all, waiters[1])),
    list.filter(waiters, function(one) return waits_for_lock(one) and one.seconds >= JAMMED_AFTER end)[1] and true
end

return sessions
