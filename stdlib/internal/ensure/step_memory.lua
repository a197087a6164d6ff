-- What a ready step records for its retries and its undo.
local native = ...

local facts = native.internal("process/step_facts")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")

---@class ensure.Step
---@field path string
local Step = {}
Step.__index = Step

---@param name string
---@return any  nil: not recorded
function Step:recall(name)
  if native.is_plan() and not run.resume_plan and not run.undos[self.path] then return nil end
  return facts.read(self.path, name)
end

--- Records a fact of the step before its first change. A retry gets the first value.
---@param name string
---@param value any
---@return any
function Step:remember(name, value)
  if native.is_plan() then return run.resume_plan and self:recall(name) or value end
  return self:recall(name) or notes.step_memory(self.path, name):record_value(value)
end

return Step
