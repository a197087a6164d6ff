-- Finds what a rollback has to do, and refuses before the first undo if it cannot know that.
local native = ...

local dropped = native.internal("resume/dropped_steps")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local held = native.internal("process/held_locks")
local no_return = native.internal("engine/no_return")
local replay = native.internal("process/replay")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local step_result = native.internal("engine/step_result")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")
local tracked = native.internal("engine/replay/tracked")
local undo_order = native.internal("journal/undo_order")

---@class procedure.Undo
---@field path string  "undo: " and the path of its step
---@field options table  StepOptions
---@field s table
---@field value any
---@field order number  the highest runs first
---@field frame table
---@field enclosure procedure.Enclosure?
---@field body string[]?  of a handler: the paths of its steps
---@field is_within_batch boolean?  a pause must not come before it
---@field undos procedure.Undo[]  all entries of the rollback; rollback.lua sets this and the next
---@field position integer  in them
---@field block_action function?  it is no undo, but enters or leaves a block (block_undos.lua)
---@field handler procedure.Handler?  whose undo it is
---@field enters procedure.Block?  with `block_action`
---@field leaves procedure.Block?  the same
---@field undos_inside procedure.Undo[]?  of that block
---@field restarts boolean?  it is the undo of a plain step, and takes a service down (restarts.lua)
---@field restarted_at integer?  the record of the run's restart that it repeats
---@field protecting_checks procedure.Check[]?  of that handler, block or restart
---@field is_skipped boolean?  it has failed, and the operator has left it pending
---@field only_obstacles procedure.Obstacle[]?  the look ahead has met these, and nothing else to restore
---@field planned_copies integer?  its planned changes that only save a copy of a kept file
---@field saved_copies integer?  the same for those that it has sent
---@field overtaken { path: string }[]?  it has already run, but before these skipped undos, which it has to follow

---@class procedure.UndoList
---@field undos procedure.Undo[]  in their order
---@field without_undo string[]  steps whose changes remain
---@field skipped { path: string, host: string? }[]  items and steps

---@param path string
---@return boolean
local function is_left_out(path) return skips.steps[path] or skips.steps_of_items[path] or false end

--- The undo of a step that was not reached is unknown, and the undos of earlier steps may rely on it.
---@param after_failure boolean
local function check_reached(after_failure)
  if dropped.is_active and (dropped.is_edited or not replay.failures[1]) then
    native.internal("rollback/dropped_undos")(after_failure)
  end
  local function is_missing(path) return not run.claimed["step:" .. path] and not is_left_out(path) and path end
  local missing, first = text.map(replay.steps_with_work(""), is_missing), nil
  for _, path in ipairs(missing) do
    local failure = replay.failure_before(path)
    if failure and failure.frame then skips.offer(failure.frame, failure.error) end
    first = first or failure
  end
  if first then error(first.error, 0) end
  -- The skipped host is done by now, so the script takes another branch. These steps are reported as not undone.
  missing = text.map(missing, function(path)
    return not native.internal("resume/late_work").follows_skip(path) and path
  end)
  if #missing == 0 then return end
  local more = #missing > 1 and (" (and %d more)"):format(#missing - 1) or ""
  frames.fail("procedure.refused", ('the step "%s"%s made changes, but the procedure did not reach it this time, so its'
    .. " `undo` is unknown. "):format(missing[1], more)
    .. (after_failure and "Roll back with `opshost resume RUN --rollback`" or dropped.advice()))
end

--- An undo beside a command that still runs would be overtaken by it.
---@param after_failure boolean
local function check_commands_ended(after_failure)
  -- The host may be back since the failure. A replay has just asked, also about jobs.
  local command = (after_failure or next(tracked.unended) == nil) and tracked.may_run_within("", { step_kind.CLEANUP })
  for _, path in ipairs(not command and text.keys(tracked.unended) or {}) do
    local own = tracked.unended[path]
    if not is_left_out(path) and not step_kind.is_undo(path) and not tracked.is_given_up(path, own) then
      command = command or own
    end
  end
  for _, path in ipairs(not command and native.steps_with_open_commands("") or {}) do
    if is_left_out(step_kind.forward(path)) then
      native.warn(('the command of the skipped step "%s" may still be running, and the other undos do not wait for it')
        :format(path))
    end
  end
  if not command then return end
  if not command.is_running and command.step.frame then
    skips.offer(command.step.frame, command.failure, command.step.path)
  end
  error(command.failure, 0)
end

--- True if `undo` has no lasting effect unless it runs after `earlier`.
---@param undo procedure.Undo
---@param earlier procedure.Undo
---@return boolean
local function has_to_follow(undo, earlier)
  if undo.body then return text.find(undo.body, step_kind.forward(earlier.path)) ~= nil end
  -- The files of a script's own step are unknown, and may have kept the directory from being removed. Other hosts are
  -- left alone, because they are no longer locked.
  if undo.options.is_directory and not earlier.options.is_ready_step and not earlier.body then
    return undo.frame.item_host == earlier.frame.item_host
  end
  -- An undo that has restored its own subject did not need the skipped one.
  for _, subject in ipairs(undo.options.subjects or {}) do
    for _, other in ipairs(earlier.options.subjects or {}) do
      local has_restored = subject == other and native.step_state(undo.path).changed
      if subjects.overlaps(subject, other) and not has_restored then return true end
    end
  end
  return false
end

