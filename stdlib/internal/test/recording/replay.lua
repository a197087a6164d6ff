-- Answers calls from a recording. The state of the replay is the set of recorded changes that it has applied; the state
-- of a recorded read is the number of changes before it. docs/internals/recordings.md has the rules.
local native = ...

local disk = native.internal("test/disk")
local file = native.internal("test/recording/file")
local functions = native.internal("test/seam/functions")
local keys = native.internal("test/recording/keys")
local stubs = native.internal("test/site/stubs")
local values = native.internal("test/values")

---@class test.Replay
---@field test test.Case
---@field header table
---@field changes table[] recorded, in the order in which they ended
---@field by_key table<string, table[]>
---@field survey any[]? its first command whose programs grow with each version
---@field masked table[] keys with the placeholder of a secret, as patterns
---@field applied table<table, true>
---@field sent { call: test.Call, entry: table?, is_edited: boolean }[] the changes of the last run or plan
---@field complete integer all recorded changes up to this one are applied
---@field latest integer none after this one is
---@field parts table<string, { changes: integer, ahead: number? }>
---@field served table<table, true>
---@field has_local_changes boolean? without one, the files of this machine stay as they are
---@field changed_at number
---@field unchanged test.Stub[]
---@field equivalent test.Stub[] edited changes that stand for recorded ones
---@field command string
local Replay = {}
Replay.__index = Replay

--- In seconds. Reads that are this close in time are answered in their recorded order.
local SLACK = 1

local loaded = {}

--- True for the survey of triage (triage/lib/survey_script.lua). Its arguments 3 and 5 are programs that grow, and
--- triage accepts the fewer kinds of lines that a stored answer may have.
---@param argv any
---@return boolean
local function is_survey(argv)
  return type(argv) == "table" and argv[4] == "opshost-triage" and #argv == 6
    and tostring(argv[3]):find("program=$1 percent=$2", 1, true) ~= nil
end

---@param path string
---@return table
local function load(path)
  local header, calls = file.parse(path, disk.read(path))
  local recording, in_part = { header = header, changes = {}, by_key = {}, masked = {} }, {}
  for i, entry in ipairs(calls) do
    local key, times = keys.of(entry, entry.args, header.epoch)
    entry.times = times
    recording.survey = recording.survey or is_survey(entry.args[1]) and entry.args[1] or nil
    if not recording.by_key[key] and key:find("hidden%d%d") then
      table.insert(recording.masked, { key = key, pattern = keys.pattern(key) })
    end
    recording.by_key[key] = recording.by_key[key] or {}
    table.insert(recording.by_key[key], entry)
    -- A plan changes nothing, so all its reads see one state.
    local is_run = header.mode ~= "plan"
    entry.state, entry.in_part = is_run and #recording.changes or 0, is_run and in_part[entry.part] or 0
    -- A read that ran beside a change of its part is an answer both before and after that change.
    entry.least, entry.most = entry.in_part, entry.in_part
    for j = math.max(i - (is_run and tonumber(entry.overlaps) or 0), 1), i - 1 do
      local other = calls[j]
      if other.part == entry.part and other.change then entry.least = entry.least - 1 end
      if other.part == entry.part and entry.change then other.most = other.most + 1 end
    end
    if entry.change then
      table.insert(recording.changes, entry)
      recording.has_local_changes = recording.has_local_changes or entry.on == "local"
      entry.number, in_part[entry.part] = #recording.changes, entry.in_part + 1
    end
  end
  return setmetatable(recording, Replay)
end

---@param test test.Case
---@param path string
---@return test.Replay
function Replay.new(test, path)
  path = disk.resolve(test.folder, path)
  loaded[path] = loaded[path] or load(path)
  test.recorded = os.date("!%Y-%m-%d", loaded[path].header.epoch) --[[@as string]]
  return setmetatable({ test = test, applied = {}, sent = {}, complete = 0, latest = 0, parts = {}, served = {},
    changed_at = 0, unchanged = {}, equivalent = {} }, { __index = loaded[path] })
end

---@param command string
function Replay:begin(command)
  if self.command == "plan" then self.applied, self.served, self.parts = {}, {}, {} end
  if command == "run" or command == "plan" then self.sent = {} end
  -- After a run, its facts and preconditions are read again in another state.
  self.starts_later = (command == "run" or command == "plan") and self.latest > 0
  self.command = command
end

--- In older recordings, the `get` of a group has DIRECTORY itself instead of DIRECTORY/HOST/PATH.
---@param call test.Call
function Replay:match_shared_download(call)
  local key, times = keys.of(call, keys.arguments(stubs.as_named(call)), self.header.epoch)
  if self.by_key[key] then call.replay_key, call.times = key, times end
end

--- Gives the call the programs that the recording has.
---@param call test.Call
function Replay:match_older_survey(call)
  local arguments = keys.arguments(call)
  arguments[1][3], arguments[1][5] = self.survey[3], self.survey[5]
  call.replay_key, call.times = keys.of(call, arguments, self.header.epoch)
