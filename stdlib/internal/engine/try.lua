-- ctx:try: catches listed errors and records the outcome, so that a resume takes the same branch. The resume replays
-- its body.
local native = ...

local hook_errors = native.internal("engine/hook_errors")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local doubt = native.internal("operator/questions/doubt")
local shapes = native.internal("shapes")
local stored_error = native.internal("journal/stored_error")
local tolerated = native.internal("engine/tolerated")

local raw_pcall, raw_error = native.pcall, error
local is_unwinding = frames.is_unwinding

local try = {}

--- Calls fn(...). Inside a replayed `try`, ctx:try raises its error, even if the body catches it: the outcome of the
--- `try` is recorded, and the steps behind it rely on the steps in it.
function try.uncaught_in_replay(fn, ...)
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
  for _, path in ipairs(paths) do doubt.repeats_finished(path, "not repeated", failure) end
end

-- Asks inside the frame of the `try`, because the end of the frame records that its steps are not reopened any more.
local function replay_body(replay, reopened, body)
  local ok, failure = raw_pcall(body)
  local is_stopped = not ok and native.is_stop(failure) and not is_unwinding(failure)
  if run.mode == "run" and not is_stopped and not replay.failure then
    try.uncaught_in_replay(ask_about_unreached, replay, reopened,
      not ok and not is_unwinding(failure) and native.to_error(failure) or nil)
  end
  if replay.failure or not ok then raw_error(replay.failure or failure, 0) end
end

-- The state of a replay, which nested ones share:
--   is_reopened  a clean-up around the `try` ran since its end, so steps and clean-ups in it run again
--   handled      path -> true for reopened steps that were repeated, or that the operator has decided about
--   failure      the error that ctx:try raises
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
  hook_errors.replay(path)
  if record.failed_hosts then tolerated.add_final(path, record.failed_hosts) end
  tolerated.end_try(path, record.ok)
  if record.ok then return shapes.restore(record.value, record.shapes) end
  -- A journal of 0.1.0 has only `error`, without long texts.
  return nil, stored_error.restore(record.value or record.error)
end

-- A plan refuses the same values as the journal of a run; unknowns are accepted.
local function planned_value(value)
  local ok, failure = raw_pcall(native.plain_data, value)
  if not ok and failure.code == "procedure.secret" then raw_error(failure, 0) end
  return value
end

-- The outcome of a `try` is final, so no resume would return to a host that a block inside it has left out.
local function failure_of_block(path)
  for _, block in ipairs(run.blocks) do
    if block.failure and block.path:sub(1, #path + 1) == path .. "/" then return block.failure end
  end
  return nil
end

function try.run(name, fn, codes)
  native.check_error_codes(codes)
  local path = frames.path(name)
  frames.claim("try", path)
  local record = run.mode ~= "plan" and native.recorded("try", path)
  if record then return replay_try(record, name, path, fn, codes) end
  local ok, value = raw_pcall(frames.within, name, fn, { caught = codes })
  -- In settle mode only the clean-ups and undos of its steps count, not the outcome.
  if run.mode ~= "plan" and frames.replaying_for_cleanup() and not native.is_stop(value) then frames.unwind(path) end
  if ok then
    if failure_of_block(path) then raw_error(failure_of_block(path), 0) end
    if run.mode == "plan" then return planned_value(value) end
    local fields = { path = path, ok = true, failed_hosts = tolerated.record_final(path) }
    -- The next intent syncs a plain success. After a power cut before that, a resume passes through the body again.
    value = shapes.record("try", fields, value, false, value == nil and not fields.failed_hosts)
    tolerated.end_try(path, true)
    return value
  end
  if native.is_stop(value) then raw_error(value, 0) end
  local failure = native.to_error(value)
  if not frames.has_code(failure, codes) or failure_of_block(path) then raw_error(value, 0) end
  tolerated.end_try(path, false)
  hook_errors.catch(path)
  if run.mode ~= "plan" then native.record_failure("try", { path = path, ok = false, error = failure }, failure) end
  return nil, failure
end

return try
