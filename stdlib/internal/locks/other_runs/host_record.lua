-- This run's record on one host, for one account. The journal has a copy in `notes.host_record`, so that a later
-- process knows the host, and can correct its record.
local native = ...

local logins = native.internal("ssh/logins")
local notes = native.internal("journal/notes")
local record_file = native.internal("locks/other_runs/record_file")
local recorded_runs = native.internal("locks/other_runs/recorded_runs")
local run = native.internal("process/run")
local text = native.internal("front/text")

---@class others.HostRecord
---@field key string
---@field file_key string  of the procedure
---@field host string  the script's name for it
---@field account string?  nil: the login
---@field password any  for sudo
---@field login table?  logins.stored_form
---@field state "working"|"ended"|"rolled back"|nil  nil: the run has made no change there
---@field blocks string[]
---@field subjects string[]
---@field locks boolean?  see others.Run
---@field runs others.RecordedRuns?  as last read
---@field checked_at number?  when this process has last compared them with its work
---@field is_claimed boolean?  this process has written that it is working there
---@field unused_claim { state: string?, blocks: string[], has_failed: boolean? }?  what to restore if no change follows
---@field is_outdated boolean?  the file lacks a change of these fields
---@field written_plan string?  the field `plan` of its last entry
---@field is_fenced boolean?  this process has written `fences` there
---@field place integer?  of its handle among the held ones
---@field latch userdata?  while a fiber writes it
local HostRecord = {
  --- The fields that all entries of this process have.
  ---@type table<string, any>
  common = {},
  --- The processes of other machines whose changes may still arrive.
  ---@type string[]
  fences = {},
  ---@type string?  see others.RecordSetup
  plan = nil,
  --- True if the run has sent an unrepeatable change, or is about to.
  has_used_plan = false,
}
HostRecord.__index = HostRecord

--- Holding a handle saves a login for the last entry, but keeps its connection open. So only this many are held.
local MOST_HELD = 256
---@type table<others.HostRecord, any>
local handles = setmetatable({}, { __mode = "v" })
---@type table<integer, any>
local held, held_count = {}, 0

--- An entry with more subjects would push other runs out of the part of the file that is read.
local MOST_SUBJECTS = 100

---@param fields { key: string, host: string, account: string?, login: table?, state: string?, blocks: string[]? }
---@param file_key string
---@return others.HostRecord
function HostRecord.new(fields, file_key)
  return setmetatable({ key = fields.key, file_key = file_key, host = fields.host, account = fields.account,
    login = fields.login, state = fields.state, blocks = text.append({}, fields.blocks or {}), subjects = {} },
    HostRecord)
end

--- Those that earlier processes of a run have written.
---@param history history.Run
---@return others.HostRecord[]
function HostRecord.of_journal(history)
  local latest, subjects = {}, {}
  notes.host_record:map(history, function(_, mark) latest[mark.key] = mark end)
  notes.host_subject:map(history, function(_, mark)
    subjects[mark.key] = text.append(subjects[mark.key] or {}, { mark.subject })
  end)
  return text.map(text.keys(latest), function(key)
    local record = HostRecord.new(latest[key], (record_file.key_of(history.start.procedure)))
    record.subjects, record.locks = subjects[key] or {}, latest[key].locks
    return record.state and record
  end)
end

---@generic T
---@param records T[]
---@param fn fun(record: T)
function HostRecord.in_parallel(records, fn)
  if #records == 1 then fn(records[1]) end
  if #records <= 1 then return end
  record_file.quietly(native.internal("fan_out").each, text.keys(records), { parallel = 50, on_error = "stop" },
    function(number) fn(records[number]) end)
end

---@param handle any
function HostRecord:use(handle)
  if handles[self] == handle then return end
  handles[self], self.login = handle, logins.stored_form(handle)
  held_count = held_count + 1
  self.place = held_count % MOST_HELD
  held[self.place] = handle
end

--- Lets the connection close when the script has no handle to it.
function HostRecord:release()
  if self.place and held[self.place] == handles[self] then held[self.place] = nil end
  handles[self] = nil
end

---@private
---@param request table  an others.Request without the fields of this record
---@return table? failure
function HostRecord:exchange(request)
  local handle, failure = handles[self], nil
  if not logins.is_open(handle) then
    handle, failure = record_file.quietly(function()
      return logins.find(self.host) or self.login and logins.connect(self.login)
    end)
  end
  request.key, request.account, request.password = self.file_key, self.account, self.password
  request.fences = not self.is_fenced and HostRecord.fences or nil
  local reading
  if handle then reading, failure = record_file.exchange(handle, request) end
  if not reading then return failure or native.new_error("ssh.auth", "only the script can log in") end
  self.is_fenced = true
  if not request.reads then return nil end
  -- Runs that begin in the same millisecond on two machines have the same id. A new run has only one process.
  for _, entry in ipairs(not (run.resuming or run.shard) and reading.entries or {}) do
    local is_of_twin = entry.run == HostRecord.common.run and entry.process ~= HostRecord.common.process
      and not entry.is_taken_over
    if is_of_twin then entry.run = entry.run .. "_twin" end
  end
  self.runs = recorded_runs.of(reading)
  return nil
