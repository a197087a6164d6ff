-- What the replicas show about a primary that does not answer opshost. Pure functions of the facts.
local list = require "ops.list"

local silence = {}

--- Whether only opshost's own connection suggests that a server has failed. A replica confirms that by its attempts to
--- connect. One that is stopped, as for a backup, is no witness.
---@param view mysql_ha.View
---@param old mysql_ha.Member
---@return boolean
function silence.lacks_witness(view, old)
  if old.is_stopped or old.disk or not (old.state == "hanging" or old.is_unreachable) then return false end
  return not list.filter(view:replicas_of(old), function(member) return member.replica.io ~= "stopped" end)[1]
end

--- What to do while a replica still counts as connected to it.
---@param heard mysql_ha.Member
---@return string
function silence.advice_while_heard(heard)
  if heard.is_unreachable then
    return ("If the host of %s is dead, its replicas notice that only after their slave_net_timeout: wait for that, "
      .. "and try again. Otherwise repair the network"):format(heard.name)
  end
  return "A replica notices a frozen primary only after its slave_net_timeout. If the primary does not serve its "
    .. "clients, kill it with SIGKILL, and try again"
end

return silence
