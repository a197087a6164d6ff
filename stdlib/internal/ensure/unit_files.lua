-- systemd starts a unit with the settings that it has read last. Its own warning about a changed unit file is on the
-- stderr of a command that succeeds.
local native = ...

local frames = native.internal("process/frame")
local model = native.internal("ensure/model")
local obstacles = native.internal("process/obstacles")
local start_limit = native.internal("start_limit")
local step_kind = native.internal("step_kind")

local unit_files = {}

local RELOAD = { "systemctl", "daemon-reload" }

---@param unit start_limit.Unit
---@return string
local function target_id(unit) return type(unit.place) == "table" and "local" or tostring(unit.place) end

--- True for the file of the unit or of its template, a drop-in, or a whole directory of units.
---@param unit start_limit.Unit
---@param path string
---@return boolean
local function defines(unit, path)
  local entry = path:match("/systemd/system/([^/]+)")
  if not entry then return path:find("/systemd/system/?$") ~= nil end
  entry = entry:gsub("%.d$", "")
  for _, name in ipairs { unit.name, unit.name .. ".service" } do
    if entry == name or entry == name:gsub("@.*%.", "@.") then return true end
  end
  return false
end

--- True if a ready step of the plan changes the unit's definition.
---@param unit start_limit.Unit
---@return boolean
local function is_planned(unit)
  local target = { place = unit.place, kind = "Host", id = target_id(unit), options = {} }
  for path in pairs(model.of(target).paths) do
    if defines(unit, path) then return true end
  end
  return false
end

--- True in an undo if a ready step of the run has changed the unit's definition.
---@param unit start_limit.Unit
---@return boolean
local function may_be_restored(unit)
  local prefix = native.redact_as_stored(target_id(unit)) .. " "
  for _, step in ipairs(step_kind.is_undo(native.step_path()) and native.recorded_steps("") or {}) do
    for _, subject in ipairs(step.changed and step.subjects or {}) do
      if subject:sub(1, #prefix) == prefix and defines(unit, subject) then return true end
    end
  end
  return false
end

--- systemd notices only a file that is newer than the one which it has read, and a restored file has its old time.
---@param unit start_limit.Unit
---@return boolean
local function is_stale(unit)
  local shown = start_limit.try(unit, "read", { "systemctl", "--property=NeedDaemonReload", "show", "--", unit.name })
  local answer = shown and shown.stdout:match("NeedDaemonReload=(%l+)")
  return answer == "yes" or answer == "no" and may_be_restored(unit)
end

--- Reloads systemd if the file of the unit has changed. Call it before a start or restart.
---@param unit start_limit.Unit
---@param verb string
---@return boolean  true: it has sent or planned a change
function unit_files.refresh(unit, verb)
  if native.is_plan() then
    if not is_planned(unit) and not is_stale(unit) then return false end
    frames.scoped({ caller = "reload systemd, if the file of the service " .. unit.name .. " has changed",
      caller_says_all = true }, start_limit.try, unit, "run", RELOAD)
    return true
  end
  if not is_stale(unit) then return false end
  local problem = "the saved plan does not have that change"
  if start_limit.is_allowed(unit, RELOAD) then
    local result = start_limit.try(unit, "run", RELOAD)
    if result and result.exit_code == 0 then return true end
    problem = result and result.stderr:gsub("%s+$", "") or "sudo does not allow it"
  end
  local message = ("the unit file of the service %s has changed, and systemd cannot be reloaded: %s. Run"
    .. " `systemctl daemon-reload` on %s"):format(unit.name, problem, start_limit.machine_of(unit))
  if not step_kind.reverts(native.step_path() or "") then
    error(native.new_error("service.stale_unit", ("%s; the service was not %sed"):format(message, verb)), 0)
  end
  -- An undo or a clean-up has to reach its end.
  message = ("%s, and restart the service: this %s uses the settings that systemd has read last"):format(message, verb)
  if may_be_restored(unit) then
    obstacles.cannot_restore("the settings of the service " .. unit.name, message)
  else
    native.warn(message)
  end
  return false
end

return unit_files
