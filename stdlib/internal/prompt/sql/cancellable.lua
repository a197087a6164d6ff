-- Ctrl-C in the SQL mode: it ends the statement on the server, and keeps the session. The binding itself closes the
-- connection of a call that is stopped, so a read is shielded. A change has the runtime's grace period for its answer.
local native = ...

local waiting = native.internal("waiting")

--- Seconds until a server that does not end a read loses its session, and between two KILL QUERY.
local PATIENCE, REPEAT_AFTER = 3, 0.5

---@param name string
---@param session any
---@return any
local function call(name, session) return native.hidden("mysql")["Session:" .. name](session) end

--- KILL QUERY is repeated, because it has no effect if it arrives before the statement.
---@param session any
---@param ended any  a latch
local function cancel(session, ended)
  repeat call("cancel", session) until waiting.bounded(REPEAT_AFTER, native.wait_latch, ended, "the statement")
end

---@param session any
---@return boolean is_in_transaction
local function read_state(session)
  -- A KILL QUERY that came too late may hit the next statement. That must not be the user's.
  waiting.try(function() return session:query("SELECT SLEEP(0)") end, { "mysql.interrupted" })
  session:query("SELECT 1")
  return call("in_transaction", session)
end

---@param statement sql.Statement
---@param failure table?
---@return string
local function outcome_of(statement, failure)
  if failure and native.is_stop(failure) and not failure.maybe_applied then return "the statement was not sent" end
  if failure and failure.code ~= "mysql.interrupted" then
    return ("%s%s"):format(failure.message, failure.maybe_applied and "; it may have been applied" or "")
  end
  if statement.only_reads then return "cancelled" end
  return failure and "cancelled; what it has committed, or written to a table without transactions, stays"
    or "the statement has succeeded in spite of Ctrl-C"
end

---@param sessions sql.Sessions
---@param host prompt.Host
---@param statement sql.Statement
---@param send fun(): sql.Answer
---@return sql.Answer
return function(sessions, host, statement, send)
  local session, group, ended = sessions.open[host], native.group(), native.latch()
  local stop, is_cancelled
  native.spawn(group, function()
    local has_ended, failure = native.pcall(native.wait_latch, ended, "the statement")
    if has_ended then return end
    stop = failure
    native.shield()
    is_cancelled = native.pcall(waiting.deadline, PATIENCE, cancel, session, ended)
    if not is_cancelled and statement.only_reads then call("cut", session) end
    native.unshield()
  end)
  if statement.only_reads then native.shield() end
  local ok, answer = native.pcall(send)
  if not statement.only_reads then native.shield() end
  native.open_latch(ended)
  native.join(group, 0)
  if stop then
    local is_alive, is_open = native.pcall(waiting.deadline, PATIENCE, read_state, session)
    sessions.is_lost = sessions.is_lost or not is_alive
    local state = is_alive and (is_open and "The transaction is still open" or "The session continues")
      or is_cancelled and "The connection is closed" or "The statement may still run on the server"
    local outcome = outcome_of(statement, not ok and native.to_error(answer) or nil)
    native.say("\n" .. native.printable(("%s: %s. %s."):format(host.name, outcome, state)))
  end
  native.unshield()
  if stop or not ok then error(stop or answer, 0) end
  return answer
end
