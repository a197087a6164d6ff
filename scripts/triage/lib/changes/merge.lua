-- Merges changes into the lines of a timeline: repetitions and bursts of one host, and equal changes of several hosts.
local list = require "ops.list"

local merge = {}

-- So many changes are still listed one by one, and so many names stand for a burst.
local FEW = 3
-- The longest pause within a burst, in seconds. It is short for files, so that a later edit has its own line.
local PAUSE = { package = 120, file = 5, release = 5, service = 10, container = 10, run = 120 }
-- The longest pause between repetitions, and between the hosts of a rolling change.
local REPEAT, ROLLING = 600, 600

---@param changes triage.Change[]
---@return triage.Change[]  the same list, oldest first
function merge.sorted(changes)
  table.sort(changes, function(a, b)
    if a.time ~= b.time then return a.time < b.time end
    if a.text ~= b.text then return a.text < b.text end
    return (a.host or "") < (b.host or "")
  end)
  return changes
end

--- Splits changes into groups with the same key and without a long pause.
---@param changes triage.Change[]
---@param key_of fun(change: triage.Change): string, number  the key, and the longest pause
---@return triage.Change[][]
local function groups_of(changes, key_of)
  local groups, open = {}, {}
  for _, change in ipairs(merge.sorted(changes)) do
    local key, pause = key_of(change)
    local group = open[key]
    if not group or change.time - group[#group].time > pause then
      group = {}
      groups[#groups + 1], open[key] = group, group
    end
    group[#group + 1] = change
  end
  return groups
end

---@param group triage.Change[]
---@param text string
---@return triage.Change
local function one_for(group, text)
  local first, last = group[1], group[#group]
  return { time = first.time, last = last.last or last.time, kind = first.kind, name = first.name, verb = first.verb,
    host = first.host, text = text, details = {} }
end

---@param group triage.Change[]  a burst
---@return string
local function burst_text(group)
  local names, is_named = {}, {}
  for _, change in ipairs(group) do
    if not is_named[change.name] then names[#names + 1], is_named[change.name] = change.name, true end
  end
  -- Hosts do the same work in different orders, and their lines should be equal.
  table.sort(names)
  return ("%d %s%s %s: %s%s"):format(#names, group[1].kind, #names == 1 and "" or "s", group[1].verb,
    table.concat(names, ", ", 1, math.min(#names, FEW)), #names > FEW and (" and %d more"):format(#names - FEW) or "")
end

--- Merges the repetitions and bursts of one host. `details` of a burst has the texts of its changes.
---@param changes triage.Change[]
---@return triage.Change[]  oldest first
function merge.of_host(changes)
  local single, result = {}, {}
  for _, group in ipairs(groups_of(changes, function(change)
    return change.text, change.is_effect and math.huge or REPEAT
  end)) do
    if #group >= FEW then
      result[#result + 1] = one_for(group, ("%s %s%d times"):format(group[1].text,
        group[1].has_earlier and "at least " or "", #group))
    else
      table.move(group, 1, #group, #single + 1, single)
    end
  end
  for _, group in ipairs(groups_of(single, function(change)
    return change.kind .. " " .. change.verb, PAUSE[change.kind] or -1
  end)) do
    if #group > FEW then
      local burst = one_for(group, burst_text(group))
      for _, change in ipairs(group) do
        table.insert(burst.details, change.text)
        table.move(change.details or {}, 1, #(change.details or {}), #burst.details + 1, burst.details)
      end
      group = { burst }
    end
    table.move(group, 1, #group, #result + 1, result)
  end
  return merge.sorted(result)
end

--- Merges the equal changes of several hosts. Each result has `hosts`.
---@param changes triage.Change[]  each with `host`
---@return triage.Change[]  oldest first
function merge.across_hosts(changes)
  local result = {}
  for _, group in ipairs(groups_of(changes, function(change) return change.text, ROLLING end)) do
    -- The second change of a host belongs to a second line.
    local lines, count = {}, {}
    for _, change in ipairs(group) do
      local number = (count[change.host] or 0) + 1
      count[change.host], lines[number] = number, lines[number] or {}
      table.insert(lines[number], change)
    end
    for _, equal in ipairs(lines) do
      local line, is_listed = one_for(equal, equal[1].text), {}
      line.hosts = list.map(equal, function(change) return change.host end)
      for _, change in ipairs(equal) do
        line.last = math.max(line.last, change.last or change.time)
        for _, text in ipairs(change.details or {}) do
          if not is_listed[text] then line.details[#line.details + 1], is_listed[text] = text, true end
        end
      end
      result[#result + 1] = line
    end
  end
  return merge.sorted(result)
end

return merge
