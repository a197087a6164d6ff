-- Rolling back: the undo of every step that sent a change, latest first, each a journaled step of its own.
local native = ...

local run = native.internal("process/run")
local held = native.internal("process/held_locks")
local pause = native.internal("operator/questions/pause")
local ready_steps = native.internal("process/ready_steps")
local step_kind = native.internal("step_kind")
local step_options = native.internal("engine/step_options")
local continuation = native.internal("engine/replay/continuation")
local doubt = native.internal("operator/questions/doubt")
local enclosures = native.internal("engine/enclosures")
local first_questions = native.internal("rollback/first_questions")
local idle = native.internal("rollback/idle")
local irreversible = native.internal("rollback/irreversible")
local look_ahead = native.internal("rollback/look_ahead")
local obstacles = native.internal("process/obstacles")
local planned = native.internal("engine/plans/planned")
local Preconditions = native.internal("rollback/preconditions")
local repair = native.internal("operator/questions/repair")
local skips = native.internal("operator/questions/skips")
local text = native.internal("front/text")
local tracked = native.internal("engine/replay/tracked")
local undo_list = native.internal("rollback/undo_list")
local variables = native.internal("engine/replay/variables")

local raw_pcall, raw_error = native.pcall, error

local rollback = {}

local function host_records() return native.internal("locks/other_runs/host_records") end

-- False if the run has failed in this process.
local was_replayed = false

-- The function that shows whether the undo has worked, and the result that it has then; nil: there is none.
local function goal_of(undo)
  if undo.options.verify_undo then return "verify_undo", true end
  if undo.options.done then return "done", false end
end

local function has_worked(undo)
  local what, wanted = goal_of(undo)
  return not what or step_options.ask(undo, what) == wanted
end

local function scope_of(undo)
  return { unguarded = true, step = step_options.scope(undo.path, undo.options, undo.frame) }
end

-- A replay does not show the step at which the run ended, so the progress gets it once it is undone.
local function show_undone(path, state)
  local record = native.step_state(path)
  if was_replayed and state == "done" and record and not record.finished then native.keep_step(path, "undone") end
end

local function step_path(undo) return step_kind.forward(undo.path) end

-- True if the undo has left something for good, so that its goal cannot hold.
local function is_incomplete(undo) return obstacles.not_restored(step_path(undo))[1] ~= nil end

local function finish(undo, state)
  if is_incomplete(undo) then state = "skipped" end
  native.record("end", { path = undo.path, state = state }, true)
  continuation.delete_reads(undo)
  show_undone(step_path(undo), state)
end

-- False: the operator has skipped the rest of its function.
local function act(undo, position)
  return (continuation.run(undo, position, function(from)
    local findings, ok, failure = obstacles.watch(undo, continuation.attempt, undo, from, { unguarded = true },
      enclosures.guarded, undo.enclosure, undo.options.undo, undo.value, undo.s)
    undo.is_postponed = ok and findings.is_postponed
    if not ok or undo.is_postponed then raw_error(ok and findings.met[1].error or failure, 0) end
    native.record("acted", { path = undo.path }, true)
  end))
end

local function await(undo)
  local what, wanted = goal_of(undo)
  if what then step_options.await(undo, what, wanted, native.now() + undo.options.timeout) end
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
  undo.is_taken_on, undo.has_failed = record ~= nil, record and record.state == "failed"
  undo.sent_before = undo.sent_before or record and record.sent
  if record and record.verdict ~= "verify" then
    tracked.settle(undo, cut_off)
    record = native.step_state(undo.path)
  end
  local acted = record and record.verdict == "verify"
  if acted and (is_incomplete(undo) or has_worked(undo)) then return finish(undo, "done") end
  -- A handler waits too: its service may still be starting.
  local waits = acted and cut_off and not doubt.word_for(undo) and (not record.may_repeat or undo.options.is_handler)
  if waits and is_awaited(undo) then return finish(undo, "done") end
  -- That the goal does not hold tells nothing here: an undo that was cut off may have taken back only a part.
  local is_in_doubt = record and not record.may_repeat and not undo.options.is_only_obstacle
  local decision = is_in_doubt and continuation.decide(undo) or nil
  if decision == "skipped" or not act(undo, decision) then return finish(undo, "skipped") end
  if not is_incomplete(undo) then await(undo) end
  finish(undo, "done")
