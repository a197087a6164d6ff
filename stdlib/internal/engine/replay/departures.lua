-- Finds where a function that continues (calls.lua) departs from its recorded calls.
local native = ...

local call_identity = native.internal("journal/call_identity")
local call_log = native.internal("journal/call_log")
local function_reads = native.internal("engine/replay/function_reads")

local departures = {}

---@param call procedure.Call
---@return string
local function text_of(call) return call.changes[1] and not call.is_helper and call.changes[1].text or call.called end

departures.text_of = text_of

--- The obstacle of a function that does not make the recorded call with this number; nil: that is harmless.
---@param watch procedure.Watch
---@param number integer
---@param text string
---@return procedure.Hindrance?
local function departure(watch, number, text)
  local earlier = watch.log.calls[number]
  if watch.position.may_differ and earlier.ending.is_skipped and number == watch.expected then
    return { text = text, kind = "replaced", number = number }
  end
  local is_unfinished = number > watch.log.finished and not call_log.has_succeeded(earlier)
  if not (is_unfinished and watch.has_live_read and watch.position.replays) then return { text = text } end
  if call_log.is_sent(earlier) then return { text = text, kind = "unfinished", number = number } end
  return number < watch.expected and { text = text } or nil
end

--- Stops unless the call is the one that the earlier attempt has made at this position, or may be another one.
---@param watch procedure.Watch
---@param now procedure.CallIdentity
---@param arguments table
function departures.compare(watch, now, arguments)
  local earlier = watch.log.calls[watch.count]
  local is_same = earlier.ending.is_corrected and earlier.called == now.called or call_identity.is_same(earlier, now)
  local is_unfinished = watch.count > watch.log.finished and watch.count == watch.expected
    and not call_log.has_succeeded(earlier)
  if is_same and is_unfinished and watch.position.resends == "if applied"
    and not function_reads.has_taken_effect(now.called, arguments) then
    watch:stop { text = ("it no longer sends %s"):format(text_of(earlier)), kind = "unfinished", number = watch.count }
  end
  if is_same or is_unfinished and watch.position.may_differ then return end
  if is_same == nil then
    watch:stop { text = text_of(earlier) .. " has masked values, and the key for comparing them is missing here" }
  end
  local obstacle = departure(watch, watch.count, ("its call %d was %s, and is now %s"):format(watch.count,
    text_of(earlier), call_identity.text_of(now.called, arguments)))
  if not obstacle then return end
  obstacle.has_same_function = earlier.called == now.called
  watch:stop(obstacle)
end

--- The skipped call that an edit has moved to this position. The operator has done its work, so it is not sent.
---@param watch procedure.Watch
---@param record table  of the call
---@return procedure.Call?
function departures.done_by_hand(watch, record)
  local displaced = watch.log.displaced or {}
  for position, earlier in ipairs(displaced) do
    if call_identity.is_same(earlier, record) then
      record.path, record.number, record.moves = watch.path, watch.count, earlier.record
      record.after_read, record.inputs = watch.first_read, watch.recorder and watch.recorder:store()
      record.replaces_rest, watch.expected = true, 0
      native.append("call", record)
      return table.remove(displaced, position)
    end
  end
  return nil
end

--- True for the errors of a question, after which the same function goes further.
---@param failure any
---@return boolean
local function is_of_question(failure)
  local code = native.to_error(failure).code
  return code == "answer.needed" or code == "procedure.refused"
end

--- The families of errors that a wrong value causes. Others are those of a server, a file or the environment.
local OF_VALUES = { script = true, procedure = true, usage = true, data = true, text = true, version = true }

--- True if the recorded results are not the reason for the failure, so that the same resume may succeed later.
---@param watch procedure.Watch
---@param failure table
---@return boolean
local function has_outside_cause(watch, failure)
  local family = failure.code:match("^[^.]*")
  if family == "secret" or family == "inventory" then return true end
  if watch.has_replayed_error then return false end
  -- With the same results, an earlier attempt has come further.
  return not OF_VALUES[family] or watch.count < watch.expected and not watch.position.may_differ
end

--- The reason why a function that has ended like this cannot count as continued.
---@param watch procedure.Watch
---@param ok boolean
---@param value any
---@return procedure.Hindrance?
function departures.at_end(watch, ok, value)
  if watch.obstacle or not ok and native.is_stop(value) then return watch.obstacle end
  if watch.position.trial then
    watch.position.trial:judge_end(watch.count, not ok and value)
    return { text = "its trial has ended", kind = "tried" }
  end
  if ok and watch.fresh then return { text = "it would leave out work", kind = "astray" } end
  if ok and watch.count < watch.expected then
    local obstacle = departure(watch, watch.count + 1,
      ("it now returns before %s"):format(text_of(watch.log.calls[watch.count + 1])))
    return obstacle and obstacle.kind ~= "replaced" and obstacle or nil
  end
  if ok or not watch.position.has_failed or watch.has_sent or is_of_question(value) then return nil end
  local failure, last = native.to_error(value), watch.count == #watch.log.calls and watch.log.calls[watch.count] or nil
  if has_outside_cause(watch, failure) then return nil end
  local is_of_script = failure.code == "script.error" or failure.code == "procedure.failed"
  if watch.has_new_input and not (is_of_script and last and call_log.has_accepted_failure(last.changes)) then
    return nil
  end
  return { text = "with the recorded results of its changes it fails again: " .. failure.message,
    kind = last and is_of_script and not last.session and "rejected" or nil, number = watch.count,
    may_pass = is_of_script }
end

return departures
