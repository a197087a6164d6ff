-- Runs the `before`, `replace` and `after` functions of site.lua around a step. The step keeps its path, and each
-- function has a group beside it. Without `always`, they run only if the step is a check or has work to do; a fact
-- records that for a resume.
local native = ...

local definitions = native.internal("process/definitions")
local file = native.internal("site/file")
local frames = native.internal("process/frame")
local hook_actions = native.internal("engine/hook_actions")
local hook_errors = native.internal("engine/hook_errors")
local hook_keys = native.internal("engine/hook_keys")
local late_hooks = native.internal("engine/late_hooks")
local names = native.internal("names")
local no_return = native.internal("engine/no_return")
local notes = native.internal("journal/notes")
local planned = native.internal("engine/plans/planned")
local run = native.internal("process/run")
local step_options = native.internal("engine/step_options")
local step_result = native.internal("engine/step_result")
local text = native.internal("front/text")

---@class procedure.HookedPlace
---@field frame integer
---@field failure any  of the original, which is no error of a hook that passes it on

---@class procedure.HookedStep : procedure.HookedPlace
---@field name string the last part of its path
---@field path string
---@field options table
---@field hooks table<string, procedure.HookEntry[]>  by the kind of function that they have
---@field is_check boolean?  its hooks run also if it passes at once
---@field is_idle boolean?  this process has found its goal reached

local step_hooks = {}

local KINDS = { "before", "replace", "after" }

--- True for a confirmed manual task or a passed precondition, which have no state as a step.
---@param path string
---@return boolean
local function is_recorded(path) return native.answer(path) ~= nil or native.recorded("require", path) ~= nil end

---@param step procedure.HookedStep
---@return boolean reached, any seen, any value
local function ask_goal(step)
  if not step.options.done then return false, nil, nil end
  return step_options.ask({ path = step.path, options = step.options, s = { attempt = 0, in_doubt = false },
    is_hooked = true }, "done")
end

---@param step procedure.HookedStep
---@return boolean
local function has_planned_work(step)
  if step.is_check then return true end
  local behind, _, ok, reached = planned.look(ask_goal, step)
  if not ok and not planned.passing(reached, behind) then error(reached, 0) end
  step.is_idle = ok and reached and behind == nil
  return not step.is_idle
end

--- Makes the step use this result of `done`. A second check could find work, which would then run without its hooks.
---@param step procedure.HookedStep
---@param seen any
---@param value any
local function keep_reached(step, seen, value)
  local options = setmetatable({}, { __index = step.options })
  function options.done()
    options.done = nil
    return true, seen, value
  end
  step.options = options
end

--- The operator has to accept that hooks which the site has added since do not run for this step.
---@param step procedure.HookedStep
---@param kind string
local function confirm_skip(step, kind)
  for _, entry in ipairs(run.mode == "run" and run.resuming and step.hooks[kind] or {}) do
    if late_hooks.is_added(entry.key, kind) then
      late_hooks.ask(entry.key, kind, ('the step "%s"'):format(step.path), false)
    end
  end
end

---@param step procedure.HookedStep
---@return boolean
local function has_work(step)
  local decision = notes.hooks_apply(step.path)
  if decision:read() then return true end
  if run.mode ~= "run" then return false end
  local record, is_replay = native.step_state(step.path), frames.replaying_for_cleanup()
  local is_changed, is_answered = record and record.changed, is_recorded(step.path)
  local has_ended = is_answered or record and record.settled
  if has_ended or is_changed and is_replay then
    local had_work = is_changed or is_answered or step.is_check
    if had_work then
      for _, kind in ipairs(KINDS) do confirm_skip(step, kind) end
    end
    return false
  end
  -- It is too late for all hooks but `after`.
  if is_changed then return decision:record_value(true) end
  if is_replay and not (record and record.reopened and not record.given_up) then return false end
  if run.resume_plan and not is_replay then return has_planned_work(step) end
  if step.is_check and not is_replay then return decision:record_value(true) end
  local reached, seen, value = ask_goal(step)
  if reached then
    step.is_idle = true
    keep_reached(step, seen, value)
    return false
  end
  if is_replay then
    frames.fail("procedure.refused", ("the step %q has to run now, but its hooks in %s cannot run inside a finished "
      .. "ctx:try; do the step's work by hand, then resume"):format(step.path, file.path))
  end
  return decision:record_value(true)
end

---@param step procedure.HookedStep
---@param kind string
---@param index integer
---@return string
local function group_name(step, kind, index)
  return ("site: %s %s%s"):format(kind == "replace" and "instead of" or kind, step.name,
    index > 1 and (" (%d)"):format(index) or "")
end

