-- Before its first change, a resume compares the finished ready steps with their targets. The later steps rely on them,
-- and somebody may have started the stopped primary, or deployed a newer release.
local native = ...

local checks = native.internal("procedure/present/checks")
local doubt = native.internal("procedure/questions/doubt")
local frames = native.internal("procedure/frame")
local run = native.internal("procedure/run")
local text = native.internal("front/text")

local MOST_NAMED = 20

--- Reached, and not compared yet.
---@type ensure.Ready[]
local waiting = {}
--- While one fiber compares.
---@type userdata?
local latch

---@param entries history.ComparedSubject[]
---@return string
local function listing(entries)
  local lines = text.map(text.append({}, entries, MOST_NAMED), function(entry)
    return "\n  " .. native.printable(native.internal("history/comparison").line(entry))
  end)
  return table.concat(lines) .. (#entries > MOST_NAMED and ("\n  and %d more"):format(#entries - MOST_NAMED) or "")
end

---@param steps ensure.Ready[]
local function compare(steps)
  local with_old_content = {}
  for _, ready in ipairs(steps) do
    with_old_content[ready.step.path] = (run.outdated[ready.step.path] or ready.outdated_by) and true
  end
  local found = frames.reading(native.internal("ensure/resume/comparison").of, steps, with_old_content, true)
  local explained = text.map(text.append(text.append({}, found.differences), found.not_checked), function(entry)
    return entry.is_warning and entry
  end)
  if explained[1] then native.warn("the resume continues, but cannot confirm these steps:" .. listing(explained)) end
  local differences = text.map(found.differences, function(entry) return not entry.is_warning and entry end)
  if not differences[1] then return end
  table.sort(differences, function(one, other) return one.path < other.path end)
  -- An answer holds only for the differences that the operator has seen.
  local seen = native.sha256(table.concat(text.map(differences, function(entry) return entry.path .. entry.seen end)))
  local answer = doubt.halt { path = differences[1].path, key = "finished steps@" .. seen:sub(1, 6),
    text = "These finished steps no longer hold, and no later change of this run explains that:"
      .. listing(differences) .. "\nThe rest of the run may rely on them.\n",
    choices = { "again", "continue" }, in_tests = "continue",
    meanings = { again = "you have restored them: compare again", continue = "leave them as they are, and continue" } }
  if answer == "again" then compare(steps) end
end

local function compare_waiting()
  while latch do native.internal("procedure/lanes").await_shared(latch, "the comparison of the finished steps") end
  if run.aborted then error(run.aborted, 0) end
  local steps, own = waiting, native.latch()
  waiting, latch = {}, own
  local ok, failure = native.pcall(compare, steps)
  latch = nil
  native.open_latch(own)
  if not waiting[1] and ok then checks.compare_ready_steps = nil end
  if not ok then error(failure, 0) end
end

--- Call it when a resume reaches a ready step.
---@param ready ensure.Ready
return function(ready)
  local state = native.step_state(ready.step.path)
  if not state or not state.settled or native.is_plan() and native.planned_changes() > 0 then return end
  table.insert(waiting, ready)
  checks.compare_ready_steps = compare_waiting
end
