-- Polls until a time limit, also in a plan, where ops.wait_until does not look at all.
local ops = require "ops"

local M = {}

--- Calls look() once a second, until it returns true or the time is over. Returns its last results: a boolean and what
--- was seen.
function M.look(time, look)
  local due = ops.now() + ops.seconds(time)
  while true do
    local reached, seen = look()
    if reached or ops.now() >= due then return reached, seen end
    ops.sleep("1s")
  end
end

return M
