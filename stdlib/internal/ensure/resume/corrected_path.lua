-- A step with the option `name` keeps its name when the operator corrects its path. Its record and its backup belong to
-- the old path, so it continues under a new name, and the old step counts as dropped
-- (resume/dropped_steps.lua).
local native = ...

local backups = native.internal("ensure/paths/backups")
local dropped = native.internal("resume/dropped_steps")
local frames = native.internal("process/frame")
local records = native.internal("ensure/resume/record")
local run = native.internal("process/run")
local script_reads = native.internal("inputs/script_reads")

--- False if the run itself may have changed the path, as with a directory that the script finds by reading a link.
---@param step procedure.RecordedStep
---@return boolean
local function is_corrected(step)
  if not step.finished then return backups.fact(step.path) ~= nil end
  local recorded = records.read(step.path)
  return run.mode ~= "run" or recorded ~= nil and script_reads.are_as_in(recorded)
end

--- Call it only if the script was edited.
---@param name string
---@param subject string  the path in the script
---@return string  the key of the step
return function(name, subject)
  local step, key = dropped.recorded(frames.path(name)), ("%s (%s)"):format(name, subject)
  local ending = native.redact_as_stored(" " .. subject)
  if not step or not step.subjects[1] or step.subjects[1]:sub(-#ending) == ending then return name end
  -- In another checkout, the same file has another path.
  return (dropped.recorded(frames.path(key)) or not run.checkout and is_corrected(step)) and key or name
end
