-- Runs the function of an `api = 2` step. It records each call that changes something (call_log.lua). If the function
-- continues an earlier attempt, it answers the finished calls from the journal, and ends the function as soon as
-- continuing could be wrong.
local native = ...

local call_identity = native.internal("procedure/call_identity")
local call_log = native.internal("procedure/call_log")
local call_results = native.internal("procedure/call_results")
local script_state = native.internal("procedure/script_state")

local raw_pcall, raw_error = native.pcall, error

local calls = {}

--- Where a function continues.
---@class procedure.Position
---@field log procedure.CallLog
---@field may_read boolean?  the operator has accepted that it reads before a finished change
---@field may_differ boolean?  the script was edited, so the unfinished call may be another one
---@field has_failed boolean?  the attempt that it continues has ended with an error

---@class procedure.Watch  one run of a function
---@field path string
---@field fiber integer
---@field log procedure.CallLog
---@field expected integer
---@field position procedure.Position|{}
---@field count integer  of its calls so far
---@field in_call boolean?  the calls that a helper makes are not the function's own
---@field snapshot procedure.Snapshot?  of the callbacks of the current call
---@field is_in_helper boolean?
---@field first_read string?
---@field has_new_input boolean?  it has got an answer that is not from the journal
---@field is_parallel boolean?
---@field obstacle string?  why it cannot continue
---@field has_ended boolean?

--- By the path of the step.
---@type table<string, procedure.Watch?>
local watches = {}

local NO_CALLS = { calls = {}, finished = 0, expected = 0 }

--- Ends the function with a stop, which no pcall of the script catches.
---@param watch procedure.Watch
---@param obstacle string?
local function stop(watch, obstacle)
  if watch.has_ended then
    raw_error(native.new_error("procedure.no_value", ('the script uses a result of the step "%s" that the journal does'
      .. " not have in full. Read that value with ctx:fact, then resume with --edited"):format(watch.path)), 0)
  end
  watch.obstacle = watch.obstacle or obstacle
  raw_error(native.new_stop("procedure.refused", "the function cannot continue: " .. watch.obstacle), 0)
end

---@param call procedure.Call
---@return string
local function text_of(call) return call.changes[1] and not call.is_helper and call.changes[1].text or call.called end

---@param watch procedure.Watch
---@param call procedure.Call
---@param called prelude.Called
---@return any ...
local function replay(watch, call, called)
  local function on_missing()
    stop(watch, ("it uses the result of %s, which the journal %s"):format(text_of(call),
      call.ending.is_skipped and "does not have" or "has only in part, or masked"))
  end
  if call_log.has_succeeded(call) then return call_results.of(call, called, on_missing) end
  raw_error(call_results.error_of(call) or on_missing(), 0)
end

