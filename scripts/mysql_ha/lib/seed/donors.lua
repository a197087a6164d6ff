-- Which servers a rebuild may copy.
local drift, list = require "mysql_ha.lib.decision.drift", require "ops.list"
local settings = require("mysql_ha.library").settings

local donors = {}

--- The replicas that are up to date by their replication status. That status does not prove that their rows are equal.
---@param survey table
---@return string[]
function donors.up_to_date(survey)
  -- The copy would inherit a donor's errant transactions, and would lack the rows that its filters have dropped.
  return list.map(list.filter(survey.members, function(one)
    local status = one.source == survey.primary and one.status
    return status and status.io == "running" and status.applier == "running" and not one.error and one.errant == ""
      and #one.filters == 0 and status.delay == 0 and (status.lag or math.huge) <= settings.max_lag
  end), function(one) return one.name end)
end

--- True for a replica whose GTIDs may be complete while its rows are not.
---@param server mysql_ha.Server
---@return boolean
function donors.skips_errors(server)
  local values = {}
  for _, sql in ipairs { "SHOW GLOBAL STATUS LIKE 'Slave_skipped_errors'",
    "SHOW GLOBAL VARIABLES WHERE Variable_name REGEXP '_(skip_errors|exec_mode)$'" } do
    for _, row in ipairs(server.db:query(sql)) do
      values[row.Variable_name] = tostring(row.Value)
    end
  end
  local member = { variables = values, skipped_errors = tonumber(values.Slave_skipped_errors) }
  return drift.may_lack_rows(member --[[@as mysql_ha.Member]])
end

--- The donor after a comparison of all tables: a replica that was equal, to spare the primary; else the primary.
---@param survey table
---@param result { primary: string, replicas: mysql_ha.ReplicaResult[] }
---@return string
function donors.verified(survey, result)
  local usable = donors.up_to_date(survey)
  local equal = list.filter(result.replicas, function(one)
    return not one.different[1] and not one.not_compared[1] and list.contains(usable, one.name)
  end)[1]
  return equal and equal.name or result.primary
end

return donors
