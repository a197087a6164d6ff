-- A skip changes the order of a rollback: the undo of an earlier step can finish before the undo of a later one.
local native = ...

local subjects = native.internal("journal/subjects")
local undo_order = native.internal("journal/undo_order")

---@param path string
---@return number
local function order_of(path) return undo_order.of(path, native.step_state(path) or {}) end

--- The earlier steps on the same file, or on a directory above it, if all of them are already undone. Otherwise none:
--- the remaining undos may need the states in between, for example to take a host out of a load balancer.
---@param path string  of a step
---@return string[]
return function(path)
  local step, found = native.rolling_back() and subjects.step(path), {}
  for _, subject in ipairs(step and step.changed and step.subjects or {}) do
    for _, other in ipairs(subjects.recorded_on(subject, "step", "below")) do
      if other.changed and order_of(other.path) < order_of(path) then
        if not other.is_undone then return {} end
        table.insert(found, other.path)
      end
    end
  end
  return found
end
