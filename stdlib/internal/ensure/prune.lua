-- Deletes the backups of runs that `opshost runs --prune` has deleted.
local native = ...

local fan_out = native.internal("fan_out")
local Target = native.internal("ensure/target")

-- A backup of a directory may contain read-only directories.
local DELETE = [[
if denied "$1"; then fail 1 "Permission denied"; fi
[ -d "$1" ] || exit 0
find "$1" -type d ! -perm -700 -exec chmod u+rwx {} \;
rm -rf "$1"
]]

---@param login table  see backups.lua
---@return any
local function connect(login)
  if not login.host then error("it was reached through a pod", 0) end
  return native.globals.require("ssh").connect { host = login.host, port = login.port, user = login.user,
    key = login.identity, known_hosts = login.known_hosts, host_key = login.fingerprint, options = login.options,
    config = login.config, agent = login.agent, via = login.via and connect(login.via) }
end

---@param backup table  the fact of a step
---@param directory string  of its run
local function delete(backup, directory)
  if backup.kind ~= "local" and not backup.login then
    error("the journal has no login for a " .. backup.kind:lower(), 0)
  end
  local place = backup.login and connect(backup.login) or native.globals.require("local")
  Target.new(place, { as_user = backup.as_user }):change { script = DELETE, args = { "prune", directory },
    what = "delete it", timeout = 600 }
end

---@param backups table[]
return function(backups)
  local by_target, names, known = {}, {}, {}
  for _, backup in ipairs(backups) do
    local name, directory = backup.name or "this machine", backup.path:match("^(/.+/%d[%w._-]+)/%x+$")
    if directory and not known[name .. directory] then
      known[name .. directory] = true
      if not by_target[name] then by_target[name], names[#names + 1] = {}, name end
      table.insert(by_target[name], { backup, directory })
    end
  end
  fan_out.each(names, { parallel = 32, on_error = "stop" }, function(name)
    local unreachable
    for _, entry in ipairs(by_target[name]) do
      local ok, failure = false, unreachable
      if not unreachable then ok, failure = native.pcall(delete, entry[1], entry[2]) end
      if not ok then
        if native.is_stop(failure) then error(failure, 0) end
        local object = native.to_error(failure)
        if object.code == "ssh.unreachable" then unreachable = failure end
        native.warn(("the backup %s on %s remains; delete it by hand: %s"):format(entry[2], name, object.message))
      end
    end
  end)
end
