-- A function that continues gets recorded reads, and somebody may have repaired such a file while the run was stopped.
-- So before the function writes the file, this module reads it again. changed_file.lua asks about a difference.
local native = ...

local call_paths = native.internal("journal/call_paths")
local function_reads = native.internal("engine/replay/function_reads")
local place = native.internal("place")
local text = native.internal("front/text")

local ABSENT, EXISTS = "absent", "exists"

---@class procedure.ReplayedRead
---@field name string  of the function
---@field key string
---@field fn function
---@field arguments table
---@field access procedure.Access
---@field number integer  of the call that it precedes
---@field state string  of its recorded outcome
---@field present procedure.Outcome?  if that differs
---@field is_checked boolean?
---@field is_read_again boolean?  the function itself has read the file since, from the server

---@class procedure.MadeCall  a change of the function in this pass
---@field identity procedure.CallIdentity
---@field access procedure.Access?
---@field outcome procedure.Outcome?  unless it was replayed

--- A write that would replace what the function has not seen.
---@class procedure.StaleWrite
---@field memory procedure.ReadMemory
---@field number integer  of the call
---@field file string
---@field reads procedure.ReplayedRead[]  those that differ
---@field failure table?  of the new read

--- What one pass of a function has read from the record, and what it has changed.
---@class procedure.ReadMemory
---@field path string  of the step
---@field reads table<string, procedure.ReplayedRead[]?>  by file
---@field made procedure.MadeCall[]
---@field overwrites table<string, fun()?>  by file: the operator has accepted the write. Call it before that is sent
local Memory = {}
Memory.__index = Memory

---@param step table
---@return procedure.ReadMemory
function Memory.new(step)
  return setmetatable({ path = step.path, reads = {}, made = {}, overwrites = step.overwrites or {} }, Memory)
end

--- The part of a read's outcome that has to stay the same. A `stat` has times, so only the existence counts.
---@param kind string  procedure.Access.reads
---@param outcome procedure.Outcome
---@return string state
---@return table? failure  the read tells nothing about the file
local function state_of(kind, outcome)
  local value, is_command = outcome[2], kind == "command" or kind == "test"
  if not outcome[1] then
    local failure = native.to_error(value)
    if not is_command and failure.code:find("not_found$") then return ABSENT end
    if not (is_command and failure.code:find("%.exit$")) then return failure.code, failure end
    value = failure.detail
  end
  if is_command then return value.exit_code .. " " .. native.sha256(value.stdout_tail or value.stdout or "") end
  if not value then return ABSENT end
  if kind == "existence" then return EXISTS end
  if kind == "content" then return native.sha256(type(value) == "table" and value.data or value) end
  return type(value) == "table" and value.sha256 or value
end

--- Call it before the script can alter the outcome.
---@param read { name: string, key: string?, fn: function, arguments: table, number: integer? }
---@param outcome procedure.Outcome
function Memory:add_read(read, outcome)
  local access = call_paths.of(read.name, read.arguments)
  if not access or not access.reads then return end
  -- A downloaded directory has no checksum.
  if access.reads == "download" and not (outcome[1] and outcome[2].sha256) then return end
  ---@cast read procedure.ReplayedRead
  read.access, read.state = access, state_of(access.reads, outcome)
  for file in pairs(access.files) do
    -- Only the last round of a poll counts. But the script may still have a text that it has read before a change.
    self.reads[file] = text.map(self.reads[file] or {}, function(earlier)
      local has_text = earlier.number < read.number and (access.reads == "content" or access.reads == "command")
      return (earlier.key ~= read.key or has_text) and earlier
    end)
    table.insert(self.reads[file], read)
  end
end

---@param name string
---@param arguments table
function Memory:add_live_read(name, arguments)
  local access = next(self.reads) and call_paths.of(name, arguments)
  for file in pairs(access and access.reads == "content" and access.files or {}) do
    for _, read in ipairs(self.reads[file] or {}) do read.is_read_again = true end
  end
end

---@param number integer
---@param identity procedure.CallIdentity
---@param arguments table
---@return procedure.MadeCall
function Memory:add_change(number, identity, arguments)
  self.made[number] = { identity = identity, access = call_paths.of(identity.called, arguments) }
  return self.made[number]
end

--- The SHA-256 of a file or node now, or ABSENT. nil and the error: it is unknown.
---@param access procedure.Access
---@param file string
---@return string?
---@return table?
local function present_state(access, file)
  local path, kind = call_paths.path_of(file), "checksum"
  local outcome
  if text.starts(file, "local\0") then
    outcome = function_reads.probe(native.internal("with_local_reads"), native.globals.require("local").checksum, path)
  elseif access.owner == "Client" then
    kind, outcome = "content", function_reads.probe(place.call, access.machine, "find_node", path)
  else
    -- `checksum` needs a running container, and a pod has no such method.
    kind = access.owner == "Host" and "checksum" or "content"
    local options = access.owner ~= "Container" and access.options or {}
    outcome = function_reads.probe(place.call, access.machine, kind == "content" and "read_file" or "checksum", path,
      options)
  end
  local state, failure = state_of(kind, outcome)
  local pod_message = failure and failure.code == "k8s.file" and failure.message
  if pod_message and native.internal("front/message_words").lacks_file(pod_message) then return ABSENT end
  return not failure and state or nil, failure
