-- The state that ctx:during holds, such as a drained host. The journal alone says whether it is in effect:
--
--   "NAME (enter)", "NAME (leave)"  steps. A block that is entered again has further rounds: "NAME (enter) (2)". In a
--                                   rollback their paths begin with "undo: "
--   "NAME (leave)"                  also a clean-up, which is pending while the state is in effect. So the report, the
--                                   locks and `opshost cleanup` know it. It has no group, and so reopens no step
--   "NAME (phase)"                  a fact: how far the body has come
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local decision = native.internal("journal/decision")
local decision_facts = native.internal("journal/decision_facts")
local points = native.internal("process/points")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

--- entering  the body has not begun
--- working   the body has begun, and has not returned: its host may be broken
--- returned  the body has returned; `verify` and `leave` come next
--- undoing   a rollback has begun the undos of a body that had not failed
--- released  the state was left, although the body is unfinished or undone
--- ended     the body has returned, and the state was left
---@alias procedure.Phase "entering"|"working"|"returned"|"undoing"|"released"|"ended"

---@class procedure.Round
---@field number integer
---@field enter table  native.step_state
---@field leave table?
---@field enter_prefix string?
---@field leave_prefix string?

---@class procedure.Block
---@field name string
---@field path string
---@field leave_path string
---@field options table  DuringOptions
---@field frame table  around it
---@field outer procedure.Block?
---@field stays boolean?  it has failed in this process, and its state is still in effect
---@field failure any  the error with which its host counts as failed, also if the script catches it
---@field has_worked boolean?  this process has entered it, or has found the state in effect
---@field is_planned_unless_so boolean?  in a plan: it is in effect now, which an earlier change may alter
---@field checks procedure.Check[]  of its body, which an earlier process has passed
---@field protecting_checks procedure.Check[]  before it
---@field passed_facts function[]  each compares a fact that the resume has passed before it has entered the block
---@field needs_no_state boolean?  the operator accepts its `verify` although the state has ended
---@field entered_at integer?  the length of the journal when this process had run `enter`
---@field unused_steps table<string, true?>  of the blocks inside it that this process has left without any work
---@field awaits_task boolean?  this process has ordered a manual task inside it
---@field is_foreign boolean?  this process has found the state, and has not made it its own
---@field is_found_in_effect boolean?  in a rollback, although the run has left it (rollback/found_state.lua)
---@field is_starting boolean?  this process has called `leave`, and the `verify` after it has not passed
---@field deferred_enter function?  until its body reaches work (deferred_enter.lua)
---@field private attempted_before_rollback integer?
---@field is_found_ended boolean?  `active` is false, although the run has not left it
---@field private entering userdata?  a latch for other fibers of its body
---@field private values table<integer, { value: any }?>  what `enter` has returned in this process, by round
local Block = {}
Block.__index = Block

--- In the current frame.
---@param name string
---@param options table
---@return procedure.Block
function Block.new(name, options)
  local frame, path = frames.current(), frames.path(name)
  return setmetatable({ name = name, path = path, leave_path = frames.path(step_kind.of_block(name, "leave")),
    options = options, frame = frame, outer = frame.block, values = {}, checks = {}, passed_facts = {},
    protecting_checks = {}, unused_steps = {} }, Block)
end

--- The name of one of its steps.
---@param kind "enter"|"verify"|"leave"
---@param round integer
---@return string
function Block:step_name(kind, round) return step_kind.of_block(self.name, kind, round) end

---@param kind "enter"|"verify"|"leave"
---@param round integer
---@return string
function Block:step_path(kind, round) return step_kind.of_block(self.path, kind, round) end

---@param kind "enter"|"leave"
---@param round integer
---@return table? record
---@return string? prefix
function Block:recorded_step(kind, round)
  for _, prefix in ipairs { "", step_kind.UNDO } do
    local record = native.step_state(prefix .. self:step_path(kind, round))
    if record then return record, prefix end
  end
end

