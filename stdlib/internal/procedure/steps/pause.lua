-- Ends a run between two steps after `opshost pause`. Steps in progress, and the current batch of ctx:rolling, finish.
local native = ...

local frames = native.internal("procedure/frame")
local run = native.internal("procedure/run")

--- Raises the stop if a pause is requested.
---@param path string of what would begin next
return function(path)
  if native.is_plan() or run.fleet or native.step_path() or frames.replaying_for_cleanup() then return end
  local person = not frames.current().in_batch and native.pause_request()
  if not person then return end
  error(native.new_stop("procedure.paused", ('%s paused the run before "%s"'):format(person, path)), 0)
end
