-- Rolling back: the undo of every step that sent a change, latest first, each a journaled step of its own.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")
local steps = native.internal("procedure/step")
local doubt = native.internal("procedure/doubt")
local enclosures = native.internal("procedure/enclosures")
local planned = native.internal("procedure/planned")
local tracked = native.internal("procedure/tracked")

local raw_pcall, raw_error = native.pcall, error

local rollback = {}

-- False if the run has failed in this process.
local was_replayed = false

-- Refuses before the first undo if a recorded change was not reached: its undo is unknown, and those of earlier steps
-- may rely on it.
local function check_reached(paths, after_failure)
  local missing = {}
  for _, path in ipairs(paths) do
    if not run.claimed["step:" .. path] then missing[#missing + 1] = path end
  end
  if #missing == 0 then return end
  local more = #missing > 1 and (" (and %d more)"):format(#missing - 1) or ""
  frames.fail("procedure.refused", ('the step "%s"%s made changes, but the procedure did not reach it this time, so its'
    .. " `undo` is unknown. Nothing %swas undone. "):format(missing[1], more, native.rolling_back() and "more " or "")
    .. (after_failure and "Roll back with `opshost resume RUN --rollback`"
      or "Use the files with which the run began. If they are unchanged, a value that decides which steps follow was"
      .. " not read with ctx:fact. Or undo the changes by hand, then abandon the run"))
end

-- The undos that remain, latest change first, and the steps with changes that have none.
local function undoable(after_failure)
  local paths, list, without_undo = native.steps_to_undo(), {}, {}
  check_reached(paths, after_failure)
  local of_handlers = #run.handlers > 0 and native.internal("procedure/handler").add_undos(list) or {}
  for _, path in ipairs(paths) do
    local step, record = run.undos[path], native.step_state(path)
    if step and not of_handlers[path] then
      list[#list + 1] = { path = "undo: " .. path, options = step.options, s = step.s, enclosure = step.enclosure,
        value = record.value, order = record.last_change }
    elseif not step then
      without_undo[#without_undo + 1] = path
    end
  end
  table.sort(list, function(one, other) return one.order > other.order end)
  return list, without_undo
end

-- The function that shows whether the undo has worked, and the result that it has then; nil: there is none.
local function goal_of(undo)
  if undo.options.verify_undo then return "verify_undo", true end
  if undo.options.done then return "done", false end
end

local function has_worked(undo)
  local what, wanted = goal_of(undo)
  return not what or steps.ask(undo, what) == wanted
end

local function scope_of(undo)
  return { step = { path = undo.path, repeatable = undo.options.repeatable, sensitive = undo.options.sensitive },
    unguarded = true }
end

-- A replay does not show the step at which the run ended, so the progress gets it once it is undone.
local function show_undone(path, state)
  local record = native.step_state(path)
  if was_replayed and state == "done" and record and not record.finished then native.keep_step(path, "undone") end
end

local function step_path(undo) return undo.path:sub(#"undo: " + 1) end

local function finish(undo, state)
  native.record("end", { path = undo.path, state = state }, true)
  show_undone(step_path(undo), state)
end

local function act(undo)
  native.append("attempt", { path = undo.path })
  frames.scoped(scope_of(undo), enclosures.guarded, undo.enclosure, undo.options.undo, undo.value, undo.s)
  native.record("acted", { path = undo.path }, true)
end

local function await(undo)
  local what, wanted = goal_of(undo)
  if what then steps.await(undo, what, wanted, native.now() + undo.options.timeout) end
end

-- Waits for the undo; false: timeout.
local function is_awaited(undo)
  local reached, failure = raw_pcall(await, undo)
  if reached then return true end
  if native.is_stop(failure) or native.to_error(failure).code ~= "procedure.goal" then raw_error(failure, 0) end
  return false
end

-- Runs one undo, with the same rules as an unfinished step in a resume: it runs again or the operator decides.
local function undo_one(undo, record)
  local cut_off = record and record.state == "begun"
  if record and record.verdict ~= "verify" then
    tracked.settle(undo, cut_off)
    record = native.step_state(undo.path)
  end
  local acted = record and record.verdict == "verify"
  if acted and has_worked(undo) then return finish(undo, "done") end
  -- A handler waits too: its service may still be starting.
  local waits = acted and cut_off and not run.options.in_doubt and (not record.may_repeat or undo.options.is_handler)
  if waits and is_awaited(undo) then return finish(undo, "done") end
  if record and not record.may_repeat then
    -- That the goal does not hold tells nothing here: an undo that was cut off may have taken back only a part.
    local answer = doubt.decide(undo)
    if answer == "skip" then return finish(undo, "skipped") end
    if answer == "stop" then doubt.refuse(undo) end
  end
  act(undo)
  await(undo)
  finish(undo, "done")
end

local function run_one(undo)
  local path = undo.path
  local record = native.step_state(path)
  if not record then native.internal("procedure/pause")(path) end
  native.append("step", { path = path })
  local ok, failure = raw_pcall(enclosures.within_deadlines, undo.enclosure, function() undo_one(undo, record) end)
  if ok then return end
  if not native.is_stop(failure) then
    native.record("end", { path = path, state = "failed", error = native.to_error(failure) }, true)
  end
  raw_error(failure, 0)
end

-- Without this, the progress of a resumed rollback would show the steps that are already undone as done.
local function show_earlier_undos()
  local finished = {}
  for path in pairs(run.undos) do
    local record = native.step_state("undo: " .. path)
    if record and record.finished then finished[#finished + 1] = { path = "undo: " .. path, record = record } end
  end
  table.sort(finished, function(one, other) return one.record.ended < other.record.ended end)
  for _, undo in ipairs(finished) do
    native.keep_step(undo.path, undo.record.state)
    show_undone(step_path(undo), undo.record.state)
  end
end

--- Rolls back in the run's root frame. A failed undo ends the rollback; a resume continues with it.
--- `after_failure`: the procedure has run in this process, and was not replayed.
function rollback.run(after_failure)
  was_replayed = not after_failure
  show_earlier_undos()
  local undos = undoable(after_failure)
  if not native.rolling_back() then native.record("rollback", { state = "begun" }, true) end
  enclosures.each_with_locks(undos, run_one)
  native.record("rollback", { state = "done" }, true)
end

-- Describes a step or its undo for the page, and returns its entry in plan/notes.lua. A title says what the step did,
-- so it does not replace the calls of the undo.
local function describe(prefix, path)
  local step = planned.replayed[path]
  local name, title = step.options.key or step.name, step.options.title
  -- Several steps may have one title, and only an undo has calls that tell them apart.
  if title then name = prefix == "" and ("%s (%s)"):format(title, name) or title end
  planned.describe_step(prefix .. path, prefix .. name, step.frame, false)
  local note = { is_undo = prefix ~= "", is_ready = step.options.is_ready_step }
  native.internal("plan/notes").steps[prefix .. path] = note
  return note
end

local function plan_one(undo)
  local note = describe("undo: ", step_path(undo))
  local record = native.step_state(undo.path)
  if record and record.verdict == "verify" and has_worked(undo) then return end
  if record and not record.may_repeat then
    note.doubt = "an earlier attempt may have been applied; the rollback asks whether to send it again"
    native.plan_unknown(undo.path, native.new_stop("plan.unknown", note.doubt))
  end
  local before = native.planned_changes()
  local behind, _, ok, failure = planned.watch(scope_of(undo), enclosures.guarded, undo.enclosure, undo.options.undo,
    undo.value, undo.s)
  if not ok or native.planned_changes() > before then planned.changing[undo.path] = "surely" end
  if ok then return end
  native.plan_unknown(undo.path, planned.passing(failure, behind) or raw_error(failure, 0))
end

--- Lists the changes that a rollback would send, and the steps whose changes would remain.
function rollback.plan()
  local undos, without_undo = undoable(false)
  for _, undo in ipairs(undos) do plan_one(undo) end
  for _, path in ipairs(without_undo) do
    describe("", path).remains = true
    native.plan_remark(path, "has no `undo`, so its changes remain")
  end
end

return rollback
