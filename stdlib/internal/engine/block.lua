-- Enters, verifies and leaves the block of a ctx:during. block_state.lua tells how far it has come.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local decision = native.internal("journal/decision")
local doubt = native.internal("operator/questions/doubt")
local enclosures = native.internal("engine/enclosures")
local expiry = native.internal("engine/expiry")
local points = native.internal("process/points")
local step_kind = native.internal("step_kind")
local steps = native.internal("engine/step")
local text = native.internal("front/text")
local tracked = native.internal("engine/replay/tracked")

local raw_pcall, raw_error = native.pcall, error

---@class procedure.Block
local Block = native.internal("engine/block_state")

--- Restores what the finished rounds of `enter` or `leave` have put in variables, such as the id of a silence.
---@param kind "enter"|"leave"
function Block:restore_variables(kind)
  for _, round in ipairs(self:rounds()) do
    if round[kind] and (round[kind].finished or kind == "enter" and run.mode == "settle") then
      native.internal("engine/replay/variables").restore(
        round[kind .. "_prefix"] .. self:step_path(kind, round.number), { run = self.options[kind] })
    end
  end
end

---@param options table  StepOptions of one of its steps
function Block:add_own_options(options)
  for _, name in ipairs { "timeout", "command_timeout", "every", "repeatable", "sensitive" } do
    options[name] = self.options[name]
  end
end

--- Runs one of its steps in the frame around it.
---@param kind "enter"|"verify"|"leave"
---@param round integer
---@param prefix string?  that the step already has
---@param options table  StepOptions
---@param is_unguarded boolean?
function Block:run_step(kind, round, prefix, options, is_unguarded)
  ---@type procedure.BlockPart
  local part = { block = self, prefix = prefix or run.mode == "rollback" and step_kind.UNDO or "",
    follows_failure = kind == "leave" and self:phase() ~= "returned", is_unguarded = is_unguarded,
    enters_again = kind == "enter" and round > 1 }
  options.is_of_block = true
  self:add_own_options(options)
  local function run_it() frames.inside(self.frame, steps.of_block, self:step_name(kind, round), options, part) end
  local enclosure = run.mode == "rollback" and self.frame.enclosure or nil
  frames.in_rounds(part.prefix .. self:step_path(kind, 1), enclosures.guarded, enclosure, run_it)
end

---@param round integer
---@param prefix string?
function Block:run_enter(round, prefix)
  self:run_step("enter", round, prefix, { roots = { run = self.options.enter }, run = function(s)
    self.is_found_ended = nil
    self.values[round] = { value = self.options.enter(s) }
    -- A value that is no data, such as a handle, matters only to a `leave` that takes it.
    return self:takes_value() and self.values[round] or {}
  end })
end

