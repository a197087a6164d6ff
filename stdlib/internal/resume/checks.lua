-- A wait or a precondition counts as passed only once a later change has taken effect. Until then, a resume checks it
-- again just before its next change. The changes in a handler's body take effect only when the handler has run.
-- A resume also repeats all checks of a block whose state was left in between.
local native = ...

local Turns = native.internal("turns")
local as_then = native.internal("resume/check_variables")
local doubt = native.internal("operator/questions/doubt")
local frames = native.internal("process/frame")
local handler_rounds = native.internal("journal/handler_rounds")
local lanes = native.internal("process/lanes")
local notes = native.internal("journal/notes")
local planned = native.internal("engine/plans/planned")
local run = native.internal("process/run")
local probe = native.internal("engine/probe")
local renewed_facts = native.internal("process/renewed_facts")
local step_kind = native.internal("step_kind")
local step_options = native.internal("engine/step_options")
local text = native.internal("front/text")

local checks = {}

---@class procedure.Check
---@field path string
---@field noun string
---@field passed integer  the record at which it last held
---@field ask fun(): boolean, any
---@field timeout number
---@field every number
---@field frame table
---@field is_current boolean?  this process has checked it
---@field in_rollback boolean?  false: it protects no restart of a rollback
---@field protects_undos boolean?  a rollback checks it before any undo that it protects, whatever its command

-- What follows a check ------------------------------------------------------------------------------------------------

--- The steps and manual tasks with an effect that this process has yet to reach, and their number in each group.
---@type table<string, true?>, table<string, integer?>
local ahead, ahead_within = {}, {}
--- The record of the latest of them. Those of a skipped host or an edited script are never reached.
---@type table<string, integer?>
local latest_within = {}

---@param path string
---@param difference integer
---@param record integer?
local function count(path, difference, record)
  ahead[path] = difference > 0 or nil
  for slash in ("/" .. path):gmatch("()/") do
    local group = path:sub(1, math.max(slash - 2, 0))
    ahead_within[group] = (ahead_within[group] or 0) + difference
    latest_within[group] = math.max(latest_within[group] or 0, record or 0)
  end
end

--- The steps of the unfinished handlers and of their bodies -> that handler's last round.
---@type table<string, procedure.UnfinishedRound?>
local awaiting_handler = {}

---@param steps table[]  of native.recorded_steps
local function find_unfinished_handlers(steps)
  for _, step in ipairs(steps) do
    for _, handler in ipairs(step.changed and step.handlers or {}) do
      local round = handler_rounds.unfinished_round(handler)
      for _, path in ipairs(round and { step.path, handler, round.path } or {}) do awaiting_handler[path] = round end
    end
  end
end

--- The `enter` of a block counts only while its state is in effect.
local function read_effects()
  local steps, is_begun = native.recorded_steps(""), {}
  if run.resuming and run.mode == "run" then find_unfinished_handlers(steps) end
  for _, step in ipairs(steps) do is_begun[step.path] = step.changed or step.finished end
  for _, step in ipairs(steps) do
    local block, round = step_kind.block_of(step.path, "enter")
    local is_in_effect = block and not is_begun[step_kind.of_block(block, "leave", round)]
    local counts = (not step.is_of_block or is_in_effect) and not awaiting_handler[step.path]
    if step.has_effect and counts and not step_kind.reverts(step.path) and not run.claimed["step:" .. step.path] then
      count(step.path, 1, step.attempted)
    end
  end
  for _, path in ipairs(native.manual_tasks()) do
    -- A task inside a step is not reached again.
    local is_in_step = is_begun[path:match("^(.*)/") or ""] ~= nil
    if not is_in_step and not ahead[path] and not run.claimed["question:" .. path] then
      count(path, 1, native.answer(path).record)
    end
  end
end
read_effects()

--- True once the resume has passed a change that a handler has yet to apply. It may have made a check false.
local has_unapplied_change = false

--- A change has taken effect after all checks so far, of this lane and of those around it.
local function consume()
  ---@type procedure.Lane?
  local lane = lanes.current()
  while lane do lane.checks, lane = {}, lane.parent end
end

---@type string[]
local passed_steps = {}

--- The steps with changes that the resume has passed since the last call.
---@return string[]
function checks.take_passed_steps()
  local paths = passed_steps
  passed_steps = {}
  return paths
end

