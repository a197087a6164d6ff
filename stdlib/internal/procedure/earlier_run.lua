-- A new run skips the handlers and the `verify` of changes that an unfinished run has made. Host locks prevent such a
-- run, but a procedure without a host parameter has none.
local native = ...

local run = native.internal("procedure/run")

local FINISHED = { done = true, rolled_back = true, abandoned = true }

--- Called at the end of a new run or plan that has skipped one of them.
return function()
  local ok, last = native.pcall(native.last_run, run.procedure)
  if not ok and native.is_stop(last) then error(last, 0) end
  if not ok then return native.warn("cannot check for an unfinished run of this procedure: " .. last.message) end
  if not last or FINISHED[last.state] then return end
  local message = ("the earlier run %s of this procedure is not finished, and a new run skips %s for changes that are"
    .. " already made. Use `opshost resume %s`, with --rollback to undo it, or abandon that run"):format(last.run,
    run.skipped_handler and ('the handler "%s"'):format(run.skipped_handler)
    or ('the `verify` of "%s"'):format(run.skipped_verify), last.run)
  -- Procedures of version 0.1 have no handlers, and keep their exit code.
  if run.mode == "plan" or not run.skipped_handler then return native.warn(message) end
  run.found = native.new_error("procedure.found", (run.found and run.found.message .. "\n" or "") .. message)
end
