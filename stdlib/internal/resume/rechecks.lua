-- Follows the steps of the script for checks.lua and protecting_checks.lua.
local native = ...

local frames = native.internal("process/frame")
local lanes = native.internal("process/lanes")
local points = native.internal("process/points")
local run = native.internal("process/run")

local rechecks = {}

-- Not before they are needed: checks.lua notes which steps lie ahead when it is loaded.
---@return table
local function checks() return native.internal("resume/checks") end
---@return table
local function protecting() return native.internal("resume/protecting_checks") end

---@param step table
---@param has_run boolean  it has just finished in this process
local function collect(step, has_run)
  if not frames.collects_checks(step.frame) then return end
  local record = native.step_state(step.path) or {}
  local awaits_handler = frames.handler_paths() and not step.options.is_handler
  if step.options.is_wait and has_run and record.state ~= "skipped" then
    if step.options.recheck ~= false then checks().add_wait(step, record, true) end
  elseif record.changed and not awaits_handler then
    protecting().separate()
  end
end

---@param step table
---@param position procedure.Position?
function rechecks.before_function(step, position)
  if not frames.rechecks(step.frame) then return end
  checks().before_function(step, position)
  if step.part and step.part.enters_again then protecting().before_entering_again(step.part.block) end
  lanes.current().is_decided = step.options.is_wait or step.is_whole
end

points.plug("resume/rechecks", {
  step_reached = function(step, record)
    if record and run.mode == "run" then checks().pass(step.path) end
  end,
  step_kept = function(step, record)
    local is_check = step.options.is_wait and step.options.recheck ~= false and record.state ~= "skipped"
      and frames.collects_checks(step.frame)
    if is_check then checks().add_wait(step, record) end
    collect(step, false)
    return is_check
  end,
  before_function = rechecks.before_function,
  after_step = function(step, _, ok)
    if frames.rechecks(step.frame) then checks().pass(step.path) end
    collect(step, ok)
  end,
})

return rechecks
