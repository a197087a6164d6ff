-- Whether the password of the settings is wrong. `prepare` refuses then, so the doctor must not recommend it.
local list, login, replication = require "ops.list", require "mysql_ha.lib.login", require "mysql_ha.lib.replication"
local settings = require("mysql_ha.library").settings

--- Tries the password of the settings where a replica uses that account. New accounts get the same password.
---@param group mysql_ha.Group
---@param survey table
---@return string?
return function(group, survey)
  local seen = list.filter(survey.members, function(one)
    return one.is_source_known and one.status.primary_user == settings.replication.user
  end)[1]
  if not seen then return nil end
  local replica = group:get(seen.name)
  local can, why = login.can_log_in(group:get(seen.source), replica, replication.settings(replica))
  return not can and why or nil
end
