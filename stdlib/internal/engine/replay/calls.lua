-- Runs the function of a step. It records each call that changes something (call_log.lua). If the function
-- continues an earlier attempt, it answers the finished calls from the journal, and ends the function as soon as
-- continuing could be wrong.
local native = ...

local call_identity = native.internal("journal/call_identity")
local call_log = native.internal("journal/call_log")
local call_results = native.internal("engine/replay/call_results")
local departures = native.internal("engine/replay/departures")
local file_effects = native.internal("file_effects")
local function_reads = native.internal("engine/replay/function_reads")
local reads = native.internal("process/reads")
local script_state = native.internal("journal/script_state")

local raw_pcall, raw_error = native.pcall, error

local calls = {}

--- Where a function continues.
---@class procedure.Position
---@field log procedure.CallLog?
---@field replays boolean?  the reads before its finished changes get their recorded results
---@field resends "always"|"if applied"|nil  those before the unfinished change, too
---@field may_read boolean?  the operator has accepted that it reads the servers before a finished change
---@field may_differ boolean?  the script was edited, so the unfinished call may be another one
---@field has_failed boolean?  the attempt that it continues has ended with an error
---@field planned procedure.MadeCall[]?  in a plan: the calls of an earlier pass, which the journal does not have
---@field trial procedure.Trial?  it sends nothing
---@field fresh procedure.FreshStart?  in place of all these: it starts afresh

--- Why a function cannot continue. Its kind says which answers help:
---   astray      a fresh start would leave out work
---   unfinished  live reads leave out or alter the unfinished change
---   replaced    an edited script has another call in place of a skipped one
---   rejected    the script fails again because of the result of its last change
---   stale       it would overwrite what has changed since a replayed read
---   tried       its trial with the new content has ended
---@class procedure.Hindrance
---@field text string
---@field kind "astray"|"unfinished"|"replaced"|"rejected"|"stale"|"tried"|nil
---@field stale procedure.StaleWrite?
---@field has_same_function boolean?  the new call differs from the recorded one only in its arguments
---@field may_pass boolean?  the script has raised an error, perhaps because an environment variable is missing
---@field number integer?  of the call
---@field position procedure.Position?  of the attempt that has met it
---@field follows_replay boolean?  the function has got a recorded read
---@field has_lost_read boolean?  a read of which only a digest is stored has another result now

---@class procedure.Watch  one run of a function
---@field path string
---@field fiber integer
---@field log procedure.CallLog
---@field expected integer
---@field position procedure.Position
---@field count integer  of its calls so far
---@field is_unrecorded boolean?  the whole function is repeatable
---@field is_of_block boolean?  after `enter`, the body may still have a question
---@field fresh procedure.FreshStart?  until it has arrived
---@field tracker procedure.Tracker?
---@field in_call boolean?  the calls that a helper makes are not the function's own
---@field snapshot procedure.Snapshot?  of the callbacks of the current call
---@field is_in_helper boolean?
---@field caught table?  a `return` record that waits for the next change: see keep_exact_detail
---@field has_sent boolean?
---@field has_changed boolean?  its step has, according to the journal
---@field has_new_input boolean?  it has got an answer that is not from the journal
---@field is_parallel boolean?
---@field obstacle procedure.Hindrance?
---@field has_ended boolean?
---@field memory procedure.ReadMemory?  if it may get recorded reads
---@field recorder procedure.Recorder?  this and the following fields belong to engine/replay/function_reads.lua
---@field inputs procedure.Inputs?
---@field temps table<string, any>  the machine of each temporary file that it has from the record
---@field local_temps string[]?  the results of its `local.temp` since its last change
---@field clock_offset number?  from the real time to the last recorded one
---@field first_read string?
---@field last_read string?
---@field read_count integer
---@field added_read string?
---@field has_live_read boolean?
---@field has_lost_read boolean?
---@field has_replayed_read boolean?
---@field has_replayed_error boolean?  of a read or a change
local Watch = {}
Watch.__index = Watch

--- By the path of the step.
---@type table<string, procedure.Watch?>
local watches = {}

local NO_CALLS = { calls = {}, finished = 0, expected = 0 }

--- Ends the function with a stop, which no pcall of the script catches.
---@param obstacle procedure.Hindrance?
function Watch:stop(obstacle)
  if self.has_ended then
    raw_error(native.new_error("procedure.no_value", ('the script uses a result of the step "%s" that the journal does'
      .. " not have in full. Read that value with ctx:fact, then resume with --edited"):format(self.path)), 0)
  end
  self.obstacle = self.obstacle or obstacle
  raw_error(native.new_stop("procedure.refused", "the function cannot continue: " .. self.obstacle.text), 0)
end

