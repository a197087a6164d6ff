-- ctx:fact, ctx:try and ctx:require, which are recorded because they decide which steps follow; and ctx:guard, which is
-- checked each time.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")
local doubt = native.internal("procedure/doubt")
local planned = native.internal("procedure/planned")
local tolerated = native.internal("procedure/tolerated")

local raw_pcall, raw_error = native.pcall, error
local fail, is_unwinding = frames.fail, frames.is_unwinding

local recorded = {}

local function seen_text(seen)
  return seen == nil and "" or "; seen: " .. native.seen_in_error(seen)
end

--- The value of a fact in a plan. If it is unknown, `assume` is used; nil: the unknown is passed on.
local function planned_fact(path, fn, assume)
  local behind, _, ok, value = planned.look(fn)
  if ok then ok, value = raw_pcall(native.plain_data, value) end
  if ok then
    if behind then
      native.plan_remark(path, "as read before change ", behind)
      native.rely_on(behind)
    end
    return value
  end
  local stop = planned.passing(value, behind)
  if not stop or assume == nil then raw_error(stop or value, 0) end
  native.plan_remark(path, "fact assumed: " .. native.describe(assume))
  return assume
end

function recorded.fact(name, fn, options)
  local path = frames.path(name)
  local in_step = native.step_path() ~= nil
  if run.mode == "plan" then
    if not in_step then frames.claim("fact", path) end
    return planned_fact(path, fn, options.assume)
  end
  local record = native.recorded("fact", path)
  -- Inside a step, a second attempt reaches the same facts again.
  if not in_step then frames.claim("fact", path) end
  if record then return record.value end
  if frames.replaying_for_cleanup() then frames.unwind(path) end
  return native.record_value("fact", { path = path }, (frames.reading(fn)))
end

--- Calls fn(...). Inside a replayed `try` its error ends the run, whatever the script does with the error: the outcome
--- of the `try` is recorded, and the steps behind it rely on the steps in it.
function recorded.uncaught_in_replay(fn, ...)
  local replay = frames.current().settled
  if not replay then return fn(...) end
  local ok, result = raw_pcall(fn, ...)
  if ok then return result end
  if not native.is_stop(result) then replay.failure = replay.failure or result end
  raw_error(result, 0)
end

