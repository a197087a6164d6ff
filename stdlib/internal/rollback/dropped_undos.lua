-- Gives a rollback the undos of the steps that the edited script no longer reaches. The journal has all that the undo
-- of a step on a path needs. Any other step is an obstacle, which the operator can keep.
local native = ...

local dropped = native.internal("resume/dropped_steps")
local notes = native.internal("journal/notes")
local obstacles = native.internal("process/obstacles")
local planned = native.internal("engine/plans/planned")
local recorded_step = native.internal("ensure/resume/recorded_step")
local replay = native.internal("process/replay")
local run = native.internal("process/run")
local skips = native.internal("operator/questions/skips")
local text = native.internal("front/text")

--- The innermost of the longest chain of locks, guards and deadlines at the step's position, and whether it has a lock
--- or a guard.
---@param step procedure.RecordedStep
---@return procedure.Enclosure?
---@return boolean
local function enclosure_of(step)
  local best, longest = nil, {}
  for _, view in ipairs(dropped.views_around(step)) do
    local chain = text.map(text.chain(view.enclosure, "outer"), function(block) return not block.check and block end)
    if #chain > #longest then best, longest = view.enclosure, chain end
  end
  return best, text.any(longest, function(block) return not block.seconds end)
end

--- What the undo of a step on a path would lack; nil: nothing.
---@param step procedure.RecordedStep
---@param handlers table<string, true?>  those that the script has reached
---@return string?
local function missing_context(step, handlers)
  for _, path in ipairs(select(2, dropped.frame_of(step))) do
    if notes.phase(path):read() then return ('the block "%s" around it'):format(path) end
    if skips.hosts[path:match("[^/]*$")] then return "its host, which is skipped" end
  end
  if step.is_guarded and not select(2, enclosure_of(step)) then return "the lock or guard around it" end
  for _, path in ipairs(replay.failure_before(step.path) and step.handlers or {}) do
    if not handlers[path] then return ('its handler "%s"'):format(path) end
  end
end

---@param step procedure.RecordedStep
---@param reason string
---@return table  StepOptions
local function obstacle(step, reason)
  local message = run.definition.has_old_rules
    and 'the step "%s" made changes, and the journal alone cannot undo them: %s. Roll back with the version that'
      .. " began the run, or undo them by hand"
    or 'the step "%s" made changes, but the procedure did not reach it this time, so it cannot be undone: %s. Restore'
      .. " the step in the script, or undo its changes by hand"
  local refusal = native.new_error("procedure.refused", message:format(step.path, reason))
  local cause = run.definition.has_old_rules and "the run began under older rules"
    or "the script no longer reaches the step"
  -- A rollback looks ahead only at the undos of ready steps.
  return { repeatable = true, timeout = 60, every = 1, is_ready_step = true, is_only_obstacle = true,
    subjects = step.subjects, undo = function()
      obstacles.meet { what = ('the changes of the step "%s"'):format(step.path), error = refusal, is_in_effect = true,
        reason = cause .. ", and " .. reason, is_certain = true }
    end }
end

--- The options of its undo. false: it never had an undo. nil: the rollback has to refuse.
---@param step procedure.RecordedStep
---@param handlers table<string, true?>
---@param after_failure boolean
---@return table|false|nil
local function options_of(step, handlers, after_failure)
  local frame, recorded, reason = dropped.frame_of(step), recorded_step.read(step), "its `undo` is unknown"
  -- The service would keep what the undos take back.
  if run.definition.has_old_rules and dropped.is_handler(step) then
    return obstacle(step, "this handler cannot run again after the undos")
  end
  if not step.has_undo or run.checkout and run.checkout.left_steps[step.path] then return false end
  if recorded then
    local lacking = missing_context(step, handlers)
    local lack = run.definition.has_old_rules and "its undo needs %s" or "the script does not reach %s either"
    local options, problem = nil, lacking and lack:format(lacking)
    if not lacking then options, problem = recorded_step.undo_options(recorded, frame) end
    if options then return options end
    reason = problem --[[@as string]]
  end
  -- After a failure, the script may well have the step further on.
  if after_failure or frame.forbid_skips or replay.failure_before(step.path) then return nil end
  return obstacle(step, reason)
end

--- Makes the dropped steps count as reached, as far as that is safe.
---@param after_failure boolean  the procedure has run in this process, and was not replayed
return function(after_failure)
  local handlers = {}
  for _, handler in ipairs(run.handlers) do
    handlers[handler.path] = true
    dropped.add_to(handler)
  end
  local missing = text.map(dropped.changed, function(step)
    return dropped.is_missing(step) and not step.is_of_block and not skips.steps_of_items[step.path] and step
  end)
  for _, step in ipairs(missing) do
    local frame, options = dropped.frame_of(step), options_of(step, handlers, after_failure)
    if options ~= nil then
      run.claimed["step:" .. step.path] = true
      planned.replayed[step.path] = { name = step.name, frame = frame, options = options or {} }
    end
    run.undos[step.path] = options and { path = step.path, options = options, frame = frame,
      enclosure = (enclosure_of(step)), s = { attempt = 0, in_doubt = false } } or nil
  end
end
