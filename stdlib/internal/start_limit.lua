-- systemd refuses to start a unit that was started too often (StartLimitBurst), also after the cause of its crashes is
-- repaired. It does not report the counter, so every unit that has crashed gets `reset-failed` before its next start.
local native = ...

local default_timeout = native.internal("default_timeout")
local in_place = native.internal("place")
local step_kind = native.internal("step_kind")

local start_limit = {}

---@class start_limit.Unit
---@field place any
---@field name string
---@field options table  ServiceOptions

--- A failure must not prevent the start: sudo may allow only certain commands, and systemd may have unloaded the unit.
---@param unit start_limit.Unit
---@param verb "read"|"run"
---@param command string[]
---@return any  nil: sudo has refused it
local function try(unit, verb, command)
  local options = unit.options
  local how = { as_user = options.as_user, as_user_password = options.as_user_password, timeout = options.timeout,
    accept = "any", repeatable = verb == "run" or nil }
  local ok, result = native.pcall(in_place.call, unit.place, verb, command, default_timeout.pass_on(options, how))
  if ok then return result end
  if not native.is_error(result) or not result.code:find("%.as_user$") then error(result, 0) end
end
start_limit.try = try

--- A unit in a crash loop is "running" for part of the time, so its state is not enough.
---@param unit start_limit.Unit
---@return boolean
---@return boolean  true: it may have crashed all the same, because systemd before 235 does not count restarts
function start_limit.has_crashed(unit)
  local result = try(unit, "read", { "systemctl", "--property=Result,NRestarts", "show", "--", unit.name })
  local shown = result and result.stdout or ""
  local ending, restarts = shown:match("Result=(%S+)"), shown:match("NRestarts=(%d+)")
  return (ending or "success") ~= "success" or (restarts or "0") ~= "0", ending ~= nil and not restarts
end

--- True if systemd has refused the last start because of the limit.
---@param unit start_limit.Unit
---@return boolean
function start_limit.is_hit(unit)
  local result = try(unit, "read", { "systemctl", "--property=Result,NRestarts", "show", "--", unit.name })
  return result ~= nil and result.stdout:find("Result=start%-limit") ~= nil
end

--- The start of the subject of the unit's changes.
---@param unit start_limit.Unit
---@return string
local function machine_of(unit)
  return type(unit.place) == "table" and "this machine" or tostring(unit.place):sub(2, -2)
end
start_limit.machine_of = machine_of

--- False if a saved plan lacks this call of systemctl, which would end the run. A plan allows every change of an undo.
---@param unit start_limit.Unit
---@param command string[]
---@return boolean
function start_limit.is_allowed(unit, command)
  local path = native.step_path()
  if native.is_plan() or not path or step_kind.is_undo(path) then return true end
  local saved_changes = native.internal("plan/saved_changes").list()
  for _, change in ipairs(saved_changes or {}) do
    local attempt = change.step == path and native.step_state(path).attempts
    local argv = attempt and change.sent_in ~= attempt and change.arguments[1]
    if type(argv) == "table" and argv[2] == command[2] and argv[4] == command[4]
      and (tostring(change.subject) .. " "):find(machine_of(unit) .. " ", 1, true) == 1 then
      -- Each attempt may send a planned change once.
      change.sent_in = attempt
      return true
    end
  end
  return not saved_changes
end

--- Resets the limit of a unit that has crashed.
---@param unit start_limit.Unit
---@return boolean  false: it has warned instead
function start_limit.reset(unit)
  local problem = "the saved plan does not have that change"
  local command = { "systemctl", "reset-failed", "--", unit.name }
  if start_limit.is_allowed(unit, command) then
    local result = try(unit, "run", command)
    if native.is_plan() or result and result.exit_code == 0 then return true end
    problem = result and result.stderr:gsub("%s+$", "") or "sudo does not allow it"
  end
  native.warn(("the service %s has crashed, and its start limit was not reset: %s. If it does not start, run"
    .. " `systemctl reset-failed %s` on %s, then resume"):format(unit.name, problem, unit.name, machine_of(unit)))
  return false
end

return start_limit
