-- ctx:cleanup: runs at the end of its group, also after a failure; owed until it succeeds.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local no_return = native.internal("engine/no_return")
local planned = native.internal("engine/plans/planned")
local points = native.internal("process/points")
local replay = native.internal("process/replay")
local step_kind = native.internal("step_kind")
local tracked = native.internal("engine/replay/tracked")

local raw_pcall = native.pcall

local cleanup = {}

local DEFAULT_TIMEOUT = 60

--- path of a step -> the clean-up that was registered right before it, and so probably reverts it
---@type table<string, string?>
local cleanup_before = {}

---@param path string  of a step
---@return string?  the path of the clean-up that was registered right before it
function cleanup.before(path) return cleanup_before[path] end

local function add(frame, entry, is_new)
  if is_new then native.record("cleanup", { path = entry.path, group = frame.path, state = "registered" }) end
  frame.cleanups = frame.cleanups or {}
  table.insert(frame.cleanups, entry)
end

function cleanup.register(name, fn, options)
  local frame = frames.current()
  local path = frames.path(name)
  frames.refuse_in_read_only("the clean-up", path)
  local is_of_coordinator = run.fleet and run.mode ~= "plan"
  if run.definition.shardable and not is_of_coordinator then
    native.internal("engine/shardable").check_place("the clean-up", path)
  end
  frames.claim("cleanup", path)
  replay.reach("cleanup", path)
  if frame.is_left_out then return end
  frame.last_cleanup = path
  local state = run.mode ~= "plan" and native.cleanup_state(path) or nil
  -- It ran already. If its group or a `try` around it had ended, it is done. Otherwise the group continues now, and the
  -- clean-up is owed again.
  local has_ended = run.mode ~= "run" or frame.settled and not frame.settled.is_reopened
  local entry = { path = path, name = name, fn = fn, timeout = options.timeout, title = options.title,
    no_return = no_return.before() }
  if run.rolls_back then no_return.note_cleanup(path, (notes.cleanup_after_point(path):read() or {}).point) end
  if state == "ran" and (has_ended or native.group_ended(frame.path) and not frame.has_repeated_step) then
    frame.finished_cleanups = frame.finished_cleanups or {}
    return table.insert(frame.finished_cleanups, entry)
  end
  if state == nil and replay.skips(path) then return end
  if state then tracked.await_step(step_kind.cleanup_of(path)) end
  add(frame, entry, run.mode ~= "plan" and (state == nil or state == "ran"))
end

--- Call it before a finished step runs again. The clean-ups of the groups around it are then due again, too.
---@param frame table?
function cleanup.renew(frame)
  while frame do
    for _, entry in ipairs(frame.finished_cleanups or {}) do add(frame, entry, true) end
    frame.finished_cleanups, frame.has_repeated_step = nil, true
    frame = frame.parent
  end
end

local function after_deadline(id, ok, failure)
  native.deadline_end()
  if not ok and native.is_stop(failure) and native.stop_scope(failure) == id then failure = native.as_error(failure) end
  return ok, failure
end

--- For a group that has ended normally. Its clean-ups have then followed every point of no return in it.
---@param frame table
local function note_finished(frame)
  if not native.group_ended(frame.path) then return end
  for _, entry in ipairs(frame.finished_cleanups) do
    local is_of_rollback = notes.cleanup_by_rollback(entry.path):read()
    if not is_of_rollback then no_return.note_step(step_kind.cleanup_of(entry.path), no_return.before()) end
  end
end

local function run_one(frame, entry, has_ended)
  local step = step_kind.cleanup_of(entry.path)
  local point = has_ended and no_return.before()
  if not has_ended and not run.rolls_back and no_return.before() then
    notes.cleanup_after_point(entry.path):append { point = no_return.before() }
  end
  if point and run.rolls_back then notes.cleanup_by_rollback(entry.path):set() end
  native.append("step", { path = step, parts = frames.parts(frame, entry.path),
    no_return = entry.no_return or not run.rolls_back and point or nil })
  native.append("attempt", { path = step })
  native.push_scope { unguarded = true, step = { path = step, only_repeatable = true, is_whole = true,
    command_timeout = entry.timeout > DEFAULT_TIMEOUT and entry.timeout or nil } }
  local ok, failure = after_deadline(native.deadline_begin(entry.timeout), raw_pcall(entry.fn))
  native.pop_scope()
  local problem = not ok and native.to_error(failure) or nil
  native.append("end", { path = step, state = ok and "done" or "failed", error = problem })
  native.record("cleanup",
    { path = entry.path, group = frame.path, state = ok and "ran" or "failed", error = problem }, true)
