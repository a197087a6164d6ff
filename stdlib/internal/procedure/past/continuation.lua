-- Decides where the unfinished function of an `api = 2` step or undo goes on. It continues at its first unfinished
-- change, unless that change is in doubt, or continuing could be wrong: then the operator decides.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")
local doubt = native.internal("procedure/questions/doubt")
local text = native.internal("front/text")
local tracked = native.internal("procedure/past/tracked")

local raw_pcall, raw_error = native.pcall, error

local continuation = {}

local MEANINGS = {
  retry = "send the unfinished change again, and continue",
  skip = "the unfinished change is done: continue after it",
  continue = "the finished changes still hold: send the rest, including an unfinished change",
  restart = "run the whole step again, including its finished changes",
  ["skip-rest"] = "you have done the rest by hand: treat the whole step as done",
  stop = "change nothing",
}
local MOST_LISTED = 20
--- The changes whose effect a read of their path can prove.
local PROVABLE = { write_file = true, mkdir = true, delete = true }

--- Loaded late, because most runs have no such step.
---@param path string
---@return procedure.CallLog
local function log_of(path) return native.internal("procedure/records/call_log").read(path) end

--- True if the rules of this file apply to the step's last attempt.
---@param step table
---@param record table  native.step_state
---@return boolean
function continuation.applies(step, record) return step.api == 2 or record.api == 2 end

--- What has run since the attempt, and may have reverted its finished changes.
---@param step table
---@param record table
---@return string?
local function reverter_of(step, record)
  if record.reopened_at > record.attempted then return "a clean-up" end
  local block = step.frame and step.frame.block
  while block do
    if block.options.recheck and block:was_left_after(record.attempted) then
      return ('`leave` of "%s"'):format(block.path)
    end
    block = block.outer
  end
  return nil
end

--- True if the function can get the recorded results of its reads up to this call.
---@param step table
---@param log procedure.CallLog
---@param last integer
---@return boolean
local function has_reads(step, log, last)
  for position = 1, run.records_inputs and last or 0 do
    if not native.internal("procedure/records/reads").are_stored(step.path, log.calls[position]) then return false end
  end
  return run.records_inputs == true and not log.is_parallel
end