end

--- The recorded calls with the same key. A secret that the script has as a constant matches its placeholder.
---@param call test.Call
---@return table[]
function Replay:entries(call)
  if not call.replay_key then call.replay_key, call.times = keys.of(call, keys.arguments(call), self.header.epoch) end
  if call.group_args and not self.by_key[call.replay_key] then self:match_shared_download(call) end
  if self.survey and is_survey(call.args[1]) and not self.by_key[call.replay_key] then self:match_older_survey(call) end
  local key = call.replay_key
  for _, masked in ipairs(self.by_key[key] and {} or self.masked) do
    if not self.by_key[key] and key:find(masked.pattern) then self.by_key[key] = self.by_key[masked.key] end
  end
  if not call.times[1] then return self.by_key[key] or {} end
  return require("ops.list").filter(self.by_key[key] or {}, function(entry)
    return keys.are_near(entry.times, call.times)
  end)
end

---@param call test.Call
---@return table
function Replay:part(call)
  self.parts[call.part] = self.parts[call.part] or { changes = 0 }
  return self.parts[call.part]
end

--- The next recorded change with the step, handle and function of the call, whatever its arguments.
---@param call test.Call
---@return table?
function Replay:find_similar(call)
  for _, entry in ipairs(self.changes) do
    if entry.part == call.part and entry.call == call.call and entry.on == call.on and not self.applied[entry] then
      return entry
    end
  end
end

--- The recorded change that site:equivalent gives to an edited call. A resume that repeats the call gets the same one.
---@param call test.Call
---@return table?
function Replay:find_equivalent(call)
  if not stubs.find(self.equivalent, call) then return nil end
  for _, sent in ipairs(self.command == "resume" and self.sent or {}) do
    if sent.call.part == call.part and sent.call.replay_key == call.replay_key then return sent.entry end
  end
  return self:find_similar(call)
end

--- The recorded change for a call: the next one of its step; one of its step that is sent again; or one of a renamed
--- step.
---@param call test.Call
---@return table?
function Replay:find_change(call)
  local again, elsewhere
  for _, entry in ipairs(self:entries(call)) do
    local is_own = entry.part == call.part or entry.part:find("hidden%d%d") ~= nil
    if is_own and not self.applied[entry] then return entry end
    again, elsewhere = is_own and entry or again, elsewhere or not self.applied[entry] and entry
  end
  return again or elsewhere or self:find_equivalent(call)
end

--- Counts a call whose arguments the recording has only in part. A ready step has the checksum of its stdin.
---@param call test.Call
function Replay:note_hidden(call)
  local key = call.replay_key
  if key:find('"$secret"', 1, true) and (call.sensitive or not key:find('"ops.ensure"', 1, true)) then
    self.test.hidden[call.part .. ": " .. call.call] = true
  end
end

--- Notes a change, also one that a stub has answered.
---@param call test.Call
---@param now number
function Replay:apply(call, now)
  local entry, part = self:find_change(call), self:part(call)
  local is_new = entry and not self.applied[entry]
  local is_edited = entry ~= nil and not self:entries(call)[1]
  -- A resume may repeat a change. In a run, the edit has added it.
  if is_new or not entry or self.command ~= "resume" then
    table.insert(self.sent, { call = call, entry = is_new and entry or nil, is_edited = is_edited })
  end
  self.has_strayed = self.has_strayed or (is_edited or not entry) and self.command ~= "plan"
  self.has_local_changes = self.has_local_changes or call.on == "local"
  if entry then self:note_hidden(call) end
  if not entry or not is_new then return end
  self.applied[entry] = true
  if self.command == "plan" then return end
  part.changes, part.ahead, self.changed_at = part.changes + 1, entry.t - now, now
  self.latest = math.max(self.latest, entry.number)
  while self.applied[self.changes[self.complete + 1] or self] do self.complete = self.complete + 1 end
end

---@param entries table[]
---@param accepts fun(entry: table): boolean
---@return table[] without the reads that were cancelled, unless there are no others
local function those(entries, accepts)
  local answered, cancelled = {}, {}
  for _, entry in ipairs(entries) do
    if not entry.withheld and accepts(entry) then table.insert(entry.hangs and cancelled or answered, entry) end
  end
  return answered[1] and answered or cancelled
end

