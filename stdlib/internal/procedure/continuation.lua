-- Decides where the unfinished function of an `api = 2` step or undo goes on. It continues at its first unfinished
-- change, unless that change is in doubt, or continuing could be wrong: then the operator decides.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")
local doubt = native.internal("procedure/doubt")
local tracked = native.internal("procedure/tracked")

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

--- Loaded late, because most runs have no such step.
---@param path string
---@return procedure.CallLog
local function log_of(path) return native.internal("procedure/call_log").read(path) end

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
    if block:was_left_after(record.attempted) then return ('`leave` of "%s"'):format(block.path) end
    block = block.outer
  end
  return nil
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
  reasons[#reasons + 1] = read
    and ("it calls %s before a finished change, and that may now return what the change has made"):format(read)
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
  local call_log, text = native.internal("procedure/call_log"), ""
  for position, call in ipairs(log.calls) do
    local is_finished = position <= log.finished or call_log.has_succeeded(call)
    for _, line in ipairs(call_log.lines(call)) do
      text = text .. (is_finished and "  finished:   " or "  unfinished: ") .. line .. "\n"
    end
  end
  return text
end

---@param step table
---@param log procedure.CallLog
---@param state string
---@param choices string[]
---@param failure any
---@return string
local function ask(step, log, state, choices, failure)
  choices[#choices + 1] = "skip-rest"
  choices[#choices + 1] = "stop"
  local answer = doubt.choose(step, { choices = choices, meanings = MEANINGS, failure = failure,
    text = ('The step "%s" %s:\n%s'):format(step.path, state, changes_text(step, log)) })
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

--- Decides about a function that has sent an unrepeatable change, and has not returned.
---@param step table
---@param failure any  of the attempt that has just lost a reply
---@param obstacle string?  that the last attempt has met
---@return procedure.Position|"skipped"|nil  nil: the whole function runs
function continuation.decide(step, failure, obstacle)
  check_ended(step)
  local record, log = native.step_state(step.path), log_of(step.path)
  local can_be_accepted
  if not obstacle then obstacle, can_be_accepted = obstacle_of(step, record, log) end
  -- The question of api 1 was about the whole function.
  if record.api == 1 then return doubt.decide_whole(step, obstacle) == "skip" and "skipped" or nil end
  local answer = step.has_failed and doubt.takes_restart(step) and "restart"
  if not answer and (obstacle or log.unfinished) then
    local state = obstacle and "cannot continue by itself, because " .. obstacle .. ". Its changes"
      or "has a change that is not repeatable, and that has failed or may have been applied"
    answer = ask(step, log, state, choices_for(log, obstacle, can_be_accepted), failure)
  end
  if answer == "skip-rest" then return "skipped" end
  if answer == "skip" then
    native.record("return", { path = step.path, number = log.unfinished, is_skipped = true })
    step.has_failed = nil
    return continuation.decide(step)
  end
  if answer == "restart" or log.is_parallel then return nil end
  return { log = log, may_read = answer == "continue", may_differ = run.is_edited, has_failed = step.has_failed }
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
    has_one_change and { "retry", "skip", "restart" } or { "restart", "skip" })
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
  if step.api ~= 2 or options.repeatable and not position then return frames.scoped(scope, fn, ...) end
  return frames.scoped(scope, native.internal("procedure/calls").watch, step, position, fn, ...)
end

--- Calls attempt(position) until it ends without meeting an obstacle. False: the operator has skipped the rest.
---@param step table
---@param position procedure.Position?
---@param attempt fun(position: procedure.Position?): any
---@return boolean has_returned
---@return any value
function continuation.run(step, position, attempt)
  while true do
    local ok, value = raw_pcall(attempt, position)
    local obstacle = step.obstacle
    step.obstacle = nil
    if ok then return true, value end
    if not obstacle then raw_error(value, 0) end
    local decision = continuation.decide(step, nil, obstacle)
    if decision == "skipped" then return false, nil end
    position = decision --[[@as procedure.Position?]]
  end
end

return continuation