end

-- The failure is recorded before this returns it.
local function try_undo(undo)
  local record = native.step_state(undo.path)
  repair.begin_attempt(undo)
  native.append("step", { path = undo.path })
  local ok, failure = raw_pcall(enclosures.within_deadlines, undo.enclosure, function()
    local own = { run = undo.options.undo, sensitive = undo.options.sensitive }
    native.internal("engine/replay/tracker")(undo.path, own, function(tracker)
      undo.tracker = tracker
      undo_one(undo, record)
    end)
  end)
  if ok then return true end
  if native.is_stop(failure) then raw_error(failure, 0) end
  native.record("end", { path = undo.path, state = "failed", error = native.to_error(failure) }, true)
  return false, failure
end

-- What a person wants after a failed undo: "retry", "skip", or anything else to stop.
local function decide(undo, failure)
  if run.on_failure == "repl" then return (repair.ask(undo, failure)) end
  if run.on_failure ~= "ask" or not native.has_terminal() then return "stop" end
  local answer = native.internal("operator/questions/question").choose_at_terminal(
    ('The step "%s" failed: %s\n%sRun it again%s or stop here?'):format(undo.path, tostring(failure),
      native.attempt_text(undo.path), undo.frame.forbid_skips and "" or ", skip it (it stays pending)"),
    undo.frame.forbid_skips and { "retry", "stop" } or { "retry", "skip", "stop" })
  native.record("decided", { path = undo.path, answer = answer, by = native.person() })
  return answer
end

-- False if the skipped steps turned out to have had no effect. An operator may have restored a finished one by hand.
local function follows_changes(undo)
  return text.any(undo.overtaken, function(other)
    return native.step_state(other.path).changed or (native.step_state(step_path(other)) or {}).finished
  end)
end

--- Marks the undos before which a host of ctx:rolling is half restored. A pause waits for it, as in the run.
---@param undos procedure.Undo[]
local function mark_batches(undos)
  local previous = {}
  for i, undo in ipairs(undos) do
    local item = undo.frame.in_batch and undo.frame
    while item and item.parent.in_batch do item = item.parent end
    if item then
      for between = (previous[item.path] or i) + 1, i do undos[between].is_within_batch = true end
      previous[item.path] = i
    end
  end
end

local function run_one(undo)
  local record = native.step_state(undo.path)
  if not record and not undo.is_within_batch then pause.check(undo.path) end
  if undo.block_action then return undo.block_action() end
  local is_idle = undo.handler and idle.is_idle(undo) and not (record and record.changed)
  if is_idle and undo.body then idle.report(undo.handler.path, "", undo.frame, "does not run") end
  if is_idle or obstacles.withheld(step_path(undo)) then
    native.append("step", { path = undo.path })
    return finish(undo, "skipped")
  end
  if undo.overtaken and not follows_changes(undo) then return finish(undo, record.state) end
  -- It follows new changes, so its earlier attempt must not count as this one, also after a crash.
  if undo.overtaken and record.may_repeat then native.append("attempt", { path = undo.path }) end
  while true do
    local ok, failure = try_undo(undo)
    if ok then return end
    if undo.is_postponed then return skips.note_changed_order() end
    -- The operator has just been asked about the obstacles.
    local answer = native.is_error(failure) and (failure.detail or {}).obstacles and "stop" or decide(undo, failure)
    undo.is_skipped = answer == "skip"
    if undo.is_skipped then return skips.add_pending(undo.path, undo.frame.item_host) end
    if answer ~= "retry" then
      skips.offer(undo.frame, failure, step_path(undo))
      raw_error(failure, 0)
    end
    doubt.answer_next(undo, "retry")
  end
end

