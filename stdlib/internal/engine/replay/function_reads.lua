-- Answers the reads of a watched function (calls.lua): from the record before a finished change, and otherwise from the
-- server.
local native = ...

local call_identity = native.internal("journal/call_identity")
local call_log = native.internal("journal/call_log")
local file_effects = native.internal("file_effects")
local frames = native.internal("process/frame")
local place = native.internal("place")
local reads = native.internal("process/reads")

local raw_error = error

local function_reads = {}

--- These manage a connection, and tell nothing about the state of a server.
local OF_CONNECTION = { connect = true, close = true, log_in = true, read_credentials = true }

--- These return the handle of a container, which the record has as its id and its name.
local FINDS_CONTAINER = { ["Engine:container"] = true, ["Engine:find_container"] = true }

---@param ... any
---@return procedure.Outcome
local function pack(...) return { n = select("#", ...), ... } end

--- The recorded inputs before the next call, if the function has to repeat that call.
---@param watch procedure.Watch
---@return procedure.Inputs?
local function next_inputs(watch)
  if watch.count >= watch.expected then return nil end
  watch.inputs = watch.inputs or reads.before(watch.path, watch.log.calls[watch.count + 1])
  return watch.inputs
end

--- True while reads get their recorded results. A check before the unfinished change is always made again.
---@param watch procedure.Watch
---@return boolean
local function are_replayed(watch)
  if not watch.position.replays then return false end
  return watch.count < watch.log.finished
    or watch.position.resends ~= nil and watch.count < watch.expected and not native.is_read_only()
end

--- nil: the call has an effect that a replay would leave out, on a session or through a callback.
---@param name string
---@param arguments table
---@return string?
local function key_of(name, arguments)
  if call_log.reads_in_session(name, arguments) or call_identity.callbacks_of(arguments)[1] then return nil end
  return call_identity.key_of(name, arguments)
end

--- Makes a read for the engine. Recordings and offline tests may leave it out, and a plan does not depend on it.
---@param fn function
---@param ... any
---@return procedure.Outcome
function function_reads.probe(fn, ...)
  local scope = native.is_plan() and { watched = true, filled = { "preview" } } or {}
  return pack(frames.catch(frames.scoped, scope, frames.reading, fn, ...))
end

--- The same for a function of this machine or a host. nil: it has failed.
---@param machine any
---@param method string
---@param path string
---@return { value: any }?
function function_reads.probe_path(machine, method, path)
  local outcome = function_reads.probe(place.call, machine, method, path)
  return outcome[1] and { value = outcome[2] } or nil
end

---@param value any
---@param text string
---@param depth integer
---@return boolean
local function mentions(value, text, depth)
  if type(value) == "string" then return value:find(text, 1, true) ~= nil end
  for _, element in next, type(value) == "table" and depth < 4 and value or {} do
    if mentions(element, text, depth + 1) then return true end
  end
  return type(value) == "userdata" and tostring(value):find(text, 1, true) ~= nil
end

function_reads.mentions = mentions

--- Stops the function if a call that reaches a server names a temporary file of an earlier attempt that is gone.
---@param watch procedure.Watch
---@param arguments table
function function_reads.check_temps(watch, arguments)
  for path, machine in pairs(watch.temps) do
    if mentions(arguments, path, 0) then
      watch.temps[path] = nil
      local found = function_reads.probe_path(machine, "exists", path)
      if found and not found.value then watch:stop { text = ("its temporary file %s is gone"):format(path) } end
    end
  end
end

--- True if a read of its path can prove the effect of this change.
---@param name string
---@return boolean
function function_reads.can_prove(name)
  local action = file_effects.on_machine(name).action
  return action == "mkdir" or action == "delete" or action == "write" and file_effects.writes_content(name)
end

--- True if a repetition of this deletion cannot hit something newer of the same name. A container and a Kubernetes
--- object have an id, and a path is read again before it is changed (stale_reads.lua).
---@param called string
---@return boolean
function function_reads.deletes_known_object(called)
  return called == "Container:delete" or called == "Object:delete" or file_effects.of(called).action == "delete"
end

--- True if the file is as this change would leave it.
---@param name string
---@param arguments table
---@return boolean
function function_reads.has_taken_effect(name, arguments)
  if not function_reads.can_prove(name) then return false end
  local declared, is_local = file_effects.of(name), name:find("^local%.")
  local machine, offset = is_local and native.globals.require("local") or arguments[1], is_local and 0 or 1
  local path, content = arguments[declared.path + offset], declared.content and arguments[declared.content + offset]
  local found = function_reads.probe_path(machine, declared.content and "read_file" or "exists", path)
  if not found then return false end
  if declared.content then return found.value == (native.reveal(content) or content) end
  return (found.value ~= nil) == (declared.action == "mkdir")
end

--- Lets stale_reads.lua check the read before the function writes its path.
---@param watch procedure.Watch
---@param read { name: string, key: string?, fn: function, arguments: table, number: integer? }
---@param recorded procedure.Outcome
---@return procedure.Outcome
local function replayed(watch, read, recorded)
  read.number, watch.has_replayed_error = watch.count + 1, watch.has_replayed_error or not recorded[1]
  native.guard_cut_stdout(recorded[2])
  if watch.memory then watch.memory:add_read(read, recorded) end
  return recorded
end