--- Records which hooks the step has, and drops those that were added after it or its replacement did the work.
---@param step procedure.HookedStep
local function drop_late_hooks(step)
  local record = native.step_state(step.path) or {}
  local has_ended = run.mode ~= "run" or record.settled or is_recorded(step.path)
    or native.group_ended(frames.path(group_name(step, "replace", 1)))
  for _, kind in ipairs(KINDS) do
    local fact = notes.has_hook(step.path, kind)
    if step.hooks[kind][1] and not fact:read() then
      if has_ended or record.changed and kind ~= "after" then
        confirm_skip(step, kind)
        step.hooks[kind] = {}
      else
        fact:record_value(true)
      end
    end
  end
end

--- Refuses a step whose work was done by a `replace` that site.lua no longer has.
---@param key string
local function refuse_if_replaced(key)
  if not run.resuming or run.mode ~= "run" then return end
  local path = frames.path(key)
  if not native.group_ended(frames.path("site: instead of " .. key)) then return end
  if native.step_state(path) or is_recorded(path) then return end
  frames.fail("procedure.refused", ("the step %q was replaced in this run, but site.lua no longer replaces it, so its"
    .. " work would be done twice; restore the `replace` function, then resume"):format(path))
end

--- True if the run is past a hook, so that a resume does not ask its questions again.
---@param step procedure.HookedStep
---@param kind string
---@param path string of the hook's group
---@return boolean
local function is_past(step, kind, path)
  if run.mode == "plan" then return false end
  if kind ~= "before" and native.group_ended(path) then return true end
  if kind == "after" then return false end
  local record, instead = native.step_state(step.path), frames.path(group_name(step, "replace", 1))
  if record then return record.settled or record.changed and not record.reopened end
  return is_recorded(step.path) or native.group_ended(instead) or native.has_steps_within(instead)
end

--- The host in the step's options. Else that of the innermost loop item or procedure that has one, or the only target
--- in the step's name. Without one it is false, because nil would select a default, such as the server on 127.0.0.1.
---@param name string
---@param options table
---@return string|false
local function host_of(name, options)
  if options.host ~= nil or options.is_ready_step then return options.host or false end
  local frame = frames.current()
  local owner = frame
  while not owner.is_procedure do owner = owner.parent end
  local targets = owner.targets or names.sorted(run.targets)
  if #targets == 1 and frame.item_host == owner.item_host then return targets[1] end
  local named = text.unique(text.map(text.words(name), function(word) return run.targets[word] and word end))
  return frame.item_host or not named[2] and named[1] or false
end

--- The second argument of a hook.
---@param name string
---@param options table
---@param params table?  of the hook's procedure
---@return table
function step_hooks.about(name, options, params)
  return { name = name, path = frames.path(name), done = options.done, host = host_of(name, options),
    subject = options.subject, params = params }
end

--- Calls a function of the site in a group of its own.
---@param name string  of the group
---@param how { is_before: boolean, is_past: boolean, step: procedure.HookedPlace? }
---@param fn function
---@param ... any  its arguments after ctx
---@return any
function step_hooks.call(name, how, fn, ...)
  local path = frames.path(name)
  local scope = { uses = file.uses_with(frames.current().uses), hook = { is_past = how.is_past } }
  scope.hook.precedes_no_return = how.is_before and not no_return.has_step_after[frames.no_return() or ""]
  local ok, result = native.pcall(frames.within, name, function(...)
    local value = fn(definitions.context, ...)
    local frame = frames.current()
    if run.mode == "run" and not frame.settled and not frame.incomplete and not native.group_ended(path) then
      native.record("group", { path = path }, true)
    end
    return value
  end, scope, ...)
  if ok then return result end
  local is_of_hook = not native.is_stop(result) and not rawequal(result, how.step and how.step.failure)
  if is_of_hook and run.mode == "run" then hook_errors.note(path, result) end
  error(result, 0)
end

--- Inside a hook, calls fn(...) at the place of its step, so that the steps of `fn` keep their paths. An error of `fn`
--- is not one of the hook.
---@param step procedure.HookedPlace
---@param fn function
---@param ... any
---@return any
function step_hooks.call_in_place(step, fn, ...)
  local inner = frames.current()
  -- For a saved plan the step is outside of the hook's group, and follows its end.
  native.end_part(inner.path)
  local ok, result = native.pcall(frames.scoped, { frame = step.frame, uses = inner.parent.uses }, frames.with_view,
    { enclosure = inner.enclosure, handler = inner.handler }, fn, ...)
  if not ok then
    step.failure = result
    error(result, 0)
  end
  native.begin_part(inner.path)
  return result
end

---@param step procedure.HookedStep
---@param kind string
---@param index integer
---@param argument any the hook's third one
---@return any
local function call(step, kind, index, argument)
  local name = group_name(step, kind, index)
  local how = { is_before = kind == "before", is_past = is_past(step, kind, frames.path(name)), step = step }
  local entry = step.hooks[kind][index]
  return step_hooks.call(name, how, entry[kind], step_hooks.about(step.name, step.options, entry.params), argument)
