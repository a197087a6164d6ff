-- A command that has run counts as a change, whatever its exit code. But a ready step knows that a file which
-- `validate` has rejected was never installed, so that step has not passed a point of no return.
local native = ...

local notes = native.internal("journal/notes")

local rejected = {}

--- Records that no change of the step so far has had an effect.
---@param path string
function rejected.record(path) notes.no_change(path):set(true) end

---@param path string  of a step
---@return boolean
function rejected.may_have_changed(path)
  local record, fact = native.step_state(path), notes.no_change(path):read()
  return record ~= nil and record.changed and not (fact and fact.record > record.last_change)
end

return rejected
