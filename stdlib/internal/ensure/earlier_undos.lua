-- A skip changes the order of a rollback: the undo of an earlier step can finish before the undo of a later one.
local native = ...

local text = native.internal("front/text")
local undo_order = native.internal("procedure/undo_order")

---@class ensure.UndoIndex
---@field subjects table<string, string[]?>  by the path of a step
---@field writers table<string, string[]?>  subject -> the steps that have changed it
---@field is_undone table<string, boolean?>  by the path of a step

--- One reading is enough, because only a later process returns to a skipped undo.
---@type ensure.UndoIndex?
local index

---@return ensure.UndoIndex
local function read_index()
  local subjects, writers, is_undone = {}, {}, {}
  for _, undo in ipairs(native.recorded_steps("undo: ")) do is_undone[undo.path:sub(#"undo: " + 1)] = undo.finished end
  for _, step in ipairs(native.recorded_steps("")) do
    if step.changed and not text.starts(step.path, "undo: ") then
      subjects[step.path] = step.subjects
      for _, subject in ipairs(step.subjects) do
        writers[subject] = text.append(writers[subject] or {}, { step.path })
      end
    end
  end
  return { subjects = subjects, writers = writers, is_undone = is_undone }
end

---@param path string
---@return number
local function order_of(path) return undo_order.of(path, native.step_state(path) or {}) end

--- The earlier steps on the same file, or on a directory above it, if all of them are already undone. Otherwise none:
--- the remaining undos may need the states in between, for example to take a host out of a load balancer.
---@param path string  of a step
---@return string[]
return function(path)
  if not native.rolling_back() then return {} end
  index = index or read_index()
  local found = {}
  for _, own in ipairs(index.subjects[path] or {}) do
    local subject = own
    while subject do
      for _, other in ipairs(index.writers[subject] or {}) do
        if order_of(other) < order_of(path) then
          if not index.is_undone[other] then return {} end
          table.insert(found, other)
        end
      end
      subject = subject:match("^(.*)/")
    end
  end
  return found
end
