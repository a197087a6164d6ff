-- ctx:step: checks the goal (`done`), calls `run`, and waits for the goal. Each stage is recorded, so that a resume
-- knows where the run stopped.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")
local notes = native.internal("procedure/records/notes")
local continuation = native.internal("procedure/past/continuation")
local doubt = native.internal("procedure/questions/doubt")
local no_return = native.internal("procedure/steps/no_return")
local points = native.internal("procedure/points")
local replay = native.internal("procedure/past/replay")
local repair = native.internal("procedure/questions/repair")
local skips = native.internal("procedure/questions/skips")
local step_options = native.internal("procedure/steps/step_options")
local step_result = native.internal("procedure/steps/step_result")
local try = native.internal("procedure/steps/try")
local person = native.internal("procedure/questions/person")
local tracked = native.internal("procedure/past/tracked")

local raw_pcall, raw_error = native.pcall, error
local ask, await, may_retry = step_options.ask, step_options.await, step_options.may_retry

local steps = {
  --- True once this process has begun or continued a step or a block.
  has_begun = false,
  ---@type string[]  the paths of the steps with `verify` that had nothing to do
  skipped_verify = {},
  ---@type procedure.Handler[]  those that had nothing to do
  skipped_handlers = {},
}

-- The plan of a new run loads neither.
local function with_tracker(...) return native.internal("procedure/past/tracker")(...) end
local function variables() return native.internal("procedure/past/variables") end

-- Records -----------------------------------------------------------------------------------------------------------

-- True if the step's progress can be synced with the next intent. After a power cut before that, a resume repeats it.
local function may_sync_later(step)
  if run.mode ~= "run" or step.is_undo then return false end
  -- The files of a tracker and of stored reads must not get ahead of the journal.
  if step.tracker or step.has_stored_reads or step.is_taken_on then return false end
  return (step.options.is_wait or step.options.repeatable) and native.step_state(step.path).may_repeat
end

-- The change is already made, so drop a value that cannot be recorded instead of failing the step.
local function record_with(step, kind, fields, value)
  if value == nil or native.blanked_place(value) then
    native.record(kind, fields, true, fields.state ~= "skipped" and may_sync_later(step))
    return nil
  end
  return native.record_value(kind, fields, value, true)
end

-- Logs progress: shown at a terminal without a live picture, with --verbose, and in the file of --log.
local function tell(step, what)
  local seconds = what ~= "begins" and step.began and math.floor(native.now() - step.began) or 0
  local took = seconds > 0 and " after " .. native.duration_text(seconds) or ""
  native.log_step(step.path .. ": " .. what .. took)
end

-- `by`: who skipped the step.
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
  return step_result.new(step.path, record.changed, record.seen, record.value)
end

-- Records a failed step and adds its path to the error.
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

-- The step's value is that of `run`, else that of `done`.
local function finish_acted(step, value, seen, own)
  if value ~= nil then own = nil end
  return finish(step, "done", seen, own)
end

-- Checks `done` and `verify` once, if given. Returns a boolean, the observed state and the value of `done`.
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

-- Waits for the goal after `run` returned.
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

-- `position`: where the function continues; nil: at its start.
local function act(step, position)
  repair.begin_attempt(step)
  step.s.attempt = step.s.attempt + 1
  step.began = native.now()
  tell(step, "begins")
  local value = continuation.attempt(step, position, { unguarded = step.is_unguarded }, step.options.run, step.s)
  return record_with(step, "acted", { path = step.path }, value)
end

local function pause_before(step, attempt, failure)
  local retry = step.options.retry
  local usual = math.min(retry.max_wait, retry.wait * 2 ^ (attempt - 1))
  native.sleep(native.internal("retry_after").pause(failure, usual, retry.max_wait))
end

local attempt_until_done

-- For a step that has sent an unrepeatable change. `failure`: of the attempt that has just lost a reply.
local function decide(step, attempts, failure)
  local record, position = native.step_state(step.path), continuation.decide(step, failure)
  if position == "skipped" then
    return finish(step, record.was_done and "done" or "skipped", record.seen, nil, doubt.by(step))
  end
  -- The host may be back, with the earlier command still running.
  if failure and tracked.unended[step.path] then tracked.await_step(step.path) end
  return attempt_until_done(step, attempts, position)
end

-- The result of the step if its `done` holds.
local function finish_if_done(step)
  if not step.options.done then return nil end
  local reached, seen, value = ask(step, "done")
  return reached and finish(step, "done", seen, value) or nil
end