end

-- A failed clean-up is owed, and the run continues, so the plan continues, too.
local function plan_one(frame, entry)
  local step = step_kind.cleanup_of(entry.path)
  native.internal("plan/notes").steps[step] = { title = entry.title and step_kind.cleanup_of(entry.title) }
  planned.describe_step(step, step_kind.cleanup_of(entry.name), frame, false)
  local _, _, _, ok, failure = planned.watch(
    { step = { path = step, only_repeatable = true, is_whole = true }, unguarded = true },
    function() return after_deadline(native.deadline_begin(entry.timeout), raw_pcall(entry.fn)) end)
  if ok then return end
  if native.is_stop(failure) and not planned.is_unknown(failure) then error(failure, 0) end
  if not native.is_stop(failure) then
    failure = native.to_error(failure)
    native.internal("plan/certain").note_cleanup(step, failure)
  end
  native.plan_unknown(step, failure)
end

--- Lists the changes of all clean-ups at the end of their group.
local function plan_all(frame)
  for i = #frame.cleanups, 1, -1 do plan_one(frame, frame.cleanups[i]) end
  if not run.resume_plan then return end
  -- A block around them is left only if they are not pending.
  native.record("group", { path = frame.path })
  for _, entry in ipairs(frame.cleanups) do
    native.record("cleanup", { path = entry.path, group = frame.path, state = "ran" })
  end
end

--- True if the clean-ups of the frame stay pending, because a variable is lost or a command may be running.
---@param frame table
---@return boolean
local function has_to_wait(frame)
  if native.internal("engine/replay/variables").has_open_question then return true end
  if run.options.hand_over == "beside" then return true end
  local command = frames.shielded(tracked.may_run_within, frame.path, { step_kind.CLEANUP, step_kind.UNDO })
  if not command then return false end
  local paths = {}
  for i, entry in ipairs(frame.cleanups) do paths[i] = '"' .. entry.path .. '"' end
  local way_on = ". If the host is gone for good, `opshost cleanup RUN --in-doubt skip` does not wait for it"
  native.warn(("the clean-up %s stays pending, because %s%s"):format(table.concat(paths, ", "),
    tracked.reason(command), command.is_running and "" or way_on))
  return true
end

--- Runs the clean-ups, latest first. A stop waits for them. A failed one is owed, and the others still run.
local function run_all(frame, has_ended)
  native.shield()
  for i = #frame.cleanups, 1, -1 do
    local ok, failure = raw_pcall(run_one, frame, frame.cleanups[i], has_ended)
    -- The journal itself failed: the remaining clean-ups are owed.
    if not ok then
      native.warn(('the clean-up "%s" stays pending: %s'):format(frame.cleanups[i].path, tostring(failure)))
      break
    end
  end
  native.unshield()
end

points.plug("engine/cleanup", {
  step_reached = function(step)
    local frame = step.frame
    cleanup_before[step.path], step.follows_cleanup = frame.last_cleanup, frame.last_cleanup and true
    frame.last_cleanup = nil
  end,
  frame_ends = function(frame, has_ended)
    if frame.finished_cleanups and has_ended then note_finished(frame) end
    if not frame.cleanups then return end
    if native.is_plan() then
      plan_all(frame)
    elseif not has_to_wait(frame) then
      -- Record the end first: clean-ups after it do not reopen steps.
      if has_ended and not native.group_ended(frame.path) then native.record("group", { path = frame.path }, true) end
      run_all(frame, has_ended)
    end
  end,
})

return cleanup
