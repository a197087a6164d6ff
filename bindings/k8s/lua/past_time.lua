-- The option `since`: an age, or a time in seconds since 1970. bindings/docker/past_time.hpp has the same rule.
local native = ...

local past_time = {}

-- September 2001, or an age of 31 years.
local FIRST_TIME = 1e9
local MOST_AHEAD = 86400

--- True if the option is a time. Raises for one far in the future.
---@param since number?
---@return boolean
function past_time.is_time(since)
  if not since or since < FIRST_TIME then return false end
  if since <= os.time() + MOST_AHEAD then return true end
  error(native.new_error("usage.argument", '`since` is a time more than a day in the future; give an age such as '
    .. '"10m", or seconds since 1970'), 0)
end

return past_time
