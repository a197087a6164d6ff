-- Finds the target of a ready step that only the journal has. A connection of the script is best, because the journal
-- has no passwords, and because the operator may have corrected the inventory.
local native = ...

local connections = native.internal("connections")
local Target = native.internal("ensure/target")

---@param options table?  of ssh.connect
---@param login table?  of the journal
---@return boolean
local function has_route(options, login)
  if not options or not login then return not options and not login end
  return options.host == login.host and options.port == login.port and options.user == login.user
    and has_route(options.via, login.via)
end

---@param login table  see backups.lua
---@param name string?  of the target; nil: it is a jump host
---@return any
local function find_host(login, name)
  -- Only in an inventory does a name stand for one machine, whose address may have been corrected.
  local is_listed = name and native.chosen_inventory() and native.internal("inventory/chosen").by_name()[name]
  local by_name
  for _, handle in ipairs(native.internal("ssh/logins").open_handles()) do
    local options = assert(connections[handle])
    if has_route(options, login) then return handle end
    if is_listed and options.name == name then by_name = handle end
  end
  if by_name then return by_name end
  if not login.host then error("it was reached through a pod", 0) end
  return native.globals.require("ssh").connect { host = login.host, port = login.port, user = login.user,
    key = login.identity, known_hosts = login.known_hosts, host_key = login.fingerprint, options = login.options,
    config = login.config, agent = login.agent, as_user = false, as_user_method = login.as_user_method,
    via = login.via and find_host(login.via) }
end

---@param recorded ensure.RecordedPath
---@return ensure.Target?
local function find_container(recorded)
  local backup = recorded.backup
  for _, target in ipairs(Target.opened) do
    local is_same = target.kind == backup.kind and target.name == backup.name
      and (recorded.target or target.id) == target.id
    if is_same then
      return Target.new(target.place,
        { as_user = backup.as_user, container = backup.container or target.options.container })
    end
  end
end

---@param recorded ensure.RecordedPath
---@return ensure.Target?
---@return string?  why there is none
return function(recorded)
  local backup = recorded.backup
  if backup.kind == "Container" or backup.kind == "Pod" then
    return find_container(recorded),
      ("the script does not call ops.ensure.on for the %s %s"):format(backup.kind:lower(), backup.name)
  end
  local ok, place = true, native.globals.require("local")
  if backup.kind == "Host" then ok, place = native.pcall(find_host, backup.login, backup.name) end
  if ok then return Target.new(place, { as_user = backup.as_user or false }) end
  if native.is_stop(place) then error(place, 0) end
  return nil, ("there is no connection to %s (%s)"):format(backup.name, native.to_error(place).message)
end
