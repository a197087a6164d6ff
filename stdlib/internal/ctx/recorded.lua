-- ctx:fact and ctx:require, which are recorded because they decide which steps follow; and ctx:guard, which is checked
-- each time.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local planned = native.internal("engine/plans/planned")
local replay = native.internal("process/replay")
local shapes = native.internal("shapes")

local raw_pcall, raw_error = native.pcall, error
local fail = frames.fail

local recorded = {}

-- The plan of a new run loads neither.
local function tracked(...) return native.internal("engine/replay/tracker")(...) end
local function variables() return native.internal("engine/replay/variables") end

local function seen_text(seen) return seen == nil and "" or "; seen: " .. native.seen_in_error(seen) end

--- The value of a fact in a plan. If it is unknown, `assume` is used; nil: the unknown is passed on.
local function planned_fact(path, fn, assume)
  local behind, _, ok, value = planned.look(fn)
  if ok then ok, value = raw_pcall(shapes.copy, value) end
  if ok then
    if behind then
      planned.remark_stale("stale value", path, "as read before change ", behind)
      native.rely_on(behind)
    end
    return value
  end
  local stop = planned.passing(value, behind)
  if not stop or assume == nil then raw_error(stop or value, 0) end
  if not planned.is_unknown(value) then planned.tell_unknown(path, stop, behind) end
  planned.remark_stale("assumed", path, "fact assumed: " .. native.describe(assume))
  return assume
end

--- Most facts of the built-in libraries keep a decision, or a state from before their changes, and the copies that
--- sites have exported do not say so. So a library marks the others with `recheck = true`.
local function can_be_stale(frame, fn, options)
  if not frames.rechecks(frame) or native.internal("step_kind").reverts(native.step_path() or "") then return false end
  if options.recheck ~= nil then return options.recheck end
  return native.internal("journal/source_text").is_of_site(fn)
end

function recorded.fact(name, fn, options)
  local path = frames.path(name)
  -- Inside a step, a second attempt reaches the same facts again.
  if not native.step_path() then frames.claim("fact", path) end
  if run.mode == "plan" then return planned_fact(path, fn, options.assume) end
  local record, frame = notes.script_fact(path):read(), frames.current()
  local function read(entry)
    if run.resume_plan then return planned_fact(path, fn, options.assume) end
    local value = tracked(path .. " (fact)", { done = fn }, function() return (frames.reading(fn)) end)
    return entry:record_with_shapes(value)
  end
  local may_be_stale = can_be_stale(frame, fn, options)
  if record and may_be_stale then
    return native.guard_cut_stdout(native.internal("resume/stale_facts").value(path, fn, read))
  end
  if record then
    variables().restore(path .. " (fact)", { done = fn })
    return native.guard_cut_stdout(shapes.restore(record.value, record.shapes))
  end
  if options.if_unrecorded ~= nil and replay.skips(path) then return options.if_unrecorded end
  if frames.replaying_for_cleanup() then frames.unwind(path) end
  if may_be_stale then native.internal("resume/checks").compare_before_read() end
  if run.resume_plan then return read(notes.script_fact(path)) end
  return native.guard_cut_stdout(read(notes.script_fact(path)))
end

local function boolean_answer(what, name, reached, seen)
  if type(reached) ~= "boolean" then
    fail("procedure.not_boolean", "the function of " .. what .. ' "' .. name .. '" returned ' .. type(reached)
      .. ", not a boolean (a missing return?)")
  end
  return reached, seen
end

local WORDS = { yes = "holds now", no = "does not hold now", kind = "unmet" }

--- Raises a refusal whose message ends with what to do. A plan leaves no run to resume, so the declared advice does not
--- fit there.
local function refuse_with(code, message, remedy, next_of_run)
  if native.internal("operator/abandon_advice").is_in(message) then fail(code, message) end
  message = message .. ". " .. remedy
  if not planned.lists_changes() then fail(code, message .. ", then " .. next_of_run) end
  local detail = { internal = { hints = { advice = "" } } }
  raw_error(native.new_error(code, message .. ", then plan again", { detail = detail }), 0)
end

