-- Brings one step to its goal: checks `done`, calls `run`, waits for the goal, and retries. Each stage is recorded, so
-- that a resume knows where to take the step on.
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")
local continuation = native.internal("engine/replay/continuation")
local doubt = native.internal("operator/questions/doubt")
local notes = native.internal("journal/notes")
local points = native.internal("process/points")
local repair = native.internal("operator/questions/repair")
local step_options = native.internal("engine/step_options")
local shapes = native.internal("shapes")
local step_result = native.internal("engine/step_result")
local tracked = native.internal("engine/replay/tracked")

local raw_pcall, raw_error = native.pcall, error
local ask, await, may_retry = step_options.ask, step_options.await, step_options.may_retry

--- The paths of the steps with `verify` that had nothing to do.
---@type string[]
local skipped_verify = {}

-- Records -----------------------------------------------------------------------------------------------------------

--- True if the step's progress can be synced with the next intent. After a power cut before that, a resume repeats it.
---@param step table
---@return boolean?
local function may_sync_later(step)
  if run.mode ~= "run" or step.is_undo then return false end
  -- The files of a tracker and of stored reads must not get ahead of the journal.
  if step.tracker or step.has_stored_reads or step.is_taken_on then return false end
  return (step.options.is_wait or step.options.repeatable) and native.step_state(step.path).may_repeat
end

--- The change is already made, so drop a value that cannot be recorded instead of failing the step.
---@param step table
---@param kind string
---@param fields table
---@param value any
---@return any
local function record_with(step, kind, fields, value)
  if value == nil or native.blanked_place(value) then
    if value ~= nil and step.options.undo then notes.secret_value(step.path):set(true) end
    native.record(kind, fields, true, fields.state ~= "skipped" and may_sync_later(step))
    return nil
  end
  return shapes.record(kind, fields, value, true)
end

--- Logs progress: shown at a terminal without a live picture, with --verbose, and in the file of --log.
---@param step table
---@param what string
local function tell(step, what)
  local seconds = what ~= "begins" and step.began and math.floor(native.now() - step.began) or 0
  local took = seconds > 0 and " after " .. native.duration_text(seconds) or ""
  native.log_step(step.path .. ": " .. what .. took)
end

--- `by`: who skipped the step.
---@param step table
---@param state string
---@param seen any
---@param value any
---@param by string?
---@return table  StepResult
local function finish(step, state, seen, value, by)
  tracked.release_step(step.path)
  if step.tracker and state == "skipped" and not native.step_state(step.path).acted then step.tracker:note_skipped() end
  if step.tracker then frames.shielded(step.tracker.store, step.tracker, true) end
  record_with(step, "end", { path = step.path, state = state, seen = seen, by = by }, value)
  tracked.unended[step.path] = nil
  continuation.delete_reads(step)
  tell(step, state == "already" and "already done" or state)
  if state == "already" then points.call("step_idle", step.path, step.options.run) end
  local record = native.step_state(step.path)
  return step_result.new(step.path, record.changed, record.seen, step_result.value_in(step.path, record))
end

--- Records a failed step and adds its path to the error.
---@param step table
---@param failure any
local function fail_step(step, failure)
  -- A question about the whole run does not turn a failed step into an interrupted one.
  local question = step.has_failed and rawequal(failure, run.aborted) and failure.is_question and failure.failure
  if native.is_stop(failure) and not question then raw_error(failure, 0) end
  local object = native.to_error(question or failure)
  -- Do not wait for the disk: the other fibers of the group must not continue before this error stops them.
  native.append("end", { path = step.path, state = "failed", error = object }, true)
  tell(step, "failed")
  raw_error(failure, 0)
end

-- Running -----------------------------------------------------------------------------------------------------------

--- The step's value is that of `run`, else that of `done`.
---@param step table
---@param value any
---@param seen any
---@param own any
---@return table  StepResult
local function finish_acted(step, value, seen, own)
  if value ~= nil then own = nil end
  return finish(step, "done", seen, own)
end

--- Checks `done` and `verify` once, if given. Returns a boolean, the observed state and the value of `done`.
---@param step table
---@return boolean, any, any
local function goal_holds(step)
  local holds, seen, value = true, nil, nil
  if step.options.done then holds, seen, value = ask(step, "done") end
  if holds and step.options.verify then
    local verified
    holds, verified = ask(step, "verify")
    if verified ~= nil then seen = verified end
  end
  return holds, seen, value
end

--- Waits for the goal after `run` returned.
---@param step table
---@param value any
---@return table  StepResult
local function verify(step, value)
  local give_up = native.now() + step.options.timeout
  local seen, own
  if step.options.done then seen, own = await(step, "done", true, give_up) end
  if step.options.verify then
    local verified = await(step, "verify", true, give_up)
    if verified ~= nil then seen = verified end
  end
  return finish_acted(step, value, seen, own)
