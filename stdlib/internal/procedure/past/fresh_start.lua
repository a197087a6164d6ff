-- A function that has sent only repeatable changes starts afresh, so that it gets the inputs that the operator has
-- corrected. But its own changes may lead it astray: "if the file differs, write it and reload" now finds the file
-- equal. So its calls are compared with the recorded ones until it reaches the last of them. If it would leave out
-- work, it is stopped, and continues from the record.
local native = ...

local call_identity = native.internal("procedure/records/call_identity")
local call_log = native.internal("procedure/records/call_log")
local reads = native.internal("procedure/records/reads")

---@class procedure.FreshStart
---@field path string
---@field calls procedure.Call[]  the recorded ones
---@field next integer  the first of them that it has not passed
---@field has_failed boolean?  false: the process was killed, so nobody has had a reason to correct an input
---@field has_omitted boolean?
---@field has_altered boolean?
---@field has_new_temp boolean?  so the paths in its changes differ
---@field awaited_write integer?  the call whose file it has got with the old content
---@field written table<string, integer>?  the first call that has written a file, by its path and checksum
local FreshStart = {}
FreshStart.__index = FreshStart

---@param path string  of the step
---@param calls procedure.Call[]
---@param has_failed boolean?
---@return procedure.FreshStart
function FreshStart.new(path, calls, has_failed)
  return setmetatable({ path = path, calls = calls, next = 1, has_failed = has_failed }, FreshStart)
end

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

--- If a read has returned what the function itself wrote after that read, this is what it returned the first time.
--- Otherwise "read, append, write" would append twice.
---@param key string?
---@param arguments table  of read_file
---@param content string
---@return procedure.Outcome?
function FreshStart:before_own_write(key, arguments, content)
  if not self.written then
    self.written = {}
    for position = #self.calls, 1, -1 do
      local given = self.calls[position].called:find("write_file$") and intent_of(self.calls[position]).arguments or {}
      local checksum = type(given[2]) == "table" and given[2].sha256
      if checksum then self.written[tostring(given[1]) .. checksum] = position end
    end
  end
  local writer = self.written[tostring(subject_of(arguments)) .. native.sha256(content)]
  local outcome = writer and writer >= self.next and reads.before(self.path, self.calls[self.next]):take(key)
  if not outcome or outcome.digest then return nil end
  self.awaited_write = writer
  return outcome
end

--- If the function has found the old content right this time, the operator has taken back a wrong input. Then it has to
--- see the file as it is.
---@return procedure.FreshStart?  nil: it continues from the record
function FreshStart:second_try()
  if not self.awaited_write then return nil end
  local second = FreshStart.new(self.path, self.calls, self.has_failed)
  second.written = {}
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
