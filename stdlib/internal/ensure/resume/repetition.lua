-- The answer `repeat` for finished ready steps that no longer hold. The script has passed them when it is asked. So the
-- question marks them in the journal, and the next process makes each one unfinished when it reaches it. Their blocks
-- and handlers then follow as for any other unfinished step.
local native = ...

local checks = native.internal("resume/checks")
local difference = native.internal("ensure/resume/difference")
local digest = native.internal("inputs/digest")
local edits = native.internal("inputs/edits")
local facts = native.internal("process/step_facts")
local frames = native.internal("process/frame")
local lanes = native.internal("process/lanes")
local notes = native.internal("journal/notes")
local probe = native.internal("engine/probe")
local records = native.internal("ensure/resume/record")
local run = native.internal("process/run")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")
local undo_order = native.internal("journal/undo_order")

local repetition = {
  --- The ready steps that this resume or its plan has reached, in that order.
  ---@type ensure.Ready[]
  reached = {},
}

--- These steps also create files that they do not name.
local CREATES_FILES = { package = true, user = true }

--- A text that changes with each repetition, so that an answer does not hold for the next question.
---@return string
function repetition.round() return tostring((notes.last_repetition():read() or {}).record or "") end

--- Why the step cannot be applied again, as a predicate; nil: it can.
---@param ready ensure.Ready
---@return string?
function repetition.problem(ready)
  local path, recorded = ready.step.path, records.read(ready.step.path)
  if not recorded then return "was run by an older opshost" end
  if ready.frame.settled then return "is inside a ctx:try that has ended" end
  if native.step_state(path).state == "skipped" then return "was skipped" end
  if notes.hooks_apply(path):read() then return "has hooks of the site" end
  if edits.outdated[path] or edits.rewritten[path] or records.is_outdated(ready, recorded) then
    return "has another source or other arguments now"
  end
  return nil
end

--- A digest of what is at the step's path; nil: the step has no single path.
---@param ready ensure.Ready
---@return string?
local function state_of(ready)
  local read, state = ready.goals[#ready.goals].read_path, nil
  if not read then return nil end
  native.internal("ensure/resume/comparison").as_step(function()
    difference.probe(function()
      local attributes, described = read()
      state = digest.of(attributes) or described
      return true
    end)
  end, { ready = ready })
  return state or "unknown"
end

--- True if the repetition of `earlier` may change the path of `ready`.
---@param earlier ensure.Ready
---@param ready ensure.Ready
---@return boolean
local function may_change(earlier, ready)
  if earlier.target.id ~= ready.target.id or earlier.kind == "directory" then return false end
  if CREATES_FILES[earlier.kind] then return true end
  local outer, inner = assert(records.read(earlier.step.path)).subjects, assert(records.read(ready.step.path)).subjects
  for _, name in ipairs(inner[#inner].names) do
    if text.map(outer[#outer].names, function(other) return subjects.is_within(name, other) end)[1] then return true end
  end
  return false
end

--- Marks the steps that the answer to this question repeats.
---@param steps ensure.Ready[]  in their order
---@param key string
function repetition.offer(steps, key)
  for _, ready in ipairs(steps) do
    notes.step_memory(ready.step.path, "offered again"):append { value = { question = key, found = state_of(ready) } }
  end
end

--- True if the step's path has changed since the question, and no repeated step explains that.
---@param ready ensure.Ready
---@param fact table  of the offer
---@return boolean
local function has_changed_since(ready, fact)
  if not fact.value.found then return false end
  for _, earlier in ipairs(repetition.reached) do
    local state = native.step_state(earlier.step.path) or {}
    local has_sent = state.changed and state.last_change > fact.record or native.is_plan() and earlier.is_repeated
    if has_sent and may_change(earlier, ready) then return false end
  end
  return fact.value.found ~= state_of(ready)
end

--- The checks right before the step protect it, as they did in the run. A block repeats those inside it by itself.
---@param path string  of the step
local function check_again(path)
  for _, check in ipairs(native.is_plan() and {} or lanes.current().checks) do
    while not check.frame.block and not check.is_current do
      local holds, seen = probe.look(check.path, frames.scoped, { uses = check.frame.uses }, check.ask)
      check.is_current = holds or checks.ask(check, seen, ('The step "%s" after it runs again.'):format(path))
    end
  end
end

---@param ready ensure.Ready
---@param state table  native.step_state
local function reopen(ready, state)
  local path = ready.step.path
  check_again(path)
  -- A step that had nothing to do has no position among the undos yet.
  undo_order.keep(path, { last_change = state.changed and state.last_change or state.ended })
  notes.step_memory(path, "repeated"):set()
  native.append("step", { path = path, subjects = ready.subjects, handlers = frames.handler_paths(),
    undo = ready.goals[1].undo and true })
  ready.is_repeated = true
end

---@param key string  of the question
---@return boolean
local function is_answered(key)
  local mark = notes.answer(key):read() or {}
  -- A plan does not record its options.
  local given = native.is_plan() and native.internal("operator/questions/answers").given(key)
  return (given or mark.answer) == "repeat"
end

---@param ready ensure.Ready
---@param state table  native.step_state
local function follow_answer(ready, state)
  local path = ready.step.path
  local fact = notes.step_memory(path, "offered again"):read() or {}
  if not fact.value or not is_answered(fact.value.question) then return end
  if state.finished then
    local problem = repetition.problem(ready)
      or has_changed_since(ready, fact) and "has a target that has changed since the question"
    if problem then native.warn(('the step "%s" is not repeated, because it %s'):format(path, problem)) end
    if not problem then reopen(ready, state) end
  end
  notes.last_repetition():set()
  notes.step_memory(path, "offered again"):append { value = false }
end

--- Call it when a resume reaches a ready step.
---@param ready ensure.Ready
function repetition.reach(ready)
  local path = ready.step.path
  local state = native.step_state(path)
  if state and not run.claimed["step:" .. path] then
    follow_answer(ready, state)
    -- An interrupted repetition must not count as a step that a clean-up has reopened.
    local is_interrupted = not state.finished and undo_order.is_kept(path) and facts.read(path, "repeated")
    ready.is_repeated = ready.is_repeated or is_interrupted
  end
  table.insert(repetition.reached, ready)
end

return repetition
