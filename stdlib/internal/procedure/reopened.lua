-- Decides about a finished step that a clean-up may have reverted. A change that is safe to send twice in a row is not
-- always safe after later steps: it may delete or overwrite their work.
local native = ...

local effects = native.internal("procedure/effects")

--- "keep": it is still done. "ask": the operator decides, unless its goal holds. nil: the rules of a resume apply.
---@alias procedure.Reopened "keep"|"ask"|nil

local reopened = {}

---@type table<string, integer?>?
local first_begun

---@param path string
---@return number  the position of the step in the run
function reopened.position(path)
  if not first_begun then
    first_begun = {}
    for _, step in ipairs(native.recorded_steps("")) do first_begun[step.path] = step.first_begun end
  end
  return first_begun[path] or math.huge
end

---@class procedure.Causes
---@field reverted "surely"|"maybe"|nil  by a clean-up, or by an earlier step that was repeated after it
---@field later_step string?  one that may have changed the subject

--- What may have changed a subject of the step after the record `since`.
---@param path string  of the step
---@param since integer
---@param target string
---@param names string[]  see effects.touches
---@return procedure.Causes
function reopened.causes(path, since, target, names)
  local causes, follows_cleanup = {}, false
  for _, effect in ipairs(effects.all()) do
    if effect.record > since and effect.step ~= path then
      local is_cleanup, touches = effect.step:find("^clean%-up: ") ~= nil, effects.touches(effect, target, names)
      follows_cleanup = follows_cleanup or is_cleanup
      if is_cleanup or follows_cleanup and reopened.position(effect.step) < reopened.position(path) then
        causes.reverted = causes.reverted == "surely" and "surely" or touches or causes.reverted
      elseif touches then
        causes.later_step = touches ~= "surely" and causes.later_step or effect.step
        causes.reverted = causes.reverted and "maybe"
      end
    end
  end
  return causes
end

--- The journal does not show what most commands do, so the `done` and `repeatable` of their steps have to decide.
---@param step table
---@param record table
---@return procedure.Reopened
local function of_own_step(step, record)
  local is_untouched, is_at_risk, could_delete = true, false, false
  for _, effect in ipairs(effects.of_step(step.path)) do
    is_untouched = is_untouched and effect.is_complete or false
    for _, subject in ipairs(effect.is_complete and effect.subjects or {}) do
      local causes = reopened.causes(step.path, record.last_change, effect.target, { subject })
      is_untouched = is_untouched and not causes.reverted
      if causes.later_step and causes.reverted ~= "surely" then
        is_at_risk, could_delete, step.later_step = true, could_delete or effect.deletes or false, causes.later_step
      end
    end
  end
  step.may_delete = could_delete
  if is_at_risk and is_untouched then return step.options.done and "ask" or "keep" end
  return could_delete and "ask" or nil
end

--- For the question it sets `step.later_step`, whose work is at risk, and `step.may_delete`.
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
