-- Whether a run keeps records on its hosts (host_records.lua), and what they say about it.
local native = ...

local run = native.internal("process/run")
local text = native.internal("front/text")

local VARIABLE, CHOICES = "OPSHOST_HOST_RECORDS", { "refuse", "off" }

--- The fields that all entries of a run have: see others.Entry.
---@class others.RecordSetup
---@field run string
---@field procedure string
---@field summary string
---@field user string
---@field machine string
---@field copy string?
---@field session string  see session_of
---@field plan string?  the start of the checksum of the run's saved plan

local record_setup = {
  ---@type string?  the result of `key` for this run or plan
  own_key = nil,
  ---@type others.RecordSetup?  once this run has its id
  own = nil,
}

--- False in a test, and if the operator has switched the records off. Raises for a wrong setting.
---@return boolean
function record_setup.is_on()
  if native.seam and not native.is_recording then return false end
  local given = os.getenv(VARIABLE) or ""
  if given ~= "" and not text.find(CHOICES, given) then
    text.fail("usage.option", "%s is %s; use %s", VARIABLE, native.describe(given), table.concat(CHOICES, " or "))
  end
  return (given ~= "" and given or (native.project or {}).host_records) ~= "off"
end

--- The key of the procedure's files on the hosts; nil: it keeps no records. Call it before the run begins.
---@param definition { name: string }
---@param uses table<string, string>  of the procedure and the site
---@return string?
function record_setup.key(definition, uses)
  if uses.ssh == "observe" or native.is_observe_only() then return nil end
  local is_on = run.shard and run.shard.host_records ~= nil or not run.shard and record_setup.is_on()
  record_setup.own_key = is_on and native.internal("locks/other_runs/record_file").key_of(definition.name) or nil
  return record_setup.own_key
end

--- Names a process in a way that every journal of its run can repeat.
---@param session history.Session
---@return string
function record_setup.session_of(session) return native.sha256(session.first.n .. " " .. session.first.t):sub(1, 8) end

--- The same for the process that has written this record.
---@param history history.Run
---@param record integer
---@return string
function record_setup.session_at(history, record)
  local earlier = text.map(history.sessions, function(session) return session.first.n <= record and session end)
  return record_setup.session_of(earlier[#earlier])
end

--- Call it when the run has its id.
---@param definition { name: string, summary: string }
---@param history history.Run?  nil in a shard
---@return others.RecordSetup
function record_setup.begin(definition, history)
  if history then
    local _, name = native.internal("locks/other_runs/record_file").key_of(definition.name)
    local machine = (native.file_bytes("/proc/sys/kernel/hostname", 0, 255) or ""):match("%S+") or "an unknown machine"
    local plan = history.start.plan_checksum or (history.start.plan or {}).sha256
    record_setup.own = { run = history.id, procedure = name, summary = native.sha256(definition.summary):sub(1, 8),
      user = native.person(), machine = machine, copy = history.journal_copy ~= "" and history.journal_copy or nil,
      session = record_setup.session_of(history.sessions[#history.sessions]), plan = plan and plan:sub(1, 16) }
  else
    -- A shard writes as its fleet. It has no state directory, so it cannot tell which other runs are foreign.
    record_setup.own = run.shard.host_records
  end
  return record_setup.own
end

return record_setup
