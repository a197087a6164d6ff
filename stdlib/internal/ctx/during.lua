-- ctx:during: a state that holds while a block of steps runs. block.lua changes it, block_undos.lua in a rollback.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local Block = native.internal("engine/block")
local expiry = native.internal("engine/expiry")
local no_return = native.internal("engine/no_return")
local person = native.internal("operator/questions/person")
local planned = native.internal("engine/plans/planned")
local replay = native.internal("process/replay")
local steps = native.internal("engine/step")
local unused_round = native.internal("engine/unused_round")
local waiting = native.internal("waiting")

local raw_pcall, raw_error = native.pcall, error

--- For a `leave` after a failure, where the timeout of the block is only meant for its `verify`.
local LEAVE_TIMEOUT = 120

---@param block procedure.Block
---@param body function
---@param deferred_enter function?  is called before the first work of the body
---@return boolean ok
---@return any value  or the failure
local function call_body(block, body, deferred_enter)
  local function call() return raw_pcall(frames.within, block.name, body, { block = block }) end
  local ok, value
  if deferred_enter then
    ok, value = native.internal("engine/deferred_enter").around(block, deferred_enter, call)
  else
    ok, value = call()
  end
  if ok and run.mode ~= "plan" and block:phase() == "ended" then block:restore_variables("leave") end
  if ok then return true, value end
  return planned.pass_group(block.path, "block", value)
end

---@param block procedure.Block
---@param body function
---@return any
local function plan(block, body)
  local block_plan = native.internal("engine/plans/block_plan")
  local result, is_entered
  local function enter() result, is_entered = block_plan.enter(block, "", 1), true end
  if not block.options.defers_enter then enter() end
  local ok, value = call_body(block, body, not is_entered and enter or nil)
  if not ok then raw_error(value, 0) end
  if not is_entered then return value end
  block_plan.finish(block, "", function()
    if result then block_plan.leave(block, "", 1, result.value) end
    return result ~= nil
  end)
  return value
end

--- For a rollback, which leaves its blocks later, and for `opshost cleanup`.
---@param block procedure.Block
---@param body function
---@return any
local function replay_block(block, body)
  if not block:phase() then replay.skips(block.path) end
  no_return.note_enter(block)
  local ok, value = call_body(block, body)
  no_return.note_leave(block)
  local is_interrupted = not ok and native.is_stop(value) and not frames.is_unwinding(value)
  if not run.rolls_back and not run.options.hand_over and not is_interrupted and block:is_pending() then
    local is_left, failure = frames.catch(block.release, block)
    replay.unleft = replay.unleft or not is_left and failure or nil
  end
  if not ok then raw_error(value, 0) end
  if not notes.block_ended(block.path):read() then replay.skips(block.path) end
  return value
end

--- For on_failure = "leave", and for a round without work. It has the limits of a clean-up.
---@param block procedure.Block
---@param timeout number
local function leave_after_failure(block, timeout)
  local ok, failure = raw_pcall(function()
    block:check_commands_ended()
    waiting.deadline(timeout, block.leave, block, true)
    if block:phase() == "working" then block:set_phase("released") end
  end)
  no_return.note_leave(block)
  if not ok and not block.stays then block:stay("its `leave` has failed: " .. native.to_error(failure).message) end
end

---@param block procedure.Block
---@param failure any
local function leave_if_unused(block, failure)
  if not unused_round.is_due(block, failure) then return end
  unused_round.record(block)
  leave_after_failure(block, math.max(block.options.timeout, LEAVE_TIMEOUT))
end

--- Leaves the state or records that it stays, and raises the failure.
---@param block procedure.Block
---@param failure any
---@param part "enter"|"body"|"verify"|"leave"  that has failed
local function fail(block, failure, part)
  local reason = part ~= "body" and ("its `%s` has not %s"):format(part, part == "verify" and "passed" or "finished")
    or native.is_stop(failure) and "the run was stopped inside it" or "a step inside it has failed"
  -- If the journal cannot be written, the block stays pending, and the first failure is the one to report.
  local is_after_leave = part == "verify" and block.options.verify_after_leave
  local was_out = (block.has_worked or is_after_leave) and block.options.on_failure ~= "leave"
  local may_leave = block.options.on_failure == "leave" and part ~= "enter" and part ~= "leave"
  if may_leave and not native.internal("engine/replay/variables").has_open_question then
    local timeout = block.options.timeout
    raw_pcall(frames.shielded, leave_after_failure, block, timeout > 0 and timeout or LEAVE_TIMEOUT)
  else
    if part == "body" then raw_pcall(frames.shielded, leave_if_unused, block, failure) end
    if not block.stays then raw_pcall(frames.shielded, block.stay, block, reason, part == "body") end
  end
  -- That includes a host that somebody else has drained.
  local is_out = block.stays or was_out
  block.failure = is_out and not native.is_stop(failure) and failure or nil
  local frame = block.failure and block.frame
  while frame do
    frame.block_failure = frame.block_failure or failure
    if frame.is_item then break end
    frame = frame.parent
  end
  raw_error(failure, 0)
