-- Ends the records of the runs of this state directory that are over, but have not written that themselves.
local native = ...

native.globals.require("ssh")
local HostRecord = native.internal("locks/other_runs/host_record")
local index = native.internal("journal/index")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local Run = native.internal("journal/run")
local text = native.internal("front/text")
local unfinished = native.internal("locks/other_runs/unfinished")

local given_up = {}

--- The state of a run that is over -> the argument of HostRecord:end_other
local STATES = { abandoned = false, done = false, rolled_back = "rolled back" }

--- A block of an abandoned run stays on purpose, so no later run may take it over.
---@param record others.HostRecord  as it was just read
---@return table? failure
function given_up.end_in(record)
  for _, other in ipairs(record.runs and record.runs.list or {}) do
    local is_open = other.id ~= run.id and (other.is_unfinished or other.blocks[1])
    local folder = is_open and unfinished.local_folder(other.id)
    local summary = folder and index.summary(folder)
    if summary and not summary.unfinished and STATES[summary.state] ~= nil then
      local failure = record:end_other(other, {}, STATES[summary.state] or nil)
      if failure then return failure end
    end
  end
  return nil
end

--- By the id of a run: what the team's copy has said; false: it is not over.
---@type table<string, string|false|nil>
local final_states = {}

--- Ends the foreign runs that the team's copy knows as over. Their last entry was lost, or their host was down.
---@param record others.HostRecord  as it was just read
function given_up.apply_copy(record)
  for _, other in ipairs(native.copy_target() and record.runs and record.runs.list or {}) do
    local is_open = other.is_unfinished or other.blocks[1] or other.ending and other.state ~= "rolled back"
    if is_open and other.last.copy and other.id ~= run.id and not unfinished.local_folder(other.id) then
      if final_states[other.id] == nil then
        local machine = native.internal("team/machine")
        final_states[other.id] = machine.try_any_version(machine.ask, "final_state", { id = other.id }) or false
      end
      local state = STATES[final_states[other.id]]
      if state ~= nil and not native.is_plan() and (state or not other.ending) then
        record:end_other(other, {}, state or nil)
      end
      if state ~= nil then other.state, other.is_unfinished, other.blocks = state or "ended", false, {} end
    end
  end
end

--- The records of the runs that this one has replaced, and of those that they have replaced.
---@param history history.Run
---@return others.HostRecord[]
function given_up.replaced_records(history)
  local records, waiting, is_seen = {}, { history }, { [history.id] = true }
  for _, one in ipairs(waiting) do
    for _, id in ipairs(notes.replaces:keys_in(one)) do
      local folder = unfinished.local_folder(id:match("^[%w-]+$") or history.id)
      if folder and not is_seen[folder.id] and index.summary(folder) then
        is_seen[folder.id], waiting[#waiting + 1] = true, Run.read(folder, 0)
        text.append(records, HostRecord.of_journal(waiting[#waiting]))
      end
    end
  end
  return records
end

---@param records others.HostRecord[]
---@param id string  of the run that a colleague would have to replace
function given_up.end_records(records, id)
  local failures = {}
  HostRecord.in_parallel(records, function(record)
    failures[record.host] = record:read() or given_up.end_in(record) or failures[record.host]
  end)
  unfinished.warn_of_stale(id, failures)
end

return given_up