--- Call it when the resume reaches a recorded step or manual task, and when it has worked on one.
---@param path string
function checks.pass(path)
  if ahead[path] then count(path, -1) end
  local record = native.step_state(path) or {}
  passed_steps[#passed_steps + 1] = record.changed and path or nil
  local has_just_applied = awaiting_handler[path] and awaiting_handler[path].path == path and record.finished
  if record.has_effect and awaiting_handler[path] and not has_just_applied then
    has_unapplied_change = true
  elseif record.has_effect or native.answer(path) then
    consume()
  end
end

---@param block procedure.Block
function checks.pass_block(block)
  for _, round in ipairs(block:rounds()) do
    if not (round.leave and (round.leave.changed or round.leave.finished)) then
      checks.pass(block:step_path("enter", round.number))
    end
  end
end

---@type fun(check: procedure.Check, occasion: procedure.Occasion)
local check_once

---@param check procedure.Check
local function add(check)
  check.protects_undos = check.in_rollback == true
  if frames.collects_checks(check.frame) and check.protects_undos then
    check.frame.lasting_checks = text.append(check.frame.lasting_checks or {}, { check })
  elseif frames.collects_checks(check.frame) then
    table.insert(lanes.current().latest_checks, check)
  end
  if check.is_current or not frames.rechecks(check.frame) then return end
  local mark = notes.checked_again(check.path):read()
  check.passed = math.max(check.passed, mark and mark.record or 0)
  table.insert(lanes.current().checks, check)
  local block = check.frame.block
  if block then table.insert(block.checks, check) end
  local fact = (not block or block.has_worked) and renewed_facts.after(check.frame, check.passed)
  if fact then check_once(check, { reason = ('It had passed with an earlier value of "%s".'):format(fact) }) end
end

--- Like add_precondition, it also restores the variables that the check has set.
---@param step table
---@param record table  native.step_state
---@param has_run boolean?  this process has just made the check
function checks.add_wait(step, record, has_run)
  local function ask()
    local holds, seen, value = step_options.ask(step, "done")
    local has_other_name = holds and type(record.value) == "string" and value ~= record.value
    return holds and not has_other_name, has_other_name and "it has another value now" or seen
  end
  add { path = step.path, noun = "condition", passed = record.ended, frame = step.frame, timeout = step.options.timeout,
    every = step.options.every, ask = as_then(step.path, step.options, ask, has_run), is_current = has_run,
    in_rollback = step.options.in_rollback }
end

---@param path string
---@param record table  its `require` record
---@param fn function  of the script
---@param ask fun(): boolean, any
---@param in_rollback boolean
---@param has_run boolean?
function checks.add_precondition(path, record, fn, ask, in_rollback, has_run)
  add { path = path, noun = "precondition", passed = record.record, frame = frames.current(), timeout = 0, every = 0,
    ask = as_then(path .. " (precondition)", { done = fn }, ask, has_run), is_current = has_run,
    in_rollback = in_rollback }
end

-- Checking again ------------------------------------------------------------------------------------------------------

---@param check procedure.Check
---@return boolean holds
---@return any seen
local function poll(check)
  if native.is_plan() then
    local behind, _, ok, holds, seen = planned.look(check.ask)
    -- The plan does not wait, and cannot tell what its changes will bring about.
    local is_open = behind or check.timeout > 0
    local result = ok and (holds and "; it holds now" or "; it does not hold now") or ""
    native.plan_remark(check.path, "is checked again" .. result)
    return is_open or ok and holds, seen
  end
  return probe.await(check, check.timeout, check.ask)
end

--- Ends the run, unless the operator accepts that the check fails.
---@param check { path: string, noun: string, passed: integer }
---@param seen any
---@param reason string  why it is checked again
---@param may_be_own_work boolean?  a change in doubt may have made it false
---@return boolean  false: the operator wants another check
function checks.ask(check, seen, reason, may_be_own_work)
  return doubt.ask("check", { path = check.path, record = check.passed,
    text = ('The %s "%s" no longer holds%s.\n%s\n'):format(check.noun, check.path,
      seen == nil and "" or "; seen: " .. native.seen_in_error(seen), reason),
    choices = { "again", "continue" }, in_tests = may_be_own_work and "continue" or nil }) == "continue"
end

--- What the change after a check means for it.
---@class procedure.Occasion
---@field is_in_doubt boolean?  it may have been made, and may have made the check false
---@field repairs string?  the handler that has failed. Its service may be down, so waiting would not help
---@field reason string?  why it is checked again

---@param check procedure.Check
---@param occasion procedure.Occasion
local function check_now(check, occasion)
  local gap, block = 0, nil
  if check.frame.block then gap, block = check.frame.block:last_gap() end
  local reason = occasion.reason
    or occasion.repairs and ('The handler "%s" has failed, which may be the cause. The resume would run it again.')
      :format(occasion.repairs)
    or block and gap > check.passed and ('It had passed before "%s" was left.'):format(block.path)
    or "It had passed before the run stopped, but no change after it is known to have taken effect."
  repeat
    local holds, seen = probe.look(check.path, frames.scoped, { uses = check.frame.uses },
      occasion.repairs and check.ask or poll, check)
    if holds then notes.checked_again(check.path):set() end
  until holds or checks.ask(check, seen, reason,
    occasion.is_in_doubt or occasion.repairs ~= nil or has_unapplied_change)
end

--- Parallel items share the checks before their fan-out.
local turns = Turns.new(true, lanes.await_shared)

---@param check procedure.Check
---@param occasion procedure.Occasion
function check_once(check, occasion)
  turns:take(check.noun .. check.path, ('the check "%s"'):format(check.path), function()
    if run.aborted then error(run.aborted, 0) end
    if not check.is_current then check_now(check, occasion) end
    check.is_current = true
  end)
end

---@param lane procedure.Lane?
---@param latest integer?  the record of a change that a lane inside it has yet to reach
---@return procedure.Check[]
local function unfollowed_checks(lane, latest)
  if not lane then return {} end
  local scope = lane.scope or false
  latest = math.max(latest or 0, (ahead_within[scope] or 0) > 0 and latest_within[scope] or 0)
  return text.append(unfollowed_checks(lane.parent, latest), text.map(lane.checks, function(check)
    -- Without the state of its block, a check such as "no open sessions" has no meaning.
    local block = check.frame.block
    local has_meaning = not block or block.has_worked or block:is_pending()
    return not check.is_current and check.passed > latest and has_meaning and check
  end))
end

---@param block procedure.Block?
---@return procedure.Check[]
local function outdated_checks(block)
  if not block then return {} end
  local gap = block.checks[1] and block:last_gap()
  return text.append(outdated_checks(block.outer), text.map(block.checks, function(check)
    return not check.is_current and check.passed < gap and check
  end))
end

--- Compares the finished ready steps with their targets; ensure/resume/first_comparison.lua sets it while it has some.
---@type fun()?
checks.compare_ready_steps = nil

--- Call it before a fact is read. The position of a primary means nothing if somebody has started the primary again.
function checks.compare_before_read()
  if not checks.compare_ready_steps then return end
  lanes.await_others()
  if checks.compare_ready_steps then checks.compare_ready_steps() end
end

---@param block procedure.Block?
local function check_passed_facts(block)
  if not block then return end
  check_passed_facts(block.outer)
  while block.has_worked and block.passed_facts[1] do table.remove(block.passed_facts, 1)() end
end

---@param block procedure.Block?  around the change
---@param occasion procedure.Occasion
local function before_change(block, occasion)
  local lane = lanes.current()
  lane.is_in_present = true
  if checks.compare_ready_steps or unfollowed_checks(lane)[1] then lanes.await_others() end
  if checks.compare_ready_steps then checks.compare_ready_steps() end
  check_passed_facts(block)
  for _, check in ipairs(text.append(outdated_checks(block), unfollowed_checks(lane))) do
    check_once(check, occasion)
  end
end

--- The handler of this step or around it that has sent a change, and has then failed.
---@param step table
---@return string?
local function failed_handler(step)
  local paths = text.append({ step.options.is_handler and step.path or nil }, frames.handler_paths() or {})
  return text.first(paths, function(path) return (awaiting_handler[path] or {}).is_known_failure and path end)
end

--- Call it before the function of a step runs or continues.
---@param step table
---@param position procedure.Position?
function checks.before_function(step, position)
  local record, last = native.step_state(step.path), position and position.log.calls[position.log.finished]
  local has_begun = record.has_effect and not record.ever_finished or last and last.ending.is_skipped
  if has_begun and not awaiting_handler[step.path] then consume() end
  if not step.options.is_wait and not step.is_unguarded then
    local is_in_doubt = record.changed and not record.failed_exit_code
    before_change(step.frame.block, { is_in_doubt = is_in_doubt, repairs = failed_handler(step) })
  end
end

--- Call it before a manual task is ordered. With its answer on the command line, the person has already done it.
---@param path string
function checks.before_task(path)
  if not native.internal("operator/questions/answers").given(path) then before_change(frames.current().block, {}) end
end

return checks