--- Drops the finished undos, except for those that have overtaken a skipped one which they have to follow.
---@param undos procedure.Undo[]
---@return procedure.Undo[]
local function remaining(undos)
  local ended, latest = {}, 0
  return text.map(undos, function(undo, position)
    local record = native.rolling_back() and native.step_state(undo.path)
    local own = record and record.finished and record.ended or math.huge
    for i = 1, latest > own and position - 1 or 0 do
      if ended[i] > own and has_to_follow(undo, undos[i]) then
        undo.overtaken = text.append(undo.overtaken or {}, { undos[i] })
      end
    end
    -- A skipped host has no undos in the list, but an earlier attempt may have run some of them after this handler.
    for _, path in ipairs(undo.body or {}) do
      local late = is_left_out(path) and native.step_state(step_kind.undo_of(path))
      if late and late.changed and late.last_change > own then
        undo.overtaken = text.append(undo.overtaken or {}, { { path = step_kind.undo_of(path) } })
      end
    end
    if undo.overtaken then own = math.huge end
    ended[position] = own == math.huge and skips.steps[step_kind.forward(undo.path)] and 0 or own
    latest = math.max(latest, ended[position])
    return own == math.huge and undo
  end)
end

--- The options of a step's undo. nil as its value means a change in doubt, so an undo that takes a value which was not
--- recorded must fail instead.
---@param path string
---@param options table
---@param record table
---@return table
local function options_of_undo(path, options, record)
  if record.value ~= nil or not options.undo or not notes.secret_value(path):read() then return options end
  if (native.get_local(options.undo, 1) or "_") == "_" then return options end
  return setmetatable({ undo = function()
    frames.fail("procedure.no_value", ('the undo of "%s" needs the value of its step, which the journal lacks because '
      .. "it contains a secret. Revert that step by hand, then add --skip-step. In future, let the step back up its "
      .. "secrets on the host"):format(path))
  end }, { __index = options })
end

---@return procedure.Undo[]
local function all_undos()
  local list = {}
  local of_handlers = #run.handlers > 0 and native.internal("ctx/handler").add_undos(list) or {}
  for path, step in pairs(run.undos) do
    local record = step.by_hand or native.step_state(path)  -- a manual task has no step record (manual.lua)
    if record and record.changed and not of_handlers[path] then
      local options = options_of_undo(path, step.options.for_undo or step.options, record)
      list[#list + 1] = { path = step_kind.undo_of(path), options = options, s = step.s,
        enclosure = step.enclosure, frame = step.frame, value = step_result.value_in(path, record),
        order = undo_order.of(path, record) }
    end
  end
  table.sort(list, function(one, other) return one.order > other.order end)
  return list
end

--- True if each point of no return that the run has passed is inside the item of a skipped host.
---@return boolean
local function are_points_skipped()
  if no_return.is_reached or not skips.items[1] then return false end
  return not text.any(native.read_run(native.run_folder()).records, function(record)
    local function is_inside(item) return text.starts(record.no_return, '"' .. item.path .. "/") end
    return (record.no_return or "") ~= "" and not text.any(skips.items, is_inside)
  end)
end

--- Raises if the run has passed a point of no return. Returns that error instead, if only skipped hosts have.
---@return table?
local function check_point_of_no_return()
  if native.rolling_back() and not notes.rollback_without_hosts():read() then return nil end
  if no_return.passed then
    frames.fail("procedure.no_return", "the run cannot be rolled back, because it has passed the point of no return "
      .. no_return.passed)
  end
  -- A clean-up of the replay may have passed the point.
  local is_allowed, refusal = native.pcall(native.check_rollback_allowed)
  if is_allowed then return nil end
  if not native.is_error(refusal) or refusal.code ~= "procedure.no_return" then error(refusal, 0) end
  refusal.detail = { internal = { hints = { says_nothing_done = true } } }
  if not are_points_skipped() then error(refusal, 0) end
  return refusal
end

--- Keeps only the undos of the other hosts. The skipped hosts may depend on every step that belongs to no host, and
--- nothing stays pending, because no later command could undo it.
---@param list procedure.UndoList
---@param refusal table
local function keep_other_hosts(list, refusal)
  local kept = text.map(list.undos, function(undo) return undo.frame.item_host and undo end)
  for _, undo in ipairs(list.undos) do
    -- A handler around the hosts would have to follow their undos, and to keep the state of the skipped ones.
    local spans_hosts = not undo.frame.item_host and undo.body
      and text.map(kept, function(other) return text.find(undo.body, step_kind.forward(other.path)) end)[1]
    if spans_hosts then error(refusal, 0) end
  end
  if not kept[1] and not native.rolling_back() then error(refusal, 0) end
  list.undos, list.skipped = kept, {}
  list.without_undo = text.map(native.steps_to_undo(), function(path)
    return not (run.undos[path] and run.undos[path].frame.item_host and not skips.steps[path]) and path
  end)
  notes.rollback_without_hosts():set()
end

---@param after_failure boolean  the procedure has run in this process, and was not replayed
---@return procedure.UndoList
return function(after_failure)
  local refusal = check_point_of_no_return()
  check_commands_ended(after_failure)
  if held.has_replaced_runs() then native.internal("rollback/replaced_runs").add() end
  check_reached(after_failure)
  local list = { undos = {}, without_undo = {}, skipped = skips.items_to_undo() }
  for _, undo in ipairs(remaining(all_undos())) do
    local path = step_kind.forward(undo.path)
    if not skips.steps[path] then
      table.insert(list.undos, undo)
    elseif undo.frame.forbid_skips then
      frames.fail("procedure.refused", skips.forbidden_text(undo.frame.forbid_skips))
    else
      table.insert(list.skipped, { path = path, host = undo.frame.item_host })
    end
  end
  for _, path in ipairs(native.steps_to_undo()) do
    if not run.undos[path] and not skips.steps_of_items[path] then
      list.skipped[#list.skipped + 1] = skips.steps[path] and { path = path }
      list.without_undo[#list.without_undo + 1] = not skips.steps[path] and path or nil
    end
  end
  if refusal then keep_other_hosts(list, refusal) end
  return list
end
