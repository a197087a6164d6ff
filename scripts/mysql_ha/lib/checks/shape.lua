-- What the library needs of each server, from its global variables.
local version = require "ops.version"

local shape = {}

--- Why the library cannot operate a server, whatever mysql_ha.prepare changes; nil: it can.
---@param v table<string, string>
---@param channels mysql.ReplicaStatus[]
---@return string?
function shape.obstacle(v, channels)
  local oldest = v.version:find("MariaDB", 1, true) and "10.11" or "5.7"
  return v.wsrep_on == "ON" and "it is a member of a Galera cluster"
    or (v.group_replication_group_name or "") ~= "" and "it is configured for Group Replication"
    or (#channels > 1 or channels[1] and channels[1].channel ~= "") and "it has named channels (multi-source)"
    or version.compare(v.version:match("^[%d.]*%d"), oldest) < 0
      and ("%s is too old; upgrade it to %s or later"):format(v.version, oldest) or nil
end

shape.NO_UPDATES = "log_slave_updates is OFF"

--- The first option that a server lacks; nil: it logs all transactions with GTIDs.
--- Without these options, its replicas could not get all transactions from it after its promotion.
---@param v table<string, string>
---@return string?
function shape.lacking(v)
  return v.log_bin ~= "ON" and "log_bin is OFF"
    or not v.version:find("MariaDB", 1, true) and v.gtid_mode ~= "ON" and "gtid_mode is not ON"
    or (v.log_replica_updates or v.log_slave_updates) ~= "ON" and shape.NO_UPDATES or nil
end

return shape
