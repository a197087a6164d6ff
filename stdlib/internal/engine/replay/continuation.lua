-- Decides where the unfinished function of a step or an undo goes on. decision.lua says what has to be asked; this file
-- gives it the facts, and acts on the answer. Unless it is whole, a function continues at its first unfinished change.
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")
local call_log = native.internal("journal/call_log")
local decision = native.internal("journal/decision")
local decision_facts = native.internal("journal/decision_facts")
local doubt = native.internal("operator/questions/doubt")
local notes = native.internal("journal/notes")
local question_text = native.internal("engine/replay/question_text")
local step_options = native.internal("engine/step_options")
local text = native.internal("front/text")
local tracked = native.internal("engine/replay/tracked")

local raw_pcall, raw_error = native.pcall, error

local continuation = {}

---@type procedure.JournalView
local journal = {
  step = native.step_state,
  changes = native.attempt_changes,
  calls = native.attempt_calls,
  note = function(note) return note:read() end,
  has_inputs = function(path, call) return native.internal("process/reads").are_stored(path, call) end,
  rechecks = function(path)
    local block = text.find(run.blocks, path, "path")
    return block and block.options.recheck
  end,
}

---@param path string
---@return procedure.CallLog
local function log_of(path) return call_log.of(native.attempt_calls(path), native.attempt_changes(path)) end

--- True if the function can get the recorded results of its reads up to this call.
---@param step table
---@param log procedure.CallLog
---@param last integer
---@return boolean
local function has_reads(step, log, last) return decision_facts.has_reads(journal, step.path, log, last) end

---@param step table
---@param has_lost_reply boolean?
---@return procedure.StepFacts
local function facts_of(step, has_lost_reply)
  local options = step.options or {}
  return decision_facts.of_step(journal, step.path,
    { is_whole_now = step.is_whole, has_lost_reply = has_lost_reply, has_goal = options.done or options.verify })
end

--- True if the operator has accepted an edit since the step's last attempt, in this process or an earlier one.
---@param step table
---@return boolean?
local function follows_edit(step)
  local edit = notes.script_edited():read()
  return run.is_edited or edit and edit.record > (native.step_state(step.path).attempted or 0)
end

--- The question that the journal shows for an unfinished step; nil: it continues by itself.
---@param step table
---@return procedure.Asked?
function continuation.question_of(step)
  local facts = facts_of(step)
  local question = decision.about(facts)
  return question and question_text.add(question, step, assert(facts.log), follows_edit(step))
end

---@param step table
---@param log procedure.CallLog
---@param question procedure.OpenQuestion
---@param failure any
---@return string
local function ask(step, log, question, failure)
  local asked = question_text.add(question, step, log, follows_edit(step))
  asked.failure = failure
  local answer = doubt.choose(step, asked)
  if answer == "stop" and failure and question.is_whole then raw_error(failure, 0) end
  if answer == "stop" then doubt.refuse(step) end
  return answer
end

--- A second command beside one that may be running is never right, so only answers that send nothing are taken.
---@param step table
local function check_ended(step)
  local command = tracked.unended[step.path]
  if not command or text.starts(doubt.word_for(step) or "", "skip") then return end
  local failure = native.to_error(command.failure)
  raw_error(native.new_error(failure.code, ("%s: %s. When the host is back, a resume fetches the result. If you know"
    .. " that the command has done its work, resume with --in-doubt skip"):format(tracked.reason(command),
    failure.message), { target = failure.target, cause = failure }), 0)
end

--- The position after the finished changes.
---@param step table
---@param log procedure.CallLog
---@param reads_live boolean?
---@param keeps_all boolean?  see call_log.with_reads
---@return procedure.Position
local function position_in(step, log, reads_live, keeps_all)
  local position = { log = log, may_read = reads_live, may_differ = follows_edit(step), has_failed = step.has_failed }
  if reads_live or not has_reads(step, log, log.finished) then return position end
  local longer = call_log.with_reads(log, step.has_failed, keeps_all)
  -- After a clean-up, a repeatable change such as a stop has to be sent again.
  local is_reverted = not keeps_all and decision_facts.reverter(journal, step.path)
  if not is_reverted and has_reads(step, longer, longer.finished) then position.log = longer end
  position.replays = true
  return position
end

--- True if the step's only change was sent before the operator has accepted a new value of a fact. A retry of that
--- change has the new value, so it is not compared with the recorded call.
---@param step table
---@param question procedure.OpenQuestion
---@return boolean
local function follows_new_fact(step, question)
  if not question.has_one_change or step.is_undo then return false end
  local sent_at = native.step_state(step.path).last_change
  return native.internal("process/renewed_facts").after(step.frame, sent_at) ~= nil
end

---@param called string
---@return boolean
local function deletes_known_object(called)
  return native.internal("engine/replay/function_reads").deletes_known_object(called)