-- The replay of a body ends at a step that was given up, or at an error of the script. If the first run had come
-- further, a clean-up may have undone steps that the replay does not reach.
local function ask_about_unreached(replay, reopened, failure)
  local paths = {}
  for _, path in ipairs(reopened) do
    if not replay.handled[path] and native.step_state(path).changed then paths[#paths + 1] = path end
    replay.handled[path] = true
  end
  doubt.confirm_unreached(paths, failure)
end

-- Asks inside the frame of the `try`, because the end of the frame records that its steps are not reopened any more.
local function replay_body(replay, reopened, body)
  local ok, failure = raw_pcall(body)
  local is_stopped = not ok and native.is_stop(failure) and not is_unwinding(failure)
  if run.mode == "run" and not is_stopped and not replay.failure then
    recorded.uncaught_in_replay(ask_about_unreached, replay, reopened,
      not ok and not is_unwinding(failure) and native.to_error(failure) or nil)
  end
  if replay.failure or not ok then raw_error(replay.failure or failure, 0) end
end

-- The state of a replay, which nested ones share:
--   is_reopened  a clean-up around the `try` ran since its end, so steps and clean-ups in it run again
--   handled      path -> true for reopened steps that were repeated, or that the operator has decided about
--   failure      the error that ends the run
local function replay_frame(name, path, body, codes)
  local frame, reopened = frames.current(), native.reopened_within(path)
  local unwound = frame.unwound
  local replay = frame.settled or { is_reopened = #reopened > 0 or not native.group_ended(path), handled = {} }
  local ok, failure = raw_pcall(frames.within, name, replay_body, { settled = replay, caught = codes }, replay,
    reopened, body)
  frame.unwound = unwound  -- the `try` has its outcome, so the steps behind it were reached
  if replay.failure then raw_error(replay.failure, 0) end
  if not ok and native.is_stop(failure) and not is_unwinding(failure) then raw_error(failure, 0) end
  native.visit_within(path)
  if run.mode == "run" and (not native.group_ended(path) or #native.reopened_within(path) > 0) then
    native.record("group", { path = path }, true)
  end
end

-- Replays a `try`. Its recorded outcome is kept; its body runs again to register undos and clean-ups, and for steps
-- that an outer clean-up reopened.
local function replay_try(record, name, path, body, codes)
  if native.has_steps_within(path) then replay_frame(name, path, body, codes) end
  tolerated.end_try(path, record.ok)
  if record.ok then return record.value end
  return nil, native.new_error(record.error.code, record.error.message,
    { detail = record.error.detail, maybe_applied = record.error.maybe_applied, op = record.error.op })
end

-- True if the error has one of the codes; "mysql.*" stands for all of mysql.
local function fits(failure, codes)
  for _, pattern in ipairs(codes) do
    if failure.code == pattern then return true end
    if pattern:sub(-2) == ".*" and failure.code:sub(1, #pattern - 1) == pattern:sub(1, -2) then return true end
  end
  return false
end

--- True if a `try` around the caller lists the error's code. `replayed`: only one with a recorded outcome counts; else
--- only one without.
function recorded.is_caught(failure, replayed)
  if native.is_stop(failure) then return false end
  local frame, object = frames.current(), native.to_error(failure)
  while frame do
    if frame.caught and (frame.settled ~= nil) == replayed and fits(object, frame.caught) then return true end
    frame = frame.parent
  end
  return false
end

-- A plan refuses the same values as the journal of a run; unknowns are accepted.
local function planned_value(value)
  local ok, failure = raw_pcall(native.plain_data, value)
  if not ok and failure.code == "procedure.secret" then raw_error(failure, 0) end
  return value
end

function recorded.try(name, fn, codes)
  native.check_error_codes(codes)
  local path = frames.path(name)
  frames.claim("try", path)
  if run.mode ~= "plan" then
    local record = native.recorded("try", path)
    if record then return replay_try(record, name, path, fn, codes) end
  end
  local ok, value = raw_pcall(frames.within, name, fn, { caught = codes })
  -- In settle mode only the clean-ups and undos of its steps count, not the outcome.
  if run.mode ~= "plan" and frames.replaying_for_cleanup() and not native.is_stop(value) then frames.unwind(path) end
  if ok then
    if run.mode == "plan" then return planned_value(value) end
    value = native.record_value("try", { path = path, ok = true }, value)
    tolerated.end_try(path, true)
    return value
  end
  if native.is_stop(value) then raw_error(value, 0) end
  local failure = native.to_error(value)
  if not fits(failure, codes) then raw_error(value, 0) end
  tolerated.end_try(path, false)
  if run.mode ~= "plan" then native.record("try", { path = path, ok = false, error = failure }) end
  return nil, failure
end

local function boolean_answer(what, name, reached, seen)
  if type(reached) ~= "boolean" then
    fail("procedure.not_boolean", "the function of " .. what .. ' "' .. name .. '" returned ' .. type(reached)
      .. ", not a boolean (a missing return?)")
  end
  return reached, seen
end

local WORDS = { yes = "holds now", no = "does not hold now" }

--- What to do after a refusal. A plan leaves no run to resume; host/cli/advice.cpp knows a plan by these last words.
local function way_on(of_run)
  return ", then " .. (run.mode == "plan" and "plan again" or of_run)
end

local function fail_precondition(path, seen)
  fail("procedure.require", 'the precondition "' .. path .. '" does not hold' .. seen_text(seen)
    .. "; nothing was begun that depends on it. Make it true" .. way_on("resume or run again"))
end

function recorded.require(name, fn)
  local path = frames.path(name)
  frames.claim("require", path)
  if run.mode == "plan" then
    local behind, _, holds, seen = planned.ask(path, WORDS, function()
      return boolean_answer("the precondition", name, fn())
    end)
    if holds == false and not behind then fail_precondition(path, seen) end
    return
  end
  if native.recorded("require", path) then return end
  if frames.replaying_for_cleanup() then frames.unwind(path) end
  local holds, seen = boolean_answer("the precondition", name, frames.reading(fn))
  if not holds then fail_precondition(path, seen) end
  native.record("require", { path = path, seen = seen })
end

-- In a plan the state does not change, so one check is enough until a planned change may alter its result. The second
-- check reads behind that change, so that the plan counts these reads and is not called exact.
local function planned_guard(path, ask, refuse)
  local look, told, behind, ok, holds, seen = nil, false, nil, nil, nil, nil
  return function(change)
    if look then
      behind = native.change_behind(look)
    end
    if not look or behind and not told then
      behind, look, ok, holds, seen = planned.look(ask)
    end
    local stop = not ok and planned.passing(holds, behind)
    if not ok and not stop then raw_error(holds, 0) end
    if ok and not holds and not behind then refuse(change, seen) end
    if told or ok and not behind then return end
    told = true
    if ok then return planned.tell(path, holds and WORDS.yes or WORDS.no, seen, behind) end
    local again = behind and "; checked again after change " or ""
    native.plan_remark(path, "unknown now, because " .. stop.message .. again, behind)
  end
end

function recorded.guard(name, fn, body)
  local path = frames.path(name)
  local function ask() return boolean_answer("the guard", name, fn()) end
  local function refuse(change, seen)
    fail("procedure.guard", 'the guard "' .. path .. '" does not allow ' .. change .. seen_text(seen)
      .. "; nothing was sent. Make its condition true" .. way_on("resume"))
  end
  if run.mode == "plan" then return frames.scoped({ guard = planned_guard(path, ask, refuse) }, body) end
  return frames.scoped({
    guard = function(change)
      local holds, seen = frames.scoped({ step = false, read_only = true, unguarded = true }, ask)
      if not holds then refuse(change, seen) end
    end,
  }, body)
end

return recorded
