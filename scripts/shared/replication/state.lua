-- The state of a replica, in a form that also a command-line client can give.
local server_text = require "shared.lib.server.text"

local M = {}

--- Whether a replica has applied its source's binary log up to a position.
---@param replication {log: string?, position: integer?}?
---@param log string
---@param position any  a number
---@return boolean
function M.has_applied(replication, log, position)
  if not replication or not replication.log then return false end
  if #replication.log ~= #log then return #replication.log > #log end
  if replication.log ~= log then return replication.log > log end
  return (replication.position or 0) >= position
end

-- The errors as their servers have reported them, by state. They may have passwords, so no fact gets them.
local exact_errors = setmetatable({}, { __mode = "k" })

--- Masks the field `error` of a state that has just been read.
---@param state table
---@return table  the same state
function M.masked(state)
  exact_errors[state], state.error = state.error, server_text.message(state.error)
  return state
end

--- The error for a parser. A state that has passed through a fact has only the masked one.
---@param state table
---@return string?
function M.exact_error(state) return exact_errors[state] or state.error end

--- The state, from Database:replica_status.
---@param status table?
---@return table?
function M.of(status)
  if not status then return nil end
  local failure = status.applier_error or status.io_error
  return M.masked {
    from = ("%s:%d"):format(status.primary_host, status.primary_port), io = status.io == "running",
    source_uuid = status.primary_uuid,
    connecting = status.io == "connecting", sql = status.applier == "running", lag = status.lag,
    errno = failure and failure.errno, error = failure and failure.message, log = status.applied.file,
    position = status.applied.position,
  }
end

--- Whether a thread has stopped with an error, so that waiting does not help.
---@param replication table?
---@return boolean
function M.is_stuck(replication)
  if not replication or not replication.errno then return false end
  return not replication.sql or not replication.io and not replication.connecting
end

---@param replication table
---@return string
function M.error_of(replication) return replication.error or "an error without a text" end

return M
