-- A command that has run counts as a change, whatever its exit code. But a ready step knows that a file which
-- `validate` has rejected was never installed, so that step has not passed a point of no return.
local native = ...

local rejected = {}

--- host/runtime/journal/run_state.cpp reads this fact, too.
---@param path string
---@return string
local function fact_path(path) return "no change by " .. path end

--- Records that no change of the step so far has had an effect.
---@param path string
function rejected.record(path) native.append("fact", { path = fact_path(path), value = true }, true) end

---@param path string  of a step
---@return boolean
function rejected.may_have_changed(path)
  local record, fact = native.step_state(path), native.recorded("fact", fact_path(path))
  return record ~= nil and record.changed and not (fact and fact.record > record.last_change)
end

return rejected