end

---@param block procedure.Block
---@param part "enter"|"body"|"verify"|"leave"
---@param method fun(block: procedure.Block)
local function attempt(block, part, method)
  local ok, failure = raw_pcall(method, block)
  if not ok then fail(block, failure, part) end
end

---@param block procedure.Block
local function finish(block)
  attempt(block, "body", block.check_may_leave)
  if block.is_foreign then block:check_foreign_owner(true) end
  block:set_phase("returned")
  local is_verified_last = block.options.verify_after_leave
  if not is_verified_last then attempt(block, "verify", block.verify) end
  -- The service has crashed after its start, and the operator has removed the cause.
  local was_left = is_verified_last and block:rounds()[1] and not block:open_rounds()[1]
  if was_left and block:has_crashed() then block:adopt() end
  block.is_starting = is_verified_last and block:open_rounds()[1] ~= nil
  attempt(block, "leave", block.leave)
  attempt(block, "verify", block.verify_left)
  block.is_starting = nil
  block:set_phase("ended")
end

--- The `leave` of a later block would return a host that an earlier one keeps out.
---@param block procedure.Block
local function check_host_not_failed(block)
  local host = block.frame.item_host
  for _, other in ipairs(host and run.blocks or {}) do
    if other.failure and other.frame.item_host == host then
      frames.fail("procedure.in_effect", ('"%s" is not entered, because %s has failed in "%s"'):format(block.path, host,
        other.path))
    end
  end
end

---@param block procedure.Block
---@param body function
---@return any
local function run_block(block, body)
  local phase = block:phase()
  if not block.frame.settled and phase ~= "ended" then check_host_not_failed(block) end
  if not block.frame.settled and phase == "returned" and expiry.asks_to_repeat(block) then phase = block:phase() end
  -- A body that has returned before is entered only if one of its steps has to run again.
  local is_due = not block.frame.settled and phase ~= "returned" and phase ~= "ended"
  local function enter() attempt(block, "enter", block.begin_work) end
  if is_due then
    person.await_decision()
    steps.check_may_begin(block.path, not phase)
  end
  if is_due and not block.options.defers_enter then enter() end
  local ok, value = call_body(block, body, is_due and block.options.defers_enter and enter or nil)
  if ok and is_due and not block:phase() then block:set_phase("ended") end
  -- The replay of a finished ctx:try ends at the step that had failed. If that has failed the block, it stays.
  local has_ended = ok or frames.is_unwinding(value)
  if not ok and has_ended and phase == "working" then raw_error(value, 0) end
  local is_open = block.has_worked or block:is_pending()
    or block:phase() == "returned" and not block.frame.settled
  if not has_ended and is_open then fail(block, value, "body") end
  if has_ended and is_open then finish(block) end
  if not ok then raw_error(value, 0) end
  if not notes.block_ended(block.path):read() then notes.block_ended(block.path):set(true) end
  return value
end

---@param name string
---@param options table  DuringOptions
---@param body function
---@return any
return function(name, options, body)
  local block = Block.new(name, options)
  frames.refuse_in_read_only("the block", block.path)
  if native.step_path() then
    frames.fail("procedure.step_in_step", ('the block "%s" is inside the step "%s"; put the step inside the block'
      .. " instead"):format(name, native.step_path()))
  end
  if run.definition.shardable then native.internal("engine/shardable").check_place("the block", block.path) end
  frames.claim("cleanup", block.leave_path)
  for _, kind in ipairs { "enter", "verify", "leave" } do frames.claim("step", block:step_path(kind, 1)) end
  if run.mode == "plan" then return plan(block, body) end
  if run.resume_plan and not block:phase() and not frames.replaying_for_cleanup() then
    if block.outer then block.outer:begin_work() end
    block.has_worked = true
    return plan(block, body)
  end
  replay.reach("cleanup", block.leave_path)
  block:restore_variables("enter")
  if frames.rechecks(block.frame) then native.internal("resume/checks").pass_block(block) end
  if block.frame.is_left_out then return frames.within(name, body) end
  table.insert(run.blocks, block)
  local protecting = frames.collects_checks(block.frame) and native.internal("resume/protecting_checks")
  if protecting and not block:is_harmless() then block.protecting_checks = protecting.current() end
  local value = (run.mode == "settle" and replay_block or run_block)(block, body)
  if protecting and not block:is_harmless() then protecting.separate() end
  return value
end