end

--- True if an earlier attempt has sent this content to the file with write_file.
---@param file string
---@param state string
---@return boolean
function Memory:has_recorded_write(file, state)
  for _, change in ipairs(native.attempt_changes(self.path)) do
    local intent = change.sent and native.change_intent(change.id)
    local path, content = unpack(intent and intent.arguments or {})
    local checksum = type(content) == "string" and native.sha256(content) or type(content) == "table" and content.sha256
    if checksum == state and type(path) == "string" then
      local target = text.starts(file, "local\0") and "local" or "<" .. (intent.subject or "") .. ">"
      if call_paths.file(target, path) == file then return true end
    end
  end
  return false
end

--- True if one of the calls up to `last` leaves the file in this state.
---@param file string
---@param state string
---@param last integer
---@param is_source boolean?  it may be a copy of the changed file, so the files that it is from prove nothing
---@return boolean
function Memory:has_written(file, state, last, is_source)
  for number = last, 1, -1 do
    local access = (self.made[number] or {}).access
    for _, write in ipairs(access and access.writes or {}) do
      if access and call_paths.covers(write, file) then
        if write.deletes and state == ABSENT then return true end
        if write.content and native.sha256(write.content) == state then return true end
        local source = state ~= ABSENT and not is_source and write.source_file
        if source and present_state(access, source) == state then return true end
        -- The source of `mv` is gone.
        if source and self:has_written(source, state, number - 1, true) then return true end
      end
    end
  end
  return self:has_recorded_write(file, state)
end

--- True if a call up to `last` may have created or deleted the file, and does not tell with which content.
---@param file string
---@param last integer
---@return boolean
function Memory:may_have_created(file, last)
  for number = 1, last do
    local access = (self.made[number] or {}).access
    local write = access and text.find(access.writes, file, "file")
    local is_known = write and (write.content or write.source or write.deletes)
    if access and access.files[file] and not is_known and not access.writes[1] then return true end
    if write and not is_known then return true end
  end
  return false
end

--- Reads it again. Sets `read.present` if it differs.
---@param read procedure.ReplayedRead
---@return table? failure
local function read_again(read)
  local kind = assert(read.access.reads)
  local outcome
  if kind == "download" then
    -- A second download would replace the local copy, which the function may have edited.
    outcome = function_reads.probe(place.call, read.access.machine, "checksum", read.arguments[2], read.access.options)
  else
    outcome = function_reads.probe(read.fn, unpack(read.arguments, 1, read.arguments.n))
  end
  local state, failure = state_of(kind, outcome)
  -- An offline test or a recording has no answer for the added read.
  if state == read.state or state == "test.no_answer" then return nil end
  read.present = outcome
  return failure
end

--- True if the difference is the work of this run, or the call would leave the file as it is.
---@param stale procedure.StaleWrite
---@param was_sent boolean?  an earlier attempt has sent the call
---@return boolean
function Memory:is_explained(stale, was_sent)
  local is_of_existence, is_of_commands = true, true
  for _, read in ipairs(stale.reads) do
    is_of_existence = is_of_existence and (read.access.reads == "existence" or read.access.reads == "test")
    is_of_commands = is_of_commands and read.access.is_command == true
  end
  local last_sent = was_sent and stale.number or stale.number - 1
  if is_of_existence and self:may_have_created(stale.file, last_sent) then return true end
  local state, failure = present_state(stale.reads[1].access, stale.file)
  if state then return self:has_written(stale.file, state, stale.number) end
  -- The output of `ls` or `du` for a directory changes with the step's own work in it.
  return is_of_commands and assert(failure).code:find("wrong_type$") ~= nil
end

---@param number integer
---@param write procedure.PathWrite
---@param file string
---@param was_sent boolean?
---@return procedure.StaleWrite?
function Memory:check_file(number, write, file, was_sent)
  if self.overwrites[file] then
    self.overwrites[file]()
    self.overwrites[file], self.reads[file] = nil, nil
    return nil
  end
  local stale = { memory = self, number = number, file = file, reads = {} }
  for _, read in ipairs(self.reads[file]) do
    -- The words of a command below a deleted directory need not be files.
    local counts = not read.is_checked and (write.file == file or read.access.reads == "content")
    stale.failure = counts and read_again(read) or stale.failure
    stale.reads[#stale.reads + 1] = counts and read.present and read or nil
    read.is_checked = read.is_checked or counts and not read.present
  end
  if stale.reads[1] and (stale.failure or not self:is_explained(stale, was_sent)) then return stale end
  self.reads[file] = write.file ~= file and self.reads[file] or nil
  return nil
end

--- Call it before the call with this number is sent.
---@param number integer
---@param was_sent boolean?  by an earlier attempt
---@return procedure.StaleWrite?
function Memory:check(number, was_sent)
  local access = self.made[number].access
  for _, write in ipairs(access and access.writes or {}) do
    local files = write.deletes and text.keys(self.reads) or { write.file }
    for _, file in ipairs(files) do
      local stale = self.reads[file] and call_paths.covers(write, file)
        and self:check_file(number, write, file, was_sent)
      if stale then return stale end
    end
  end
  return nil
end

return Memory
