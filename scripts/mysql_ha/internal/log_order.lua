-- Reads which transactions a MySQL replica had before the first one of its primary's binary log. Only those can be part
-- of a copy from which the primary began. What the replica wrote later, and the primary's log lacks, is errant.
local mysql, ops = require "mysql", require "ops"
local sets, times = require "mysql_ha.lib.salvage.sets", require("mysql_ha.library").settings.times

local PAGE = 2000

---@param server mysql_ha.Server
---@param sql string
---@return table[]
local function query(server, sql) return server.db:query(sql .. " /* opshost: health check */") end

---@param server mysql_ha.Server
---@param file string
---@param position integer
---@param count integer
---@return table[]
local function events_of(server, file, position, count)
  return query(server, ("SHOW BINLOG EVENTS IN '%s' FROM %d LIMIT %d"):format(file:gsub("['\\]", "%0%0"), position,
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

---@param server mysql_ha.Server
---@param purged string
---@param own string
---@param logged mysql_ha.Ranges
---@return string
local function read(server, purged, own, logged)
  local files = query(server, "SHOW BINARY LOGS")
  for i = #files, 1, -1 do
    for _, event in ipairs(events_of(server, files[i].Log_name, 4, 3)) do
      if event.Event_type == "Previous_gtids" and sets.common(logged, event.Info or "") == "" then
        local before = mysql.gtid_union(purged, event.Info or "")
        return mysql.gtid_union(before, scan(server, files[i].Log_name, logged, mysql.gtid_subtract(own, before)))
      end
    end
  end
  return purged
end

--- Transactions that the replica has purged count as older: nothing shows any more that they are not.
---@param server mysql_ha.Server  the replica
---@param purged string  its gtid_purged
---@param own string  its own transactions
---@param logged string  the GTIDs in the primary's log
---@return string?  nil: its log cannot be read in time
return function(server, purged, own, logged)
  if mysql.gtid_subtract(own, purged) == "" then return purged end
  return (ops.try(function() return ops.deadline(times.query, read, server, purged, own, sets.parse(logged)) end,
    { "mysql.*", "deadline.exceeded" }))
end
