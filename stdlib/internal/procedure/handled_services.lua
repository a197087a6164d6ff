-- Services that a handler starts with ops.service. Their earlier state is recorded, so that the rollback of a first
-- installation stops them before their files are removed, and does not start them again.
local native = ...

local connections = native.internal("connections")
local waiting = native.internal("waiting")

local services = {}

local NOT_INSTALLED = { state = "stopped", manager = "service", seen = "not installed" }

--- path of a handler's step or undo -> the handler
---@type table<string, procedure.Handler?>
local watched = {}

---@param path string
---@param handler procedure.Handler
function services.watch(path, handler) watched[path] = handler end

--- the paths of planned steps whose service an earlier change may install
---@type table<string, boolean?>
local tolerant = {}

---@param path string
function services.may_be_missing(path) tolerant[path] = native.is_plan() end

---@param place any
---@return string
local function name_of(place) return type(place) == "table" and "local" or native.redact_as_stored(tostring(place)) end

---@param handler procedure.Handler
---@return { place: string, name: string, as_user: string?, state: string }[]
local function recorded(handler)
  local list = {}
  while true do
    local fact = native.recorded("fact", ("%s/service %d"):format(handler.path, #list + 1))
    if not fact then return list end
    list[#list + 1] = fact.value
  end
end

---@param handler procedure.Handler
---@param place any
---@param name string
---@return string?
local function state_before(handler, place, name)
  for _, service in ipairs(recorded(handler)) do
    if service.place == name_of(place) and service.name == name then return service.state end
  end
end

--- Records the state of a service for a handler and those around it. The first record counts.
---@param handler procedure.Handler?
---@param place any
---@param name string
---@param as_user string?
---@param state string
function services.record(handler, place, name, as_user, state)
  if not handler or native.is_plan() then return end
  if not state_before(handler, place, name) then
    native.record_value("fact", { path = ("%s/service %d"):format(handler.path, #recorded(handler) + 1) },
      { place = name_of(place), name = name, state = state,
        as_user = as_user or connections[place] and connections[place].as_user })
  end
  services.record(handler.outer, place, name, as_user, state)
end

---@param place any
---@param name string
---@return string
local function removal_fact(place, name)
  return ("removed service %s on %s"):format(name:gsub("%.service$", ""), name_of(place))
end

---@type table<string, true?>
local planned_removals = {}

--- Notes that a rollback removes the package of a service. The package had started the service before any handler saw
--- it, and leaves a masked unit or an init script behind.
---@param place any
---@param name string
function services.uninstall(place, name)
  local path = removal_fact(place, name)
  if native.is_plan() then planned_removals[path] = true else native.record_value("fact", { path = path }, true) end
end

--- True if the handler's undo has left a service stopped, so that the health check cannot succeed.
---@param handler procedure.Handler
---@return boolean
function services.left_stopped(handler) return native.recorded("fact", handler.path .. "/left stopped") ~= nil end

--- ops.service calls this before each change.
---@param place any
---@param name string
---@param options table  ServiceOptions
---@param read_status fun(): table  raises service.not_found
---@return table?  the status, if the change has to be skipped
function services.before_change(place, name, options, read_status)
  local path = native.step_path()
  local handler = watched[path]
  if tolerant[path] then
    waiting.try(read_status, { "service.not_found" })
  elseif not handler then
    read_status()
  elseif path:find("^undo: ") then
    local removal = removal_fact(place, name)
    local is_removed = planned_removals[removal] or native.recorded("fact", removal)
    local status = not is_removed and waiting.try(read_status, { "service.not_found" }) or NOT_INSTALLED
    services.record(handler, place, name, options.as_user, status.state)
    local before = state_before(handler, place, name) or status.state
    if before ~= "stopped" and status ~= NOT_INSTALLED then return nil end
    if not native.is_plan() then native.record_value("fact", { path = handler.path .. "/left stopped" }, name) end
    return status
  elseif native.is_plan() then
    waiting.try(read_status, { "service.not_found" })  -- the body may install it
  else
    services.record(handler, place, name, options.as_user, read_status().state)
  end
end

--- step, attempt, target and command -> how often the attempt has asked for that command
---@type table<string, integer?>
local requests = {}

--- True if an interrupted attempt of the current handler has completed this restart, after the body's last change.
---@param place any
---@param command string[]
---@return boolean
function services.has_restarted(place, command)
  local path = native.step_path()
  local record = watched[path] and not native.is_plan() and native.step_state(path)
  if not record then return false end
  local line, completed = table.concat(command, " "), 0
  for _, change in ipairs(native.completed_changes(path)) do
    local target, argv = change.called == "local.run" and "local" or "<" .. change.subject .. ">", change.arguments[1]
    local is_same = target == name_of(place) and type(argv) == "table" and #argv == #command
    for i, word in ipairs(command) do is_same = is_same and argv[i] == word end
    if is_same and change.record > (watched[path].last_change or 0) then completed = completed + 1 end
  end
  local key = table.concat({ path, record.attempts, name_of(place), line }, "\n")
  requests[key] = (requests[key] or 0) + 1
  return requests[key] <= completed
end

--- The handler's `run` has the handle as an upvalue, so the replay has opened it, and it is not collected.
---@param handler procedure.Handler
---@param name string
---@return any
local function find_place(handler, name)
  if name == "local" then return native.globals.require("local") end
  for host in pairs(connections) do
    if name_of(host) == name then return host end
  end
  error(native.new_error("procedure.refused", ('the handler "%s" has started a service on %s, but the rollback has no'
    .. " connection to stop it. Call ssh.connect outside of `run`, or give the handler `running` and `stop`")
    :format(handler.path, name)), 0)
end

--- A function that stops the services that did not run before; nil: all ran.
---@param handler procedure.Handler
---@return function?
function services.stopper(handler)
  local started = {}
  for _, service in ipairs(recorded(handler)) do
    if service.state == "stopped" or service.state == "failed" then table.insert(started, 1, service) end
  end
  if #started == 0 then return nil end
  return function()
    for _, service in ipairs(started) do
      waiting.try(function()
        native.globals.require("ops.service").stop(find_place(handler, service.place), service.name,
          { as_user = service.as_user })
      end, { "service.not_found" })
    end
  end
end

return services
