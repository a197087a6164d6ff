-- Lets a function continue with the new content of a file that stale_reads.lua has found changed. The function first
-- has a trial, which sends nothing: with the new content, it has to make the same changes up to the write. Only a file
-- that it has written from the old content, such as a backup, may differ. That file is then written again.
local native = ...

local call_identity = native.internal("journal/call_identity")
local call_log = native.internal("journal/call_log")
local call_paths = native.internal("journal/call_paths")
local file_effects = native.internal("file_effects")
local reads = native.internal("process/reads")
local text = native.internal("front/text")

---@class procedure.Trial
---@field path string  of the step
---@field stale procedure.StaleWrite
---@field old procedure.Position  with which the function gets the old content
---@field inputs table<integer, string?>  the new references, by the call that the reads precede
---@field outdated table<integer, string?>  the calls that have to be sent again, with their files
---@field problem string?  why the function cannot follow the new content
local Trial = {}
Trial.__index = Trial

--- The call that has written the file since the function read the old content. Following would repeat its edit.
---@param stale procedure.StaleWrite
---@param log procedure.CallLog
---@return procedure.PathWrite?
function Trial.own_write(stale, log)
  local is_finished = log.calls[stale.number] and call_log.has_succeeded(log.calls[stale.number])
  for number = stale.reads[1].number, is_finished and stale.number or stale.number - 1 do
    local access = (stale.memory.made[number] or {}).access
    for _, write in ipairs(access and access.writes or {}) do
      if call_paths.covers(write, stale.file) then return write end
    end
  end
  return nil
end

---@param path string  of the step
---@param stale procedure.StaleWrite
---@param old procedure.Position
---@return procedure.Trial
function Trial.new(path, stale, old)
  local self = setmetatable({ path = path, stale = stale, old = old, inputs = {}, outdated = {} }, Trial)
  local replacements = {}
  for _, read in ipairs(stale.reads) do
    if read.access.reads == "download" then self.problem = "it has a copy of the old content on this machine" end
    replacements[read.number] = replacements[read.number] or {}
    replacements[read.number][read.key] = read.present
  end
  -- The reads just before the write go to the server.
  replacements[stale.number] = nil
  for number, outcomes in pairs(replacements) do
    self.inputs[number] = reads.replace(path, old.log.calls[number], outcomes)
  end
  return self
end

--- Where the function continues with the new content. The record of the write and of later calls no longer counts.
---@return procedure.Position
function Trial:position()
  local calls = {}
  for number = 1, math.min(self.stale.number - 1, #self.old.log.calls) do
    local call = self.old.log.calls[number]
    local ending = { inputs = self.inputs[number], is_outdated = self.outdated[number] and true }
    calls[number] = setmetatable({ ending = setmetatable(ending, { __index = call.ending }) }, { __index = call })
  end
  local old = assert(self.old.log)
  local log = { calls = calls, finished = old.finished, expected = math.min(old.expected, #calls),
    displaced = old.displaced }
  return { log = log, replays = true, may_differ = self.old.may_differ, planned = self.old.planned }
end

--- The file that both calls write with `write_file`.
---@param before procedure.MadeCall
---@param now procedure.MadeCall
---@return string?
local function rewritten_file(before, now)
  local is_write = before.identity.called == now.identity.called and file_effects.writes_content(now.identity.called)
  local old, new = is_write and before.access and before.access.writes[1], now.access and now.access.writes[1]
  return old and new and old.file == new.file and new.file or nil
end

--- True if the call names a file that is written again.
---@param call procedure.MadeCall
---@return boolean
function Trial:uses_outdated(call)
  for _, file in pairs(self.outdated) do
    if call_paths.names(call.access, file) then return true end
  end
  return false
end

--- Judges a call before the write. It sets `problem` if the call does not fit.
---@param number integer
---@param now procedure.MadeCall
function Trial:judge(number, now)
  local before = self.stale.memory.made[number]
  if self:uses_outdated(now) then
    self.problem = "a finished change has used a file that was made from the old content"
  elseif not call_identity.is_same(before.identity, now.identity) then
    self.outdated[number] = rewritten_file(before, now)
    self.problem = not self.outdated[number] and "a finished change would then be another one" or nil
  end
end

--- Judges the call in place of the write. An equal one has its text from elsewhere, such as a copy of the old file.
---@param now procedure.MadeCall
function Trial:judge_write(now)
  local is_read_again = text.map(self.stale.reads, function(read) return not read.is_read_again end)[1] == nil
  local before = self.stale.memory.made[self.stale.number]
  if not call_identity.is_same(before.identity, now.identity) or self:uses_outdated(now) then return end
  if is_read_again and file_effects.writes_content(now.identity.called) then return end
  self.problem = "it would still send the same write"
end

--- Judges a function that has ended in its trial.
---@param count integer  of its calls
---@param failure any
function Trial:judge_end(count, failure)
  if failure then
    self.problem = "it would then fail: " .. native.to_error(failure).message
  elseif count < self.stale.number - 1 then
    self.problem = "it would then leave out a finished change"
  end
end

--- The finished commands that have named the file. Their results, such as a backup, keep the old content.
---@return procedure.Call[]
function Trial:earlier_commands()
  return text.map(self.old.log.calls, function(call, number)
    local access = number < self.stale.number and (self.stale.memory.made[number] or {}).access
    return access and access.is_command and access.files[self.stale.file] and call
  end)
end

--- Makes a later process follow, too. The new reads come last: until they are recorded, it finds the difference again.
function Trial:record()
  if self.old.log.calls[self.stale.number] then
    native.append("return", { path = self.path, number = self.stale.number, is_dropped = true })
  end
  for _, number in ipairs(text.keys(self.outdated)) do
    native.append("return", { path = self.path, number = number, is_outdated = true })
  end
  for _, number in ipairs(text.keys(self.inputs)) do
    native.record("return", { path = self.path, number = number, inputs = reads.keep(self.path, self.inputs[number]) })
  end
end

return Trial