end

--- Decides about a step or an undo that has sent an unrepeatable change, and whose goal does not hold.
---@param step table
---@param failure any  of the attempt that has just lost a reply
---@return procedure.Position|"skipped"|nil  nil: the whole function runs
function continuation.decide(step, failure)
  local facts = facts_of(step, failure ~= nil)
  -- Once the operator wants a step of a finished ctx:try again, it is like any other.
  facts.given_up = facts.given_up and not step.is_taken_on
  local question, log = decision.about(facts), assert(facts.log)
  local is_whole = facts.acted or question and question.is_whole
  if not is_whole or facts.is_whole ~= step.is_whole then check_ended(step) end
  if question and is_whole then
    return text.starts(ask(step, log, question, failure), "skip") and "skipped" or nil
  end
  -- These answers are also taken where stored reads have made their question unnecessary.
  local has_read = facts.has_reads and log.finished > 0 and log.calls[log.finished].after_read
    and (not question or question.choices[1] == "retry")
  ---@type string|false|nil
  local answer = (step.has_failed or has_read) and doubt.takes(step, "restart")
    or has_read and (doubt.takes(step, "continue") or doubt.takes(step, "skip-rest"))
    or question and ask(step, log, question, failure)
  if answer == "skip-rest" then return "skipped" end
  if answer == "skip" then
    native.record("return", { path = step.path, number = log.unfinished, is_skipped = true })
    -- This question has already named the risks of continuing, so they need no second one.
    local has_seen_risks = question and question.choices[1] == "continue" and step.decided_by ~= "--in-doubt"
    step.has_failed, step.decided = nil, has_seen_risks and "continue" or nil
    return continuation.decide(step)
  end
  step.restarts = answer == "restart" or answer == "retry" and follows_new_fact(step, assert(question))
  if step.restarts or log.is_parallel then return nil end
  local position = position_in(step, log, answer == "continue" and (step.decided_by == "--in-doubt"
    or not facts.has_reads))
  -- A deletion in doubt is for what the step had read. That may be gone, and something newer may have its name.
  local unfinished = answer == "retry" and not question.has_failed and log.calls[log.unfinished]
  if unfinished and deletes_known_object(unfinished.called) and has_reads(step, log, log.unfinished) then
    position.resends = "always"
  end
  return position
end

