-- Reaches a host for its record, before the script has made a change there.
local native = ...

local ssh = native.globals.require("ssh")
local connections = native.internal("connections")
local logins = native.internal("ssh/logins")
local ready_steps = native.internal("process/ready_steps")
local record_file = native.internal("locks/other_runs/record_file")

---@param host string
---@return any handle  nil: its login is unknown, or --limit protects it
---@return string? account  nil: the login
return function(host)
  local handle = record_file.quietly(function()
    local listed = native.chosen_inventory() and native.internal("inventory/selection").find(host)
    local is_remote = listed and not native.internal("inventory/connect_options").is_this_machine(listed)
    return logins.find(host) or is_remote and ssh.connect(listed) or nil
  end)
  if not handle or native.internal("inventory/limit").refusal(handle) then return nil, nil end
  return handle, ready_steps.accounts[host] or connections[handle].as_user
end
