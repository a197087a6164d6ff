-- A KILL that has failed leaves its statement running. Only a session that has ended meanwhile is no failure.
local ops = require "ops"

local UNKNOWN_THREAD = 1094

---@param send function  sends the KILL
return function(send)
  local _, failure = ops.try(send, { "mysql.statement" })
  if failure and failure.detail.errno ~= UNKNOWN_THREAD then error(failure, 0) end
end
