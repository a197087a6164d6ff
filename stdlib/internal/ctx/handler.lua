-- ctx:handler: a step that follows the changes of its body, in a run and also in a rollback.
local native = ...

local held = native.internal("process/held_locks")
local hooked = native.internal("engine/hooked")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local planned = native.internal("engine/plans/planned")
local recorded = native.internal("ctx/recorded")
local services = native.internal("engine/handled_services")
local site_file = native.internal("site/file")
local step_kind = native.internal("step_kind")
local step_result = native.internal("engine/step_result")
local steps = native.internal("engine/step")
local text = native.internal("front/text")
local undo_order = native.internal("journal/undo_order")

---@class procedure.Handler
---@field path string
---@field options table  HandlerOptions
---@field steps string[]  the paths of the steps in its body
---@field rounds string[]  the paths of its own steps
---@field outer procedure.Handler?
---@field depth integer  1: the outermost
---@field enclosure table?
---@field frame table
---@field was_running boolean?  the result of `running`
---@field has_ended boolean?  it has run, or had nothing to do
---@field protecting_checks procedure.Check[]
---@field last_change integer?  the journal record of the body's last change

local handlers = {}

--- The lowest undo order of these steps, and the journal record of their latest change; nil: no change.
---@param paths string[]
---@return integer? first
---@return integer? last
local function change_range(paths)
  local first, last
  for _, path in ipairs(paths) do
    local record = native.step_state(path)
    if record and record.changed then
      first, last = math.min(first or math.huge, undo_order.of(path, record)), math.max(last or 0, record.last_change)
    end
  end
  return first, last
end

---@param handler procedure.Handler
---@param fields table
---@return table  StepOptions
local function step_options(handler, fields)
  fields.is_handler = true
  for _, name in ipairs { "timeout", "command_timeout", "every", "repeatable", "title", "impact" } do
    fields[name] = handler.options[name]
  end
  return fields
end

--- Without an `undo`, a rollback calls `run` again. That must not repeat a command such as a migration.
---@param handler procedure.Handler
---@return boolean
local function has_undo(handler) return handler.options.undo ~= nil or handler.options.repeatable end

--- Runs the handler's step. The undo of the first round (add_undos) covers all rounds.
---@param handler procedure.Handler
---@param name string
---@param unless_so boolean?
---@return table  StepResult
local function run_round(handler, name, unless_so)
  local path = frames.path(name)
  table.insert(handler.rounds, path)
  services.watch(path, handler)
  return hooked.step(name, step_options(handler, { run = handler.options.run, verify = handler.options.verify,
    undo = has_undo(handler) and function() end or nil, unless_so = unless_so }))
end

---@param handler procedure.Handler
---@param name string
---@return table?  StepResult
local function plan(handler, name)
  local needed = {}
  for _, path in ipairs(handler.steps) do needed[planned.changing[path] or "no"] = true end
  if needed.surely or needed.maybe then return run_round(handler, name, not needed.surely) end
end

--- The journal record with which this run has inherited the handler from a replaced one; nil: it has not, or another
--- attempt could repeat a change.
---@param handler procedure.Handler
---@return integer?
local function inherited_at(handler)
  local mark = notes.inherited_handler(handler.path):read()
  if not mark and held.has_host_records then
    return native.internal("locks/other_runs/foreign_blocks").due_since(handler)
  end
  if not mark or not mark.may_run then return nil end
  return (handler.options.repeatable or not mark.has_begun) and mark.record or nil
end

--- A resume can make changes after the handler has run, if the body tolerates failed items. Another round follows then.
---@param handler procedure.Handler
---@param name string
---@return table?  StepResult
local function follow_changes(handler, name)
  local last = select(2, change_range(handler.steps)) or inherited_at(handler)
  if not last then return nil end
  handler.last_change = last
  local result, round = run_round(handler, name), 1
  while true do
    local record = native.step_state(handler.rounds[round])
    round = round + 1
    local next_name = step_kind.round_of(name, round)
    -- An interrupted round may end after the body's last change, although it made its own change before that.
    local ran = record and (record.changed and record.last_change or record.attempted > 0
      and record.attempted or record.ended)
    -- A continued function has not repeated its first changes.
    local has_calls = record and not record.is_whole
    for _, change in ipairs(has_calls and native.attempt_changes(handler.rounds[round - 1]) or {}) do
      if change.is_current and change.sent then ran = math.min(ran, change.record) end
    end
    if not ran or ran > last and not native.step_state(frames.path(next_name)) then return result end
    result = frames.in_rounds(handler.path, run_round, handler, next_name)
  end
end

--- The history in memory lacks the changes that are uncertain or could not be planned, so these may add a round.
---@param handler procedure.Handler
---@param name string
---@return table?  StepResult
local function plan_resume(handler, name)
  local result, rounds = follow_changes(handler, name), #handler.rounds
  if rounds > 0 and planned.changing[handler.rounds[rounds]] then return result end
  return plan(handler, step_kind.round_of(name, rounds + 1)) or result
end

---@param name string
---@param options table  HandlerOptions
---@return boolean?
local function read_running(name, options)
  if (options.running == nil) ~= (options.stop == nil) then
    frames.fail("usage.argument", ('the handler "%s" has only one of `running` and `stop`; give both'):format(name))
  end
  -- Without a record, `running` was added after the run began: the rollback continues as it would without it.
  local was_running = options.running and recorded.fact(name .. ": running before", function()
    local running = options.running()
    if type(running) == "boolean" then return running end
    frames.fail("procedure.not_boolean",
      ('`running` of the handler "%s" returned %s, not a boolean (a missing return?)')
      :format(name, type(running)))
  end, { if_unrecorded = "unknown" })
  if was_running ~= "unknown" then return was_running end
