-- The steps of a ctx:during block in the plan of a run or of a rollback.
local native = ...

local frames = native.internal("process/frame")
local no_return = native.internal("engine/no_return")
local notes = native.internal("plan/notes")
local planned = native.internal("engine/plans/planned")
local plan_step = native.internal("engine/plans/step_plan")

local block_plan = {}

local WORDS = { yes = "already in effect", no = "not in effect now", kind = "to do" }

---@param block procedure.Block
---@param kind "enter"|"verify"|"leave"
---@param prefix string  "undo: " in a rollback
---@param round integer
---@param options table  StepOptions
local function plan(block, kind, prefix, round, options)
  block:add_own_options(options)
  -- A rollback leaves the state, and a saved plan has to allow it to enter and leave the block again.
  options.undo = prefix == "" and function() end or nil
  local path = prefix .. block:step_path(kind, round)
  frames.inside(block.frame, plan_step, path, options, block:step_name(kind, 1))
  local record = kind ~= "verify" and native.internal("process/run").rolls_back and native.step_state(path)
  if record and not record.finished then planned.note_earlier_attempt(path, record) end
  notes.steps[path].passes_no_point = not no_return.before(block) or nil
  notes.steps[path].host = prefix ~= "" and block.frame.item_host or nil
end

--- Lists the changes of `enter`. Returns its result; nil: the state is in effect already, and stays.
---@param block procedure.Block
---@param prefix string
---@param round integer
---@return { value: any }?
function block_plan.enter(block, prefix, round)
  local path = prefix .. block:step_path("enter", round)
  local behind, _, is_active
  planned.describe_step(path, block:step_name("enter", 1), block.frame, true)
  if block.options.active then
    behind, _, is_active = planned.ask(path, WORDS, function() return block:is_active() end)
  end
  if is_active and prefix == "" and block:has_crashed() then
    local answer = native.internal("operator/questions/answers").given(block:found_question().key)
    local remark = "the service has failed, so the run asks whether to start it at the end of the block"
    if not answer then native.plan_remark(path, remark) end
    block.is_planned_unless_so = not answer or nil
    if answer ~= "keep" then return {} end
  end
  -- An interrupted `enter` is sent again, whatever `active` says, if it is repeatable or the operator has answered so.
  local begun = prefix ~= "" and block:recorded_step("enter", round)
  if begun and begun.changed and not begun.finished and not begun.acted then
    local word = native.internal("operator/questions/doubt").word_for { path = path, is_taken_on = true,
      sent_before = begun.sent }
    if block.options.repeatable or word == "retry" or word == "restart" then is_active = false end
  end
  if is_active and behind == nil then
    local is_own = prefix ~= "" and block:is_pending()
    planned.tell(path, is_own and "still in effect" or block.is_found_in_effect and "already in effect"
      or "already in effect, so the run neither enters nor leaves it")
    return nil
  end
  local result = { value = native.unknown(('value of `enter` of "%s"'):format(block.path)) }
  block.is_planned_unless_so = is_active or nil
  plan(block, "enter", prefix, round, { unless_so = is_active or nil,
    run = function(s) result.value = block.options.enter(s) end })
  return result
end

---@param block procedure.Block
---@param prefix string
---@param leave fun(): boolean  plans its `leave`; false: there is none
function block_plan.finish(block, prefix, leave)
  local check = prefix ~= "" and block.options.verify_undo or block.options.verify
  local function verify()
    if check then plan(block, "verify", prefix, 1, { done = check, run = function() end, is_wait = true }) end
  end
  if not block.options.verify_after_leave then verify() end
  if leave() and block.options.verify_after_leave then verify() end
end

---@param block procedure.Block
---@param prefix string
---@param round integer
---@param value any
function block_plan.leave(block, prefix, round, value)
  plan(block, "leave", prefix, round, { unless_so = block.is_planned_unless_so,
    run = function(s) block.options.leave(value, s) end })
  notes.steps[prefix .. block:step_path("leave", round)].restores_all = block.options.deletes_only_its_own or nil
end

return block_plan
