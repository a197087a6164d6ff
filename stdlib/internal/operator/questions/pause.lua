-- Ends a run between two steps or two batches, after `opshost pause` or at the time of --until.
local native = ...

local frames = native.internal("process/frame")
local run = native.internal("process/run")

local pause = {}

--- The time of --until.
---@type number?
local until_at

---@param what string  that would begin next
local function stop_if_requested(what)
  if native.is_plan() or run.fleet or frames.replaying_for_cleanup() then return end
  local person = not frames.current().in_batch and native.pause_request()
  if person then error(native.new_stop("procedure.paused", ("%s paused the run before %s"):format(person, what)), 0) end
end

--- Raises the stop if a pause is requested. Steps in progress, and the current batch of ctx:rolling, finish.
---@param path string of what would begin next
function pause.check(path)
  if not native.step_path() then stop_if_requested('"' .. path .. '"') end
end

--- In seconds. Even a short batch may have to wait for a disk.
local LEAST_TIME_FOR_BATCH = 1

--- The same between two batches of ctx:batches. It also stops if the deadline of --until would cut off the next one.
---@param path string  of the step
---@param needed number  the seconds that the next batch may take
function pause.check_batch(path, needed)
  stop_if_requested(('the next batch of "%s"'):format(path))
  if not until_at or native.now() + needed + LEAST_TIME_FOR_BATCH < until_at then return end
  error(native.new_stop("deadline.exceeded", ('--until %s leaves no time for the next batch of "%s"; it and later steps'
    .. " were not started"):format(run.options["until"], path)), 0)
end

--- Refuses --until for a procedure with `forbid_until`.
---@param definition procedure.Definition
function pause.check_allowed(definition)
  if not definition.forbid_until or not run.options["until"] or run.mode == "settle" then return end
  frames.fail("procedure.refused", ("%s does not take --until: %s. Leave that option out"):format(definition.name,
    definition.forbid_until))
end

--- Calls fn(...), with the deadline of --until if given.
---@param fn function
---@param ... any
---@return any
function pause.until_deadline(fn, ...)
  if not run.options["until"] then return fn(...) end
  local seconds = native.seconds_until(run.options["until"])
  if not seconds then
    frames.fail("usage.option", '--until takes a time of day ("05:00"), got "' .. run.options["until"] .. '"')
  end
  until_at = native.now() + seconds
  native.deadline_begin(seconds)
  local ok, value = native.pcall(fn, ...)
  native.deadline_end()
  if not ok then error(value, 0) end
  return value
end

--- Raises the stop if the time of --until has come.
---@param path string  of what would begin or continue next
function pause.check_time(path)
  if not until_at or native.now() < until_at then return end
  error(native.new_stop("deadline.exceeded", "--until " .. run.options["until"]
    .. ' was reached before the step "' .. path .. '" began; it and later steps were not started'), 0)
end

return pause
