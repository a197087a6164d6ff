-- Before its first change, a resume compares the finished ready steps with their targets. The later steps rely on them,
-- and somebody may have started the stopped primary, or deployed a newer release.
local native = ...

local Turns = native.internal("turns")
local checks = native.internal("resume/checks")
local doubt = native.internal("operator/questions/doubt")
local edits = native.internal("inputs/edits")
local frames = native.internal("process/frame")
local repetition = native.internal("ensure/resume/repetition")
local run = native.internal("process/run")
local text = native.internal("front/text")

local MOST_NAMED = 20

--- Reached, and not compared yet.
---@type ensure.Ready[]
local waiting = {}
local turns = Turns.new(true, native.internal("process/lanes").await_shared)

---@param entries history.ComparedSubject[]
---@param most integer
---@return string
local function listing(entries, most)
  return text.listing(text.map(entries, native.internal("journal/last_comparison").line), most)
end

--- Ends this process. host/cli/run/procedure_run.cpp starts the resume again, which then reaches the steps.
---@param key string  of the question
local function start_again(key)
  local message = native.is_plan() and "the plan can list the repeated steps only after a resume has asked about them"
    or "the resume starts again, to repeat the steps"
  local options = { ("--answer=%s=repeat"):format(key) }
  run.abort(native.new_error("procedure.refused", message, { detail = { continues_with = options } }))
end

---@param steps ensure.Ready[]
local function compare(steps)
  local with_old_content = {}
  for _, ready in ipairs(steps) do
    with_old_content[ready.step.path] = (edits.outdated[ready.step.path] or ready.outdated_by) and true
  end
  local found = frames.reading(native.internal("ensure/resume/comparison").of, steps, with_old_content, true)
  local explained = text.map(text.append(text.append({}, found.differences), found.not_checked), function(entry)
    return entry.is_warning and entry
  end)
  if explained[1] then
    native.warn("the resume continues, but cannot confirm these steps:" .. listing(explained, MOST_NAMED))
  end
  local differences = text.map(found.differences, function(entry) return not entry.is_warning and entry end)
  if not differences[1] then return end
  table.sort(differences, function(one, other) return one.path < other.path end)
  -- An answer holds only for the differences that the operator has seen.
  local seen = table.concat(text.map(differences, function(entry) return entry.path .. entry.seen end))
  local key = "finished steps@" .. native.sha256(seen .. repetition.round()):sub(1, 6)
  local offer = native.internal("ensure/resume/repeat_offer")(differences, explained)
  local can_repeat = offer.steps[1] ~= nil
  repetition.offer(offer.steps, key)
  local answer = doubt.halt { path = differences[1].path, key = key,
    text = "These finished steps no longer hold, and no later change of this run explains that:"
      .. listing(differences, can_repeat and #differences or MOST_NAMED) .. "\nThe rest of the run may rely on them.\n"
      .. offer.text,
    choices = { "again", "continue", can_repeat and "repeat" or nil }, in_tests = "continue",
    meanings = { again = "you have restored them: compare again", continue = "leave them as they are, and continue",
      ["repeat"] = "apply them again, and continue" } }
  if answer == "repeat" then start_again(key) end
  if answer == "again" then compare(steps) end
end

local function compare_waiting()
  turns:take("", "the comparison of the finished steps", function()
    if run.aborted then error(run.aborted, 0) end
    local steps = waiting
    waiting = {}
    compare(steps)
  end)
  if not waiting[1] then checks.compare_ready_steps = nil end
end

--- Call it when a resume reaches a ready step.
---@param ready ensure.Ready
return function(ready)
  repetition.reach(ready)
  local state = native.step_state(ready.step.path)
  -- The planned `enter` of its block does not explain a difference, and the resume will ask about that.
  local is_behind_plan = native.is_plan() and native.planned_changes() > 0 and not (ready.frame.block or {}).has_worked
  if not state or not state.settled or is_behind_plan then return end
  table.insert(waiting, ready)
  checks.compare_ready_steps = compare_waiting
end
