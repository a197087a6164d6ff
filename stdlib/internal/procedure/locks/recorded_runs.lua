-- What the entries of one host's record say about each run. It only computes.
local native = ...

local text = native.internal("front/text")

local recorded_runs = {}

--- Entries are deleted only when the file has more runs than the first number, and the latest ones stay.
local MOST_RUNS, KEPT_RUNS = 10, 5
--- A run that resumes after so many others no longer knows its place in the order.
local MOST_DROPPED = 200

---@class procedure.RecordedRun
---@field id string
---@field first procedure.RecordEntry
---@field last procedure.RecordEntry
---@field last_begin procedure.RecordEntry  the latest one before changes
---@field first_position integer
---@field begin_position integer  of last_begin
---@field last_position integer
---@field state "working"|"ended"|"rolled back"
---@field blocks string[]  that no run has left since
---@field is_unfinished boolean  it has such blocks, or is working and no run has finished after it
---@field by_host table<string, procedure.RecordEntry>  it may have several names for this machine

---@class procedure.RecordedRuns
---@field list procedure.RecordedRun[]  by their last entry, oldest first
---@field dropped string[]

---@param entries procedure.RecordEntry[]
---@return procedure.RecordEntry[]
local function without_withdrawn(entries)
  local claims, is_void = {}, {}
  for _, entry in ipairs(entries) do
    local key = entry.process .. " " .. entry.host
    if entry.state == "withdrawn" then is_void[entry], is_void[claims[key] or entry] = true, true end
    claims[key] = entry.begins and entry or nil
  end
  return text.map(entries, function(entry) return not is_void[entry] and entry end)
end

---@param one procedure.RecordedRun
---@param left_at table<string, integer?>  the position of the last entry that has left each block
local function sum_up(one, left_at)
  local has_state, blocks = {}, {}
  for _, host in ipairs(text.keys(one.by_host)) do
    has_state[one.by_host[host].state] = true
    text.append(blocks, one.by_host[host].blocks)
  end
  one.state = has_state.working and "working" or has_state.ended and "ended" or "rolled back"
  one.blocks = text.map(text.unique(blocks), function(block)
    return (left_at[block] or 0) <= one.last_position and block
  end)
end

---@param entries procedure.RecordEntry[]
---@return procedure.RecordedRuns
function recorded_runs.of(entries)
  local list, by_id, left_at, dropped = {}, {}, {}, {}
  for position, entry in ipairs(without_withdrawn(entries)) do
    local one = by_id[entry.run]
    if not one then
      one = { id = entry.run, first = entry, first_position = position, by_host = {} }
      by_id[entry.run], list[#list + 1] = one, one
    end
    one.last, one.last_position, one.by_host[entry.host] = entry, position, entry
    if entry.begins or not one.last_begin then one.last_begin, one.begin_position = entry, position end
    for _, block in ipairs(entry.left) do left_at[block] = position end
    dropped = entry.dropped[1] and entry.dropped or dropped
  end
  table.sort(list, function(one, other) return one.last_position < other.last_position end)
  local last_finished_begin = 0
  for _, one in ipairs(list) do
    sum_up(one, left_at)
    if one.state == "ended" then last_finished_begin = math.max(last_finished_begin, one.begin_position) end
  end
  for _, one in ipairs(list) do
    one.is_unfinished = one.blocks[1] ~= nil or one.state == "working" and one.last_position > last_finished_begin
  end
  return { list = list, dropped = dropped }
end

--- The runs that have begun changes on this host after the given one, and are not rolled back completely.
---@param runs procedure.RecordedRuns
---@param id string
---@param began number?  when that run made its first change, for a host that it has not reached
---@param is_arriving boolean?  its first entry was just written, so its place in the file says nothing
---@return procedure.RecordedRun[]
function recorded_runs.later_than(runs, id, began, is_arriving)
  local own = text.find(runs.list, id, "id")
  ---@param other procedure.RecordedRun
  ---@return boolean
  local function is_later(other)
    if text.find(runs.dropped, id) and not own then return true end
    if own and not is_arriving then return other.begin_position > own.first_position end
    -- An unknown time counts as later: the operator can override a refusal, but would not notice a downgrade.
    return began ~= nil and (other.last_begin.latest or math.huge) > began
  end
  return text.map(runs.list, function(other)
    return other ~= own and (other.state ~= "rolled back" or other.last.has_remains) and is_later(other) and other
  end)
end

--- The runs whose entries can go, and the new list of dropped runs; nil: the file is short enough.
---@param runs procedure.RecordedRuns
---@return string[]? outdated
---@return string[]? dropped
function recorded_runs.outdated(runs)
  if #runs.list <= MOST_RUNS then return nil, nil end
  local outdated = text.map(runs.list, function(one, number)
    return number <= #runs.list - KEPT_RUNS and not one.blocks[1] and one.id
  end)
  if not outdated[1] then return nil, nil end
  local dropped = text.append(text.append({}, runs.dropped), outdated)
  return outdated, { unpack(dropped, math.max(#dropped - MOST_DROPPED + 1, 1)) }
end

return recorded_runs
