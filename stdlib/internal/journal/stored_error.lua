-- Reads an error back from the fields that the journal has of it.
local native = ...

local stored_error = {}

--- The `message` of these recorded fields. A record has only the size and the SHA-256 of a very long one.
---@param fields table
---@return string
function stored_error.message(fields)
  return type(fields.message) == "string" and fields.message or "the message was too long for the journal"
end

--- A detail without the fields that the journal has masked. Reading one raises.
---@param detail table
---@param masked string[]
---@return table
local function without_masked(detail, masked)
  local known, is_masked = {}, {}
  for _, name in ipairs(masked) do is_masked[name] = true end
  for name, value in pairs(detail) do
    if not is_masked[name] then known[name] = value end
  end
  return setmetatable(known, { __index = function(_, name)
    if not is_masked[name] then return nil end
    error(native.new_error("procedure.no_value", ("the script uses detail.%s of a recorded error, which the journal has"
      .. " only with *** in place of a secret. Use the error's code or message, or read that value again, then resume"
      .. " with --edited"):format(name), { detail = { internal = { hints = { advice = "" } } } }), 0)
  end })
end

--- The error that a record has as `fields`, for a replay: the script may branch on any of them.
---@param fields table
---@return table
function stored_error.restore(fields)
  local message, detail = stored_error.message(fields), fields.detail
  local hints = fields.hints or native.internal("journal/stored_messages").hints(fields.code, message)
  if hints then
    detail = { internal = { hints = hints } }
    for name, value in pairs(type(fields.detail) == "table" and fields.detail or {}) do detail[name] = value end
  end
  if fields.masked then detail = without_masked(detail, fields.masked) end
  return native.new_error(fields.code, message, { op = fields.op, target = fields.target,
    retryable = fields.retryable, maybe_applied = fields.maybe_applied, detail = native.guard_cut_stdout(detail) })
end

return stored_error
