-- The step machine: it keeps a step that the journal has as finished, and begins or continues any other one. At each
-- stage it calls the rules (points.lua). attempts.lua brings a step to its goal.
local native = ...

local run = native.internal("process/run")
local attempts = native.internal("engine/attempts")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local continuation = native.internal("engine/replay/continuation")
local doubt = native.internal("operator/questions/doubt")
local no_return = native.internal("engine/no_return")
local pause = native.internal("operator/questions/pause")
local points = native.internal("process/points")
local replay = native.internal("process/replay")
local repair = native.internal("operator/questions/repair")
local skips = native.internal("operator/questions/skips")
local step_options = native.internal("engine/step_options")
local step_result = native.internal("engine/step_result")
local try = native.internal("engine/try")
local person = native.internal("operator/questions/person")
local tracked = native.internal("engine/replay/tracked")

local raw_pcall, raw_error = native.pcall, error

local steps = {
  --- True once this process has begun or continued a step or a block.
  has_begun = false,
  ---@type procedure.Handler[]  those that had nothing to do
  skipped_handlers = {},
}

-- The plan of a new run loads neither.
local function with_tracker(...) return native.internal("engine/replay/tracker")(...) end
local function variables() return native.internal("engine/replay/variables") end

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
    local start = record and attempts.take_on or attempts.from_start
    if run.resume_plan then return run.resume_plan.take_on(step, record, start) end
    return start(step, record)
  end
  -- The new tracker restores what the finished batches have set, which must not count twice.
  if step.batch_tracker then variables().rewind(step.batch_tracker) end
  local ok, result = raw_pcall(with_tracker, step.path, step.options, work)
  step.tracker = nil
  if not ok and native.step_state(step.path).state == "begun" then
    result = select(2, raw_pcall(attempts.fail, step, result))
  end
  return ok, result
end

-- A person decides about a failed step. A retry follows the rules of a resume, but sends again what may have been
-- applied: the person has just seen it and asked for that.
local function repaired(step, failure)
  while repair.is_wanted(failure) do
    local answer, value = repair.ask(step, failure)
    step.s.skipped = answer == "skip" and attempts.handles_skip(step, native.step_state(step.path)) or nil
    if answer == "skip" and not step.s.skipped then
      return true, attempts.finish(step, "skipped", nil, value, native.person())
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
  local repeats = native.step_state(step.path).in_doubt and not step_options.has_goal(step)
    and continuation.decide(step) == nil
  doubt.answer_next(step, repeats and "retry" or "skip")
  frames.current().settled.handled[step.path] = true
  return repeats
end

--- Raises if the run must not begin or continue this step or block now.
function steps.check_may_begin(path, is_new, options)
  points.call("before_work", path, is_new, options)
  steps.has_begun = true
  pause.check_time(path)
  if is_new then pause.check(path) end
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
  points.call("before_step", step, record)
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
  if run.definition.shardable then native.internal("engine/shardable").check_place("the step", path) end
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
  return step_result.new(step.path, record.changed, record.seen, step_result.value_in(step.path, record))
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
  if run.mode == "plan" then return native.internal("engine/plans/step_plan")(path, options, name) end
  if native.is_plan() then
    native.internal("engine/plans/planned").replayed[path] = { name = name, frame = frames.current(),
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
