-- Reads which transactions a MySQL replica had before the first one of its primary's binary log. Only those can be part
-- of a copy from which the primary began. What the replica wrote later, and the primary's log lacks, is errant.
local mysql, ops = require "mysql", require "ops"
local sets, times = require "mysql_ha.lib.salvage.sets", require("mysql_ha.library").settings.times

local PAGE = 2000

---@param server mysql_ha.Server
---@param file string
---@param position integer
---@param count integer
---@return table[]
local function events_of(server, file, position, count)
  return server.db:query(("SHOW BINLOG EVENTS IN '%s' FROM %d LIMIT %d"):format(file:gsub("['\\]", "%0%0"), position,
    count))
end

--- The GTIDs of one file, up to the first one of `logged`, or until `own` is complete.
---@param server mysql_ha.Server
---@param file string
---@param logged mysql_ha.Ranges
---@param own string
---@return string
local function scan(server, file, logged, own)
  local seen, position = {}, 4
  while mysql.gtid_subtract(own, sets.text(seen)) ~= "" do
    local events = events_of(server, file, position, PAGE)
    for _, event in ipairs(events) do
      local origin, digits = (event.Info or ""):match("^SET @@SESSION%.GTID_NEXT= '(.*):(%d+)'")
      local number = event.Event_type:find("^Gtid") and tonumber(digits)
      if number and sets.contains(logged, origin, number) then return sets.text(seen) end
      if number then sets.add(seen, origin, number, number) end
    end
    if #events < PAGE then break end
    position = events[#events].End_log_pos
  end
  return sets.text(seen)
end

--- The GTIDs before a file; nil: it has no header.
---@param server mysql_ha.Server
---@param file table  a row of SHOW BINARY LOGS
---@return string?
local function before(server, file)
  for _, event in ipairs(events_of(server, file.Log_name, 4, 3)) do
    if event.Event_type == "Previous_gtids" then return event.Info or "" end
  end
  return nil
end

---@param server mysql_ha.Server
---@param purged string
---@param own string
---@param logged mysql_ha.Ranges
---@return string?
local function read(server, purged, own, logged)
  local files = server.db:query("SHOW BINARY LOGS")
  if not files[1] then return nil end
  -- What it has never logged came back to it in a copy, so another server had that too.
  local copied = mysql.gtid_subtract(purged, before(server, files[1]) or purged)
  if sets.common(logged, purged) ~= "" then
    local is_decided = mysql.gtid_subtract(own, copied) == "" or mysql.gtid_subtract(own, purged) ~= ""
    return is_decided and copied or nil
  end
  for i = #files, 1, -1 do
    local earlier = before(server, files[i])
    if earlier and sets.common(logged, earlier) == "" then
      earlier = mysql.gtid_union(purged, earlier)
      return mysql.gtid_union(earlier, scan(server, files[i].Log_name, logged, mysql.gtid_subtract(own, earlier)))
    end
  end
  return nil
end

---@param server mysql_ha.Server  the replica
---@param purged string  its gtid_purged
---@param own string  its own transactions
---@param logged string  the GTIDs in the primary's log
---@return string?  nil: it has purged the logs that show the order, or they cannot be read in time
return function(server, purged, own, logged)
  return (ops.try(function() return ops.deadline(times.query, read, server, purged, own, sets.parse(logged)) end,
    { "mysql.*", "deadline.exceeded" }))
end