end

--- `position`: where the function continues; nil: at its start.
---@param step table
---@param position procedure.Position?
---@return any
local function act(step, position)
  repair.begin_attempt(step)
  step.s.attempt = step.s.attempt + 1
  step.began = native.now()
  tell(step, "begins")
  local fn, argument = step.options.run, step.s
  if step.options.batches then fn, argument = native.internal("engine/batches").run, step end
  local value = continuation.attempt(step, position, { unguarded = step.is_unguarded }, fn, argument)
  return record_with(step, "acted", { path = step.path }, value)
end

---@param step table
---@param attempt integer
---@param failure any
local function pause_before(step, attempt, failure)
  local retry = step.options.retry
  local usual = math.min(retry.max_wait, retry.wait * 2 ^ (attempt - 1))
  native.sleep(native.internal("retry_after").pause(failure, usual, retry.max_wait))
end

local attempt_until_done

--- For a step that has sent an unrepeatable change. `failure`: of the attempt that has just lost a reply.
---@param step table
---@param attempts integer
---@param failure any
---@return table  StepResult
local function decide(step, attempts, failure)
  local record, position = native.step_state(step.path), continuation.decide(step, failure)
  if position == "skipped" then
    return finish(step, record.was_done and "done" or "skipped", record.seen, nil, doubt.by(step))
  end
  -- The host may be back, with the earlier command still running.
  if failure and tracked.unended[step.path] then tracked.await_step(step.path) end
  return attempt_until_done(step, attempts, position)
end

--- The result of the step if its `done` holds.
---@param step table
---@return table?
local function finish_if_done(step)
  if not step.options.done then return nil end
  local reached, seen, value = ask(step, "done")
  return reached and finish(step, "done", seen, value) or nil
end

--- Goes on after a failure if the reply to a change was lost, or if the option `retry` can repeat the function safely.
---@param step table
---@param failure any
---@param attempts integer
---@return table  StepResult
local function after_failure(step, failure, attempts)
  local object = native.to_error(failure)
  if object.maybe_applied then
    local settled, result = raw_pcall(tracked.settle, step)
    if not settled then fail_step(step, result) end
    if result then return verify(step) end
  end
  local record, retries = native.step_state(step.path), may_retry(step, failure, attempts)
  local is_lost, is_clear, has_unfinished = object.maybe_applied and record.verdict == "ask", record.may_repeat, true
  -- The answer "retry" would bypass that function.
  if step.options.may_continue and record.verdict == "ask" then fail_step(step, failure) end
  if not step.is_whole and not record.acted and not record.may_repeat then
    if tracked.unended[step.path] then fail_step(step, failure) end
    local result = step.options.trust_done and (is_lost or retries) and finish_if_done(step)
    if result then return result end
    local is_finished
    is_finished, is_clear, has_unfinished = continuation.assess(step)
    is_lost = is_lost and (is_finished or has_unfinished)
  elseif record.verdict == "ask" and (is_lost or retries) then
    local result = finish_if_done(step)
    if result then return result end
  end
  if not is_lost and not (retries and is_clear) then fail_step(step, failure) end
  if retries then pause_before(step, attempts, failure) end
  if not record.may_repeat then return decide(step, attempts + 1, has_unfinished and object or nil) end
  if tracked.unended[step.path] then tracked.await_step(step.path) end
  return attempt_until_done(step, attempts + 1)
end

---@param step table
---@param attempts integer
---@param position procedure.Position?
---@return table  StepResult
function attempt_until_done(step, attempts, position)
  points.call("before_function", step, position)
  if run.resume_plan then return run.resume_plan.attempt(step, position) end
  local function attempt(from) return act(step, from) end
  local ok, has_returned, value = frames.catch(continuation.run, step, position, attempt)
  if not ok then return after_failure(step, has_returned, attempts) end
  if not has_returned then return finish(step, "skipped", nil, nil, doubt.by(step)) end
  local verified, result = raw_pcall(verify, step, value)
  if verified then return result end
  if not may_retry(step, result, attempts) then fail_step(step, result) end
  return after_failure(step, result, attempts)
end

--- A goal that the first change has reached must not hide that a later change has failed.
---@param step table
---@param record table?
---@return boolean?
local function is_cut_short(step, record)
  if step.options.trust_done then return false end
  return record and record.changed and not record.acted and not record.was_done and not step.options.is_ready_step
    and not (step.is_whole and record.is_whole)
end

---@param step table
---@return table  StepResult
local function run_from_start(step)
  local checks_goal = (step.options.done or run.resume_plan) and not is_cut_short(step, native.step_state(step.path))
  if not checks_goal then return attempt_until_done(step, 1) end
  if run.resume_plan then return run.resume_plan.from_start(step) end
  local reached, seen, value = ask(step, "done")
  if not reached then return attempt_until_done(step, 1) end
  if step.options.verify then table.insert(skipped_verify, step.path) end
  return finish(step, native.step_state(step.path).changed and "done" or "already", seen, value)
