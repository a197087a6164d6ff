-- What the replicas show about a primary that does not answer opshost. Pure functions of the facts.
local list = require "ops.list"

local silence = {}

--- Whether a replica shows the state of its source. One that is stopped, as for a backup, is no witness. But MySQL also
--- stops the I/O thread after its last attempt to connect, with an error of the client library.
---@param member mysql_ha.Member
---@return boolean
local function is_witness(member)
  local errno = member.replica.io_error and member.replica.io_error.errno or 0
  return member.replica.io ~= "stopped" or errno >= 2000 and errno < 3000
end

--- Whether only opshost's own connection suggests that a server has failed.
---@param view mysql_ha.View
---@param old mysql_ha.Member
---@return boolean
function silence.lacks_witness(view, old)
  if old.is_stopped or old.disk or not (old.state == "hanging" or old.is_unreachable) then return false end
  return not list.filter(view:replicas_of(old), is_witness)[1]
end

--- What to do about a silent primary that may be alive.
---@param heard mysql_ha.Member
---@return string
function silence.advice(heard)
  if (heard.error or ""):find("Too many connections", 1, true) then
    return "It is alive: end idle sessions, or raise max_connections"
  elseif heard.state == "unknown" then
    return "It refuses opshost, so it runs. If it does not serve its clients, kill it with SIGKILL"
  elseif heard.is_unreachable then
    return ("If the host of %s is dead, its replicas notice that only after their slave_net_timeout: wait for that, "
      .. "and try again. Otherwise repair the network"):format(heard.name)
  end
  return "A replica notices a frozen primary only after its slave_net_timeout. If the primary does not serve its "
    .. "clients, kill it with SIGKILL, and try again"
end

return silence
