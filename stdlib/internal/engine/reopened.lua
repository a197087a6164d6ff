-- Decides about a finished step that a clean-up may have reverted. A change that is safe to send twice in a row is not
-- always safe after later steps: it may delete or overwrite their work.
local native = ...

local connections = native.internal("connections")
local frames = native.internal("process/frame")
local place = native.internal("place")
local subjects = native.internal("journal/subjects")

--- "keep": it is still done. "ask": the operator decides, unless its goal holds. nil: the rules of a resume apply.
---@alias procedure.Reopened "keep"|"ask"|nil

local reopened = {}

---@class procedure.Causes
---@field reverted "surely"|"maybe"|nil  by a clean-up, or by an earlier step that was repeated after it
---@field keeps_content boolean?  what has surely reverted it has left the content of an existing file as it was
---@field later_step string?  one that may have changed the subject

--- What may have changed a subject of the step after the record `since`.
---@param path string  of the step
---@param since integer
---@param target string
---@param names string[]  see subjects.changes_on
---@return procedure.Causes
function reopened.causes(path, since, target, names)
  local position, causes, last_later, last_certain = subjects.position(path), {}, 0, nil
  for _, list in ipairs(subjects.changes_on(target, names)) do
    for i = #list.entries, 1, -1 do
      local effect = list.entries[i]
      if effect.record <= since then break end
      if effect.last_cleanup == effect.record or effect.last_cleanup > since and effect.position < position then
        local is_certain = list.relation == "at" or list.relation == "above" and effect.deletes
        causes.reverted = "maybe"
        if is_certain and effect.record > (last_certain and last_certain.record or 0) then last_certain = effect end
      elseif effect.step ~= path then
        causes.later_step, last_later = causes.later_step or effect.step, math.max(last_later, effect.record)
        if causes.reverted or effect.last_cleanup <= since then break end
      end
    end
  end
  if last_certain and last_certain.record > last_later then
    causes.reverted, causes.keeps_content = "surely", last_certain.keeps_content
  end
  return causes
end

--- False if the path is absent, or still has the text that the step wrote. What cannot be read counts as changed.
---@param effect procedure.Effect
---@param path string
---@return boolean
local function has_other_content(effect, path)
  local machine = effect.target == "local" and native.globals.require("local")
  for host in pairs(machine and {} or connections) do
    if tostring(host) == effect.target then machine = host end
  end
  local ok, differs = frames.catch(function()
    return not machine or place.call(machine, "exists", path) ~= nil
      and not (effect.sha256 and effect.sha256 == place.call(machine, "checksum", path))
  end)
  return not ok or differs
end

--- The journal does not show what most commands do, so the `done` and `repeatable` of their steps have to decide.
---@param step table
---@param record table
---@return procedure.Reopened
local function of_own_step(step, record)
  local may_be_reverted, is_at_risk = false, false
  for _, effect in ipairs(subjects.changes_of(step.path)) do
    may_be_reverted = may_be_reverted or not effect.is_complete
    for _, subject in ipairs(effect.is_complete and effect.record > record.attempted and effect.subjects or {}) do
      local causes = reopened.causes(step.path, record.last_change, effect.target, { subject })
      may_be_reverted = may_be_reverted or causes.reverted ~= nil
      if causes.later_step and (causes.reverted ~= "surely" or causes.keeps_content)
        and not effect.keeps_content and has_other_content(effect, subject) then
        is_at_risk, step.later_step = true, causes.later_step
      end
    end
  end
  if is_at_risk then return (may_be_reverted or step.options.done) and "ask" or "keep" end
end

--- For the question it sets `step.later_step`, whose work is at risk.
---@param step table
---@param record table  native.step_state
---@return procedure.Reopened
function reopened.verdict(step, record)
  -- A new change in its body gives a handler another round, with a step of its own.
  if step.options.is_handler then return "keep" end
  if step.options.after_cleanup then return step.options.after_cleanup(step, record) end
  return record.may_repeat and of_own_step(step, record) or nil
end

return reopened
