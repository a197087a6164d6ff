-- Explains why a switchover has run out of time. It reads the servers before the old primary reopens.
local list, ops = require "ops.list", require "ops"
local sessions, transactions = require "mysql_ha.lib.sessions", require "mysql_ha.lib.transactions"
local server_text = require "shared.lib.server.text"

local stall = {}

-- Writes still fail meanwhile.
local LIMIT = "1s"
local TIMEOUTS = { "deadline.exceeded", "wait.timeout", "mysql.timeout", "mysql.lock_timeout" }
local SHOWN = 3

local SESSIONS = [[
SELECT ID AS id, USER AS user, TIME AS seconds, LEFT(INFO, 60) AS statement FROM information_schema.PROCESSLIST
WHERE USER NOT IN ('system user', 'event_scheduler') AND COMMAND NOT LIKE 'Binlog Dump%%' AND ID <> CONNECTION_ID()
  AND COALESCE(STATE, '') NOT LIKE 'Waiting for%%lock' AND %s ORDER BY TIME DESC]]
-- Conditions for the holder of a lock. The first two need an instrument or a plugin, which may be absent.
local HOLDERS = {
  "ID IN (SELECT t.PROCESSLIST_ID FROM performance_schema.metadata_locks l JOIN performance_schema.threads t "
    .. "ON t.THREAD_ID = l.OWNER_THREAD_ID WHERE l.LOCK_STATUS = 'GRANTED')",
  "ID IN (SELECT THREAD_ID FROM information_schema.METADATA_LOCK_INFO)",
  "(INFO IS NOT NULL OR USER <> SUBSTRING_INDEX(USER(), '@', 1))",
}

--- The sessions that hold locks, or else all that could.
---@param server mysql_ha.Server
---@return string
local function suspects(server)
  for _, condition in ipairs(HOLDERS) do
    local rows = ops.try(function() return server.db:query(SESSIONS:format(condition)) end,
      { "mysql.access", "mysql.unknown_table", "mysql.statement" }) or {}
    if #rows > 0 then
      local oldest = { unpack(rows, 1, math.min(#rows, SHOWN)) }
      return "; look at the session " .. table.concat(list.map(oldest, function(row)
        return ("%s of %s (%s for %s s)"):format(row.id, row.user, row.statement or "idle", row.seconds)
      end), ", ") .. (#rows > SHOWN and (" and %d more"):format(#rows - SHOWN) or "")
    end
  end
  return ""
end

---@param old mysql_ha.Server
---@return string?
local function of_the_old(old)
  if old:is_writable() then
    return ("read_only on %s has waited for a lock or a running write%s"):format(old.name, suspects(old))
  end
  local has_none, seen = sessions.none_prepared(old, sessions.prepared(old))
  if not has_none then return seen end
  local session = sessions.ending(old)[1]
  if session then return ("the session %s of %s on %s has not ended"):format(session.id, session.user, old.name) end
  local status = old.db:replica_status()
  if not status then return nil end
  local failure = status.io_error or status.applier_error
  if failure then
    return ("%s could not replicate from the new primary: %s"):format(old.name, server_text.message(failure.message))
  end
  return ("the new primary has not counted %s as its replica, whose I/O thread is %s"):format(old.name, status.io)
end

---@param old mysql_ha.Server
---@param new mysql_ha.Server
---@return string
local function of_the_new(old, new)
  -- SHOW REPLICA STATUS can hang behind a STOP REPLICA that waits for the same lock.
  local waiting = new.db:query("SELECT STATE AS state FROM information_schema.PROCESSLIST WHERE USER = 'system user' "
    .. "AND STATE LIKE 'Waiting for%lock'")[1]
  if waiting then
    return ("the applier of %s is in the state %q%s"):format(new.name, waiting.state, suspects(new))
  end
  local status = new.db:replica_status()
  local lacking = transactions.lacking(old:executed(), tostring(old:value "@@server_id"), new:executed())
  if not status or lacking == "" then
    return ("%s has all transactions, but the servers were too slow to exchange their roles; raise --max-outage")
      :format(new.name)
  end
  local failure = status.io_error or status.applier_error
  if failure then
    return ("the replication of %s has failed: %s"):format(new.name, server_text.message(failure.message))
  end
  return ("%s has not applied %s: its I/O thread is %s, its applier is %s, and its lag is %s s%s"):format(new.name,
    lacking, status.io, status.applier, status.lag or "unknown", suspects(new))
end

--- The reason for which a switchover is given up.
---@param old mysql_ha.Server
---@param new mysql_ha.Server
---@param failure table
---@param limit number  seconds
---@return string
function stall.reason(old, new, failure, limit)
  if not list.contains(TIMEOUTS, failure.code) then return server_text.message(failure.message) or "" end
  local asked = old
  local reason, silence = ops.try(function()
    return ops.deadline(LIMIT, function()
      local found = of_the_old(old)
      asked = new
      return found or of_the_new(old, new)
    end)
  end, { "deadline.exceeded", "mysql.*" })
  if silence then
    reason = silence.code == "deadline.exceeded" and asked.name .. " does not answer" or silence.message
  end
  return ("after %s, %s"):format(ops.duration_text(limit), reason)
end

return stall
