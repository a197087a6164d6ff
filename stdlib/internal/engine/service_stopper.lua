-- The undo of a handler that has started services with ops.service: it stops those that did not run before.
local native = ...

local connections = native.internal("connections")
local services = native.internal("engine/handled_services")
local waiting = native.internal("waiting")

--- The handler's `run` has the handle as an upvalue, so the replay has opened it, and it is not collected.
---@param handler procedure.Handler
---@param name string
---@param as_user string?  as recorded. Without one, a handle with a default user would stop the service as that user.
---@return any
local function find_place(handler, name, as_user)
  if name == "local" then return native.globals.require("local") end
  local other
  for _, host in ipairs(native.internal("ssh/logins").open_handles()) do
    if services.name_of(host) == name and connections[host].as_user == as_user then return host end
    if services.name_of(host) == name then other = host end
  end
  if other then return other end
  error(native.new_error("procedure.refused", ('the handler "%s" has started a service on %s, but the rollback has no'
    .. " connection to stop it. Call ssh.connect outside of `run`, or give the handler `running` and `stop`")
    :format(handler.path, name)), 0)
end

--- A function that stops the services that did not run before; nil: all ran.
---@param handler procedure.Handler
---@return function?
return function(handler)
  local started = {}
  for _, service in ipairs(services.recorded(handler)) do
    if service.state == "stopped" or service.state == "failed" then table.insert(started, 1, service) end
  end
  if #started == 0 then return nil end
  return function()
    -- This declares the error code below. The handler may require the module only inside its `run`.
    local stop = native.globals.require("ops.service").stop
    for _, service in ipairs(started) do
      waiting.try(function()
        stop(find_place(handler, service.place, service.as_user), service.name, { as_user = service.as_user })
      end, { "service.not_found" })
    end
  end
end