--- The functions of the script among the arguments and options.
---@param arguments table
---@return function[]
local function callbacks_of(arguments)
  local callbacks = {}
  local function add(value)
    if type(value) == "function" and script_state.is_of_script(value) then callbacks[#callbacks + 1] = value end
  end
  for i = 1, arguments.n do add(arguments[i]) end
  local options = arguments[arguments.n]
  for _, value in next, type(options) == "table" and not getmetatable(options) and options or {} do add(value) end
  return callbacks
end

--- The outcomes of a helper's changes do not tell that it has ended, nor what it has returned.
---@param fields table  of the `return` record
---@param ok boolean
---@param value any
---@param second any
local function record_end_of_helper(fields, ok, value, second)
  local is_sensitive = native.in_sensitive_step()
  fields.has_ended, fields.error = true, not ok and native.to_error(value) or nil
  if fields.error and is_sensitive then
    fields.error = { code = fields.error.code, message = "***", maybe_applied = fields.error.maybe_applied }
  end
  if ok and second == nil and not is_sensitive and raw_pcall(native.plain_data, { value = value }) then
    native.record_value("return", fields, { value = value }, true)
  else
    native.record("return", fields, true)
  end
end

---@param watch procedure.Watch
---@param called prelude.Called
---@param ok boolean
---@param ... any
---@return any ...
local function after_call(watch, called, ok, ...)
  local fields = { path = watch.path, number = watch.count,
    is_pure = watch.snapshot and script_state.is_unchanged(watch.snapshot) }
  watch.in_call, watch.snapshot = nil, nil
  if not ok and native.is_stop((...)) then raw_error((...), 0) end
  if called.is_helper then
    record_end_of_helper(fields, ok, ...)
  elseif fields.is_pure ~= nil then
    native.record("return", fields, true)
  end
  if not ok then raw_error((...), 0) end
  return ...
end

--- Stops unless the call is the one that the earlier attempt has made at this position, or may be another one.
---@param watch procedure.Watch
---@param now procedure.CallIdentity
local function compare(watch, now)
  local earlier = watch.log.calls[watch.count]
  local is_same = call_identity.is_same(earlier, now)
  if is_same then return end
  if watch.position.may_differ and watch.count > watch.log.finished and watch.count == watch.expected
    and not call_log.has_succeeded(earlier) then
    return
  elseif is_same == nil then
    stop(watch, ("%s has masked values, and the key for comparing them is missing here"):format(text_of(earlier)))
  else
    stop(watch, ("its call %d was %s, and is now %s"):format(watch.count, text_of(earlier),
      now.called == earlier.called and "one with other arguments" or now.called))
  end
end

--- Calls from several fibers have no order, so the journal only says that there were some.
---@param watch procedure.Watch
---@param called prelude.Called
local function note_parallel_call(watch, called)
  local is_unfinished = watch.count + 1 == watch.expected and watch.count >= watch.log.finished
  if watch.count < watch.expected and not (is_unfinished and watch.position.may_differ) then
    stop(watch, "it now makes a change inside a fan-out or a lock")
  end
  if watch.is_parallel then return end
  watch.is_parallel, watch.count = true, watch.count + 1
  watch.expected = 0
  native.append("call", { path = watch.path, number = watch.count, called = called.name, is_parallel = true,
    replaces_rest = true })
end

---@param watch procedure.Watch
---@param called prelude.Called
local function note_read(watch, called)
  if watch.count < watch.log.finished and not watch.position.may_read then
    stop(watch, ("it now calls %s before a finished change"):format(called.name))
  end
  watch.first_read, watch.has_new_input = watch.first_read or called.name, true
end

---@param called prelude.Called
---@param fn function
---@param ... any
---@return any ...
local function intercept(called, fn, ...)
  local watch = called.access ~= "nothing" and watches[native.step_path()]
  if not watch then return fn(...) end
  if watch.in_call then
    -- An edit or a transaction has called its callback by now, and a crash may leave no later record.
    if called.access == "change" and watch.is_in_helper and script_state.is_unchanged(watch.snapshot) then
      native.append("return", { path = watch.path, number = watch.count, is_pure = true })
    end
    return fn(...)
  end
  if watch.obstacle then stop(watch) end
  if called.access == "read" then
    if not (native.reads_own_files or {})[native.fiber()] then note_read(watch, called) end
    return fn(...)
  end
  if watch.is_parallel or native.fiber() ~= watch.fiber then
    note_parallel_call(watch, called)
    watch.has_new_input = true
    return fn(...)
  end
  local arguments = { n = select("#", ...), ... }
  local record = call_identity.of(called.name, arguments) --[[@as table]]
  -- The arguments may contain a partial result, whose stop the conversion has swallowed.
  if watch.obstacle then stop(watch) end
  watch.count = watch.count + 1
  if watch.count <= watch.expected then compare(watch, record) end
  if watch.count <= watch.log.finished then return replay(watch, watch.log.calls[watch.count], called) end
  local callbacks = callbacks_of(arguments)
  record.path, record.number, record.after_read = watch.path, watch.count, watch.first_read
  record.is_helper, record.has_callback = called.is_helper, callbacks[1] and true
  record.session = call_log.session_of(called.name, arguments)
  record.replaces_rest = watch.count >= watch.expected and watch.count < #watch.log.calls or nil
  native.append("call", record)
  watch.in_call, watch.is_in_helper, watch.has_new_input = true, called.is_helper, true
  watch.snapshot = callbacks[1] and script_state.take(callbacks)
  return after_call(watch, called, raw_pcall(fn, ...))
end

--- True for the errors of a question, after which the same function goes further.
---@param failure any
---@return boolean
local function is_of_question(failure)
  local code = native.to_error(failure).code
  return code == "answer.needed" or code == "procedure.refused"
end

--- The reason why a function that has ended like this cannot count as continued.
---@param watch procedure.Watch
---@param ok boolean
---@param value any
---@return string?
local function obstacle_at_end(watch, ok, value)
  if watch.obstacle or not ok and native.is_stop(value) then return watch.obstacle end
  if ok and watch.count < watch.expected then
    return ("it now returns before %s"):format(text_of(watch.log.calls[watch.count + 1]))
  end
  if not ok and watch.position.has_failed and not watch.has_new_input and not is_of_question(value) then
    return "with the recorded results of its changes it fails again: " .. native.to_error(value).message
  end
  return nil
end

--- Calls fn(...) in the scope of the step. Sets `step.obstacle` and raises if the function cannot continue.
---@param step { path: string, obstacle: string? }
---@param position procedure.Position?  nil: from the start
---@param fn function
---@param ... any
---@return any value  nil also for one that the journal has only in part
function calls.watch(step, position, fn, ...)
  local log = position and position.log or NO_CALLS
  local watch = { path = step.path, fiber = native.fiber(), log = log, expected = log.expected,
    position = position or {}, count = 0 }
  watches[step.path], native.intercept = watch, intercept
  local ok, value = raw_pcall(fn, ...)
  watches[step.path] = nil
  if next(watches) == nil then native.intercept = nil end
  step.obstacle = obstacle_at_end(watch, ok, value)
  if step.obstacle then stop(watch, step.obstacle) end
  if not ok then
    watch.has_ended = true
    raw_error(value, 0)
  end
  -- Reading the value as data shows whether it contains a partial result.
  if log.finished > 0 and value ~= nil then raw_pcall(native.blanked_place, value) end
  watch.has_ended = true
  if watch.obstacle then return nil end
  return value
end

return calls
