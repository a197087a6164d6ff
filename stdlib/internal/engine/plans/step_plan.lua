-- A step in a plan: checks its goal and lists its changes, without waiting.
local native = ...

local frames = native.internal("process/frame")
local notes = native.internal("plan/notes")
local plan_remarks = native.internal("plan_remarks")
local planned = native.internal("engine/plans/planned")
local points = native.internal("process/points")
local step_options = native.internal("engine/step_options")
local step_result = native.internal("engine/step_result")

local raw_pcall, raw_error = native.pcall, error

local WORDS = { yes = "already done", no = "not done now", kind = "to do" }

local function value_of(step, value)
  -- If the procedure needs the value that the site's `run` lacks, the plan must fail as the run would.
  if step.options.has_site_action and not step.options.done and type(value) == "nil" then return nil end
  if step.options.assume ~= nil then
    planned.remark_stale("assumed", step.path, "value assumed: " .. native.describe(step.options.assume))
    return step.options.assume
  end
  -- Use type(), because comparing an unknown with nil raises.
  if type(value) ~= "nil" then return value end
  return native.unknown('value of the step "' .. step.path .. '"')
end

-- Retries like a run, which sends the changes before the failure again, but not after an unrepeatable one.
local function try(step)
  step.s.attempt = step.s.attempt + 1
  if step.options.batches then return native.internal("engine/plans/batches_plan")(step) end
  local edits = notes.unrepeatable_edits
  local ok, value = raw_pcall(step.options.run, step.s)
  if ok then return value end
  local repeatable = notes.unrepeatable_edits == edits and not native.has_unrepeatable_change()
  if not repeatable or not step_options.may_retry(step, value, step.s.attempt) then raw_error(value, 0) end
  return try(step)
end

-- Lists the changes of `run`. Returns true, its result, and the planned change that may alter what the result was read
-- from; or false if the plan of the step ended early.
local function run(step, unless_so)
  local scope = step_options.scope(step.path, step.options, frames.current())
  scope.unless_so = unless_so
  local behind, look, ended, value = planned.watch({ step = scope }, try, step)
  if ended then
    local stale = type(value) ~= "nil" and native.stale_read(look) or nil
    if stale then native.rely_on(stale) end
    return true, value, stale
  end
  -- If the goal is reached now, a run gets here only after another change altered that.
  local stop = planned.passing(value, unless_so or behind)
  if not stop then raw_error(value, 0) end
  native.plan_unknown(step.path, stop)
  return false
end

-- Reports that a run waits for the goal after its changes.
local function tell_of_wait(path, look, changes, seen)
  local so_far = seen == nil and "" or " (so far " .. native.seen_in_plan(seen) .. ")"
  if not changes then
    return plan_remarks.add({ kind = "unmet" }, path, "waits for its goal, without a change" .. so_far)
  end
  if native.change_behind(look) or not native.has_read(look) then return end
  native.plan_unknown(path,
    native.new_stop("plan.unknown", "no planned change can make its `done` true" .. so_far))
end

-- Wraps a result that may differ in the run, because a planned change may alter the goal, or what the value was read
-- from (`only_value`). If the script reads it, the plan reports that.
local function uncertain(result, behind, only_value)
  local told = false
  local function tell()
    if told then return end
    told = true
    planned.remark_stale("stale value", result.path, "its result is used as before change ", behind)
    native.rely_on(behind)
  end
  return setmetatable({}, {
    is_step_result = true,
    __index = function(_, field)
      if not only_value or field == "value" then tell() end
      return result[field]
    end,
    __pairs = function()
      tell()
      return next, result, nil
    end,
    -- For readers that bypass metamethods: documents, facts.
    __lay_open = function(wrapped)
      tell()
      for field, value in next, result do rawset(wrapped, field, value) end
    end,
  })
end

-- Returns the result, and the planned changes that may alter the goal and the value.
local function plan_step(path, options, s)
  local step = { path = path, options = options, s = s or { attempt = 0, in_doubt = false } }
  local behind, look, reached, seen, value
  if options.done then
    behind, look, reached, seen, value = planned.ask(path, WORDS, function() return step_options.ask(step, "done") end)
  end
  if reached and not behind then
    planned.tell(path, WORDS.yes, seen)
    points.call("step_idle", path, options.run)
    return step_result.new(path, false, seen, value)
  end
  local before, downloads = native.planned_changes(), notes.downloads
  local ended, returned, stale = run(step, reached or options.unless_so)
  local changes = native.planned_changes() > before
  if changes or not ended then planned.changing[path] = (reached or options.unless_so) and "maybe" or "surely" end
  if reached then
    if type(value) == "nil" then value = returned end
    return step_result.new(path, changes, seen, value), behind
  end
  if ended and reached == false and not behind and not options.is_ready_step and notes.downloads == downloads then
    tell_of_wait(path, look, changes, seen)
  end
  return step_result.new(path, changes, nil, value_of(step, returned)), behind, options.assume == nil and stale or nil
end

-- `s`: the argument of the step's functions in a resume.
return function(path, options, name, s)
  planned.describe_step(path, name, frames.current(), options.undo ~= nil)
  notes.steps[path] = { title = options.title, impact = options.impact, undo_title = options.undo_title,
    is_skippable = options.skip_if_unplanned, has_own_undo = options.undo ~= nil,
    is_harmless = step_options.is_harmless(options), needs_no_undo = options.needs_no_undo,
    is_of_site = options.title and options.run and native.internal("journal/source_text").is_of_site(options.run),
    irreversible = options.irreversible, is_ready = options.is_ready_step, is_handler = options.is_handler,
    ready_kind = options.kind, handlers = frames.handler_paths(),
    verifies = options.is_handler and options.verify ~= nil }
  if options.is_wait then planned.describe_check("wait", path, options.title or name, frames.current()) end
  local result, behind, stale = plan_step(path, options, s)
  if behind then return uncertain(result, behind) end
  return stale and uncertain(result, stale, true) or result
end
