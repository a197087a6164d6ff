-- Chooses the notes that the text of a result shows. The JSON and --verbose have all of them.
local list = require "ops.list"

local notes = {}

-- In seconds. A cause may be logged somewhat before its first effect is noticed.
local LEAD = 60
-- A result without a problem has room for that many lines: its notes are then the only hints.
local FEWEST_LINES = 4

--- The age of the start of the first problem; nil: there is none, or it is unknown.
---@param result triage.Result
---@return number?
local function age_of_problem(result)
  for _, finding in ipairs(result.findings) do
    if finding.since and not finding.has_stopped then return os.time() - finding.since end
  end
  return nil
end

--- The notes that may concern the problem: possible reasons, those about the present, then the newest ones.
---@param result triage.Result
---@return triage.Remark[]
local function candidates(result)
  local oldest, position = (age_of_problem(result) or math.huge) + LEAD, {}
  local recent = list.filter(result.notes, function(note)
    return not note.is_unchecked and (note.age or 0) <= oldest
  end)
  for index, note in ipairs(recent) do position[note] = index end
  table.sort(recent, function(a, b)
    if a.is_reason ~= b.is_reason then return a.is_reason == true end
    if (a.is_over or false) ~= (b.is_over or false) then return b.is_over == true end
    if (a.age or 0) ~= (b.age or 0) then return (a.age or 0) < (b.age or 0) end
    return position[a] < position[b]
  end)
  return recent
end

--- The lines for the notes: at most a third of all lines, besides those about servers that were not checked.
---@param result triage.Result
---@param other_lines integer
---@param lines_of fun(some: triage.Remark[]): string[]
---@return string[]
function notes.lines(result, other_lines, lines_of)
  local shown = list.filter(result.notes, function(note) return note.is_unchecked == true end)
  local room, all = math.floor(other_lines / 2), candidates(result)
  if not result.findings[1] then room = math.max(room, #lines_of(shown) + FEWEST_LINES) end
  if #shown + #all == #result.notes and #lines_of(result.notes) <= room then return lines_of(result.notes) end
  for _, note in ipairs(all) do
    table.insert(shown, note)
    -- One line counts the others.
    if #lines_of(shown) > room - 1 and not (note.is_reason and note == all[1]) then
      table.remove(shown)
      break
    end
  end
  local lines, is_shown, hidden, over = lines_of(shown), {}, 0, 0
  for _, note in ipairs(shown) do is_shown[note] = true end
  for _, note in ipairs(result.notes) do
    if not is_shown[note] then hidden, over = hidden + 1, over + (note.is_over and 1 or 0) end
  end
  -- A single short note takes no more room than the line that would count it.
  if #lines_of(result.notes) <= #lines + 1 then return lines_of(result.notes) end
  table.insert(lines, ("notes: --verbose shows %d more%s"):format(hidden,
    over > 0 and (", %d of them about errors that have stopped"):format(over) or ""))
  return lines
end

return notes