-- A `done` that fails does not tell: the step's server may be down, or a later step has removed what it reads.
local function has_goal(step)
  if not step.options.done then return false end
  local ok, reached = raw_pcall(ask, step, "done")
  if not ok and native.is_stop(reached) then raw_error(reached, 0) end
  return ok and reached
end

-- Goes on after a failure if the reply to a change was lost, or if the option `retry` can repeat the function safely.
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

function attempt_until_done(step, attempts, position)
  points.call("before_function", step, position)
  if run.resume_plan then return run.resume_plan.attempt(step, position) end
  local ok, has_returned, value = raw_pcall(continuation.run, step, position, function(from) return act(step, from) end)
  if not ok then
    if native.is_stop(has_returned) then raw_error(has_returned, 0) end
    return after_failure(step, has_returned, attempts)
  end
  if not has_returned then return finish(step, "skipped", nil, nil, doubt.by(step)) end
  local verified, result = raw_pcall(verify, step, value)
  if verified then return result end
  if native.is_stop(result) or not may_retry(step, result, attempts) then fail_step(step, result) end
  return after_failure(step, result, attempts)
end

-- A goal that the first change has reached must not hide that a later change has failed.
local function is_cut_short(step, record)
  if step.options.trust_done then return false end
  return record and record.changed and not record.acted and not record.was_done and not step.options.is_ready_step
    and not (step.is_whole and record.is_whole)
end

local function run_from_start(step)
  if run.resume_plan and not is_cut_short(step, native.step_state(step.path)) then
    return run.resume_plan.from_start(step)
  end
  if step.options.done and not is_cut_short(step, native.step_state(step.path)) then
    local reached, seen, value = ask(step, "done")
    if reached then
      local record = native.step_state(step.path)
      if step.options.verify then table.insert(steps.skipped_verify, step.path) end
      return finish(step, record and record.changed and "done" or "already", seen, value)
    end
  end
  return attempt_until_done(step, 1)
end

local SKIPS = { skip = true, ["skip-rest"] = true }

local function handles_skip(step, record)
  return step.options.handles_skip and step.options.may_continue and not record.acted and not record.was_done
end

-- True if the step's `may_continue` takes over an attempt that has sent an unrepeatable change.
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

-- Fetches the results of tracked commands. Raises the failure of one, or returns true if `may_continue` takes it.
local function settle(step, cut_off)
  local ok, failure = raw_pcall(tracked.settle, step, cut_off)
  if ok then return false end
  local is_exit = not native.is_stop(failure) and native.to_error(failure).code:find("%.exit$")
  if is_exit and continues_itself(step, native.step_state(step.path)) then return true end
  -- A person sees the failure in the question, and needs no second resume.
  local may_ask = is_exit and not step.is_whole and native.has_terminal() and not native.is_plan()
    and run.on_failure == "stop" and not run.options.in_doubt and not native.step_state(step.path).may_repeat
  if not may_ask then raw_error(failure, 0) end
  return false
end

-- Continues a step whose `run` returned before the interruption, but whose goal was not reached or not checked. The
-- result of `run` may have failed since, so if the goal is not reached, the step runs again. If that is not safe, it
-- first continues the interrupted wait.
local function take_on_acted(step, record, cut_off)
  local holds, seen, value = goal_holds(step)
  if holds then return finish_acted(step, record.value, seen, value) end
  step.s.in_doubt = not record.may_repeat
  -- A handler waits too: its service may still be starting.
  if cut_off and not doubt.word_for(step) and (not record.may_repeat or step.options.is_handler) then
    local reached, result = raw_pcall(verify, step, record.value)
    if reached then return result end
    if native.is_stop(result) or native.to_error(result).code ~= "procedure.goal" then raw_error(result, 0) end
  end
  if record.may_repeat or continues_itself(step, record) then return attempt_until_done(step, 1) end
  return decide(step, 1)
end

-- Continues a step that was interrupted, or that a clean-up reopened.
local function take_on(step, record)
  local before, cut_off = record, record.state == "begun"
  step.is_taken_on, step.has_failed = true, record.state == "failed"
  step.sent_before = step.sent_before or record.sent
  local word = handles_skip(step, record) and not step.decided_by and doubt.word_for(step)
  if SKIPS[word or ""] then
    step.s.skipped = true
    doubt.takes(step, word)
  end
  local after_cleanup = record.was_done and native.internal("procedure/present/reopened").verdict(step, record)
  if after_cleanup == "keep" or after_cleanup == "ask" and has_goal(step) then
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

-- True for a step that a clean-up reopened, also in a recorded `try`: later steps need it. In settle mode it counts as
-- done, so that its undo and later ones are registered.
local function is_done_again(record)
  return record ~= nil and record.finished and not record.settled and run.mode == "run"
