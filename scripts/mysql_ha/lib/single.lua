-- A site with one server and no replication. It needs none of the settings of a failover.
local shape = require "mysql_ha.lib.checks.shape"

local single = {}

--- The name of the only server, if it answers and has no source.
---@param survey table
---@return string?
function single.name(survey)
  local member = survey.members[1]
  if #survey.members ~= 1 or not member.reachable or member.status then return nil end
  return member.name
end

--- Why the server can be recovered only to its backups, with the cure; nil: it logs its transactions with GTIDs.
---@param server mysql_ha.Server
---@return string?
function single.why_unlogged(server)
  local lacking = shape.lacking(server.db:variables())
  if not lacking or lacking == shape.NO_UPDATES then return nil end
  local options = server:is_mariadb() and "log_bin"
    or "log_bin, server_id = 1, gtid_mode = ON and enforce_gtid_consistency = ON"
  return ("%s on %s, so changes after a backup cannot be recovered. For that, add %s to its options, restart it, and "
    .. "take a backup"):format(lacking, server.name, options)
end

--- Says so if a single server would refuse writes after its next restart, as it does after a recovery.
---@param server mysql_ha.Server
---@return string?
function single.restart_warning(server)
  if not server.runner or not require("mysql_ha.lib.boot").is_read_only(server) then return nil end
  return ("Warning: the options of %s have read_only = ON, so it refuses writes after its next restart. Remove that "
    .. "option, unless mysql_ha.heal reopens the server."):format(server.name)
end

return single
