-- ctx:wait and ctx:require inside the function of a step. They are reads of that function, so a resume makes those
-- again that no finished change follows.
local native = ...

local frames = native.internal("process/frame")
local planned = native.internal("engine/plans/planned")
local recorded = native.internal("ctx/recorded")
local run = native.internal("process/run")
local step_result = native.internal("engine/step_result")
local waiting = native.internal("waiting")

local in_step = {}

--- How often this process has reached each precondition.
---@type table<string, integer?>
local visits = {}

--- True if a finished change follows, and the function does not get its recorded reads.
---@return boolean
local function is_passed()
  return run.mode ~= "plan" and native.internal("engine/replay/calls").is_in_past() and not native.is_replaying()
end

--- A function that starts afresh meets a precondition that its own changes may have made false. That of a loop is for
--- the next round.
---@param record table  of the precondition
---@return boolean
local function is_followed_by_change(record)
  for _, change in ipairs(not record.is_in_loop and native.attempt_changes(native.step_path()) or {}) do
    if change.record > record.record and change.done then return true end
  end
  local step = native.step_state(native.step_path())
  return not record.is_in_loop and record.is_first and step.has_effect or false
end

--- True if the check has held in an earlier process, and the operator accepts that it fails now.
---@param path string
---@param noun string
---@param seen any
---@param has_held boolean?
---@return boolean|"again"
local function is_accepted(path, noun, seen, has_held)
  if not run.resuming or run.mode ~= "run" then return false end
  if not has_held and not native.internal("engine/replay/calls").has_come_further() then return false end
  local step = native.step_state(native.step_path())
  return native.internal("resume/checks").ask({ path = path, noun = noun, passed = step.sent }, seen,
    "It had passed before the run stopped.", step.changed and not step.failed_exit_code) or "again"
end

--- Calls evaluate() until it returns true, or the operator no longer wants another check.
---@param path string
---@param noun string
---@param has_held boolean?
---@param evaluate fun(): boolean, any
---@return boolean passes
---@return any seen
local function check(path, noun, has_held, evaluate)
  local holds, seen = evaluate()
  local passes = holds or is_accepted(path, noun, seen, has_held)
  if passes == "again" then return check(path, noun, has_held, evaluate) end
  return passes == true, seen
end

---@param name string
---@param fn function
function in_step.require(name, fn)
  local path = frames.path(name)
  local record = native.recorded("require", path)
  visits[path] = (visits[path] or 0) + 1
  if is_passed() or native.is_plan() and native.planned_changes() > 0 then return end
  local is_replayed, is_again = native.is_replaying(), record and visits[path] == 1
  if is_again and not is_replayed and is_followed_by_change(record) then return end
  local holds, seen = check(path, "precondition", is_again and not record.is_in_loop, function()
    return recorded.boolean_answer("the precondition", name, frames.scoped({ read_only = true }, fn))
  end)
  if not holds then recorded.fail_precondition(path, seen) end
  if not record or visits[path] == 2 and not record.is_in_loop then
    native.append("require", { path = path, seen = seen, is_in_loop = record and true,
      is_first = not native.step_state(native.step_path()).has_effect })
  end
end

---@param name string
---@param options table  ContextWaitOptions, with the condition as `done`
---@return table  StepResult
function in_step.wait(name, options)
  local path, frame = frames.path(options.key or name), frames.current()
  if is_passed() then return step_result.new(path, false) end
  local value
  local function look()
    local holds, seen
    holds, seen, value = frames.scoped({ read_only = true }, options.done, { attempt = 0, in_doubt = false })
    return recorded.boolean_answer("the wait", name, holds, seen)
  end
  if native.is_plan() and not (run.resume_plan and native.internal("engine/replay/calls").is_in_past()) then
    if not visits[path] then planned.describe_check("wait", path, options.title or name, frame) end
    visits[path] = 1
    return step_result.new(path, false, nil, native.unknown(('value of the wait "%s"'):format(path)))
  end
  local holds, seen = check(path, "condition", false, function()
    return waiting.shown_until_true(native.step_path(), options.timeout, options.every, look)
  end)
  if not holds then
    frames.fail("procedure.goal", ('the step "%s" waited %s for "%s"%s'):format(native.step_path(),
      native.duration_text(options.timeout), name, seen == nil and "" or "; last seen: " .. native.seen_in_error(seen)))
  end
  return step_result.new(path, false, seen, value)
end

return in_step
