-- The fact in which a ready step records what it wants, and the state in which it leaves its subjects.
local native = ...

local digest = native.internal("inputs/digest")
local effects = native.internal("journal/effects")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local script_reads = native.internal("inputs/script_reads")
local text = native.internal("front/text")

--- Journals of 0.3.0 have at most `target` and `outcomes`.
---@class ensure.Record
---@field record integer  its number in the journal
---@field target string
---@field outcomes ensure.Outcome[]  only if a clean-up can reopen the step (after_cleanup.lua)
---@field kind string
---@field subjects ensure.RecordedSubject[]  one for each goal
---@field key string?  see digest.key_id
---@field wanted string?  a digest
---@field reads string?  a digest of what the script had read until then

---@class ensure.RecordedSubject
---@field names string[]  a path with its links resolved, then as the step names it; or a name such as "user shop"
---@field is_path boolean?
---@field is_edit boolean?
---@field parts string[]?  the packages of a package step, unless they are too many
---@field left { name: string, digest: string }[]?  the attributes that the step has set

local record = {}

--- The journal replaces a field of more than 8 KiB by its size.
local MOST_ATTRIBUTES, MOST_PARTS = 40, 100
--- These options say how a step works, and not what it leaves.
local NOT_WANTED = { name = true, timeout = true, sensitive = true, validate = true, password = true }
--- The options that count beside the content of a file, tree or archive.
local BESIDE_CONTENT = { "mode", "directory_mode", "owner", "group", "delete", "keep", "strip" }

--- fiber -> the arguments with which the script has called a ready step
---@type table<any, table?>
local arguments_of = {}

--- Calls make(target, ...), and keeps the arguments for the step that it makes. The last one has the options.
---@param make function
---@param target any
---@param ... any
---@return table  StepResult
function record.call(make, target, ...)
  arguments_of[native.fiber()] = { n = select("#", ...), ... }
  return native.internal("engine/deferred_enter").as_ready_step(make, target, ...)
end

--- The arguments of the current call of a ready step.
---@return table
function record.take_arguments()
  local arguments = arguments_of[native.fiber()] or { n = 0 }
  arguments_of[native.fiber()] = nil
  return arguments
end

---@param ready ensure.Ready
---@return table
local function wanted_state(ready)
  local goal, given, count = ready.goals[1], ready.given, ready.arguments.n
  local content = given.sha256 or goal.content and goal.content()
  if content then
    return { goal.subject, content, text.map(BESIDE_CONTENT, function(name) return { given[name] } end) }
  end
  local state = { unpack(ready.arguments, 1, count - 1) }
  for name, value in pairs(ready.arguments[count] or {}) do
    if not NOT_WANTED[name] then state[name] = value end
  end
  return state
end

--- The digest of the state that the step wants now. It reads local sources, but nothing on the target.
---@param ready ensure.Ready
---@return string?  nil: unknown, for example because its source is missing
function record.wanted(ready)
  local ok, result = native.pcall(function() return digest.of(wanted_state(ready)) end)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) then error(result, 0) end
end

---@param path string  of a step
---@return ensure.Record?  nil: an older opshost has run the step
function record.read(path)
  local fact = notes.state_left(path):read()
  local value = fact and fact.value
  if not (value and value.subjects and value.subjects[1]) then return nil end
  value.record = fact.record
  if value.key ~= digest.key_id() then
    value.wanted = nil
    for _, subject in ipairs(value.subjects) do subject.left = nil end
  end
  return value
end

--- The journal record at which the step last saw or made its state. A resume can finish a step again without that.
---@param state table  native.step_state
---@param recorded ensure.Record?
---@return integer
function record.last_seen(state, recorded)
  return math.max(state.changed and state.last_change or state.first_begun, recorded and recorded.record or 0)
end

--- True if the step wants another state than the recorded one.
---@param ready ensure.Ready
---@param recorded ensure.Record?
---@return boolean
function record.is_outdated(ready, recorded)
  return recorded ~= nil and recorded.wanted ~= nil and (record.wanted(ready) or recorded.wanted) ~= recorded.wanted
end

---@param target ensure.Target
---@param goal ensure.Goal
---@param outcome ensure.Outcome?
---@return ensure.RecordedSubject
local function subject_of(target, goal, outcome)
  local name = outcome and outcome.subject or goal.subject
  local left = outcome and digest.key_id() and digest.of_each(goal.attributes and goal.attributes() or outcome.state)
  if left and #left > MOST_ATTRIBUTES then left = nil end
  if not goal.is_path then
    local service = name:match("^service (.*)")
    local parts = goal.parts and goal.parts()
    return { names = { service and effects.service(service) or name }, left = left,
      parts = parts and #parts <= MOST_PARTS and parts or nil }
  end
  return { names = text.unique { effects.normalized(target.id, name), effects.normalized(target.id, goal.subject) },
    is_path = true, is_edit = goal.is_edit, left = left }
end

--- Call it after a check of all goals, and before their changes.
---@param ready ensure.Ready
function record.write(ready)
  if native.is_plan() then return end
  local outcomes, subjects = {}, {}
  for i, goal in ipairs(ready.goals) do
    local outcome = goal.outcome and goal.outcome()
    subjects[i], outcomes[i] = subject_of(ready.target, goal, outcome), frames.has_cleanups() and outcome or nil
  end
  notes.state_left(ready.step.path):append { value = { target = ready.target.id,
    kind = ready.kind, outcomes = outcomes, subjects = subjects, key = digest.key_id(),
    wanted = record.wanted(ready), reads = script_reads.digest() } }
end

return record