---@param watch procedure.Watch
---@param call procedure.Call
---@param called prelude.Called
---@return any ...
local function replay(watch, call, called)
  local function on_missing()
    watch:stop { text = ("it uses the result of %s, which the journal %s"):format(departures.text_of(call),
      call.ending.is_skipped and "does not have" or "has only in part, or masked") }
  end
  if call_log.has_succeeded(call) then return call_results.of(call, called, on_missing) end
  watch.has_replayed_error = true
  raw_error(call_results.error_of(call) or on_missing(), 0)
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
  if ok and native.internal("edit").has_private_diff[value or false] then value = { changed = true, diff = "***" } end
  if ok and second == nil and not is_sensitive and raw_pcall(native.plain_data, { value = value }) then
    native.internal("shapes").record("return", fields, { value = value }, true)
  else
    native.record("return", fields, true)
  end
end

--- The journal masks short secrets in an error's output. Only a function that continues after the error needs it exact.
---@param watch procedure.Watch
---@param failure any
local function keep_exact_detail(watch, failure)
  local detail = native.is_error(failure) and not native.in_sensitive_step() and failure.detail
  if not detail or not native.has_short_secret(detail) then return end
  watch.caught = { path = watch.path, number = watch.count, is_fresh = watch.fresh and true, exact_detail = detail }
end

--- True if the call has repeated a deletion in doubt, and the first one has taken effect.
---@param watch procedure.Watch
---@param called prelude.Called
---@param failure any
---@return boolean
local function has_found_it_gone(watch, called, failure)
  local is_resent = watch.position.resends == "always" and watch.count == watch.expected
  return is_resent and function_reads.deletes_known_object(called.name)
    and native.to_error(failure).code:find("not_found$") ~= nil
end

---@param watch procedure.Watch
---@param called prelude.Called
---@param ok boolean
---@param ... any
---@return any ...
local function after_call(watch, called, ok, ...)
  local fields = { path = watch.path, number = watch.count, is_fresh = watch.fresh and true,
    is_pure = watch.snapshot and script_state.is_unchanged(watch.snapshot) }
  watch.in_call, watch.snapshot = nil, nil
  if not ok and native.is_stop((...)) then raw_error((...), 0) end
  if not ok and has_found_it_gone(watch, called, (...)) then
    native.record("return", { path = watch.path, number = watch.count, is_skipped = true })
    return
  end
  if called.is_helper then
    record_end_of_helper(fields, ok, ...)
  elseif fields.is_pure ~= nil then
    native.record("return", fields, true)
  end
  if ok then return ... end
  keep_exact_detail(watch, (...))
  raw_error((...), 0)
end

---@param watch procedure.Watch
---@param record table  of the call
---@param called prelude.Called
---@param arguments table
local function compare_fresh_start(watch, record, called, arguments)
  local options = arguments[arguments.n]
  local is_repeatable = called.is_repeatable or type(options) == "table" and rawget(options, "repeatable") == true
  local verdict = watch.fresh:judge(record, arguments, is_repeatable)
  if verdict == "astray" then watch:stop { text = "it would leave out work", kind = "astray" } end
  record.is_fresh, record.has_arrived = true, verdict == "arrived" or nil
  if record.has_arrived then watch.fresh = nil end
end

--- Stops the function before a write that may be based on an outdated read.
---@param watch procedure.Watch
---@param number integer  of the call
local function check_reads(watch, number)
  local earlier = watch.log.calls[number]
  local stale = watch.memory:check(number, earlier and call_log.is_sent(earlier))
  if stale then watch:stop { text = "a file has changed since it was read", kind = "stale", stale = stale } end
end

--- Stops a trial at the write, or at the first call that does not fit.
---@param watch procedure.Watch
---@param number integer
---@param made procedure.MadeCall
local function judge_in_trial(watch, number, made)
  local trial = assert(watch.position.trial)
  local is_write = number == trial.stale.number
  if is_write then trial:judge_write(made) else trial:judge(number, made) end
  if is_write or trial.problem then watch:stop { text = "its trial has ended", kind = "tried" } end
end

--- The outcome of a call that an earlier pass in this process has made, if the call must not be made again.
---@param watch procedure.Watch
---@param identity procedure.CallIdentity
---@return procedure.Outcome?
local function known_outcome(watch, identity)
  local trial, planned = watch.position.trial, (watch.position.planned or {})[watch.count]
  if trial then return trial.stale.memory.made[watch.count].outcome end
  return planned and call_identity.is_same(planned.identity, identity) and planned.outcome or nil
end