end

---@param timeout number?
---@return table? failure
function HostRecord:read(timeout) return self:exchange { reads = true, timeout = timeout } end

---@param subject string
function HostRecord:add_subject(subject)
  if #self.subjects > MOST_SUBJECTS or text.find(self.subjects, subject) then return end
  table.insert(self.subjects, subject)
  notes.host_subject(self.key, #self.subjects):append { key = self.key, subject = subject }
end

---@return boolean
function HostRecord:has_too_many_subjects() return #self.subjects > MOST_SUBJECTS end

--- True if the last entry does not tell rightly whether the run has used its saved plan.
---@return boolean
function HostRecord:lacks_use_of_plan()
  return self.written_plan ~= (HostRecord.has_used_plan and HostRecord.plan or nil)
end

--- Until the end of the run, an entry has only the first subject, which tells two applications apart.
---@private
---@param fields table
---@return table
function HostRecord:entry(fields)
  for name, value in pairs(HostRecord.common) do fields[name] = value end
  fields.host, fields.time, fields.locks = self.host, os.date("!%Y-%m-%dT%H:%M:%SZ"), self.locks == true
  fields.state, fields.blocks = fields.state or self.state, self.blocks[1] and self.blocks
  fields.subjects = self.subjects[1] and (fields.has_all_subjects and self.subjects or { self.subjects[1] })
  fields.plan = HostRecord.has_used_plan and HostRecord.plan or nil
  self.written_plan = fields.plan
  self.is_outdated = nil
  notes.host_record(self.key):append { key = self.key, host = self.host, account = self.account,
    login = self.login, state = self.state, blocks = fields.blocks, locks = self.locks }
  return fields
end

--- Writes that the run is about to make changes, with these blocks in effect, and reads what the others have written.
---@param blocks string[]
---@param age number?  see others.Entry
---@param timeout number?
---@return table? failure
function HostRecord:claim(blocks, age, timeout)
  self.unused_claim = self.unused_claim or { state = self.state, blocks = self.blocks }
  self.blocks = text.unique(text.append(text.append({}, self.blocks), blocks))
  self.state = "working"
  local failure = self:exchange { entry = self:entry { begins = true, age = age }, reads = true, timeout = timeout }
  self.unused_claim.has_failed = failure ~= nil
  return failure
end

--- Takes back a claim that no change has followed.
---@param timeout number?
function HostRecord:withdraw(timeout)
  local before = assert(self.unused_claim)
  self.state, self.blocks, self.unused_claim, self.is_claimed = before.state, before.blocks, nil, nil
  -- If the claim is not in the file, a withdrawal would cancel the one before it.
  local state = not (before.has_failed and before.state) and "withdrawn" or nil
  self:exchange { entry = self:entry { state = state }, timeout = timeout }
end

--- The next entry says so. Until then, another run finds `active` false.
---@param block string
function HostRecord:leave(block)
  self.blocks = text.map(self.blocks, function(one) return one ~= block and one end)
  self.is_outdated = true
end

--- Writes the present state. At the end of the run, it also deletes the entries of old runs.
---@param ending { state: string, has_remains: boolean?, has_all_subjects: boolean?, dropped: string[]? }?
---@param timeout number?
---@return table? failure
function HostRecord:write(ending, timeout)
  local fields, outdated = ending or {}, nil
  self.state = fields.state or self.state
  if ending and self.runs then outdated, fields.dropped = recorded_runs.outdated(self.runs, HostRecord.common.run) end
  local failure = self:exchange { entry = self:entry(fields), outdated = outdated, timeout = timeout }
  self.is_outdated = failure and true
  return failure
end

--- Writes that another run is over.
---@param other others.RecordedRun
---@param blocks string[]  those of its blocks that stay in effect
---@param state "rolled back"|nil  nil: its changes stay
---@return table? failure
function HostRecord:end_other(other, blocks, state)
  local entry = { state = state or other.state == "working" and "ended" or other.state, blocks = blocks[1] and blocks,
    run = other.id:gsub("_twin$", ""), ended_by = (other.ending or {}).ended_by or run.id or "abandon" }
  for _, name in ipairs { "format", "process", "summary", "user", "machine", "time", "host" } do
    entry[name] = other.last[name]
  end
  other.ending, other.blocks, other.is_unfinished = entry, blocks, false
  return self:exchange { entry = entry }
end

return HostRecord
