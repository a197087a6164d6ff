-- Polls until a time limit. Unlike ops.wait_until it also polls in a plan, and never interrupts a poll: a command in a
-- container has a timeout of its own.
local ops = require "ops"

local M = {}

--- Calls look() once a second, until it returns true or the time is over. Returns the last results.
---@param time number|string seconds, or a duration such as "2m"
---@param look fun(): any, any, any
---@return any, any, any
function M.look(time, look)
  local due = ops.now() + (type(time) == "number" and time or ops.seconds(time))
  while true do
    local decided, one, other = look()
    if decided or ops.now() >= due then return decided, one, other end
    ops.sleep("1s")
  end
end

return M
