-- Errors with the codes of the mysql binding, so that a caller can tell them from mistakes in the code.
local ops = require "ops"

local errors = {}

---@param code string
---@param message string
function errors.raise(code, message)
  local _, failure = ops.try(function() error(message, 0) end, { "script.error" })
  failure.code = code
  error(failure, 0)
end

--- Like ops.deadline, but raises mysql.timeout. A lack of memory gets a code of mysql, too.
---@param seconds number
---@param what string
---@param fn function
---@return any
function errors.within(seconds, what, fn)
  local result, failure = ops.try(function() return ops.deadline(seconds, fn) end,
    { "deadline.exceeded", "script.memory" })
  if failure and failure.code == "script.memory" then
    errors.raise("mysql.dump", what .. " needs more memory for a large transaction; raise the limit with --memory")
  elseif failure then
    errors.raise("mysql.timeout", ("%s took more than %s"):format(what, ops.duration_text(seconds)))
  end
  return result
end

return errors
