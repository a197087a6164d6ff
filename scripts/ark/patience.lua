-- Polls until a time limit. Unlike ops.wait_until it never interrupts a poll: a command in a container has a timeout of
-- its own.
local ops = require "ops"

local M = {}

--- Calls look() once a second, until it returns true or `seconds` are over. Returns the last results.
function M.look(seconds, look)
  local due = ops.now() + seconds
  while true do
    local decided, one, other = look()
    if decided or ops.now() >= due then return decided, one, other end
    ops.sleep("1s")
  end
end

return M
