-- Reads in a plan that an earlier planned change may alter: reports their current result, and the plan continues.
local native = ...

local run = native.internal("process/run")
local frames = native.internal("process/frame")

local raw_pcall, raw_error = native.pcall, error

local AGAIN = "; checked again after change "

local planned = {
  changing = {},  -- path of a step with changes -> "surely", or "maybe" if it is done now
  replayed = {},  -- in the plan of a resume or rollback: path of a step or handler -> { name, frame, options }
}

local function notes() return native.internal("plan/notes") end

--- True in the plan of a run or a resume, and in that of a rollback after its replay.
function planned.lists_changes() return native.is_plan() and run.mode ~= "settle" end

--- A remark about a value that the script gets, and that may be another one in the run.
---@param kind "assumed"|"stale value"
---@param path string
---@param remark string
---@param behind integer?  see native.plan_remark
function planned.remark_stale(kind, path, remark, behind)
  notes().has_stale_value = true
  native.internal("plan_remarks").add({ kind = kind }, path, remark, behind)
end

function planned.is_unknown(failure)
  return native.is_stop(failure) and failure.code == "plan.unknown"
end

--- The unknown for a failure that ends only its step, group or item; nil: the failure ends the plan, as it would end
--- the run. `behind`: an earlier planned change may be the reason.
function planned.passing(failure, behind)
  if planned.is_unknown(failure) then return failure end
  if native.is_stop(failure) or native.internal("fan_out").is_left_out(failure) then return nil end
  local certain, object = native.internal("plan/certain"), native.to_error(failure)
  -- `behind` is true for a step that is done now, so the run may never reach its error.
  local is_certain = certain.is_mistake(object.code) or certain.is(object) and behind ~= true
  if not behind or is_certain then return nil end
  local stop = native.new_stop("plan.unknown", "it fails in the current state: " .. object.message)
  stop.at, notes().failures[stop.message] = object.at, object.message
  if object.code == "script.error" then
    local has_line = not object.at or object.message:sub(1, #object.at) == object.at
    notes().lua_errors[stop.message] = (has_line and "" or object.at .. ": ") .. object.message
  end
  return stop
end

--- In a plan, an unknown ends only its group or block, and the plan continues after it. Returns its value then.
---@param path string
---@param noun "group"|"block"
---@param failure any
---@return boolean continues
---@return any value
function planned.pass_group(path, noun, failure)
  local stop = planned.lists_changes() and planned.passing(failure, native.change_behind())
  if not stop then return false, failure end
  native.plan_unknown(path, stop)
  if run.resume_plan then native.visit_within(path) end
  return true, native.unknown(('value of the %s "%s"'):format(noun, path))
end

--- Calls fn(...) in a scope changed by `scope`. Returns the first planned change that may alter its reads, or nil; the
--- reads, for a later native.change_behind; and the results of pcall.
function planned.watch(scope, fn, ...)
  scope.watched = true
  native.push_scope(scope)
  local outer = native.around_planned_read
  if scope.step then native.around_planned_read = native.internal("engine/plans/planned_loop")() end
  local function watched(...)
    if scope.step then native.around_planned_read = outer end
    local look = native.look()
    native.pop_scope()
    return native.change_behind(look), look, ...
  end
  return watched(raw_pcall(fn, ...))
end

--- The same for a read-only function.
function planned.look(fn, ...)
  return planned.watch({ step = false, read_only = true, unguarded = true }, fn, ...)
end

local function seen_text(seen)
  return seen == nil and "" or " (" .. native.seen_in_plan(seen) .. ")"
end

--- Reports the current result of a function, and the change after which a run checks it again; nil: the step is done
--- and needs no change. `kind`: "to do" for a step that is not done now, "unmet" for a check that does not hold.
function planned.tell(path, now, seen, behind, kind)
  local said = now .. seen_text(seen) .. (behind and AGAIN or "")
  if kind == "unmet" then return native.internal("plan_remarks").add({ kind = kind }, path, said, behind) end
  native.plan_remark(path, said, behind, behind and kind or not behind and "done" or nil)
end

--- Reports that a function has no result now.
---@param path string
---@param stop table  see planned.passing
---@param behind integer?  the change after which a run calls the function again
function planned.tell_unknown(path, stop, behind)
  native.internal("plan_remarks").add({ kind = "unchecked", reason = stop.message }, path,
    "unknown now, because " .. stop.message .. (behind and AGAIN or ""), behind)
end

local function groups_of(frame)
  local groups = {}
  while frame and frame.path ~= "" do
    table.insert(groups, 1, frame.path)
    frame = frame.parent
  end
  return groups
end

--- Describes a step for the page of the plan. `frame`: the group, item or call that it is in.
function planned.describe_step(path, name, frame, has_undo) native.plan_step(path, name, groups_of(frame), has_undo) end

--- Shows a check on the page, after the entries so far. `check`: see plan.Event.
function planned.describe_check(check, path, name, frame)
  table.insert(notes().events,
    { at = native.planned_entries(), check = check, path = path, name = name, groups = groups_of(frame) })
end

--- Wraps the body of a guard, so that the page shows which changes it protects.
function planned.within_guard(path, name, frame, body)
  local function ended(ok, ...)
    planned.describe_check("end of guard", path, name, frame)
    if not ok then raw_error((...), 0) end
    return ...
  end
  return function(...)
    planned.describe_check("guard", path, name, frame)
    return ended(raw_pcall(body, ...))
  end
end

--- A plan runs its fibers one after the other, so they need no section of their own.
---@type plan.ManualSection?
local open_section

--- Calls fn(...), and notes which entries belong to this section of the manual. `options`: SectionOptions.
function planned.in_section(id, options, fn, ...)
  if not planned.lists_changes() or native.step_path() or native.is_read_only() then return fn(...) end
  local frame = frames.current()
  local section = { id = id, title = options.title, deviation = options.deviation, procedure = frame.procedure,
    groups = groups_of(frame), outer = open_section }
  local function ended(ok, ...)
    open_section = section.outer
    table.insert(notes().events,
      { at = native.planned_entries(), section = section, ending = ok and "complete" or "early" })
    if not ok then raw_error((...), 0) end
    return ...
  end
  open_section = section
  table.insert(notes().events, { at = native.planned_entries(), section = section })
  return ended(raw_pcall(fn, ...))
end

--- Wraps the function of a ctx:each or ctx:rolling, so that the page shows its items together.
function planned.as_one_pass(fn, is_rolling)
  local fan_out = { is_rolling = is_rolling }
  return function(...)
    local frame = frames.current()
    notes().fan_outs[frame.path] = fan_out
    table.insert(notes().events, { at = native.planned_entries(), groups = groups_of(frame) })
    return fn(...)
  end
end

--- Calls fn(), which returns a boolean, the observed state and a value. Returns the planned change that may alter the
--- result, or nil; the reads; and the results of fn, or nothing if they are unknown. Reports the result if a change may
--- alter it. `words` are the texts for true and false, and the kind of the report for false.
function planned.ask(path, words, fn)
  local behind, look, ok, reached, seen, value = planned.look(fn)
  if ok then
    notes().answers[path] = notes().answers[path] or { holds = reached, seen = seen }
    if behind then planned.tell(path, reached and words.yes or words.no, seen, behind, not reached and words.kind) end
    return behind, look, reached, seen, value
  end
  local stop = planned.passing(reached, behind)
  if not stop then raw_error(reached, 0) end
  if behind then
    planned.tell_unknown(path, stop, behind)
  else
    native.plan_unknown(path, stop)
  end
  return behind, look
end

--- The plan of a rollback lists a whole function, although the rollback may continue it after an earlier attempt.
---@param path string  of an undo, or of a step of a block
---@param record table  native.step_state
function planned.note_earlier_attempt(path, record)
  if record.may_repeat then return end
  local doubt = record.is_whole
    and "an earlier attempt may have been applied; the rollback asks whether to send it again"
    or "an earlier attempt has sent changes; the rollback continues after them, or asks"
  native.internal("plan/notes").steps[path].doubt = doubt
  native.plan_unknown(path, native.new_stop("plan.unknown", doubt))
end

return planned