--- Why continuing could be wrong, as far as the journal shows it.
---@param step table
---@param record table
---@param log procedure.CallLog
---@return string? obstacle
---@return boolean? can_be_accepted  the operator can judge it
local function obstacle_of(step, record, log)
  if record.api ~= step.api then
    return ("it began with api = %d, and the procedure now has api = %d"):format(record.api, step.api)
  end
  if log.is_parallel then
    local has_finished = log.finished > 0
    for _, change in ipairs(native.attempt_changes(step.path)) do
      has_finished = has_finished or change.done and not change.repeatable
    end
    return has_finished and "it makes changes inside a fan-out or a lock, whose order is not known" or nil
  end
  local session, is_in_transaction
  for position = 1, log.finished do
    session = log.calls[position].session or session
    is_in_transaction = session == "begin" or is_in_transaction and session ~= "commit"
    if session == "other" or is_in_transaction and position == log.finished then
      return "a finished change was part of a session, which has ended with its settings, locks and temporary data"
    end
  end
  if log.finished == 0 then return nil end
  local reverter, read = reverter_of(step, record), log.calls[log.finished].after_read
  local reasons = {}
  reasons[#reasons + 1] = reverter and reverter .. " has run since, and may have reverted the finished changes"
  for position = log.expected + 1, #log.calls do
    local call = log.calls[position]
    if call.changes[1] and call.changes[1].sent and not call.session then
      reasons[#reasons + 1] = "it has made further changes after the failure, which may have reverted the finished ones"
      break
    end
  end
  reasons[#reasons + 1] = session and "a finished change was made in a session, which has ended with its variables"
  reasons[#reasons + 1] = read and not has_reads(step, log, log.finished)
    and ("it calls %s before a finished change, and that may now return what the change has made"):format(read) or nil
  for position = 1, log.finished do
    local call = log.calls[position]
    if call.has_callback and not call.ending.is_pure then
      reasons[#reasons + 1] = ("a callback of %s may have set variables, and is not called again"):format(call.called)
      break
    end
  end
  return reasons[1] and table.concat(reasons, "; and "), true
end

---@param step table
---@param log procedure.CallLog
---@return string
local function changes_text(step, log)
  if log.is_parallel or not log.calls[1] then return native.attempt_text(step.path) end
  local call_log = native.internal("procedure/records/call_log")
  local first = math.max(log.expected - MOST_LISTED, 0) + 1
  local lines = { first > 1 and ("  finished:   %s\n"):format(text.counted(first - 1, "earlier change")) or nil }
  for position = first, math.min(#log.calls, log.expected + MOST_LISTED) do
    local call = log.calls[position]
    local is_finished = position <= log.finished or call_log.has_succeeded(call)
    for _, line in ipairs(call_log.lines(call)) do
      lines[#lines + 1] = (is_finished and "  finished:   " or "  unfinished: ") .. line .. "\n"
    end
  end
  return table.concat(lines)
end

---@param step table
---@param log procedure.CallLog
---@param state string
---@param question table  for doubt.choose, without the answers that always fit
---@return string
local function ask(step, log, state, question)
  text.append(question.choices, { "skip-rest", "stop" })
  question.meanings = setmetatable(question.meanings or {}, { __index = MEANINGS })
  question.text = ('The step "%s" %s:\n%s'):format(step.path, state, changes_text(step, log))
  local answer = doubt.choose(step, question)
  if answer == "stop" then doubt.refuse(step) end
  return answer
end

--- A second command beside one that may be running is never right, so only answers that send nothing are taken.
---@param step table
local function check_ended(step)
  local command = tracked.unended[step.path]
  if not command or run.options.in_doubt == "skip" or run.options.in_doubt == "skip-rest" then return end
  local failure = native.to_error(command.failure)
  raw_error(native.new_error(failure.code, ("%s: %s. When the host is back, a resume fetches the result. If you know"
    .. " that the command has done its work, resume with --in-doubt skip"):format(tracked.reason(command),
    failure.message), { target = failure.target, cause = failure }), 0)
end

--- The answers that fit the state, without those that always do.
---@param log procedure.CallLog
---@param obstacle string?
---@param can_be_accepted boolean?
---@return string[]
local function choices_for(log, obstacle, can_be_accepted)
  local choices = { obstacle and can_be_accepted and "continue" or nil }
  choices[#choices + 1] = not obstacle and "retry" or nil
  choices[#choices + 1] = log.unfinished and not log.is_parallel and (not obstacle or can_be_accepted) and "skip" or nil
  choices[#choices + 1] = "restart"
  return choices
end

--- The position after the finished changes.
---@param step table
---@param log procedure.CallLog
---@param reads_live boolean?
---@param keeps_all boolean?  see call_log.with_reads
---@return procedure.Position
local function position_in(step, log, reads_live, keeps_all)
  local position = { log = log, may_read = reads_live, may_differ = run.is_edited, has_failed = step.has_failed }
  if reads_live or not has_reads(step, log, log.finished) then return position end
  local longer = native.internal("procedure/records/call_log").with_reads(log, step.has_failed, keeps_all)
  -- After a clean-up, a repeatable change such as a stop has to be sent again.
  local is_reverted = not keeps_all and reverter_of(step, native.step_state(step.path))
  if not is_reverted and has_reads(step, longer, longer.finished) then position.log = longer end
  position.replays = true
  return position
end

--- Decides about a function that has sent an unrepeatable change, and has not returned.
---@param step table
---@param failure any  of the attempt that has just lost a reply
---@return procedure.Position|"skipped"|nil  nil: the whole function runs
function continuation.decide(step, failure)
  check_ended(step)
  local record, log = native.step_state(step.path), log_of(step.path)
  local obstacle, can_be_accepted = obstacle_of(step, record, log)
  -- The question of api 1 was about the whole function.
  if record.api == 1 then return doubt.decide_whole(step, obstacle) == "skip" and "skipped" or nil end
  local has_read = not obstacle and log.finished > 0 and log.calls[log.finished].after_read
  ---@type string|false|nil
  local answer = step.has_failed and doubt.takes(step, "restart")
    or has_read and (doubt.takes(step, "continue") or doubt.takes(step, "restart") or doubt.takes(step, "skip-rest"))
  if not answer and (obstacle or log.unfinished) then
    local state = obstacle and "cannot continue by itself, because " .. obstacle .. ". Its changes"
      or "has a change that is not repeatable, and that has failed or may have been applied"
    answer = ask(step, log, state, { choices = choices_for(log, obstacle, can_be_accepted), failure = failure })
  end
  if answer == "skip-rest" then return "skipped" end
  if answer == "skip" then
    native.record("return", { path = step.path, number = log.unfinished, is_skipped = true })
    step.has_failed = nil
    return continuation.decide(step)
  end
  step.restarts = answer == "restart"
  if step.restarts or log.is_parallel then return nil end
  return position_in(step, log, answer == "continue")
end

--- The question after a function has met an obstacle.
---@param step table
---@param log procedure.CallLog
---@param obstacle procedure.Hindrance
---@return table
local function question_about(step, log, obstacle)
  local call, position = log.calls[obstacle.number or #log.calls], assert(obstacle.position)
  local question = { choices = {}, meanings = {} }
  local function offer(word, meaning)
    question.choices[#question.choices + 1], question.meanings[word] = word, meaning
  end
  if obstacle.kind == "unfinished" then
    if has_reads(step, log, obstacle.number) then
      offer("resend", "send the unfinished change as recorded, and continue with what the step read then")
      question.in_tests = call.changes[1].repeatable and "resend" or nil
    end
    offer("continue", "follow the new reads, without the unfinished change")
  elseif obstacle.kind == "replaced" then
    offer("continue", "the skipped change is gone from the script: send the new call")
  elseif obstacle.kind == "rejected" then
    offer("retry", "send the last change again, and continue")
  elseif obstacle.follows_replay and not step.keeps_reads then
    offer("continue", "read everything again; the finished changes still hold")
  elseif not position.replays or position.log.finished < log.expected - 1 then
    if call and call.after_read and has_reads(step, log, #log.calls) and not step.keeps_reads then
      offer("keep", "the finished changes still hold: continue with what the step read before them")
    end
  end
  -- A command that has failed is what --in-doubt retry is for, also if the script checks its exit code itself.
  local is_plain = obstacle.kind == "rejected"
    and native.internal("procedure/records/call_log").has_accepted_failure(call)
  if question.choices[1] and not is_plain then
    question.key = ("%s (%s)@%d"):format(step.path, obstacle.kind or "reads", call.record)
  end
  offer("restart", MEANINGS.restart)
  return question
end

--- True if a kill has hidden the result of a change that only has to be checked.
---@param call procedure.Call
---@return boolean
local function is_provable(call)
  local change = call.changes[1]
  return PROVABLE[call.called:match("^local%.(.*)") or call.called:match("^Host:(.*)") or ""]
    and (not change.answered or change.error.maybe_applied)
end

--- Decides about a function that has met an obstacle.
---@param step table
---@param obstacle procedure.Hindrance
---@return procedure.Position|"skipped"|nil
local function decide_again(step, obstacle)
  local log, position = log_of(step.path), assert(obstacle.position)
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
  local answer = ask(step, log, ("cannot continue by itself, because %s. Its changes"):format(obstacle.text),
    question_about(step, log, obstacle))
  step.restarts, step.keeps_reads = answer == "restart", step.keeps_reads or answer == "keep"
  if answer == "skip-rest" or answer == "restart" then return answer == "skip-rest" and "skipped" or nil end
  if answer == "resend" then
    position.resends = "always"
    return position
  end
  if not obstacle.kind then return position_in(step, log, answer == "continue", true) end
  native.record("return", { path = step.path, number = obstacle.number, is_dropped = true })
  return position_in(step, log_of(step.path), position.may_read, true)
end

--- Where a function begins that has sent only repeatable changes; nil: at its start, and nothing compares it.
---@param step table
---@return procedure.Position?
local function fresh_position(step)
  local options, record = step.options, step.api == 2 and run.records_inputs and native.step_state(step.path)
  if not record or record.api ~= 2 or not record.changed or not record.may_repeat or record.acted then return nil end
  if step.restarts or options.repeatable or run.is_edited or doubt.takes(step, "restart") then return nil end
  local log = log_of(step.path)
  -- The steps of the built-in libraries are written for a fresh start.
  local own = step.is_undo and options.undo or (options.roots or options).run
  if not log.calls[1] or log.is_parallel or not native.internal("procedure/records/source_text").is_of_site(own) then
    return nil
  end
  step.was_reverted = reverter_of(step, record) ~= nil
  -- A fresh start would give these variables what the function's own changes have made.
  if step.tracker and step.tracker:has_restored_run() and record.has_effect and has_reads(step, log, #log.calls) then
    return position_in(step, log)
  end
  if options.done then return nil end
  return { fresh = native.internal("procedure/past/fresh_start").new(step.path, log.calls,
    step.has_failed or not step.is_taken_on) }
end

--- What is left to do after a failure in this process.
---@param step table
---@return boolean is_finished  all its changes have succeeded, the last one since the previous call of this function
---@return boolean is_clear  it can continue without a question
---@return boolean has_unfinished
function continuation.assess(step)
  local log = log_of(step.path)
  local obstacle = obstacle_of(step, native.step_state(step.path), log)
  -- A function may raise a recorded error again, which is no reason to call it once more.
  local last = log.calls[#log.calls]
  local is_new = last ~= nil and step.assessed_call ~= last.record
  step.assessed_call = last and last.record
  return is_new and log.finished == #log.calls, not obstacle and not log.unfinished, log.unfinished ~= nil
end

--- Decides about a function that has returned, but whose goal is not reached.
---@param step table
---@return "skipped"?  nil: the whole function runs
function continuation.decide_returned(step)
  local log = log_of(step.path)
  local has_one_change = #log.calls == 1 and not log.is_parallel
  local answer = ask(step, log, "has made all its changes, but its goal is not reached",
    { choices = has_one_change and { "retry", "skip", "restart" } or { "restart", "skip" } })
  return (answer == "skip" or answer == "skip-rest") and "skipped" or nil
end

--- Records an attempt, and calls fn(...) in the scope of the step or undo.
---@param step table
---@param position procedure.Position?
---@param scope table  for frames.scoped; its field `step` is added here
---@param fn function
---@param ... any
---@return any
function continuation.attempt(step, position, scope, fn, ...)
  local options = step.options
  step.decided, step.has_failed = nil, nil
  tracked.note_step(step)
  native.append("attempt", { path = step.path, number = not step.is_undo and step.s.attempt or nil,
    api = step.api == 2 and 2 or nil, continues = position and true })
  scope.step = { path = step.path, repeatable = options.repeatable, sensitive = options.sensitive, api = step.api,
    command_timeout = options.command_timeout }
  if step.api ~= 2 then return frames.scoped(scope, fn, ...) end
  return frames.scoped(scope, continuation.watch, step, position, fn, ...)
end

--- Calls the function of an api 2 step, with its calls and its variables watched.
---@param step table
---@param position procedure.Position?
---@param fn function
---@param ... any
---@return any
function continuation.watch(step, position, fn, ...)
  local tracker = step.tracker
  if tracker then
    local record = tracker.restoration and not step.restarts and native.step_state(step.path)
    tracker:begin_run(record and record.has_effect and not record.ever_finished and not (position or {}).replays,
      step.was_stopped)
  end
  local ok, value = raw_pcall(native.internal("procedure/past/calls").watch, step, position, fn, ...)
  step.was_stopped = step.obstacle ~= nil
  if tracker then frames.shielded(tracker.end_run, tracker, ok) end
  native.must_finish(native.fiber(), false)
  if not ok then raw_error(value, 0) end
  return value
end

--- Call it when a step or an undo has finished.
---@param step table
function continuation.delete_reads(step)
  if step.api == 2 and (step.has_stored_reads or step.is_taken_on) then
    native.internal("procedure/records/reads").delete(step.path)
  end
end

--- Calls attempt(position) until it ends without meeting an obstacle. False: the operator has skipped the rest.
---@param step table
---@param position procedure.Position?
---@param attempt fun(position: procedure.Position?): any
---@return boolean has_returned
---@return any value
function continuation.run(step, position, attempt)
  position = position or fresh_position(step)
  while true do
    local ok, value = raw_pcall(attempt, position)
    local obstacle = step.obstacle
    step.obstacle = nil
    if ok then return true, value end
    if not obstacle then raw_error(value, 0) end
    local decision = decide_again(step, obstacle)
    if decision == "skipped" then return false, nil end
    position = decision --[[@as procedure.Position?]]
  end
end

return continuation