---@param watch procedure.Watch
---@param name string
---@param key string?
---@param fn function
---@param ... any
---@return procedure.Outcome
local function read_past(watch, name, key, fn, ...)
  local inputs = assert(next_inputs(watch))
  local recorded = inputs:take(key)
  watch.has_replayed_read = true
  if recorded and recorded.container then
    return pack(true, native.hidden("docker")["Engine:known_container"]((...), unpack(recorded.container)))
  end
  if recorded and not recorded.digest then
    return replayed(watch, { name = name, key = key, fn = fn, arguments = pack(...) }, recorded)
  end
  if not recorded then
    -- An additional read may only fill a cache that an earlier step had filled. end_of_inputs finds one that replaces
    -- a recorded read.
    watch.added_read = ("it now calls %s before a finished change, and that read is not recorded"):format(name)
    if watch.position.may_differ or not key or inputs.queues[key] then watch:stop { text = watch.added_read } end
  end
  local outcome = pack(frames.catch(fn, ...))
  if recorded and reads.digest_of(outcome) ~= recorded.digest then
    if not outcome[1] and native.to_error(outcome[2]).retryable then
      watch.has_new_input = true
      raw_error(outcome[2], 0)
    end
    watch.has_lost_read = true
    watch:stop { text = ("%s before a finished change returns something else now, and its first result is not stored,"
      .. " because it is long, secret or a handle"):format(name) }
  end
  return outcome
end

--- True if this read before the unfinished change had another result, of which only the digest is stored.
---@param watch procedure.Watch
---@param key string?
---@param outcome procedure.Outcome
---@return boolean?
local function is_lost(watch, key, outcome)
  local inputs = watch.position.replays and not native.is_read_only() and next_inputs(watch)
  local recorded = inputs and inputs:take(key)
  return recorded and recorded.digest and reads.digest_of(outcome) ~= recorded.digest or nil
end

---@param watch procedure.Watch
---@param name string
---@param key string?
---@param fn function
---@param ... any
---@return procedure.Outcome
local function read_present(watch, name, key, fn, ...)
  if watch.count < watch.log.finished and not watch.position.may_read then
    watch:stop { text = ("it now calls %s before a finished change"):format(name) }
  end
  if next(watch.temps) then function_reads.check_temps(watch, { ... }) end
  watch.has_new_input, watch.has_live_read = true, true
  local outcome = pack(frames.catch(fn, ...))
  watch.has_lost_read = watch.has_lost_read or is_lost(watch, key, outcome)
  local recorded = watch.fresh and not native.is_read_only()
    and watch.fresh:before_own_write(name, key, { ... }, outcome)
  if recorded then return replayed(watch, { name = name, key = key, fn = fn, arguments = pack(...) }, recorded) end
  if watch.memory then watch.memory:add_live_read(name, pack(...)) end
  return outcome
end

---@param watch procedure.Watch
---@param name string
---@param fn function
---@param ... any
---@return any ...
function function_reads.read(watch, name, fn, ...)
  if OF_CONNECTION[name:match("[%w_]+$")] then return fn(...) end
  local key = watch.recorder and key_of(name, pack(...))
  local is_temp = name == "local.temp"
  local outcome = is_temp and watch.position.replays and next_inputs(watch) and watch.inputs:take(key)
  if outcome then
    watch.temps[outcome[2]] = outcome[1] and native.globals.require("local") or nil
  else
    outcome = (are_replayed(watch) and read_past or read_present)(watch, name, key, fn, ...)
  end
  watch.first_read = watch.first_read or name
  if is_temp and outcome[1] and not native.is_plan() then
    watch.local_temps = watch.local_temps or {}
    table.insert(watch.local_temps, outcome[2])
  end
  if is_temp and watch.fresh then watch.fresh.has_new_temp = true end
  -- Polls repeat one read any number of times, and a check may be left out.
  if (key or name) ~= watch.last_read and not native.is_read_only() then
    watch.read_count, watch.last_read = watch.read_count + 1, key or name
  end
  local container = FINDS_CONTAINER[name] and not native.seam and outcome[1] and outcome[2]
  local stored = container and { true, container = { container:id(), container:name() } } or outcome
  if watch.recorder then watch.recorder:add(key, name, stored, not is_temp and native.in_sensitive_step()) end
  if not outcome[1] then raw_error(outcome[2], 0) end
  return unpack(outcome, 2, outcome.n)
end

--- The time or a random value: the recorded one, up to and including the unfinished change.
---@param watch procedure.Watch
---@param source "time"|"random"
---@param value number
---@return number
function function_reads.varying(watch, source, value)
  if not watch.recorder then return value end
  local inputs = next_inputs(watch)
  local outcome = inputs and inputs:take(source)
  -- A check that is made again needs the real time. A poll that takes longer now goes on from its recorded start.
  if native.is_read_only() and not are_replayed(watch) then
    outcome = pack(true, value)
  elseif not outcome or outcome.digest then
    outcome = pack(true, value + (source == "time" and inputs and watch.clock_offset or 0))
  elseif source == "time" then
    watch.clock_offset = outcome[2] - value
  end
  watch.recorder:add(source, source, outcome, source == "random" and native.in_sensitive_step())
  return outcome[2]
end

--- Call it at each change.
---@param watch procedure.Watch
function function_reads.end_of_inputs(watch)
  if watch.added_read and watch.inputs.unread > 0 then watch:stop { text = watch.added_read } end
  watch.inputs, watch.added_read, watch.last_read = nil, nil, nil
end

return function_reads