--- Also marks its steps as reached.
---@return procedure.Round[]
function Block:rounds()
  local rounds = {}
  native.step_state(self:step_path("verify", 1))
  while true do
    local round = { number = #rounds + 1 }
    round.enter, round.enter_prefix = self:recorded_step("enter", round.number)
    if not round.enter then return rounds end
    round.leave, round.leave_prefix = self:recorded_step("leave", round.number)
    rounds[round.number] = round
  end
end

--- What `enter` has returned; nil: it has not returned, or the journal could not keep its value.
---@param round procedure.Round
---@return { value: any }?
function Block:result_of(round)
  return self.values[round.number] or round.enter.finished and round.enter.value or nil
end

--- The rounds that need their `leave`, latest first. One `leave` is enough for rounds with the same value.
---@return procedure.Round[]
function Block:open_rounds()
  local rounds, open, is_covered = self:rounds(), {}, {}
  for number = #rounds, 1, -1 do
    local round = rounds[number]
    if round.enter.finished or round.enter.changed then
      local result = self:takes_value() and self:result_of(round)
      local key = not self:takes_value() and "" or result and native.internal("inputs/digest").unkeyed(result) or round
      open[#open + 1] = not is_covered[key] and not (round.leave and round.leave.finished) and round or nil
      is_covered[key] = true
    end
  end
  return open
end

---@return boolean
function Block:takes_value()
  local info = native.get_info(self.options.leave, "u")
  return info.nparams > 0 or info.isvararg
end

--- True for a state such as a silence, which takes nothing out of service.
---@return boolean
function Block:is_harmless() return self.options.on_failure == "leave" and not self.options.recheck end

--- The last record before which time has passed without its state, or that of a block around it; 0: none.
---@return integer
---@return procedure.Block?  that block
function Block:last_gap()
  local gap, block = 0, nil
  if self.outer then gap, block = self.outer:last_gap() end
  for _, round in ipairs(self.has_worked and self.options.recheck and self:rounds() or {}) do
    local own = math.max(round.enter.first_begun,
      round.leave and round.leave.changed and round.leave.last_change or 0)
    if own > gap then gap, block = own, self end
  end
  return gap, block
end

---@return procedure.Phase?
function Block:phase() return notes.phase(self.path):value() end

---@param phase procedure.Phase
function Block:set_phase(phase)
  if self:phase() ~= phase then notes.phase(self.path):append({ value = phase }, true) end
end

--- True from just before `enter` until after the last `leave`.
---@return boolean
function Block:is_pending()
  local state = native.cleanup_state(self.leave_path)
  return state ~= nil and state ~= "ran"
end

---@param state "registered"|"failed"|"ran"
---@param failure table?
function Block:record_pending(state, failure)
  if state ~= "failed" then points.call("block_pending", self, state == "registered") end
  if native.cleanup_state(self.leave_path) == state and not failure then return end
  native.record("cleanup", { path = self.leave_path, group = self.leave_path, state = state, error = failure },
    state ~= "registered")
end

--- Records why the state stays in effect, for the report and `show`.
---@param reason string
---@param is_of_body boolean?  the reason is a failure or a stop inside it
function Block:stay(reason, is_of_body)
  if not self:open_rounds()[1] then
    if self:is_pending() then self:record_pending("ran") end
    return
  end
  self.stays = true
  if self.is_found_ended then
    self:record_pending("failed", native.new_error("procedure.in_effect",
      ('"%s" is no longer in effect: somebody else has ended it'):format(self.name),
      { detail = { has_ended = true } }))
    return
  end
  local is_in_doubt = (self:open_rounds()[1].leave or {}).changed
  self:record_pending("failed", native.new_error("procedure.in_effect", ('"%s" %s in effect, because %s')
    :format(self.name, is_in_doubt and "may still be" or "stays", reason),
    { detail = is_of_body and { is_of_body = true } or nil }))
end

---@return boolean
function Block:is_active()
  local is_active = frames.scoped({ step = false, read_only = true, sensitive = self.options.sensitive },
    self.options.active)
  if type(is_active) == "boolean" then return is_active end
  frames.fail("procedure.not_boolean",
    ('`active` of "%s" returned %s, not a boolean (a missing return?)'):format(self.path, type(is_active)))
  return false
end

--- True if the state holds, as far as that is known without another call of `active`.
---@return boolean
function Block:is_in_effect() return self.is_found_in_effect or self:is_pending() and not self.is_found_ended end

--- True if the state holds because its service has failed, and not because somebody has set it.
---@return boolean
function Block:has_crashed()
  return self.options.has_crashed ~= nil and frames.inside(self.frame, frames.reading, self.options.has_crashed)
end

--- The round whose `enter` has to run or continue; nil: the state is in effect.
---@param is_active fun(): boolean
---@return integer? round
---@return string? prefix
function Block:round_to_enter(is_active)
  local rounds = self:rounds()
  local last = rounds[#rounds]
  if last and last.enter.seen == "partly in effect" then return #rounds + 1, nil end  -- see locks/inherited.lua
  local is_unfinished = last and not last.enter.finished and not last.leave
  if not (is_unfinished and last.enter.changed) then
    local leave = last and last.leave or {}
    local is_untouched = last and last.enter.finished and not leave.changed and not leave.finished
    local is_half_left = leave.changed and not leave.finished and not self.options.verify_after_leave
    if self.options.active and not is_half_left and is_active() or not self.options.active and is_untouched then
      return nil, nil
    end
  end
  if is_unfinished then return last.number, last.enter_prefix end
  return #rounds + 1, nil
end

---@return procedure.Round?
function Block:half_left_round()
  for _, round in ipairs(self:open_rounds()) do
    if round.leave and round.leave.changed then return round end
  end
  return nil
end

--- One check, without waiting. A host that cannot be checked is not healthy.
---@return boolean
function Block:is_healthy_now()
  local options = self.options
  if not options.verify or options.verify_after_leave or options.on_failure == "leave" then return true end
  local ok, is_healthy = frames.catch(frames.reading, options.verify, { attempt = 0, in_doubt = false })
  return ok and is_healthy == true
end

--- True if only a person can tell whether it is safe to leave the block after a failure.
---@param is_undone boolean?  a rollback has run the undos of its body
---@return boolean
function Block:needs_person(is_undone)
  if self.options.on_failure == "leave" then return false end
  if not self.options.verify and not self.options.verify_undo then return true end
  return self.options.verify_after_leave == true and not is_undone
end

---@param kind "enter"|"leave"
---@param round integer
---@param record integer
---@return boolean
function Block:has_sent_after(kind, round, record)
  local step = self:recorded_step(kind, round)
  return step ~= nil and step.changed and step.last_change > record
end

--- The half-left round whose `leave` has to finish before the block is entered again. A service whose start has failed
--- is not started again, because its release is probably the cause.
---@return procedure.Round?
function Block:round_to_finish() return not self.options.verify_after_leave and self:half_left_round() or nil end

--- What ends the state.
---@return string
function Block:ending()
  return self.options.service and "start the service " .. self.options.service or "end that state"
end

--- The question about a state that is in effect without this run. A crashed service may be the very reason for the run,
--- or a server that must stay down.
---@return procedure.Asked
function Block:found_question()
  local rounds = #self:rounds()
  local shown = rounds == 0
    and ('The service %s has failed before the block "%s".\n'):format(self.options.service, self.path)
    or ('The run had left "%s", but that state is in effect again. Somebody may have set it on purpose, or the'
      .. " service may have crashed.\n"):format(self.path)
  return native.internal("operator/questions/doubt").about("found", { path = self.path, frame = self.frame,
    attempt = rounds > 0 and rounds or nil, text = shown, choices = { "end", "keep" }, in_tests = "keep",
    meanings = { ["end"] = ("nobody needs that state: %s at the end of the block"):format(self:ending()) } })
end

--- A clean-up or a block inside it that is pending, and so keeps it in effect: a stopped service, for example. Skipped
--- hosts do not count, and nothing keeps a block with on_failure = "leave".
---@return string?  its path
function Block:pending_inside()
  for _, path in ipairs(self.options.on_failure ~= "leave" and native.owed_cleanups() or {}) do
    local is_inside = text.starts(path, self.path .. "/")
    for _, item in ipairs(skips.items) do is_inside = is_inside and not text.starts(path, item.path .. "/") end
    if is_inside then return path end
  end
  return nil
end

--- The undos of its body that have sent a change.
---@return table[]  of native.recorded_steps
function Block:sent_undos()
  return text.map(native.recorded_steps(step_kind.UNDO .. self.path .. "/"), function(undo)
    return undo.changed and not undo.is_of_block and undo
  end)
end

--- The question before a rollback or `opshost cleanup` leaves the block after a failure; nil: there is none.
---@param has_failed boolean
---@return procedure.Asked?
function Block:question_before_leaving(has_failed)
  -- A `leave` that has begun had this answer, and has a question of its own.
  local is_rollback = run.mode == "rollback" or run.mode == "plan"
  -- The undos of a replaced run never run.
  local is_undone = is_rollback and not notes.inherited_block(self.leave_path):read()
  if not has_failed or not self:needs_person(is_undone) or self:half_left_round() then return nil end
  local recorded = text.append(native.recorded_steps(self.path .. "/"),
    native.recorded_steps(step_kind.undo_of(self.path .. "/")))
  local attempted = decision_facts.last_attempt_in(self.path, recorded, not is_rollback)
  -- A rollback may finish an inner `enter` of the run, which must not outdate the answer that it got at its start.
  if run.mode == "rollback" then
    attempted = self.attempted_before_rollback or attempted
    self.attempted_before_rollback = attempted
  end
  local question = decision.about_block(self.path, attempted, notes.numbered_keys():read()) --[[@as procedure.Asked]]
  question.text = ('The work inside "%s" has failed or was interrupted, and the block has no `verify` that could show'
    .. " whether it is safe to leave.\n"):format(self.path)
  return question
end

--- True if the check after `leave` has not passed yet, in the run or in its rollback.
---@return boolean
function Block:awaits_verify()
  local phase = self.options.verify_after_leave and self:phase()
  return phase == "undoing" or phase == "returned" and self:rounds()[1] ~= nil
end

return Block