--- Calls from several fibers have no order, so the journal only says that there were some.
---@param watch procedure.Watch
---@param called prelude.Called
---@param arguments table
local function note_parallel_call(watch, called, arguments)
  local is_unfinished = watch.count + 1 == watch.expected and watch.count >= watch.log.finished
  if watch.count < watch.expected and not (is_unfinished and watch.position.may_differ) then
    watch:stop { text = "it now makes a change inside a fan-out or a lock" }
  end
  if watch.fresh then watch:stop { text = "it would leave out work", kind = "astray" } end
  if watch.memory then
    local made = watch.memory:add_change(watch.count + 1, call_identity.of(called.name, arguments), arguments)
    if watch.position.trial then
      judge_in_trial(watch, watch.count + 1, made)
      watch:stop { text = "it makes changes inside a fan-out or a lock" }
    end
    check_reads(watch, watch.count + 1)
  end
  if watch.is_parallel then return end
  watch.is_parallel, watch.count = true, watch.count + 1
  watch.expected = 0
  native.append("call", { path = watch.path, number = watch.count, called = called.name, is_parallel = true,
    replaces_rest = true })
end

--- From its first change on, the failure of another host does not cut the function in two.
---@param watch procedure.Watch
local function before_sending(watch)
  if not watch.has_sent then
    native.must_finish(watch.fiber, true)
    native.internal("process/lanes").current().is_decided = not watch.is_of_block
  end
  watch.has_sent, watch.has_new_input = true, true
  if watch.tracker then watch.tracker:before_change() end
end

--- Call it between two batches, where the failure of another host may stop the function.
function calls.allow_stop()
  local watch = assert(watches[native.step_path()])
  watch.has_sent = nil
  native.must_finish(watch.fiber, false)
end

--- Call it when a change has got its turn under a guard. A function that has only waited so far may still be stopped.
function calls.note_turn()
  local watch = watches[native.step_path()]
  if not watch or not watch.has_sent then return end
  -- native.step_state takes time for each change of the step.
  watch.has_changed = watch.has_changed or native.step_state(watch.path).changed
  if watch.has_changed then return end
  -- This delivers the stop of another host's failure.
  native.must_finish(watch.fiber, false)
  native.must_finish(watch.fiber, true)
end

---@param watch procedure.Watch
---@param record table  of the call
---@param called prelude.Called
---@param arguments table
local function record_call(watch, record, called, arguments)
  local callbacks = call_identity.callbacks_of(arguments)
  record.path, record.number, record.after_read = watch.path, watch.count, watch.first_read
  record.is_helper, record.has_callback = called.is_helper, callbacks[1] and true
  record.session = call_log.session_of(called.name, arguments)
  record.replaces_rest = watch.count >= watch.expected and watch.count < #watch.log.calls and not record.is_rewrite
    or nil
  if watch.recorder then record.inputs = watch.recorder:store() end
  if watch.local_temps then native.internal("engine/replay/temp_files").keep(watch.path, watch.local_temps) end
  if watch.caught then native.append("return", watch.caught) end
  native.append("call", record)
  watch.caught, watch.local_temps = nil, nil
  watch.in_call, watch.is_in_helper = true, called.is_helper
  watch.snapshot = callbacks[1] and script_state.take(callbacks)
end

---@param made procedure.MadeCall?
---@param ... any  the results of pcall
---@return any ...
local function remember(made, ...)
  if made then made.outcome = { n = select("#", ...), ... } end
  return ...
end

---@param watch procedure.Watch
---@param called prelude.Called
---@param fn function
---@param ... any
---@return any ...
local function change(watch, called, fn, ...)
  local arguments = { n = select("#", ...), ... }
  local record = call_identity.of(called.name, arguments) --[[@as table]]
  -- The arguments may contain a partial result, whose stop the conversion has swallowed.
  if watch.obstacle then watch:stop() end
  function_reads.end_of_inputs(watch)
  watch.count, record.read_count = watch.count + 1, watch.recorder and watch.read_count
  if watch.fresh then compare_fresh_start(watch, record, called, arguments) end
  local call, trial = watch.log.calls[watch.count], watch.position.trial
  local made = watch.memory and watch.memory:add_change(watch.count, record, arguments)
  record.is_rewrite = not trial and call and call_log.is_outdated(call) or nil
  if trial then
    judge_in_trial(watch, watch.count, assert(made))
  elseif watch.count <= watch.expected and not record.is_rewrite then
    departures.compare(watch, record, arguments)
  end
  local known = made and known_outcome(watch, record)
  if watch.count <= watch.log.finished and not record.is_rewrite and not (known and native.is_plan()) then
    if watch.recorder then watch.recorder:forget() end
    local temp = called.name == "Host:temp" and call.changes[1] and call.changes[1].result
    if type(temp) == "string" then watch.temps[temp] = arguments[1] end
    return replay(watch, call, called)
  end
  if made and known then
    made.outcome = known
    if not known[1] then raw_error(known[2], 0) end
    return unpack(known, 2, known.n)
  end
  if trial then watch:stop { text = "its earlier calls cannot be replayed" } end
  local by_hand = departures.done_by_hand(watch, record)
  if by_hand then return replay(watch, by_hand, called) end
  if next(watch.temps) and file_effects.on_machine(called.name).action ~= "delete" then
    function_reads.check_temps(watch, arguments)
  end
  if made then check_reads(watch, watch.count) end
  before_sending(watch)
  record_call(watch, record, called, arguments)
  return after_call(watch, called, remember(made, raw_pcall(fn, ...)))
