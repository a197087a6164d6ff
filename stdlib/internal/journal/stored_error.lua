-- Reads an error back from the fields that the journal has of it.
local native = ...

local stored_error = {}

--- The `message` of these recorded fields. A record has only the size and the SHA-256 of a very long one.
---@param fields table
---@return string
function stored_error.message(fields)
  return type(fields.message) == "string" and fields.message or "the message was too long for the journal"
end

--- The error that a record has as `fields`, for a replay: the script may branch on any of them.
---@param fields table
---@return table
function stored_error.restore(fields)
  return native.new_error(fields.code, stored_error.message(fields), { op = fields.op, target = fields.target,
    retryable = fields.retryable, maybe_applied = fields.maybe_applied,
    detail = native.guard_cut_stdout(fields.detail) })
end

return stored_error
