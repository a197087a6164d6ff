-- Where `zookeeper.export --before` stops in the logs of a backup.
local ops, health = require "ops", require "zookeeper.lib.health"

local stop_point = {}

--- One of the two.
---@class zookeeper.StopPoint
---@field zxid string?  of the first transaction that is left out
---@field time number?  transactions from this time on are left out, in ms

--- A time needs its zone, because that of the servers may not be the operator's.
---@param text string
---@return zookeeper.StopPoint?  nil: it is neither a zxid nor a time
function stop_point.parse(text)
  local digits = text:lower():match("^%s*0x(%x+)%s*$")
  if digits then return #digits <= 16 and { zxid = health.zxid(digits) } or nil end
  local seconds = ops.try(function() return ops.parse_time(text) end, { "time.syntax" })
  return seconds and { time = seconds * 1000 } or nil
end

---@param point zookeeper.StopPoint
---@param zxid string
---@param time number
---@return boolean
function stop_point.is_reached(point, zxid, time)
  if point.zxid then return zxid >= point.zxid end
  return time >= point.time
end

return stop_point
