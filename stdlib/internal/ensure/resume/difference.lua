-- Compares one goal of a ready step with its target. Nothing here changes the target, or fails the run.
local native = ...

local digest = native.internal("inputs/digest")
local frames = native.internal("process/frame")
local text = native.internal("front/text")

--- Empty: the target is as it should be.
---@class ensure.Difference
---@field seen string?  it differs
---@field parts string[]?  the packages that differ
---@field failure table?  the error of a probe without an answer

local difference = {}

--- Calls a function that probes, and that returns whether the state is right, and what it has seen.
---@param fn fun(...): boolean, any
---@param ... any
---@return ensure.Difference
function difference.probe(fn, ...)
  local ok, holds, seen, parts = frames.catch(frames.reading, fn, ...)
  if not ok then return { failure = native.to_error(holds) } end
  if holds then return {} end
  return { seen = type(seen) == "string" and seen ~= "" and seen or "it has another state", parts = parts }
end

--- Compares the target with the recorded attributes of a subject.
---@param goal ensure.Goal
---@param subject ensure.RecordedSubject
---@return ensure.Difference
function difference.from_record(goal, subject)
  return difference.probe(function()
    local current, described = (goal.read_path or goal.read)()
    local names = text.map(subject.left, function(left)
      return digest.of(current[left.name]) ~= left.digest and left.name
    end)
    if not names[1] or text.find(names, "type") then return not names[1], described and "it is " .. described end
    return false, text.join("; it is ", ("its %s %s"):format(table.concat(names, " and "),
      names[2] and "differ" or "differs"), described)
  end)
end

--- Compares the attributes that the step has set, with one probe.
---@param ready ensure.Ready
---@param position integer  of the goal
---@param recorded ensure.Record
---@return ensure.Difference
function difference.from_step(ready, position, recorded)
  local goal, subject = ready.goals[position], recorded.subjects[position]
  -- The record needs no source, which may be gone, or may be a large download.
  if goal.read_path and subject.left and not goal.is_edit then return difference.from_record(goal, subject) end
  if ready.has_unsure_value then
    return { failure = native.new_error("ensure.changed", "its arguments have changed since the step") }
  end
  local found = difference.probe(goal.compare or goal.check, ready.step)
  -- An edit refuses a file that is missing, or that lacks the line to which it refers.
  if goal.is_edit and found.failure and found.failure.code == "ensure.refused" then
    return { seen = found.failure.message }
  end
  return found.seen and goal.is_edit and { seen = "it lacks the edit of the step" } or found
end

--- Compares the target with its state before the step.
---@param ready ensure.Ready
---@param position integer  of the goal
---@return ensure.Difference
function difference.from_start(ready, position)
  local goal = ready.goals[position]
  if not goal.is_undone then return { seen = "the step has no undo" } end
  return difference.probe(function()
    local is_undone, seen, is_unknown = (goal.is_as_before or goal.is_undone)(ready.step)
    if is_unknown and not is_undone then ready.target:fail("ensure.no_backup", "compare " .. goal.subject, seen) end
    if goal.parts and type(seen) == "table" then
      return is_undone, native.internal("ensure/packages/package_undo").rest(seen)
    end
    return is_undone, goal.read_path and seen and "it is " .. seen or seen
  end)
end

---@param found ensure.Difference
---@return boolean  the probe has an answer, and shows no difference
function difference.is_none(found) return not found.seen and not found.failure end

return difference
