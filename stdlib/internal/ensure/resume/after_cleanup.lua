-- Decides whether a resume repeats a finished ready step after a clean-up. The step's own goal does not tell: later
-- steps may have changed its subject or its source on purpose. So it compares with what the run has left there last.
local native = ...

local effects = native.internal("journal/effects")
local outcomes = native.internal("ensure/resume/outcome")
local probe = native.internal("ensure/paths/probe")
local reopened = native.internal("engine/reopened")
local states = native.internal("ensure/paths/states")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

-- Seconds. The checksum of a large file takes minutes.
local PROBE_TIMEOUT = 600

---@class ensure.RecordedOutcome: ensure.Outcome
---@field step string
---@field target string
---@field record integer
---@field is_finished boolean

--- The state of a subject after a later step; nil: that step does not define it.
---@param before ensure.Outcome
---@param later ensure.Outcome
---@return ensure.Outcome?
local function state_after(before, later)
  local subject, kind = before.subject, later.state.type
  if later.subject == subject and kind then return later end
  if later.subject == subject then
    local state = {}
    for name, value in pairs(before.state) do state[name] = later.state[name] or value end
    return { subject = subject, state = state }
  elseif subjects.is_within(subject, later.subject) and kind == "absent" then
    return { subject = subject, state = { type = "absent" } }
  elseif subjects.is_within(later.subject, subject) and kind ~= "absent" and before.state.type == "absent" then
    return { subject = subject, state = { type = "directory" } }
  end
end

--- A step that did not finish may or may not have made its change, so several states can be the run's own.
---@param own ensure.RecordedOutcome
---@return ensure.Outcome[]
---@return integer  the record of the last step that has set one of them
---@return string[]  the steps whose changes have made them
local function expected_states(own)
  local expected, since, makers, is_later = { own }, own.record, {}, false
  for _, other in ipairs(subjects.recorded_on(own.target .. " " .. own.subject, "outcome")) do
    local state = is_later and state_after(expected[1], other)
    if state and other.is_finished then expected, since = {}, math.max(since, other.record) end
    expected[#expected + 1] = state or nil
    if (state == other or other == own) and subjects.changes_of(other.step)[1] then
      makers = text.append(other.is_finished and {} or makers, { other.step })
    end
    is_later = is_later or other == own
  end
  return expected, since, makers
end

---@param expected ensure.Outcome
---@param current table<string, string>
---@return boolean
local function matches(expected, current)
  for name, value in pairs(expected.state) do
    if current[name] ~= value then return false end
  end
  return true
end

---@param target ensure.Target
---@param goal ensure.Goal
---@param own ensure.RecordedOutcome
---@param step table
---@return procedure.Reopened
local function verdict_of(target, goal, own, step)
  local id = native.redact_as_stored(target.id)
  local expected, since, makers = expected_states(own)
  local found = not goal.read
    and probe.path(target, own.subject, { limit = states.SMALL, timeout = PROBE_TIMEOUT }).state
  local current = found and outcomes.of_path(own.subject, found).state or goal.read()
  local match = text.map(expected, function(state) return matches(state, current) and state end)[1]
  -- Only the goal of an archive knows what its directory has to contain.
  if match and not match.is_incomplete and not (match == own and current.type == "directory") then return "keep" end
  -- The backup on the target has the checksum that the journal must not have.
  for _, path in ipairs(match and match.is_incomplete and makers or {}) do
    if goal.is_as_left { path = path } then return "keep" end
  end
  local service = own.subject:match("^service (.*)")
  local causes = reopened.causes(step.path, since, id,
    { own.subject, found and effects.normalized(id, goal.subject) or service and effects.service(service) or nil })
  step.later_step = causes.later_step
  if match and not causes.reverted then return "keep" end
  local would_delete_files = found and own.state.type == "absent" and found.type == "directory"
    and found.holds ~= "empty"
  if would_delete_files and (causes.later_step or expected[1] ~= own) then return "ask" end
  local has_other_text = found and found.type == "file" and found.content ~= ""
    and not (current.content and current.content == expected[1].state.content)
  if causes.reverted == "surely" and not (causes.keeps_content and has_other_text) then return nil end
  if causes.later_step or match and match.is_incomplete then return "ask" end
  if has_other_text then
    native.log("info", ('a clean-up or somebody else has changed %s since the step "%s", so that step runs again')
      :format(own.subject, step.path))
  end
end

---@param target ensure.Target
---@param goals ensure.Goal[]
---@param step table  as engine/step.lua has it
---@param record table  native.step_state
---@return procedure.Reopened
return function(target, goals, step, record)
  local id = native.redact_as_stored(target.id)
  local own = (subjects.step(step.path) or {}).outcomes or {}
  if #own ~= #goals or own[1].target ~= id then
    -- Packages and reboots have no recorded state.
    local subject = goals[#goals].subject
    local service = subject:match("^service (.*)")
    local causes = reopened.causes(step.path, record.first_begun, id,
      { service and effects.service(service) or effects.normalized(id, subject) })
    step.later_step = causes.later_step
    return causes.reverted ~= "surely" and causes.later_step and "ask" or nil
  end
  local verdicts = text.map(goals, function(goal, i) return verdict_of(target, goal, own[i], step) or "repeat" end)
  return text.find(verdicts, "ask") or not text.find(verdicts, "repeat") and "keep" or nil
end