end

---@param paths string[]
---@return boolean
local function any_changed(paths)
  for _, path in ipairs(paths) do
    if planned.changing[path] or run.mode ~= "plan" and (native.step_state(path) or {}).changed then return true end
  end
  return false
end

--- Runs the `replace` functions from `index` on. The original of each is the next one, and at last the step.
---@param step procedure.HookedStep
---@param index integer
---@param original fun(options: table): table?
---@return table? StepResult
local function replaced(step, index, original)
  if not step.hooks.replace[index] then return original(step.options) end
  local outer, path = frames.current(), frames.path(group_name(step, "replace", index))
  local result, is_called
  local function call_original()
    if is_called or frames.current().path ~= path or native.step_path() then
      file.fail("call the original of %q at most once, and not inside a step, group or ctx:try. In place of "
        .. "ctx:during, use a step and ctx:cleanup", step.name)
    end
    is_called = true
    result = step_hooks.call_in_place(step, replaced, step, index + 1, original)
    return result
  end
  -- Collects the paths of the steps inside, as a handler does.
  local inside = { steps = {}, outer = outer.handler, depth = outer.handler and outer.handler.depth or 0 }
  hook_actions.watch_lost_undo(step, inside.steps, path, ask_goal)
  local value = frames.with_view({ handler = inside }, call, step, "replace", index, call_original)
  if planned.lists_changes() and not is_called then
    native.plan_remark(step.path, "replaced by the site")
    hook_actions.warn_of_lost_undo(step, inside.steps)
  end
  local changed = any_changed(inside.steps)
  -- The hook may return the result of its own step. Use type(), because comparing an unknown raises.
  if step_result.is(value) then result = value end
  if result and (type(value) == "nil" or rawequal(value, result)) then
    rawset(result, "changed", changed or rawget(result, "changed"))
    return result
  end
  return step_result.new(step.path, changed, nil, value)
end

--- The options of a handler, which a rollback may run without its step.
---@param name string
---@param options table
---@return table
function step_hooks.of_handler(name, options)
  return hook_actions.apply(options, hook_keys.of_step(name, name, true), step_hooks.about(name, options), true)
end

---@param step procedure.HookedStep
local function name_skipped_hooks(step)
  local kinds = text.map({ "before", "after" }, function(kind)
    return text.map(step.hooks[kind], function(entry) return entry.always == nil end)[1] and kind
  end)
  if not kinds[1] then return end
  file.warn_once(("the step %q has nothing to do, so it skips `%s`. To run such a hook anyway, add always = true; to "
    .. "skip it quietly, always = false"):format(step.name, table.concat(kinds, "` and `")))
end

--- Runs a step or a manual step with its hooks.
---@param name string
---@param options table
---@param original fun(options: table): table? runs the step itself
---@return table? StepResult
function step_hooks.around(name, options, original)
  local key = options.key or name
  local entries = not native.step_path() and not native.is_read_only() and hook_keys.of_step(name, key) or {}
  local hooks = {}
  for _, kind in ipairs(KINDS) do
    hooks[kind] = text.map(entries, function(entry) return entry[kind] and entry end)
  end
  local try = native.internal("engine/try")
  if not hooks.replace[1] then try.uncaught_in_replay(refuse_if_replaced, key) end
  if entries[1] and not options.is_handler then
    options = hook_actions.apply(options, entries, step_hooks.about(key, options))
  end
  if not (hooks.before[1] or hooks.replace[1] or hooks.after[1]) then return original(options) end
  local step = { name = key, path = frames.path(key), options = options, hooks = hooks, frame = native.frame() }
  step.is_check = options.is_wait and text.map(entries, function(entry) return entry.always == nil end)[1]
  if run.mode ~= "plan" and text.find(entries, true, "always") then drop_late_hooks(step) end
  -- These come before the look at the goal, because they may change it.
  for index, entry in ipairs(hooks.before) do
    if entry.always then call(step, "before", index) end
  end
  local works = try.uncaught_in_replay(run.mode == "plan" and has_planned_work or has_work, step)
  if step.is_idle then name_skipped_hooks(step) end
  if works and run.mode ~= "plan" then drop_late_hooks(step) end
  for index, entry in ipairs(hooks.before) do
    if works and not entry.always then call(step, "before", index) end
  end
  if not works then hooks.replace = {} end
  local result = replaced(step, 1, original)
  -- A manual task returns nothing.
  local outcome = result or step_result.new(step.path, works)
  for index, entry in ipairs(hooks.after) do
    if works or entry.always then call(step, "after", index, outcome) end
  end
  return result
end

return step_hooks