end

-- True if the undo of a ready step needs a lock or a guard, also when only the journal has the step.
local function is_guarded(step)
  local block = step.options.is_ready_step and step.enclosure
  while block and (block.seconds or block.check) do block = block.outer end
  return block and true
end

-- Runs the step or continues it. The failure is recorded before this returns.
local function try_to_run(step, record)
  repair.begin_attempt(step)
  native.append("step", { path = step.path, at = native.position(), block = step.is_of_block,
    parts = not step.is_undo and frames.parts(frames.current(), step.path) or nil, title = step.options.title,
    undo = step.options.undo and true, handlers = not step.is_of_block and frames.handler_paths() or nil,
    subjects = step.options.subjects, no_return = step.no_return, guarded = is_guarded(step) or nil,
    goal = not step.options.is_ready_step and step.options.done and true or nil,
    may_continue = step.options.may_continue and true, trusts_goal = step.options.trust_done or nil,
    needs_no_undo = step.options.needs_no_undo or nil,
    own = step.frame.block and not step.is_of_block and step_options.is_own(step.options) or nil,
    harmless = step_options.is_harmless(step.options) or step.follows_cleanup })
  if step.options.irreversible and (step.options.undo or not step.options.needs_no_undo) then
    local mark = step.options.undo and notes.partly_irreversible or notes.irreversible
    mark(step.path):append { what = step.options.irreversible }
  end
  local function work(tracker)
    step.tracker = tracker
    local start = record and take_on or run_from_start
    if run.resume_plan then return run.resume_plan.take_on(step, record, start) end
    return start(step, record)
  end
  local ok, result = raw_pcall(with_tracker, step.path, step.options, work)
  step.tracker = nil
  if not ok and native.step_state(step.path).state == "begun" then
    local _, failure = raw_pcall(fail_step, step, result)
    result = failure
  end
  return ok, result
end

-- A person decides about a failed step. A retry follows the rules of a resume, but sends again what may have been
-- applied: the person has just seen it and asked for that.
local function repaired(step, failure)
  while repair.is_wanted(failure) do
    local answer, value = repair.ask(step, failure)
    step.s.skipped = answer == "skip" and handles_skip(step, native.step_state(step.path)) or nil
    if answer == "skip" and not step.s.skipped then
      return true, finish(step, "skipped", nil, value, native.person())
    end
    if answer == "abort" then return false, run.aborted end
    doubt.answer_next(step, "retry")
    local ok, result = try_to_run(step, native.step_state(step.path))
    if ok then return true, result end
    failure = result
  end
  return false, failure
end

-- In a replay: waits for a command that an interrupted process left running. Its result is recorded, and ignored here.
local function await_cut_off(step, record)
  if record.finished or native.is_plan() or skips.steps[step.path] then return end
  local ok, failure = raw_pcall(tracked.settle, step, record.state == "begun")
  if not ok and (tracked.unended[step.path] or native.is_stop(failure)) then raw_error(failure, 0) end
end

-- A replay begins no new step, and continues only those that a clean-up reopened. One that was given up runs again only
-- if the operator says so: the run has taken the branch for its failure, and this time it may succeed.
local function runs_in_replay(step, record)
  if not record then return false end
  if run.mode == "run" and not record.given_up then return record.reopened end
  await_cut_off(step, record)
  if run.mode ~= "run" then return false end
  local repeats = native.step_state(step.path).in_doubt and not has_goal(step) and continuation.decide(step) == nil
  doubt.answer_next(step, repeats and "retry" or "skip")
  frames.current().settled.handled[step.path] = true
  return repeats
end

--- Raises if the run must not begin or continue this step or block now.
function steps.check_may_begin(path, is_new, options)
  points.call("before_work", path, is_new, options)
  steps.has_begun = true
end

-- Begins or continues a step of the script or of a block. Returns the results of pcall.
local function begin(step, record)
  native.begin_part(step.path)
  local ok, result = try_to_run(step, record)
  local was_given_up = record and record.given_up and not step.is_of_block
  step.fails_as_before = not ok and was_given_up and frames.is_caught(result, true)
  if not ok and not step.fails_as_before and not step.is_unguarded then ok, result = repaired(step, result) end
  native.end_part(step.path)
  step.raised = nil
  return ok, result
end

