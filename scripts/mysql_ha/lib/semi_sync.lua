-- Semi-synchronous replication. Its variables have the names of MySQL 8.4 here, without "rpl_semi_sync_".
local keys = require("ops.table").keys
local settings = require("mysql_ha.library").settings

local semi_sync = {}

local OF_A_PRIMARY = { "source_enabled", "source_timeout", "source_wait_point", "source_wait_no_replica",
  "source_wait_for_replica_count" }
-- The shortest safe timeout, in seconds. After its timeout, a primary acknowledges commits that no replica has. An hour
-- gives an operator time to react before that.
local NO_FALLBACK = 3600

--- The variables, or with "STATUS" the counters. Empty without the plugins.
---@param server mysql_ha.Server
---@param kind "STATUS"?
---@return table<string, string> values
---@return table<string, string> names  the server's own name for each
function semi_sync.read(server, kind)
  local values, names = {}, {}
  for _, row in ipairs(server.db:query(("SHOW GLOBAL %s LIKE 'rpl_semi_sync%%'"):format(kind or "VARIABLES"))) do
    local name = row.Variable_name:lower():sub(#"rpl_semi_sync_" + 1):gsub("master", "source"):gsub("slave", "replica")
    values[name], names[name] = row.Value, row.Variable_name
  end
  return values, names
end

--- Sets the variables that the server has with another value. source_enabled comes after the timeout and the wait
--- point, or the first commits could use the old values and succeed without a replica.
---@param server mysql_ha.Server
---@param wanted table<string, string?>
---@param known table[]?  both results of semi_sync.read, if the caller has them
---@return boolean changed
function semi_sync.set(server, wanted, known)
  local values, names = unpack(known or { semi_sync.read(server) })
  local order, changed = keys(wanted), false
  for i = #order, 1, -1 do
    local name = order[i]
    if values[name] and values[name] ~= wanted[name] then
      server.db:set_global(names[name], wanted[name])
      changed = true
    end
  end
  return changed
end

--- What a primary's successor takes over; nil: it does not use semi-sync.
---@param primary mysql_ha.Server
---@return table<string, string>?
function semi_sync.of_primary(primary)
  local values, taken = semi_sync.read(primary), {}
  for _, name in ipairs(OF_A_PRIMARY) do taken[name] = values[name] end
  return values.source_enabled == "ON" and taken or nil
end

--- Whether as many replicas are connected as a commit waits for.
---@param primary mysql_ha.Server
---@param required integer?  default: what the server says. With it, lossless semi-sync also has to be on
---@return boolean
---@return string seen
function semi_sync.has_replicas(primary, required)
  local status = semi_sync.read(primary, "STATUS")
  -- The replicas are also counted while semi-sync is off, as it is after a restart.
  if required and settings.lossless and status.source_status ~= "ON" then
    return false, "semi-sync is off on " .. primary.name
  end
  required = required or tonumber(semi_sync.read(primary).source_wait_for_replica_count) or 1
  local connected = tonumber(status.source_clients) or 0
  return connected >= required, ("%d of %d acknowledging replicas on %s"):format(connected, required, primary.name)
end

--- Why a server, as a primary, could acknowledge a write that no replica has; nil: it could not.
---@param state mysql.SemiSync?
---@return string?
function semi_sync.weakness(state)
  if not state or not state.wait_point then return "the plugin for a semi-sync primary is not loaded" end
  if state.wait_point ~= "AFTER_SYNC" then return "the wait point is " .. state.wait_point .. ", not AFTER_SYNC" end
  if state.timeout < NO_FALLBACK then return ("semi-sync falls back after %g s"):format(state.timeout) end
  if not state.waits_without_replicas then return "semi-sync falls back when no replica is connected" end
  return nil
end

return semi_sync
