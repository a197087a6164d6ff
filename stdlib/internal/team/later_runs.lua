-- As journal/other_runs/later_runs.lua, and also among the runs of the team.
local native = ...

local text = native.internal("front/text")

---@param folder history.Folder
---@param options history.LaterRunOptions
---@param may_be_unknown boolean?  if the machine with the copies does not answer, warn instead of raising
---@return string[]?  the ids of the runs that `ignore` has overridden
return function(folder, options, may_be_unknown)
  if not native.copy_target() then return native.internal("journal/other_runs/later_runs")(folder, options) end
  local machine = native.internal("team/machine")
  local here = native.internal("team/later_run_check")(folder, options)
  local there, failure = machine.try(machine.ask, "later_runs", { id = folder.id, options = options })
  if failure and not may_be_unknown then error(failure, 0) end
  if failure then native.warn("the later runs of the team are unknown: " .. failure.message) end
  there = there or { warnings = {} }
  local refusal = there.refusal or here.refusal
  if refusal then error(native.new_error(refusal.code, refusal.message, { detail = refusal.detail }), 0) end
  for _, message in ipairs(text.unique(text.append(here.warnings, there.warnings))) do native.warn(message) end
  local ids = text.unique(text.append(here.ignored or {}, there.ignored or {}))
  return ids[1] and ids
end
