-- Which changes a replay has added, changed, dropped or moved.
local native = ...

local codec = native.internal("test/seam/codec")
local stubs = native.internal("test/site/stubs")

--- True for changes of different fibers of one fan-out, whose order means nothing.
---@param one table
---@param other table
---@return boolean
local function are_parallel(one, other)
  local others = (other.branch or ""):gmatch("/(%d+):(%d+)")
  for fan_out, fiber in (one.branch or ""):gmatch("/(%d+):(%d+)") do
    local other_fan_out, other_fiber = others()
    if fan_out ~= other_fan_out then return false end
    if fiber ~= other_fiber then return true end
  end
  return false
end

--- The changes that break the recorded order. The one that breaks it most often counts first, so a step that has
--- moved is listed, and not all those that it has passed.
---@param sent table[]
---@return table<table, string>
local function moved_of(sent)
  local conflicts, moved = {}, {}
  for i, one in ipairs(sent) do
    for j = i + 1, one.entry and #sent or 0 do
      local other = sent[j]
      if other.entry and not are_parallel(one.entry, other.entry)
        and (one.entry.number > other.entry.number or are_parallel(one.call, other.call)) then
        conflicts[#conflicts + 1] = { one, other }
      end
    end
  end
  while true do
    local counts, worst = {}, nil
    for _, pair in ipairs(conflicts) do
      for _, change in ipairs((moved[pair[1]] or moved[pair[2]]) and {} or pair) do
        counts[change] = (counts[change] or 0) + 1
        if not worst or counts[change] > counts[worst] then worst = change end
      end
    end
    if not worst then return moved end
    moved[worst] = "moved"
  end
end

---@param replay test.Replay
---@return string[]
return function(replay)
  local lines, moved, was_sent, aliases = codec.list {}, moved_of(replay.sent), {}, {}
  local add = function(kind, call) lines[#lines + 1] = ("%s: %s: %s"):format(kind, call.part, stubs.text_of(call)) end
  for _, change in ipairs(replay.sent) do
    was_sent[change.entry or change], aliases[change.call.on] = true, change.call.alias
    if change.is_edited then add("changed", change.call) end
    if moved[change] or not change.entry then add(moved[change] or "added", change.call) end
  end
  for _, entry in ipairs(replay.changes) do
    if not was_sent[entry] then add("dropped", setmetatable({ alias = aliases[entry.on] }, { __index = entry })) end
  end
  return lines
end
