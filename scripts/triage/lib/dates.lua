-- Dates as servers write them, in seconds since 1970.
local ops = require "ops"

local dates = {}

--- Reads "2024-03-01T12:00:00Z" of Kubernetes, and "Mar  1 12:00:00 2024 GMT" of OpenSSL.
---@param text any
---@return number?  whole seconds; nil: it is no such date
function dates.parse(text)
  local seconds = ops.try(function() return ops.parse_time(tostring(text), { zone = "UTC" }) end, { "time.syntax" })
  return seconds and math.floor(seconds)
end

--- How long ago a date was; 0 without one.
---@param text any
---@return number
function dates.age(text) return os.time() - (dates.parse(text) or os.time()) end

return dates