--- Makes a state that this run has not entered its own, so that `leave` ends it.
function Block:adopt()
  local rounds = self:rounds()
  local path = (run.mode == "rollback" and step_kind.UNDO or "") .. self:step_path("enter", #rounds + 1)
  local result = self:takes_value() and not self.options.find_value and self:result_of(rounds[#rounds])
  self:record_pending("registered")
  native.append("step", { path = path, block = true })
  native.record("end", { path = path, state = "already", seen = "found in effect",
    value = result and rounds[#rounds].enter.value or nil })
  self.values[#rounds + 1], self.is_foreign = result or nil, false
end

--- True for an `enter` that was cut off after changes that have all succeeded. It can still return its value.
---@param round procedure.Round
---@return boolean
function Block:can_finish_enter(round)
  local step = { path = round.enter_prefix .. self:step_path("enter", round.number), is_whole = false }
  if round.enter.finished or round.enter.is_whole or round.leave then return false end
  local is_finished, is_clear = native.internal("engine/replay/continuation").assess(step)
  return is_finished and is_clear
end

--- A state that is half left is neither in effect nor ready for another `enter`.
function Block:finish_leaving()
  local round = self:round_to_finish()
  if not round or not self:is_healthy_now() then return end
  local ok, failure = raw_pcall(self.leave_round, self, round)
  if ok then return end
  -- A `leave` that fails because of the body's work must not prevent the undos of that work.
  local has_failed = not native.is_stop(failure) and native.to_error(failure).code:find("%.exit$")
    or native.is_error(failure) and failure.code:find("^service%.")
  if not (has_failed and self.options.active and self:is_active()) then raw_error(failure, 0) end
  native.warn(('the `leave` of "%s" has failed again, so the block stays in effect: %s'):format(self.path,
    native.to_error(failure).message))
end

--- For a state that this run has found, and has not made its own: a run of another state directory may have set it.
---@param has_body_ended boolean
function Block:check_foreign_owner(has_body_ended)
  if not self:rounds()[1] then points.call("block_found", self, has_body_ended) end
end

--- Makes the state hold, unless it does.
function Block:enter()
  notes.block(self.path):append { recheck = self.options.recheck,
    is_left_on_failure = self.options.on_failure == "leave" or nil,
    asks = self:needs_person(), is_verified_in_rollback = self:needs_person() and not self:needs_person(true) or nil }
  for _, round in ipairs(self:rounds()) do
    if round.leave then tracked.await_step(round.leave_prefix .. self:step_path("leave", round.number)) end
  end
  self:finish_leaving()
  local round, prefix = self:round_to_enter(function() return self:is_active() end)
  local needs_further_round = round and round > 1 and not prefix
  self.is_found_ended = needs_further_round and self.options.active ~= nil and not self:half_left_round()
  if round then points.call("before_enter", self, round) end
  local is_first_visit = run.mode == "run" and not round and not self:rounds()[1]
  if is_first_visit and self:has_crashed() and doubt.halt(self:found_question()) == "end" then self:adopt() end
  if is_first_visit then self:check_foreign_owner(false) end
  self.is_foreign = not round and not self:open_rounds()[1]
  if self.is_foreign and run.mode == "rollback" then self:check_foreign_owner(true) end
  if not self.is_foreign then
    self:record_pending("registered")
  elseif run.mode ~= "rollback" or not self:rounds()[1] or self:is_harmless() then
    native.warn(('"%s" is already in effect, and not by this run, so it stays in effect afterwards'):format(self.path))
  end
  if not round then return end
  local before, planned_before = native.journal_length(), native.is_plan() and native.planned_changes()
  self:run_enter(round, prefix)
  -- An interrupted `enter` may be finished from the record, although somebody has ended the state since.
  local is_from_record = prefix and not self:has_sent_after("enter", round, before)
    and not (planned_before and native.planned_changes() > planned_before)
  if is_from_record and self.options.active and not self:is_active() then self:run_enter(round + 1, nil) end
  self.entered_at, self.is_found_ended = native.journal_length(), nil
end

--- Call it before a step of the body makes a change. It enters the blocks around it too, each once in a process.
function Block:begin_work()
  while self.entering do native.wait_latch(self.entering, ('"%s" to be entered'):format(self.path)) end
  if self.has_worked then return end
  points.call("block_needed", self)
  if self.outer then self.outer:begin_work() end
  if self.entering or self.has_worked then return self:begin_work() end
  local latch = native.latch()
  self.entering = latch
  if self:phase() ~= "working" then self:set_phase("entering") end
  local ok, failure = raw_pcall(self.enter, self)
  self.entering, self.has_worked = nil, ok or nil
  native.open_latch(latch)
  if not ok then raw_error(failure, 0) end
  self:set_phase("working")
end

--- Waits until the health check passes, if there is one.
function Block:verify()
  local is_undone = run.mode == "rollback" or native.rolling_back()
  local check = is_undone and self.options.verify_undo or self.options.verify
  if not check then return end
  self:run_step("verify", 1, nil, { done = expiry.checked(self, check), roots = { done = check }, run = function() end,
    is_wait = true, reuses_verify = not self.options.verify_undo })
  if is_undone then expiry.confirm_undos(self) end
end

--- Raises unless the operator gives the question's one answer.
---@param question procedure.OpenQuestion
---@param shown string?
function Block:ask(question, shown)
  ---@cast question procedure.Asked
  question.text = shown
  if doubt.choose({ path = self.leave_path, is_taken_on = run.resuming, frame = self.frame }, question) == "stop" then
    frames.fail("procedure.refused", ('"%s" stays in effect, because the answer was to stop'):format(self.path))
  end
end

---@param round procedure.Round
---@param is_unguarded boolean?
function Block:leave_round(round, is_unguarded)
  if self:takes_value() and self:can_finish_enter(round) then self:run_enter(round.number, round.enter_prefix) end
  local result, leave = self:result_of(round), self.options.leave
  if not result and self.options.find_value then
    leave = function(_, s) self.options.leave(self.options.find_value(s), s) end
  elseif not result and self:takes_value() then
    self:ask({ path = self.path, key = decision.key(self.path, round.number, "no value"), option = "in_doubt",
      choices = { "skip-rest" },
      meanings = { ["skip-rest"] = "you have left that state by hand, or it was never entered" } },
      ('`leave` of "%s" needs the value of `enter`, which the journal does not have. `enter` sent:\n%s')
        :format(self.path, native.attempt_text(round.enter_prefix .. self:step_path("enter", round.number))))
    leave = function(_, _) end
  end
  self:run_step("leave", round.number, round.leave_prefix,
    { roots = { run = self.options.leave }, run = function(s) leave((result or {}).value, s) end }, is_unguarded)
end

--- Raises while a command of the body or of `enter` may be running.
function Block:check_commands_ended()
  local command = tracked.may_run_within(self.path, { step_kind.CLEANUP, step_kind.UNDO })
  for _, round in ipairs(self:rounds()) do
    command = command or tracked.may_run_in(round.enter_prefix .. self:step_path("enter", round.number))
  end
  if not command then return end
  self:stay(tracked.reason(command))
  raw_error(command.failure, 0)
end

--- Calls `leave` for each round that needs it.
---@param is_unguarded boolean?  after a failure, as for a clean-up
function Block:leave(is_unguarded)
  for _, round in ipairs(self:open_rounds()) do self:leave_round(round, is_unguarded) end
  if self:is_pending() then self:record_pending("ran") end
  self.has_worked, self.stays, self.entered_at = nil, nil, nil
end

--- Raises if the work inside it has not ended.
function Block:check_may_leave()
  self:check_commands_ended()
  local pending = self:pending_inside()
  if not pending then return end
  local reason = ('"%s" inside it is pending'):format(pending)
  self:stay(reason)
  frames.fail("procedure.in_effect", ('"%s" cannot be left, because %s'):format(self.path, reason))
end

--- Waits for the check after `leave`. A state that somebody else has set was not left, so there is nothing to check.
function Block:verify_left()
  if self.options.verify_after_leave and self:rounds()[1] and not self.is_foreign then self:verify() end
end

--- Leaves the state in a rollback or in `opshost cleanup`, if the host is known to be healthy.
function Block:release()
  local phase, is_open = self:phase(), self:open_rounds()[1] ~= nil
  if not is_open and not self.has_worked and not self:awaits_verify() then return self:leave() end
  self:check_may_leave()
  local has_failed = phase == "working" or phase == "undoing" and run.mode ~= "rollback"
    or text.find(self:sent_undos(), false, "finished") ~= nil
  local is_always_left = self.options.on_failure == "leave"
  if not self.options.verify_after_leave and (not is_always_left or self.has_worked) then
    local ok, failure = raw_pcall(self.verify, self)
    if not ok and not is_always_left then frames.shielded(self.stay, self, "its `verify` has not passed") end
    if not ok and is_always_left and not native.is_stop(failure) then self:leave() end
    if not ok then raw_error(failure, 0) end
  end
  local question = is_open and self:question_before_leaving(has_failed)
  if question then self:ask(question, question.text) end
  -- A second attempt of the rollback has to come back for the check.
  if self.options.verify_after_leave and run.mode == "rollback" then self:set_phase("undoing") end
  self:leave()
  self:verify_left()
  local has_returned = phase == "returned" and run.mode ~= "rollback"
  self:set_phase(not has_returned and "released" or expiry.is_recorded(self) and "returned" or "ended")
end

points.plug("engine/block", {
  before_function = function(step)
    if step.frame.block and run.mode == "run" and not step.is_of_block then step.frame.block:begin_work() end
  end,
})

return Block
