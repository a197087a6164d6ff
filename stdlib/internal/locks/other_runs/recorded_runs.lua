-- What the entries of one host's record say about each run. It only computes.
local native = ...

local text = native.internal("front/text")

local recorded_runs = {}

--- Entries are deleted only when the file has more runs than the first number, and the latest ones stay.
local MOST_RUNS, KEPT_RUNS = 10, 5
local MOST_DROPPED = 200

---@class others.RecordedRun
---@field id string
---@field first others.Entry
---@field last others.Entry  that it has written itself
---@field last_begin others.Entry  the latest one before changes
---@field ending others.Entry?  the one with which somebody else has ended it
---@field first_position integer
---@field begin_position integer  of last_begin
---@field last_position integer
---@field state "working"|"ended"|"rolled back"
---@field blocks string[]  in effect
---@field subjects string[]
---@field has_all_subjects boolean
---@field is_unfinished boolean
---@field by_host table<string, others.Entry>  it may have several names for this machine

---@class others.RecordedRuns
---@field list others.RecordedRun[]  by their last entry, oldest first
---@field dropped string[]
---@field reading others.Reading

---@param entries others.Entry[]
---@return others.Entry[]
local function without_withdrawn(entries)
  local claims, is_void = {}, {}
  for _, entry in ipairs(entries) do
    local key = entry.ended_by or entry.process .. " " .. entry.host
    if entry.state == "withdrawn" then is_void[entry], is_void[claims[key] or entry] = true, true end
    claims[key] = entry.begins and entry or nil
  end
  return text.map(entries, function(entry) return not is_void[entry] and entry end)
end

---@param one others.RecordedRun
---@param left_at table<string, integer?>  the position of the last entry of 0.7.0 that has left each block
local function sum_up(one, left_at)
  local has_state, blocks = {}, {}
  one.subjects, one.has_all_subjects = {}, true
  for _, host in ipairs(text.keys(one.by_host)) do
    local entry = one.by_host[host]
    has_state[entry.state == "working" and one.ending and one.ending.state or entry.state] = true
    text.append(blocks, entry.blocks)
    text.append(one.subjects, entry.subjects)
    one.has_all_subjects = one.has_all_subjects and entry.has_all_subjects == true
  end
  one.state = has_state.working and "working" or has_state.ended and "ended" or "rolled back"
  one.blocks = text.map(text.unique(blocks), function(block)
    local is_left = (left_at[block] or 0) > one.last_position or one.ending and not text.find(one.ending.blocks, block)
    return not is_left and block
  end)
end

---@param reading others.Reading
---@return others.RecordedRuns
function recorded_runs.of(reading)
  local list, by_id, left_at, dropped = {}, {}, {}, {}
  for position, entry in ipairs(without_withdrawn(reading.entries)) do
    local one = by_id[entry.run]
    if not one and not entry.ended_by then
      one = { id = entry.run, first = entry, first_position = position, by_host = {} }
      by_id[entry.run], list[#list + 1] = one, one
    end
    if not entry.ended_by then
      one.last, one.last_position, one.by_host[entry.host] = entry, position, entry
      if entry.begins or not one.last_begin then
        one.last_begin, one.begin_position, one.ending = entry, position, nil
      end
    elseif one then
      one.ending = entry
    end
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
    -- Nobody has to end a run that locks nothing, and 0.7.0 could not end one.
    local is_superseded = not one.last.locks and one.last_position < last_finished_begin
    one.is_unfinished = not one.ending and (one.blocks[1] ~= nil or one.state == "working" and not is_superseded)
  end
  return { list = list, dropped = dropped, reading = reading }
end

--- When the process of that entry started, as native.now() counts. For a resume, it is the time of the entry.
---@param runs others.RecordedRuns
---@param entry others.Entry
---@return number?  nil: the host has been restarted since
function recorded_runs.start_of(runs, entry)
  local now = runs.reading
  if entry.boot ~= now.boot or now.boot == "-" or entry.uptime > now.uptime then return nil end
  return now.received - (now.uptime - entry.uptime) - (entry.age or 0)
end

--- The run whose place in the order is wanted.
---@class others.Place
---@field id string
---@field began number?  as native.now() counts; nil: unknown
---@field is_resumed boolean
---@field is_arriving boolean?  its first entry was just written, so its place in the file says nothing

---@param runs others.RecordedRuns
---@param entry others.Entry
---@param own others.Place
---@return "earlier"|"later"|"unknown"
local function order_by_uptime(runs, entry, own)
  local start, now = recorded_runs.start_of(runs, entry), runs.reading
  if not own.began then return "unknown" end
  if start then return start > own.began and "later" or "earlier" end
  local own_age, difference = now.received - own.began, now.uptime - entry.uptime
  -- A restarted container may keep either the boot id or the uptime of its machine.
  local is_doubtful = difference >= 0 and difference < own_age or entry.boot == now.boot and own.is_resumed
  return now.uptime > own_age and not is_doubtful and "earlier" or "unknown"
end

---@param runs others.RecordedRuns
---@param other others.RecordedRun
---@param own others.Place
---@return "earlier"|"later"|"unknown"
function recorded_runs.order(runs, other, own)
  local in_file = not own.is_arriving and text.find(runs.list, own.id, "id")
  local by_uptime = order_by_uptime(runs, other.last_begin, own)
  -- Two live runs may come to a host in either order, so the times of their starts count.
  if not in_file or not own.is_resumed and by_uptime ~= "unknown" then return by_uptime end
  return other.begin_position > in_file.first_position and "later" or "earlier"
end

--- True if the entries of a later run may have been deleted.
---@param runs others.RecordedRuns
---@param own others.Place
---@return boolean
function recorded_runs.lacks_later_run(runs, own)
  if text.find(runs.dropped, own.id) then return true end
  local later = text.map(runs.list, function(other)
    return other.id ~= own.id and recorded_runs.order(runs, other, own) == "later"
  end)
  local is_in_file = not own.is_arriving and text.find(runs.list, own.id, "id")
  return runs.dropped[1] ~= nil and not is_in_file and #later >= KEPT_RUNS
end

--- The runs whose entries can go, and the new value of `dropped`; nil: the file is short enough.
---@param runs others.RecordedRuns
---@param own_id string  of the run that is ending
---@return string[]? outdated
---@return string[]? dropped
function recorded_runs.outdated(runs, own_id)
  if #runs.list <= MOST_RUNS then return nil, nil end
  local last_in_effect, last_dropped = 0, 0
  for _, one in ipairs(runs.list) do
    if one.state == "ended" and one.id ~= own_id then last_in_effect = math.max(last_in_effect, one.begin_position) end
  end
  local outdated = text.map(runs.list, function(one, number)
    local is_needed = one.blocks[1] or one.is_unfinished and one.last.locks or one.begin_position == last_in_effect
    if is_needed or one.id == own_id or number > #runs.list - KEPT_RUNS then return nil end
    if one.state ~= "rolled back" then last_dropped = math.max(last_dropped, one.begin_position) end
    return one.id
  end)
  if not outdated[1] then return nil, nil end
  local dropped = text.unique(text.append(text.append(text.append({}, runs.dropped), outdated),
    text.map(runs.list, function(one) return one.first_position < last_dropped and one.id end)))
  return outdated, { unpack(dropped, math.max(#dropped - MOST_DROPPED + 1, 1)) }
end

return recorded_runs