-- The steps of a block also run in a replay and after a failure, so only those of the script may have to wait here.
local function begin_in_order(step, record)
  person.await_decision()
  if frames.replaying_for_cleanup() and not runs_in_replay(step, record) then
    if record then variables().restore(step.path, step.options) end
    frames.unwind(step.path)
  end
  steps.check_may_begin(step.path, not record, step.options)
  local ok, result = begin(step, record)
  local runs_again = points.call("after_step", step, record, ok, result)
  if runs_again then return begin_in_order(step, native.step_state(step.path)) end
  local settled = frames.current().settled
  if ok and settled then settled.handled[step.path] = true end
  if ok then return result end
  if step.fails_as_before then frames.unwind(step.path) end
  raw_error(result, 0)
end

local function check_place(path)
  frames.refuse_in_read_only("the step", path)
  if run.definition.shardable then native.internal("procedure/steps/shardable").check_place("the step", path) end
  local inside = native.step_path()
  if not inside then return end
  frames.fail("procedure.step_in_step", 'the step "' .. path .. '" is inside the `run` of the step "' .. inside
    .. '"; steps cannot be nested, because a resume repeats a whole step. Put one after the other')
end

-- The result of a step that a replay skips. A script that needs its value cannot continue.
local function skipped_in_replay(path)
  return setmetatable({ path = path, changed = false }, {
    __index = function(_, key)
      if key == "value" then frames.unwind(path) end
    end,
  })
end

--- What makes a step one of a block (block.lua).
---@class procedure.BlockPart
---@field block procedure.Block
---@field prefix string  before its path
---@field follows_failure boolean?  the body has not ended normally
---@field is_unguarded boolean?  it has the limits of a clean-up
---@field enters_again boolean?

-- Every step is made here, so that a rule for steps also holds for those of a block.
local function new_step(path, options, record, part)
  local frame = frames.current()
  local step = { path = path, options = options, enclosure = frame.enclosure, frame = frame, part = part,
    is_whole = step_options.is_whole(options),
    s = { attempt = record and record.attempts or 0, in_doubt = false, began = record and record.began or nil } }
  if part then step.is_of_block, step.is_undo, step.is_unguarded = true, part.prefix ~= "", part.is_unguarded end
  if not (part and run.mode == "rollback") then
    step.no_return = no_return.before(part and part.block, part and part.follows_failure)
  elseif not step.is_undo then
    -- A rollback continues this step of the run, and its own `leave` passes no point.
    step.no_return = ""
  end
  return step
end

--- Runs or continues a step that enters, verifies or leaves a block, also in a replay or a rollback. One that has
--- finished runs again.
function steps.of_block(name, options, part)
  local path = part.prefix .. frames.path(name)
  local record = native.step_state(path)
  local is_open = record and not record.finished and not options.is_wait
  local ok, result = begin(new_step(path, options, record, part), is_open and record or nil)
  if not ok then raw_error(result, 0) end
  return result
end

-- For a step that an earlier process has finished.
local function keep(step, record)
  if not points.call("step_kept", step, record) then variables().restore(step.path, step.options) end
  if record.state == "already" and run.mode == "run" then points.call("step_idle", step.path, step.options.run) end
  return step_result.new(step.path, record.changed, record.seen, record.value)
end

-- Notes what a rollback needs to know about a step of the script.
local function register(step)
  if step.no_return then no_return.has_step_after[step.no_return] = true end
  if step.frame.is_left_out then return end
  if step.options.undo then run.undos[step.path] = step end
  no_return.note_step(step.path, step.no_return)
end

--- A step of the script. hooked.lua puts the site's hooks around it.
function steps.without_hooks(name, options)
  local path = frames.path(options.key or name)
  check_place(path)
  frames.claim("step", path)
  frames.notify_handlers(path)
  if run.mode == "plan" then return native.internal("procedure/plans/step_plan")(path, options, name) end
  if native.is_plan() then
    native.internal("procedure/plans/planned").replayed[path] = { name = name, frame = frames.current(),
      options = options }
  end
  local record = native.step_state(path)
  replay.reach("step", path)
  local step, is_skipped = new_step(path, options, record), not record and replay.must_continue()
  if not is_skipped then register(step) end
  record = points.call("step_reached", step, record) or record
  if is_skipped then return skipped_in_replay(path) end
  if step.frame.is_left_out then
    if not (record and record.ever_finished) then frames.unwind(path) end
    return keep(step, record)
  end
  -- The run had continued after this step before its repetition failed, so a replay has to continue, too.
  local is_passed = record and record.ever_finished and run.mode == "settle"
  if is_passed then await_cut_off(step, record) end
  if is_passed or record and record.finished and not is_done_again(record) then
    native.keep_step(path, record.finished and record.state or "done")
    if run.resume_plan then run.resume_plan.show_finished(path) end
    return keep(step, record)
  end
  return try.uncaught_in_replay(begin_in_order, step, record)
end

return steps