end

---@return boolean
local function reads_own_files() return native.reads_own_files[native.fiber()] == true end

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
      native.append("return", { path = watch.path, number = watch.count, is_pure = true,
        is_fresh = watch.fresh and true })
    end
    return fn(...)
  end
  -- The next pass of the function would wait for its own lock.
  if watch.obstacle and called.name == "zk.lock_leave" then return fn(...) end
  if watch.obstacle then watch:stop() end
  if called.access == "read" then
    if watch.is_unrecorded or watch.is_parallel or reads_own_files() then return fn(...) end
    return function_reads.read(watch, called.name, fn, ...)
  end
  if not watch.is_unrecorded then
    if not watch.is_parallel and native.fiber() == watch.fiber then return change(watch, called, fn, ...) end
    note_parallel_call(watch, called, { n = select("#", ...), ... })
  end
  before_sending(watch)
  return fn(...)
end

---@param source "time"|"random"
---@param value number
---@return number
local function on_varying(source, value)
  local watch = watches[native.step_path()]
  if not watch or watch.in_call or reads_own_files() then return value end
  return function_reads.varying(watch, source, value)
end

--- True while the current function has yet to repeat a finished change.
---@return boolean
function calls.is_in_past()
  local watch = watches[native.step_path()]
  return watch ~= nil and watch.count < watch.log.finished
end

--- The recorded arguments of the finished change that the current function repeats next, if that is a call of `name`.
---@param name string
---@return any[]?
function calls.next_finished_arguments(name)
  local watch = calls.is_in_past() and watches[native.step_path()]
  local call = watch and watch.log.calls[watch.count + 1]
  local sent = call and call.called == name and call.changes[1]
  return sent and native.change_intent(sent.id).arguments or nil
end

--- True if an earlier attempt of the current function has come further than it is now.
---@return boolean
function calls.has_come_further()
  local watch = watches[native.step_path()]
  return watch ~= nil and (watch.count < watch.expected or watch.fresh ~= nil)
end

--- True while it gets its recorded reads, so that waiting has no purpose (waiting.lua).
---@return boolean
function native.is_replaying() return calls.is_in_past() and watches[native.step_path()].position.replays == true end

--- Calls fn(...) in the scope of the step. Sets `step.obstacle` and raises if the function cannot continue.
---@param step table
---@param position procedure.Position?  nil: from the start
---@param fn function
---@param ... any
---@return any value  nil also for one that the journal has only in part
function calls.watch(step, position, fn, ...)
  local is_unrecorded = step.options.repeatable and not position
  position = position or {}
  local log = position.log or NO_CALLS
  local watch = setmetatable({ path = step.path, fiber = native.fiber(), log = log, expected = log.expected,
    position = position, count = 0, read_count = 0, temps = {}, fresh = position.fresh, tracker = step.tracker,
    is_unrecorded = is_unrecorded, is_of_block = step.is_of_block,
    recorder = not is_unrecorded and reads.recorder(step.path) or nil }, Watch)
  if position.replays or position.fresh then
    watch.memory = native.internal("engine/replay/stale_reads").new(step)
  end
  watches[step.path], native.intercept, native.on_varying = watch, intercept, on_varying
  if log.finished > 0 then native.must_finish(watch.fiber, true) end
  local ok, value = raw_pcall(fn, ...)
  watches[step.path] = nil
  if next(watches) == nil then native.intercept, native.on_varying = nil, nil end
  step.has_stored_reads = step.has_stored_reads or watch.recorder and watch.recorder.size > 0
  step.obstacle = departures.at_end(watch, ok, value)
  if step.obstacle then
    step.obstacle.position, step.obstacle.follows_replay = position, watch.has_replayed_read
    step.obstacle.has_lost_read = watch.has_lost_read
    watch:stop(step.obstacle)
  end
  -- Reading the value as data shows whether it contains a partial result.
  if ok and log.finished > 0 and value ~= nil then raw_pcall(native.blanked_place, value) end
  watch.has_ended = true
  if not ok then raw_error(value, 0) end
  if watch.obstacle then return nil end
  return value
end

return calls