-- Without this, the progress of a resumed rollback would show the steps that are already undone as done.
local function show_earlier_undos()
  local finished = {}
  for path in pairs(native.rolling_back() and run.undos or {}) do
    local record = native.step_state(step_kind.undo_of(path))
    if record and record.finished then finished[#finished + 1] = { path = step_kind.undo_of(path), record = record } end
  end
  table.sort(finished, function(one, other) return one.record.ended < other.record.ended end)
  for _, undo in ipairs(finished) do
    variables.restore(undo.path, { run = run.undos[step_path(undo)].options.undo })
    native.keep_step(undo.path, undo.record.state)
    show_undone(step_path(undo), undo.record.state)
  end
end

-- The undos, with the entries that enter and leave the blocks around them.
local function entries_of(list)
  local undos = list.undos
  for _, undo in ipairs(undos) do undo.is_undo, undo.is_whole = true, step_options.is_whole(undo.options) end
  idle.begin(undos)
  undos = run.blocks[1] and native.internal("rollback/block_undos").arrange(undos) or undos
  for position, undo in ipairs(undos) do undo.undos, undo.position = undos, position end
  return undos
end

--- Rolls back in the run's root frame. A failed undo ends the rollback; a resume continues with it.
--- `after_failure`: the procedure has run in this process, and was not replayed.
function rollback.run(after_failure)
  was_replayed = not after_failure
  if held.has_host_records then host_records().check_rollback(after_failure and run.on_failure == "rollback") end
  variables.confirm()
  show_earlier_undos()
  local list = undo_list(after_failure)
  local undos = entries_of(list)
  native.internal("engine/replay/lost_variables").refuse(undos)
  local is_automatic = after_failure and run.on_failure == "rollback" or run.options.obstacles == "postpone"
  local preconditions = Preconditions.new(undos, is_automatic)
  local has_looked, blocked_items = raw_pcall(look_ahead.run, undos, scope_of, after_failure)
  if not has_looked then raw_error(first_questions.add_to_obstacles(blocked_items, undos), 0) end
  local has_left_item = false
  first_questions.ask(undos, is_automatic)
  if not native.rolling_back() then native.record("rollback", { state = "begun" }, true) end
  irreversible.record_unlisted(list.without_undo)
  skips.has_pending = false
  for _, work in ipairs(list.skipped) do skips.add_pending(step_kind.undo_of(work.path), work.host) end
  mark_batches(undos)
  local has_begun, run_entries
  local function run_unless_blocked(undo)
    local item = look_ahead.item_of(undo)
    if blocked_items[item or ""] then
      has_left_item = true
      return skips.note_changed_order()
    end
    -- A host that keeps its changes may need those of the steps that belong to no host, such as a migration.
    if has_left_item and not item and not undo.block_action and not undo.options.is_handler then
      look_ahead.report_postponed(true)
    end
    if not preconditions:allows(undo, run_entries) then return end
    has_begun = true
    run_one(undo)
  end
  function run_entries(entries)
    enclosures.each_with_locks(entries, function(undo)
      has_begun = false
      local ok, failure = raw_pcall(run_unless_blocked, undo)
      if ok then return end
      if undo.frame.block and not (undo.block_action and has_begun) then
        native.internal("rollback/block_undos").leave_untouched(failure)
      end
      raw_error(failure, 0)
    end)
  end
  run_entries(undos)
  preconditions:finish(run_entries)
  native.internal("rollback/block_undos").finish_postponed()
  for _, check in ipairs(obstacles.last_checks) do check() end
  native.internal("rollback/loaded_files")(undos)
  look_ahead.report_postponed()
  if ready_steps.all[1] then native.internal("ensure/resume/comparison").at_end({}) end
  native.record("rollback", { state = skips.has_pending and "partial" or "done" }, true)
  if held.has_host_records and not skips.has_pending then host_records().finish "rolled back" end
  for _, step in ipairs(not skips.has_pending and native.recorded_steps("") or {}) do
    continuation.delete_reads { path = step.path, is_whole = step.is_whole, has_stored_reads = not step.finished }
  end
end

-- Describes a step or its undo for the page, and returns its entry in plan/notes.lua. A title says what the step did,
-- so it does not replace the calls of the undo.
local function describe(prefix, path)
  local step = planned.replayed[path] or { name = path, options = {} }
  local name, title = step.options.key or step.name, step.options.title
  -- Several steps may have one title, and only an undo has calls that tell them apart.
  if title then name = prefix == "" and ("%s (%s)"):format(title, name) or title end
  planned.describe_step(prefix .. path, prefix .. name, step.frame, false)
  local note = { is_undo = prefix ~= "", is_ready = step.options.is_ready_step, host = (step.frame or {}).item_host }
  note.title = note.is_undo and step.options.undo_title and prefix .. step.options.undo_title or nil
  native.internal("plan/notes").steps[prefix .. path] = note
  return note
end

-- A lost backup makes the plan fail, and pipelines know that exit code.
local lost_backups, planned_obstacles = {}, {}

--- The error that the planned rollback would raise before its first undo; nil: none.
function rollback.planned_refusal() return planned_obstacles[1] and look_ahead.error_of(planned_obstacles) end

-- Shows what the undo leaves, and the obstacles for which the rollback needs an answer.
local function plan_findings(undo, findings, note, behind)
  local is_answered = obstacles.is_answer(run.options.obstacles)
  for _, obstacle in ipairs(findings.met) do
    planned_obstacles[#planned_obstacles + 1] = not is_answered and not obstacle.is_uncertain and obstacle or nil
    if not is_answered or obstacle.choice == "keep" and findings.forbids_keeping then
      lost_backups[#lost_backups + 1] = obstacle.error.code == "ensure.no_backup" and not behind and obstacle or nil
      note.is_refused = note.is_refused or not obstacle.is_uncertain
      note.can_revert = note.can_revert or obstacle.can_revert
      native.plan_unknown(undo.path, planned.passing(obstacle.error, true))
    elseif obstacle.choice == "keep" then
      native.plan_remark(undo.path, ("keeps %s%s: %s"):format(obstacle.what,
        obstacle.is_uncertain and ", unless an earlier undo corrects that" or "", obstacle.reason))
    end
  end
  for _, entry in ipairs(findings.unrestorable) do
    native.plan_remark(undo.path, ("cannot restore %s: %s"):format(entry.what, entry.reason))
  end
end

local function plan_one(undo)
  local note = describe(step_kind.UNDO, step_path(undo))
  local withheld = obstacles.withheld(step_path(undo))
  if withheld then return native.plan_remark(undo.path, "does not run: " .. withheld.reason) end
  local record = native.rolling_back() and native.step_state(undo.path)
  if undo.handler and idle.is_idle(undo) and not (record and record.changed) then
    local name = planned.replayed[undo.handler.path].name
    return undo.body and idle.report(undo.handler.path, name, undo.frame, "does not run")
  end
  if record and record.verdict == "verify" and (is_incomplete(undo) or has_worked(undo)) then return end
  if record and not undo.options.is_only_obstacle then planned.note_earlier_attempt(undo.path, record) end
  local before = native.planned_changes()
  local findings, _, behind, _, ok, failure = obstacles.watch(undo, planned.watch, scope_of(undo), enclosures.guarded,
    undo.enclosure, undo.options.undo, undo.value, undo.s)
  look_ahead.judge(findings)
  plan_findings(undo, findings, note, behind)
  if not ok or native.planned_changes() > before then planned.changing[undo.path] = "surely" end
  if ok then return end
  -- The operator can remove such a cause, or skip the step, and needs to see the rest of the rollback for that.
  note.is_refused = native.is_error(failure) and failure.code == "ensure.changed"
  native.plan_unknown(undo.path, planned.passing(failure, behind or note.is_refused) or raw_error(failure, 0))
end

--- Lists the changes that a rollback would send, and the steps whose changes would remain.
function rollback.plan()
  if held.has_host_records then host_records().check_rollback() end
  local list = undo_list(false)
  local undos = entries_of(list)
  native.internal("engine/replay/lost_variables").refuse(undos)
  if run.handlers[1] or run.blocks[1] then look_ahead.for_plan(undos, scope_of) end
  obstacles.begin_pass()
  first_questions.plan(undos)
  local preconditions = Preconditions.new(undos)
  for _, undo in ipairs(undos) do
    local plan = undo.block_action or plan_one
    preconditions:plan(undo)
    plan(undo)
    local paths = planned.changing[undo.path] and preconditions:paths_for(undo) or {}
    if paths[1] then native.plan_remark(undo.path, "protected by " .. text.quoted(paths)) end
  end
  for _, work in ipairs(list.skipped) do
    planned.describe_step(work.path, work.path .. " (skipped; it stays pending)", nil, false)
    native.internal("plan/notes").steps[work.path] = { remains = true }
    native.plan_remark(work.path, "is skipped, so its undo stays pending")
  end
  for _, path in ipairs(list.without_undo) do
    if not irreversible.is_unlisted(path) then
      describe("", path).remains = true
      native.plan_remark(path, "has no `undo`, so its changes remain")
    end
  end
  if lost_backups[1] then raw_error(look_ahead.error_of(lost_backups), 0) end
end

return rollback
