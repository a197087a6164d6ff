-- The applier that a dump stops. The server counts each START and STOP of its replication, also one without an effect.
-- These counts distinguish the stop of a killed backup from that of an operator.
local list, procedure = require "ops.list", require "ops.procedure"

local applier = { FACT = "replication commands before the dump" }

local COUNTERS = "SHOW GLOBAL STATUS WHERE Variable_name IN ('Uptime', 'Com_start_slave', 'Com_stop_slave', "
  .. "'Com_slave_start', 'Com_slave_stop', 'Com_replica_start', 'Com_replica_stop', 'Com_stop_all_slaves')"
-- Seconds by which two calculations of the same start time can differ.
local TOLERANCE = 10

---@class mysql_ha.ReplicationCounts
---@field server string
---@field booted number  seconds since 1970
---@field starts number
---@field stops number

---@param server mysql_ha.Server
---@return mysql_ha.ReplicationCounts|false
function applier.counts(server)
  local values = {}
  for _, row in ipairs(server.db:query(COUNTERS)) do values[row.Variable_name] = tonumber(row.Value) end
  if not values.Uptime then return false end
  local stops = values.Com_replica_stop or values.Com_slave_stop or values.Com_stop_slave
  return { server = server.name, booted = os.time() - values.Uptime, stops = stops + (values.Com_stop_all_slaves or 0),
    starts = values.Com_replica_start or values.Com_slave_start or values.Com_start_slave }
end

--- Whether the only command since `before` was one STOP.
---@param server mysql_ha.Server
---@param before mysql_ha.ReplicationCounts
---@return boolean
function applier.has_only_stopped(server, before)
  local now = applier.counts(server)
  return now and math.abs(now.booted - before.booted) <= TOLERANCE and now.starts == before.starts
    and now.stops == before.stops + 1
end

--- Whether a run has no process. To procedure.last, a killed run is still "running".
---@param last { run: string, state: string }
---@return boolean
local function is_dead(last)
  if last.state ~= "running" then return true end
  local sent = list.filter(procedure.sent_changes "365d", function(one) return one.run == last.run end)[1]
  return sent ~= nil and sent.state ~= "running"
end

--- The record of the last backup, if that has died and left an applier stopped.
---@param group mysql_ha.Group
---@return mysql_ha.ReplicationCounts|false
function applier.left_stopped(group)
  local last = procedure.last "mysql_ha.backup"
  local before = last and (last.facts or {})[applier.FACT]
  if not before or not list.contains(group.names, before.server) then return false end
  local server = group:get(before.server)
  if not server:answers() or not applier.has_only_stopped(server, before) then return false end
  local status = server.db:replica_status()
  return status ~= nil and status.applier == "stopped" and status.io ~= "stopped" and is_dead(last) and before
end

--- Starts that applier, unless an operator has given a command meanwhile.
---@param group mysql_ha.Group
---@param before mysql_ha.ReplicationCounts
function applier.start(group, before)
  local server = group:get(before.server)
  if applier.has_only_stopped(server, before) then server.db:start_replica { thread = "applier" } end
end

return applier
