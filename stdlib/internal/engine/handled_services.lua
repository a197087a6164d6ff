-- Services that a handler starts with ops.service. Their earlier state is recorded, so that the rollback of a first
-- installation stops them before their files are removed, and does not start them again.
local native = ...

local connections = native.internal("connections")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local step_kind = native.internal("step_kind")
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
    local fact = notes.handled_service(handler.path, #list + 1):read()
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
    notes.handled_service(handler.path, #recorded(handler) + 1):record_value(
      { place = name_of(place), name = name, state = state,
        as_user = as_user == nil and (connections[place] or {}).as_user or as_user })
  end
  services.record(handler.outer, place, name, as_user, state)
end

---@param place any
---@param name string
---@return notes.Entry
local function removal_of(place, name) return notes.removed_service(name:gsub("%.service$", ""), name_of(place)) end

---@type table<string, true?>
local planned_removals = {}

--- Ends the plan with which a rollback looks ahead.
function services.forget_plan() planned_removals, tolerant = {}, {} end

--- Notes that a rollback removes the package of a service. The package had started the service before any handler saw
--- it, and leaves a masked unit or an init script behind.
---@param place any
---@param name string
function services.uninstall(place, name)
  local removal = removal_of(place, name)
  if native.is_plan() then planned_removals[removal.path] = true else removal:record_value(true) end
end

--- name of a place -> the finished ready steps that may have started a service there
---@type table<string, { path: string, has_started: fun(name: string): boolean }[]>
local starters = {}

--- Registers a ready step whose undo stops or removes the services for which `has_started` is true.
---@param place any
---@param result table  StepResult
---@param has_started fun(name: string): boolean  gets a name without ".service"; called only in a rollback
function services.add_starter(place, result, has_started)
  -- A plan reports each use of an uncertain result.
  if run.mode == "plan" or run.resume_plan then return end
  starters[name_of(place)] = starters[name_of(place)] or {}
  table.insert(starters[name_of(place)], { path = result.path, has_started = has_started })
end

---@param path string
---@return boolean
local function is_undone(path)
  return native.internal("engine/plans/planned").changing[step_kind.undo_of(path)] ~= nil
    or (native.step_state(step_kind.undo_of(path)) or {}).finished == true
end

--- True if the run has started or installed the service before this handler, so that a later undo stops it.
---@param handler procedure.Handler
---@param place any
---@param name string
---@return boolean
local function is_started_by_run(handler, place, name)
  for _, other in ipairs(run.handlers) do
    if other == handler then break end
    if state_before(other, place, name) == "stopped" and not is_undone(other.path) then return true end
  end
  for _, starter in ipairs(starters[name_of(place)] or {}) do
    if not is_undone(starter.path) and starter.has_started((name:gsub("%.service$", ""))) then return true end
  end
  return false
end

---@param handler procedure.Handler
---@param what notes.Note
---@param name string
local function note(handler, what, name)
  if not native.is_plan() then what(handler.path):record_value(name) end
end

--- True if the health check cannot succeed after the handler's undo: a service stays stopped, or has only the
--- configuration of a first installation. A `verify_undo` is written for the second case.
---@param handler procedure.Handler
---@return boolean
function services.skips_health_check(handler)
  return notes.left_stopped(handler.path):read() ~= nil
    or not handler.options.verify_undo and notes.new_service(handler.path):read() ~= nil
end

--- True in the undo of a handler that found the service running.
---@param place any
---@param name string
---@return boolean
function services.must_run_again(place, name)
  local path = native.step_path()
  local handler = watched[path]
  return handler ~= nil and step_kind.is_undo(path) and state_before(handler, place, name) == "running"
end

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
  elseif step_kind.is_undo(path) then
    local removal = removal_of(place, name)
    local is_removed = planned_removals[removal.path] or removal:read()
    local status = not is_removed and waiting.try(read_status, { "service.not_found" }) or NOT_INSTALLED
    services.record(handler, place, name, options.as_user, status.state)
    local before = state_before(handler, place, name) or status.state
    if before ~= "stopped" and status ~= NOT_INSTALLED then
      if not is_started_by_run(handler, place, name) then return nil end
      note(handler, notes.new_service, name)
      -- The undos of earlier steps may need the service, such as one that drops a database.
      if before ~= "failed" and before ~= "changing" then return nil end
    end
    note(handler, notes.left_stopped, name)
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
  local record = watched[path] and (run.resume_plan or not native.is_plan()) and native.step_state(path)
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

services.name_of, services.recorded = name_of, recorded

return services