local function fail_precondition(path, seen)
  refuse_with("procedure.require", 'the precondition "' .. path .. '" does not hold' .. seen_text(seen)
    .. "; nothing that depends on it was started", "Find out why before you correct it", "resume or run again")
end

recorded.fail_precondition, recorded.boolean_answer = fail_precondition, boolean_answer

local function precondition(name, fn, options)
  local path, frame = frames.path(name), frames.current()
  if not native.step_path() then frames.claim("require", path) end
  local function ask() return boolean_answer("the precondition", name, frames.reading(fn)) end
  local record = run.mode ~= "plan" and native.recorded("require", path)
  if record and options.recheck and (frames.rechecks(frame) or frames.collects_checks(frame)) then
    return native.internal("resume/checks").add_precondition(path, record, fn, ask, options.in_rollback)
  end
  if record then return variables().restore(path .. " (precondition)", { done = fn }) end
  if run.mode ~= "plan" and replay.skips(path) then return end
  if planned.lists_changes() then
    planned.describe_check("precondition", path, name, frames.current())
    local behind, _, holds, seen = planned.ask(path, WORDS, function()
      return boolean_answer("the precondition", name, fn())
    end)
    if holds == false and not behind then fail_precondition(path, seen) end
    return
  end
  local holds, seen = tracked(path .. " (precondition)", { done = fn }, ask)
  if not holds then fail_precondition(path, seen) end
  -- The next intent syncs it. After a power cut before that, a resume checks again.
  native.record("require", { path = path, seen = seen }, false, true)
  if not (options.recheck and frames.collects_checks(frame)) then return end
  native.internal("resume/checks").add_precondition(path, native.recorded("require", path), fn, ask,
    options.in_rollback, true)
end

--- Inside a step, only a plan comes here (ctx/in_step.lua). For the site's hooks, it is a check like ctx:wait.
function recorded.require(name, fn, options)
  native.internal("engine/hooked").around(name, { is_wait = true, done = function() return fn() end }, function()
    precondition(name, fn, options)
  end)
end

-- In a plan the state does not change, so one check is enough until a planned change may alter its result. The second
-- check reads behind that change, so that the plan counts these reads and is not called exact.
local function planned_guard(path, ask, refuse)
  local look, told, behind, ok, holds, seen = nil, false, nil, nil, nil, nil
  return function(change)
    if look then behind = native.change_behind(look) end
    if not look or behind and not told then behind, look, ok, holds, seen = planned.look(ask) end
    local stop = not ok and planned.passing(holds, behind)
    if not ok and not stop then raw_error(holds, 0) end
    if ok and not holds and not behind then refuse(change, seen) end
    if told or ok and not behind then return end
    told = true
    if ok then return planned.tell(path, holds and WORDS.yes or WORDS.no, seen, behind, not holds and WORDS.kind) end
    planned.tell_unknown(path, stop, behind)
  end
end

function recorded.guard(name, fn, body, options)
  local path = frames.path(name)
  local function ask() return boolean_answer("the guard", name, fn()) end
  local function refuse(change, seen)
    refuse_with("procedure.guard", 'the guard "' .. path .. '" does not allow ' .. change .. seen_text(seen)
      .. "; nothing was sent", "Make its condition true",
      run.mode == "rollback" and "resume with --rollback" or "resume")
  end
  local function check(change)
    native.internal("engine/replay/calls").note_turn()
    local holds, seen = frames.scoped({ step = false, read_only = true, unguarded = true }, ask)
    if not holds then refuse(change, seen) end
  end
  local frame = frames.current()
  local function guarded(protected, ...)
    if not native.is_plan() then return frames.scoped({ guard = check }, protected, ...) end
    return frames.scoped({ guard = planned_guard(path, ask, refuse) },
      planned.within_guard(path, name, frame, protected), ...)
  end
  if options.in_rollback then return frames.enclosed({ guard = guarded }, guarded, body) end
  if not frames.collects_checks(frame) then return guarded(body) end
  return frames.enclosed({ check = { path = path, noun = "guard", frame = frame, timeout = 0, every = 0,
    is_current = true, protects_undos = options.in_rollback == nil,
    ask = function() return frames.reading(ask) end } }, guarded, body)
end

return recorded