end

local SKIPS = { skip = true, ["skip-rest"] = true }

---@param step table
---@param record table
---@return boolean?
local function handles_skip(step, record)
  return step.options.handles_skip and step.options.may_continue and not record.acted and not record.was_done
end

--- True if the step's `may_continue` takes over an attempt that has sent an unrepeatable change.
---@param step table
---@param record table
---@return boolean
local function continues_itself(step, record)
  if not step.options.may_continue or record.was_done then return false end
  -- The operator may have finished the step by hand.
  local word = doubt.word_for(step) or ""
  if word == "stop" or SKIPS[word] and not step.s.skipped then return false end
  if tracked.unended[step.path] then raw_error(tracked.unended[step.path].failure, 0) end
  local failure
  for _, change in ipairs(native.attempt_changes(step.path)) do
    if change.is_current and not change.repeatable then failure = change.error end
  end
  return frames.scoped({ step = false, read_only = true, sensitive = step.options.sensitive },
    step.options.may_continue, failure, step.s) == true
end

--- Fetches the results of tracked commands. Raises the failure of one, or returns true if `may_continue` takes it.
---@param step table
---@param cut_off boolean
---@return boolean
local function settle(step, cut_off)
  local ok, failure = frames.catch(tracked.settle, step, cut_off)
  if ok then return false end
  local is_exit = native.to_error(failure).code:find("%.exit$")
  if is_exit and continues_itself(step, native.step_state(step.path)) then return true end
  -- A person sees the failure in the question, and needs no second resume.
  local may_ask = is_exit and not step.is_whole and native.has_terminal() and not native.is_plan()
    and run.on_failure == "stop" and not run.options.in_doubt and not native.step_state(step.path).may_repeat
  if not may_ask then raw_error(failure, 0) end
  return false
end

--- Continues a step whose `run` returned before the interruption, but whose goal was not reached or not checked. The
--- result of `run` may have failed since, so if the goal is not reached, the step runs again. If that is not safe, it
--- first continues the interrupted wait.
---@param step table
---@param record table
---@param cut_off boolean
---@return table  StepResult
local function take_on_acted(step, record, cut_off)
  local holds, seen, value = goal_holds(step)
  if holds then return finish_acted(step, record.value, seen, value) end
  step.s.in_doubt = not record.may_repeat
  -- A handler waits too: its service may still be starting.
  if cut_off and not doubt.word_for(step) and (not record.may_repeat or step.options.is_handler) then
    local reached, result = frames.catch(verify, step, record.value)
    if reached then return result end
    if native.to_error(result).code ~= "procedure.goal" then raw_error(result, 0) end
  end
  if record.may_repeat or continues_itself(step, record) then return attempt_until_done(step, 1) end
  return decide(step, 1)
end

--- Continues a step that was interrupted, or that a clean-up reopened.
---@param step table
---@param record table
---@return table  StepResult
local function take_on(step, record)
  local before, cut_off = record, record.state == "begun"
  step.is_taken_on, step.has_failed = true, record.state == "failed"
  step.sent_before = step.sent_before or record.sent
  local word = handles_skip(step, record) and not step.decided_by and doubt.word_for(step)
  if SKIPS[word or ""] then
    step.s.skipped = true
    doubt.takes(step, word)
  end
  local after_cleanup = record.was_done and native.internal("engine/reopened").verdict(step, record)
  if after_cleanup == "keep" or after_cleanup == "ask" and step_options.has_goal(step) then
    return finish(step, record.finished and record.state or record.changed and "done" or "already", record.seen)
  end
  if after_cleanup == "ask" then return decide(step, 1) end
  if record.verdict ~= "verify" then
    if settle(step, cut_off) then return attempt_until_done(step, 1) end
    record = native.step_state(step.path)
  end
  if record.verdict == "verify" then return take_on_acted(step, record, cut_off) end
  step.s.in_doubt = record.verdict == "ask"
  if step.s.in_doubt and continues_itself(step, record) then return attempt_until_done(step, 1) end
  if step.s.in_doubt and is_cut_short(step, record) then return decide(step, 1) end
  if step.s.in_doubt then return finish_if_done(step) or decide(step, 1) end
  -- It made no change, so a clean-up cannot have undone it.
  if before.finished and not step.options.done and not record.changed then
    return finish(step, before.state, before.seen)
  end
  return run_from_start(step)
end

return { from_start = run_from_start, take_on = take_on, finish = finish, fail = fail_step,
  handles_skip = handles_skip, skipped_verify = skipped_verify }
