-- What an unattended failover requires beyond the decision of a failover. These rules replace the person who would
-- start it, and they only forbid. `heal` applies them to a dead primary, and the rehearsal to a living one.
local list, procedure = require "ops.list", require "ops.procedure"
local container, library = require "mysql_ha.lib.container", require "mysql_ha.library"
local topology = require "mysql_ha.lib.decision.topology"
local settings = library.settings

local rules = {}

---@param group mysql_ha.Group
---@return string?
function rules.maintenance(group)
  local marked = list.filter(group.servers, function(server) return server.rules.in_maintenance end)[1]
  return marked and marked.name .. " has mysql_maintenance"
end

---@param old mysql_ha.Member
---@return string?
local function of_primary(old)
  if old.is_starting then return old.name .. " is starting, or is in crash recovery" end
  if old.is_fenced then return old.name .. " is fenced, so somebody has begun to replace it" end
  return nil
end

---@param view mysql_ha.View
---@param old mysql_ha.Member
---@param member mysql_ha.Member
---@return string?
local function of_replica(view, old, member)
  if not view:is_below(member, old) then
    local last = procedure.last("mysql_ha.failover", { target = member.name })
    if last and (last.result or {}).old == member.name then
      return ("%s has not rejoined since the last failover; run `%s`"):format(member.name,
        view:command("rejoin --target " .. member.name))
    end
    return member.name .. (member.state ~= "up" and " does not answer" or " does not replicate from " .. old.name)
  end
  local channel = member.replica --[[@as mysql_ha.Channel]]
  -- The decision has checked that some replica confirms the failure.
  if view.source[member] ~= old then return nil end
  if channel.is_paused then return ("the I/O thread of %s waits for space"):format(member.name) end
  return channel.io == "stopped" and not channel.io_error
    and ("somebody has stopped the I/O thread of %s"):format(member.name) or nil
end

---@param server mysql_ha.Server
---@param old mysql_ha.Member
---@return string?
local function of_fence(server, old)
  if library:hook("mysql_ha.fence") then return nil end
  -- Only a host that has answered shows whether it has a fence.
  local has_answered = old.is_fenced ~= nil
  local why = not server.runner and "opshost has no ssh to it"
    or not (server.service or server.container) and "a stop command is no fence"
    or not has_answered and "its host does not answer by ssh"
    or server.container and container.obstacle_to_fence(server)
  return why and ("only a person could fence %s: %s. Set the hook mysql_ha.fence"):format(old.name, why) or nil
end

---@return string?
local function of_clients()
  if settings.keepalived or library:hook("mysql_ha.move_clients") then return nil end
  return "only a person could move the clients. Set settings.mysql_ha.keepalived, or the hook mysql_ha.move_clients"
end

---@param action mysql_ha.Failover
---@param known mysql_ha.Memory
---@return string?
local function of_data(action, known)
  -- The verdict `compared` is not exempt: the run falls back on semi-sync if the log fails, or if its host dies.
  if settings.lossless and known.semi_sync_on ~= action.old then
    return ("the last poll of %s has not seen semi-sync active"):format(action.old)
  end
  return action.warnings[1] and "there is a warning about the new primary: " .. action.warnings[1]
end

--- Why a failover that the decision allows without flags needs a person; nil: it does not.
---@param group mysql_ha.Group
---@param facts mysql_ha.Facts
---@param action mysql_ha.Failover
---@param known mysql_ha.Memory
---@return string?
function rules.obstacle(group, facts, action, known)
  local view = topology.of(facts, settings)
  local old = view.by_name[action.old]
  local reason = rules.maintenance(group) or of_primary(old)
  for _, member in ipairs(view.members) do
    if not reason and member ~= old then reason = of_replica(view, old, member) end
  end
  return reason or of_data(action, known) or of_fence(group:get(old.name), old) or of_clients()
end

return rules
