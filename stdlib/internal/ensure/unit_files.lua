-- systemd starts a unit with the settings that it has read last. Its own warning about a changed unit file is on the
-- stderr of a command that succeeds.
local native = ...

local frames = native.internal("procedure/frame")
local model = native.internal("ensure/model")
local start_limit = native.internal("start_limit")
local step_kind = native.internal("step_kind")

local unit_files = {}

local RELOAD = { "systemctl", "daemon-reload" }

--- True if a ready step of the plan changes the file of the unit or of its template, or a drop-in.
---@param unit start_limit.Unit
---@return boolean
local function is_planned(unit)
  local is_local = type(unit.place) == "table"
  local target = { place = unit.place, kind = is_local and "local" or "Host", options = {},
    id = is_local and "local" or tostring(unit.place) }
  local name = unit.name:find("%.%l+$") and unit.name or unit.name .. ".service"
  local files = { [name] = true, [unit.name .. ".service"] = true, [name:gsub("@.*%.", "@.")] = true }
  for path in pairs(model.of(target).paths) do
    local entry = path:match("/systemd/system/([^/]+)")
    if entry and files[entry:gsub("%.d$", "")] then return true end
  end
  return false
end

---@param unit start_limit.Unit
---@return boolean
local function is_stale(unit)
  local shown = start_limit.try(unit, "read", { "systemctl", "--property=NeedDaemonReload", "show", "--", unit.name })
  return shown ~= nil and shown.stdout:find("NeedDaemonReload=yes", 1, true) ~= nil
end

--- Reloads systemd if the file of the unit has changed. Call it before a start or restart.
---@param unit start_limit.Unit
---@param verb string
---@param is_down boolean
---@return boolean  true: it has sent or planned a change
function unit_files.refresh(unit, verb, is_down)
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
  if not is_down and not step_kind.reverts(native.step_path() or "") then
    error(native.new_error("service.stale_unit", message .. "; the service was not restarted"), 0)
  end
  -- A service with its old settings is better than one that stays down, or than a rollback that cannot end.
  native.warn(("%s, and restart the service: this %s uses its old settings"):format(message, verb))
  return false
end

return unit_files
