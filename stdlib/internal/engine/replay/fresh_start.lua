-- A function that has sent only repeatable changes starts afresh, so that it gets the inputs that the operator has
-- corrected. But its own changes may lead it astray: "if the file differs, write it and reload" now finds the file
-- equal. So its calls are compared with the recorded ones until it reaches the last of them. If it would leave out
-- work, it is stopped, and continues from the record.
local native = ...

local call_identity = native.internal("journal/call_identity")
local call_log = native.internal("journal/call_log")
local file_effects = native.internal("file_effects")
local function_reads = native.internal("engine/replay/function_reads")
local reads = native.internal("process/reads")

---@class procedure.FreshStart
---@field path string
---@field calls procedure.Call[]  the recorded ones
---@field next integer  the first of them that it has not passed
---@field has_failed boolean?  false: the process was killed, so nobody has had a reason to correct an input
---@field has_omitted boolean?
---@field has_altered boolean?
---@field has_new_temp boolean?  so the paths in its changes differ
---@field awaited_write integer?  the call whose file it has got with the old content
---@field sees_own_writes boolean?
---@field inputs table<integer, procedure.Inputs?>  by the call that they precede
local FreshStart = {}
FreshStart.__index = FreshStart

---@param path string  of the step
---@param calls procedure.Call[]
---@param has_failed boolean?
---@return procedure.FreshStart
function FreshStart.new(path, calls, has_failed)
  return setmetatable({ path = path, calls = calls, next = 1, inputs = {}, has_failed = has_failed }, FreshStart)
end

--- The same comparison for another pass of the function.
---@return procedure.FreshStart
function FreshStart:from_start() return FreshStart.new(self.path, self.calls, self.has_failed) end

---@param call procedure.Call
---@return { at: string?, arguments: any[] }
local function intent_of(call)
  if not call.changes[1] then return { arguments = {} } end
  local intent = native.change_intent(call.changes[1].id)
  -- A resume loads the script by its absolute path.
  intent.at = intent.at:match("[^/]*$")
  return intent
end

---@param arguments table
---@return any  the path or name that a call works on
local function subject_of(arguments) return arguments[type(arguments[1]) == "userdata" and 2 or 1] end

local MOST_AHEAD = 50

--- True if this call has made the present content of a path in the arguments of a read.
---@param call procedure.Call
---@param machine any
---@param arguments table
---@return boolean
local function has_written(call, machine, arguments)
  local sent, declared = intent_of(call).arguments, file_effects.of(call.called)
  local argv, content = sent[1], file_effects.writes_content(call.called) and sent[declared.content]
  local program = type(argv) == "table" and file_effects.PROGRAMS[argv[1]]
  local is_command = program and program.replaces_last and call_log.has_succeeded(call)
  local path = is_command and argv[#argv] or type(content) == "table" and sent[declared.path]
  if type(path) ~= "string" or not function_reads.mentions(arguments, path, 0) then return false end
  return is_command or (function_reads.probe_path(machine, "checksum", path) or {}).value == content.sha256
end

--- If a read has returned what the function itself wrote after that read, this is what it returned the first time.
--- Otherwise "read, append, write" would append twice, and a backup would get the new content.
---@param name string
---@param key string?
---@param arguments table
---@param outcome procedure.Outcome  the present one
---@return procedure.Outcome?
function FreshStart:before_own_write(name, key, arguments, outcome)
  local machine = name:find("^local%.") and native.globals.require("local") or name:find("^Host:") and arguments[1]
  if self.sees_own_writes or not machine then return nil end
  self.inputs[self.next] = self.inputs[self.next] or reads.before(self.path, self.calls[self.next])
  local recorded = self.inputs[self.next]:take(key)
  if not recorded or recorded.digest or reads.digest_of(recorded) == reads.digest_of(outcome) then return nil end
  for position = self.next, math.min(#self.calls, self.next + MOST_AHEAD) do
    if has_written(self.calls[position], machine, arguments) then
      self.awaited_write = position
      return recorded
    end
  end
  return nil
end

--- If the function has found the old content right this time, the operator has taken back a wrong input. Then it has to
--- see the file as it is.
---@return procedure.FreshStart?  nil: it continues from the record
function FreshStart:second_try()
  if not self.awaited_write then return nil end
  local second = self:from_start()
  second.sees_own_writes = true
  return second
end

--- The recorded call that this one repeats.
---@param now procedure.Call
---@param arguments table
---@return integer? position
---@return boolean? is_altered  it has other values
function FreshStart:counterpart(now, arguments)
  local line = native.position():match("[^/]*$")
  for position = self.next, #self.calls do
    local earlier = self.calls[position]
    if call_identity.is_same(earlier, now) then return position, false end
    local intent = earlier.called == now.called and intent_of(earlier)
    if intent and intent.at == line and intent.arguments[1] == subject_of(arguments) then return position, true end
  end
  local earlier = self.calls[self.next]
  local is_same_place = earlier.called == now.called and earlier.read_count == now.read_count
    and (intent_of(earlier).at or line) == line
  -- After a kill it may be the next round of a loop, whose last round is unfinished.
  if is_same_place and (self.has_failed or self.has_new_temp) then return self.next, true end
  return nil, nil
end

--- A helper such as `edit` finds nothing to do the second time, and the script may branch on that.
---@param call procedure.Call
---@return boolean
local function has_reported_change(call)
  local value = (call.ending.value or {}).value
  return call.is_helper and (value == true or type(value) == "table" and value.changed == true) or false
end

--- Decides about the next call of the function.
---@param now procedure.Call
---@param arguments table
---@param is_repeatable boolean
---@return "send"|"arrived"|"astray"  arrived: send it, and forget the record
function FreshStart:judge(now, arguments, is_repeatable)
  local position, is_altered = self:counterpart(now, arguments)
  if not position then
    -- With fewer reads behind it, it cannot have passed the next recorded call.
    self.has_altered = true
    return is_repeatable and now.read_count < (self.calls[self.next].read_count or 0) and "send" or "astray"
  end
  if position > (self.awaited_write or position) then return "astray" end
  if position == self.awaited_write then self.awaited_write = nil end
  local earlier = self.calls[position]
  self.has_omitted = self.has_omitted or position > self.next or not is_altered and has_reported_change(earlier)
  self.has_altered, self.next = self.has_altered or is_altered, position + 1
  if position < #self.calls then
    return (is_repeatable or (earlier.changes[1] or {}).repeatable) and "send" or "astray"
  end
  -- The code after this call may depend on what the function has read before its changes, as a flag `changed` does.
  local has_lost_reads = not self.has_failed and (earlier.read_count or 0) > 0
    and (position > 1 or call_log.has_succeeded(earlier))
  if self.has_altered or not (self.has_omitted or has_lost_reads) then return "arrived" end
  for _, call in ipairs(self.calls) do
    if not reads.are_stored(self.path, call) then return "arrived" end
  end
  return "astray"
end

return FreshStart
