-- The end of `opshost cleanup RUN --hand-over WHAT`, which a new run starts for a stopped one: only the old script has
-- its logins and clean-ups. That process leaves no failed block, and for "beside" it runs no clean-up.
local native = ...

local frames = native.internal("process/frame")
local Run = native.internal("journal/run")
local step_kind = native.internal("step_kind")
local tracked = native.internal("engine/replay/tracked")

--- Records that no command is running, also for those whose result is lost. Raises if one may be.
---@param uses table  of the procedure
---@return table  the result of the process
return function(uses)
  local command = frames.root(uses, tracked.may_run_within, "", { step_kind.CLEANUP, step_kind.UNDO })
  if command then error(command.failure, 0) end
  for _, change in ipairs(Run.read(native.run_folder()).changes) do
    if change.may_be_running then native.record("note", { id = change.id, key = "has_ended", value = true }) end
  end
  return { state = "settled", is_handed_over = true }
end