end

---@param handler procedure.Handler
local function add_protecting_checks(handler)
  if not frames.collects_checks(handler.frame) then return end
  local current = native.internal("resume/protecting_checks").current()
  handler.protecting_checks = text.unique(text.append(handler.protecting_checks, current))
end

---@param name string
---@param options table  HandlerOptions
---@param body function
---@return table  StepResult
function handlers.run(name, options, body)
  local frame, path = frames.current(), frames.path(name)
  frames.refuse_in_read_only("the handler", path)
  frames.claim("handler", path)
  if site_file.in_use.steps then options = native.internal("engine/step_hooks").of_handler(name, options) end
  ---@type procedure.Handler
  local handler = { path = path, options = options, steps = {}, rounds = {}, outer = frame.handler,
    depth = frame.handler and frame.handler.depth + 1 or 1, enclosure = frame.enclosure, frame = frame,
    was_running = read_running(name, options), protecting_checks = {} }
  if not frame.is_left_out then table.insert(run.handlers, handler) end
  if planned.lists_changes() then
    -- A saved plan allows the undos of the steps that it lists.
    planned.describe_step(path, name, frame, has_undo(handler))
    planned.describe_step(step_kind.stop_of(path), name, frame, true)
  elseif native.is_plan() then
    planned.replayed[path] = { name = name, frame = frame, options = options }
    planned.replayed[step_kind.stop_of(path)] = { name = step_kind.stop_of(name), frame = frame, options = {} }
  end
  -- A failure in the body must not hide the checks before it.
  add_protecting_checks(handler)
  frames.with_view({ handler = handler }, body)
  add_protecting_checks(handler)
  if run.resuming and run.mode ~= "plan" then native.internal("resume/dropped_steps").add_to(handler) end
  local result = (run.mode == "plan" and plan or run.resume_plan and plan_resume or follow_changes)(handler, name)
  handler.has_ended = true
  if run.mode == "run" and not native.step_state(path) and not notes.handler_ended(path):read() then
    notes.handler_ended(path):set()
  end
  if not result then table.insert(steps.skipped_handlers, handler) end
  return result or step_result.new(path, false)
end

--- False if the service never saw a change: the handler did not run, and the body's undos found nothing to restore.
---@param handler procedure.Handler
---@return boolean
local function needs_undo(handler)
  if change_range(handler.rounds) then return true end
  for _, path in ipairs(handler.steps) do
    local undo = step_kind.undo_of(path)
    if planned.changing[undo] or change_range { run.undos[path] and undo or path } then return true end
    -- An operator may have restored the old state of a finished step.
    local record = native.step_state(path)
    if record and record.changed and record.finished then return true end
  end
  return false
end

---@param handler procedure.Handler
---@return table  StepOptions
local function undo_options(handler)
  local options = handler.options
  local function applies() return needs_undo(handler) and (options.undo ~= nil or handler.was_running ~= false) end
  if not options.undo then services.watch(step_kind.undo_of(handler.path), handler) end
  return step_options(handler, {
    undo_of_script = options.undo,
    reuses_verify = not options.verify_undo,
    undo = function(value, s)
      if not applies() then return end
      if options.undo then
        options.undo(value, s)
        return
      end
      local ok, failure = native.pcall(options.run, s)
      if ok then return end
      if handler.was_running == nil and not native.is_stop(failure) then
        native.warn(('the rollback calls `run` of the handler "%s" again. If there is nothing to restart, as after a'
          .. " first installation, give the handler an `undo` and resume with --edited"):format(handler.path))
      end
      error(failure, 0)
    end,
    verify_undo = function(value, s)
      if not applies() or services.skips_health_check(handler) then return true end
      if options.verify_undo then return options.verify_undo(value, s) end
      if options.undo or not options.verify then return true end
      return options.verify(s)
    end,
  })
end

--- The undo that stops what did not run before; nil: there is nothing to stop.
---@param handler procedure.Handler
---@return table?  StepOptions
local function stop_options(handler)
  local options = handler.options
  if handler.was_running == false then
    return step_options(handler, {
      undo = function() if options.running() then options.stop() end end,
      verify_undo = function() return not options.running() end,
    })
  end
  local stop = not options.undo and native.internal("engine/service_stopper")(handler)
  return stop and step_options(handler, { undo = stop }) or nil
end

--- Adds the undos of all handlers to a rollback, which runs the highest `order` first.
---@param list table[]
---@return table<string, true>  the paths of the steps that these undos cover
function handlers.add_undos(list)
  local covered = {}
  for _, handler in ipairs(run.handlers) do
    local own = native.step_state(handler.path)
    local function add(path, options, order, body)
      if not options then return end
      list[#list + 1] = { path = step_kind.undo_of(path), options = options, order = order,
        enclosure = handler.enclosure, frame = handler.frame, body = body, handler = handler,
        protecting_checks = handler.protecting_checks,
        value = own and own.value, s = { attempt = own and own.attempts or 0, in_doubt = false } }
    end
    local first, last = change_range(handler.steps)
    if first then
      -- Between two records. An inner handler runs before the outer one, as in the run.
      local offset = 1 / (handler.depth + 2)
      local last_round = select(2, change_range(handler.rounds))
      add(step_kind.stop_of(handler.path), stop_options(handler), (last_round or last) + offset)
      add(handler.path, has_undo(handler) and undo_options(handler), first - offset, handler.steps)
      covered[handler.path] = true
    end
  end
  return covered
end

return handlers