--- The next of a part's answers, unless the part polls more or less often than it did.
---@param entries table[]
---@param part table
---@param now number
---@return table
function Replay:next_in_part(entries, part, now)
  local last = #entries
  while last > 0 and not self.served[entries[last]] do last = last - 1 end
  local position = math.min(last + 1, #entries)
  local time = part.ahead and now + part.ahead or entries[position].t
  local early = entries[position].t - time
  if last > 0 and early > SLACK and early > time - entries[last].t then position = last end
  while last > 0 and entries[position + 1] and entries[position + 1].t < time - SLACK do position = position + 1 end
  local entry = entries[position]
  -- A replay takes no time between its calls. One that polls quickly must not hurry the recording.
  if not part.ahead or last == 0 and entry.t > time then part.ahead = entry.t - now end
  self.served[entry] = true
  return entry
end

--- Rules 2 and 3.
---@param entries table[]
---@param now number
---@return table?
function Replay:find_by_state(entries, now)
  local change, nearest, first, last = self.changes[self.latest], nil, nil, nil
  local time = (change and change.t or 0) + now - self.changed_at
  entries = those(entries, function(entry) return not entry.hangs end)
  for i, entry in ipairs(entries) do
    local is_same = entry.state == self.latest and self.latest == self.complete
    if is_same and (not nearest or math.abs(entry.t - time) < math.abs(nearest.t - time)) then nearest = entry end
    first, last = entry.state <= self.complete and i or first, last or entry.state >= self.latest and i
  end
  if nearest or not first or not last then return nearest end
  local essence = function(entry)
    local result = values.copy(entry.result)
    if type(result) == "table" then result.duration = nil end
    return { result, entry.error and entry.error.message }
  end
  for i = first + 1, last do
    if values.difference(essence(entries[first]), essence(entries[i])) then return nil end
  end
  return entries[first]
end

---@param call test.Call
---@param now number
---@return table?
function Replay:find_read(call, now)
  local entries, part = self:entries(call), self:part(call)
  -- The code of a group runs again in a resume, where its earlier answers may be out of date.
  local is_repeated = call.in_group and self.command ~= "run" and self.command ~= "plan"
  local own = those(entries, function(entry)
    return entry.part == call.part and entry.least <= part.changes and part.changes <= entry.most
      and not (is_repeated and self.served[entry])
  end)
  local found = (is_repeated or self.starts_later or not own[1]) and self:find_by_state(entries, now)
    or own[1] and not self.starts_later and self:next_in_part(own, part, now)
  local is_unchanged = functions.FILE_READS[call.call] and not self.has_local_changes
    or stubs.find(self.unchanged, call)
  if found or not is_unchanged then return found or nil end
  for _, entry in ipairs(those(entries, function() return true end)) do
    if not found or entry.state <= self.latest then found = entry end
  end
  return found or nil
end

---@param call test.Call
---@param now number
---@return test.Reply?
function Replay:answer(call, now)
  local info = native.internal("test/seam/declared")(call.module)[call.call]
  local entry
  if call.change then
    entry = self.header.mode ~= "plan" and self:find_change(call)
  elseif info.reach == "nothing" then
    -- No change alters these, such as a `connect`.
    entry = self:find_read(call, now) or self:entries(call)[1]
  else
    entry = self:find_read(call, now)
    local is_inferred = entry and (entry.state ~= self.complete or entry.state ~= self.latest or self.has_strayed)
    if is_inferred and call.is_comparison then return nil end
    if is_inferred then
      self.test.inferred[call.part .. ": " .. stubs.text_of(call)] = true
    end
  end
  if not entry or entry.withheld then return nil end
  if call.sensitive then self:note_hidden(call) end
  return { result = entry.result, error = entry.error, took = entry.took, hangs = entry.hangs, self = entry.self,
    callbacks = entry.callbacks, is_recorded = true }
end

--- How a change differs from the one that its step has recorded.
---@param call test.Call
---@return string
function Replay:nearest_change(call)
  local entry = self:find_similar(call)
  if not entry then return "" end
  local path, now, before = values.difference(keys.arguments(call), entry.args)
  return (" Its argument %s was %s, and is now %s.\nA stub does not advance the recording. If the call has the same "
    .. "effect as before, add this instead:\n  site:equivalent(%s, %s)"):format(path, native.describe(before),
    native.describe(now), values.literal(call.alias or call.on), stubs.pattern_of(call))
end

--- Why the recording has no answer.
---@param call test.Call
---@return string
function Replay:hint(call)
  local entry = self:entries(call)[1]
  if call.change and self.header.mode == "plan" then
    return "\nThis is a recording of a plan; use it with site:plan."
  end
  if self.command == "plan" and self.header.mode ~= "plan" then
    return "\nA plan makes different reads than a run; record it with `opshost plan --record`."
  end
  if not entry then
    return "\nThe recording has no such call." .. self:nearest_change(call)
      .. ("\nIt is from opshost %s. If this opshost or its libraries send other calls, record it again with --record.")
      :format(self.header.opshost)
  end
  if entry.withheld then return "\nThe recording does not hold the answers of a sensitive step." end
  return ("\nThe recording has it only for another state. If no change since then alters the answer, add:\n"
    .. "  site:unchanged(%s, %s)"):format(values.literal(call.alias or call.on), stubs.pattern_of(call))
end

return Replay