--- The question after a function has met an obstacle.
---@param step table
---@param log procedure.CallLog
---@param obstacle procedure.Hindrance
---@return procedure.Asked
local function question_about(step, log, obstacle)
  local call, position = log.calls[obstacle.number or #log.calls], assert(obstacle.position)
  local sent = native.step_state(step.path).sent
  local question = { path = step.path, key = decision.key(step.path, sent), option = "in_doubt", choices = {},
    meanings = {}, state = decision.cannot_continue(obstacle.text) }
  local function offer(word, meaning)
    question.choices[#question.choices + 1], question.meanings[word] = word, meaning
  end
  if obstacle.kind == "unfinished" then
    if has_reads(step, log, obstacle.number) and not obstacle.has_lost_read then
      offer("resend", "send the unfinished change as recorded, and continue with what the step read then")
      question.in_tests = (call.changes[1] or {}).repeatable and "resend" or nil
    end
    offer("continue", "follow the new reads, without the unfinished change")
  elseif obstacle.kind == "replaced" then
    offer("continue", "the skipped change has moved or is gone from the script: send the new call, but not that one")
    if obstacle.has_same_function then offer("same", "the new call is the skipped change, corrected: send neither") end
  elseif obstacle.kind == "rejected" then
    offer("retry", "send the last change again, and continue")
  elseif obstacle.follows_replay and not step.keeps_reads then
    offer("continue", "read everything again; the finished changes still hold")
  elseif not position.replays or position.log.finished < log.expected - 1 then
    local may_keep = not step.keeps_reads and not step.has_lost_read
    if may_keep and call and call.after_read and has_reads(step, log, #log.calls) then
      offer("keep", "the finished changes still hold: continue with what the step read before them")
    end
  end
  -- A command that has failed is what --in-doubt retry is for, also if the script checks its exit code itself.
  question.has_failed = obstacle.kind == "rejected" and call_log.has_accepted_failure(call.changes)
  if question.choices[1] and not question.has_failed then
    question.step_key, question.option = question.key, nil
    question.key = decision.key(step.path, sent, obstacle.kind or question.choices[1] == "keep" and "order" or "reads")
  end
  offer("restart", decision.MEANINGS.restart)
  offer("skip-rest", decision.MEANINGS["skip-rest"])
  if obstacle.may_pass then offer("again", "the cause was outside of the script, and you have corrected it") end
  return question
end

--- True if a kill has hidden the result of a change that only has to be checked.
---@param call procedure.Call
---@return boolean
local function is_provable(call)
  local change = call.changes[1]
  return native.internal("engine/replay/function_reads").can_prove(call.called)
    and change and (not change.answered or change.error.maybe_applied)
end

--- The position from which a function gets back to its write with the same reads, and sends nothing twice.
---@param step table
---@param stale procedure.StaleWrite
---@param position procedure.Position  of the pass that has reached the write
---@return procedure.Position?  nil: there is none
local function position_before(step, stale, position)
  if position.fresh then return nil end
  -- The journal of a plan does not have the changes that it has listed.
  if native.is_plan() then return setmetatable({ planned = stale.memory.made }, { __index = position }) end
  local before = position_in(step, log_of(step.path), false, true)
  local log, finished = assert(before.log), assert(position.log).finished
  for number = finished + 1, stale.number - 1 do
    local call = log.calls[number]
    if not call or call.session or call.has_callback and not call.ending.is_pure then return nil end
  end
  -- After a clean-up, the write is sent again although it had succeeded.
  log.finished, before.resends = math.min(log.finished, math.max(finished, stale.number - 1)), position.resends
  return before.replays and before or nil
end

--- Decides about a function that would overwrite a changed file: at that write, and again after its trial.
---@param step table
---@param obstacle procedure.Hindrance
---@return procedure.Position|"skipped"|nil
local function decide_about_file(step, obstacle)
  local changed_file = native.internal("engine/replay/changed_file")
  local log, position = log_of(step.path), assert(obstacle.position)
  local trial = position.trial
  local stale = trial and trial.stale or assert(obstacle.stale)
  -- A host that does not answer is a failure like any other.
  if stale.failure and stale.failure.retryable then raw_error(stale.failure, 0) end
  local before = trial and trial.old or position_before(step, stale, position)
  local of_trial = not trial and changed_file.trial_position(step.path, stale, before, log)
  if of_trial then return of_trial end
  if trial and obstacle.kind ~= "tried" then trial.problem = obstacle.text end
  local answer = ask(step, log, changed_file.question(step.path, stale, trial, log))
  step.restarts = answer == "restart"
  if answer == "skip-rest" or answer == "restart" then return answer == "skip-rest" and "skipped" or nil end
  if trial and answer == "follow" then
    trial:record()
    return trial:position()
  end
  if answer == "overwrite" then changed_file.allow(step, stale) end
  if position.fresh then return { fresh = position.fresh:from_start() } end
  return before or continuation.decide(step)
end

--- Decides about a function that has met an obstacle.
---@param step table
---@param obstacle procedure.Hindrance
---@return procedure.Position|"skipped"|nil
local function decide_again(step, obstacle)
  local log, position = log_of(step.path), assert(obstacle.position)
  if obstacle.kind == "stale" or position.trial then return decide_about_file(step, obstacle) end
  if obstacle.kind == "astray" then
    local fresh = position.fresh:second_try()
    if fresh then return { fresh = fresh } end
    step.has_failed = position.fresh.has_failed
    return position_in(step, log, false, not step.was_reverted)
  end
  if obstacle.kind == "unfinished" and not position.resends and is_provable(log.calls[obstacle.number])
    and has_reads(step, log, obstacle.number) then
    position.resends = "if applied"
    return position
  end
  step.has_lost_read = step.has_lost_read or obstacle.has_lost_read
  local answer = ask(step, log, question_about(step, log, obstacle))
  step.restarts, step.keeps_reads = answer == "restart", step.keeps_reads or answer == "keep"
  if answer == "skip-rest" or answer == "restart" then return answer == "skip-rest" and "skipped" or nil end
  if answer == "resend" then
    position.resends = "always"
    return position
  end
  if answer == "again" then return position_in(step, log, position.may_read, true) end
  if not obstacle.kind then return position_in(step, log, answer == "continue", true) end
  native.record("return", { path = step.path, number = obstacle.number, is_corrected = answer == "same" or nil,
    is_dropped = answer ~= "same" or nil, may_move = obstacle.kind == "replaced" or nil })
  return position_in(step, log_of(step.path), position.may_read, true)
end

--- True if a fresh start would read what the function itself has deleted.
---@param step table
---@param log procedure.CallLog
---@return boolean
local function has_deleted(step, log)
  local effects = native.internal("journal/subjects").changes_of(step.path)
  return text.any(log.calls, function(call)
    local change = call.changes[#call.changes]
    local may_have_effect = change and (change.done or change.sent and (not change.error or change.error.maybe_applied))
    return may_have_effect and call.after_read
      and (call.called:find("[.:]delete") or (text.find(effects, change.record, "record") or {}).deletes)
  end)
end

--- Where a function begins that has sent only repeatable changes; nil: at its start, and nothing compares it. It starts
--- afresh, because an operator may have reverted its fence, unless it has deleted something.
---@param step table
---@return procedure.Position?
local function position_after_repeatable(step)
  local options, record = step.options, not step.is_whole and native.step_state(step.path)
  if not record or record.is_whole or not record.changed or not record.may_repeat or record.acted then return nil end
  if step.restarts or options.repeatable or doubt.takes(step, "restart") then return nil end
  local log = log_of(step.path)
  -- The steps of the built-in libraries are written for a fresh start.
  local own = step.is_undo and options.undo or (options.roots or options).run
  if not log.calls[1] or log.is_parallel or not native.internal("journal/source_text").is_of_site(own) then
    return nil
  end
  step.was_reverted = decision_facts.reverter(journal, step.path) ~= nil
  if not step.was_reverted and has_deleted(step, log) and has_reads(step, log, #log.calls) then
    local position, last = position_in(step, log, false, true), log.calls[#log.calls]
    local is_resent = deletes_known_object(last.called) and not call_log.has_succeeded(last)
    position.resends = is_resent and "always" or nil
    return position
  end
  if options.done or run.is_edited then return nil end
  return { fresh = native.internal("engine/replay/fresh_start").new(step.path, log.calls,
    step.has_failed or not step.is_taken_on) }
end

--- What is left to do after a failure in this process.
---@param step table
---@return boolean is_finished  all its changes have succeeded, the last one since the previous call of this function
---@return boolean is_clear  it can continue without a question
---@return boolean has_unfinished
function continuation.assess(step)
  local facts = facts_of(step, true)
  local log = assert(facts.log)
  facts.acted = nil
  -- A function may raise a recorded error again, which is no reason to call it once more.
  local last = log.calls[#log.calls]
  local is_new = last ~= nil and step.assessed_call ~= last.record
  step.assessed_call = last and last.record
  return is_new and log.finished == #log.calls, not decision.about(facts), log.unfinished ~= nil
end

--- Records an attempt, and calls fn(...) in the scope of the step or undo.
---@param step table
---@param position procedure.Position?
---@param scope table  for frames.scoped; its field `step` is added here
---@param fn function
---@param ... any
---@return any
function continuation.attempt(step, position, scope, fn, ...)
  step.decided, step.has_failed = nil, nil
  doubt.forget_about_cleanups()
  tracked.note_step(step)
  native.append("attempt", { path = step.path, number = not step.is_undo and step.s.attempt or nil,
    api = not step.is_whole and 2 or nil, continues = position and true })
  scope.step = step_options.scope(step.path, step.options, step.frame)
  if step.is_whole then return frames.scoped(scope, fn, ...) end
  return frames.scoped(scope, continuation.watch, step, position, fn, ...)
end

--- Calls the function of a step, with its calls and its variables watched.
---@param step table
---@param position procedure.Position?
---@param fn function
---@param ... any
---@return any
function continuation.watch(step, position, fn, ...)
  local tracker = step.tracker
  if tracker and not step.options.batches then
    local record = step.is_taken_on and not step.restarts and native.step_state(step.path)
    tracker:begin_run(record and record.has_effect and not record.ever_finished and not (position or {}).replays,
      step.was_stopped)
  end
  local ok, value = raw_pcall(native.internal("engine/replay/calls").watch, step, position, fn, ...)
  step.was_stopped = step.obstacle ~= nil
  if tracker then frames.shielded(tracker.end_run, tracker, ok) end
  native.must_finish(native.fiber(), false)
  if not ok then raw_error(value, 0) end
  return value
end

--- Call it when a step or an undo has finished.
---@param step table
function continuation.delete_reads(step)
  if not step.is_whole and (step.has_stored_reads or step.is_taken_on) then
    native.internal("process/reads").delete(step.path)
    native.internal("engine/replay/temp_files").release(step.path)
  end
end

--- Calls attempt(position) until it ends without meeting an obstacle. False: the operator has skipped the rest.
---@param step table
---@param position procedure.Position?
---@param attempt fun(position: procedure.Position?): any
---@return boolean has_returned
---@return any value
function continuation.run(step, position, attempt)
  -- The question that the operator has answered may not arise a second time, and a failure may have none.
  local may_skip = step.is_taken_on and (step.has_failed or doubt.was_asked(step.path))
  if may_skip and doubt.takes(step, "skip-rest") then return false, nil end
  local last = position and position.log.calls[#position.log.calls]
  if not (last and last.ending.is_skipped and doubt.word_for(step) == "skip") then doubt.check_unused_skip(step) end
  position = position or position_after_repeatable(step)
  while true do
    local ok, value = raw_pcall(attempt, position)
    local obstacle = step.obstacle
    step.obstacle = nil
    if ok then return true, value end
    if not obstacle then raw_error(value, 0) end
    local outcome = decide_again(step, obstacle)
    if outcome == "skipped" then return false, nil end
    position = outcome --[[@as procedure.Position?]]
  end
end

return continuation
