-- Makes one ctx:step of goals. Every change is repeatable and checks the state itself, so an interrupted step
-- runs again without a question.
local native = ...

local facts = native.internal("ensure/facts")
local frames = native.internal("procedure/frame")
local steps = native.internal("procedure/step")

---@class ensure.Goal
---@field subject string  steps with the same subject on one target run one at a time
---@field check fun(step: ensure.Step): boolean, any  is it reached, and the observed state
---@field apply fun(step: ensure.Step)  follows a check; returns when the goal is reached
---@field undo? fun(step: ensure.Step)
---@field is_undone? fun(step: ensure.Step): boolean, any
---@field prepare? fun(step: ensure.Step, options: table)  when the step is reached, also in a replay
---@field is_as_left? fun(step: ensure.Step): boolean  its backup shows that the step has made the current state
---@field outcome? fun(): ensure.Outcome  follows a check: the state that the step leaves
---@field read? fun(): ensure.Attributes  the current state, if the subject is not a path

---@class ensure.Step
---@field path string
local Step = {}
Step.__index = Step

---@param name string
---@return any  nil: not recorded
function Step:recall(name)
  if native.is_plan() and not native.internal("procedure/run").undos[self.path] then return nil end
  return facts.read(self.path, name)
end

--- Records a fact of the step before its first change. A retry gets the first value.
---@param name string
---@param value any
---@return any
function Step:remember(name, value)
  if native.is_plan() then return value end
  return self:recall(name) or native.record_value("fact", { path = facts.path(self.path, name) }, value)
end

--- target and subject -> the latch of the step that works on it
local busy = {}

--- Parallel items may edit one file, such as the configuration of their load balancer.
---@param key string
---@param fn function
---@return any
local function exclusively(key, fn)
  -- A step inside of another one is refused, and must not wait for it.
  if native.step_path() or native.is_read_only() then return fn() end
  while busy[key] do native.wait_latch(busy[key], "another step on " .. key) end
  local latch = native.latch()
  busy[key] = latch
  local ok, result = native.pcall(fn)
  busy[key] = nil
  native.open_latch(latch)
  if not ok then error(result, 0) end
  return result
end

--- For after_cleanup.lua, so only for a step that a clean-up can reopen.
---@param target ensure.Target
---@param step ensure.Step
---@param goals ensure.Goal[]
local function record_outcomes(target, step, goals)
  if native.is_plan() or not goals[1].outcome or not frames.has_cleanups() then return end
  local outcomes = {}
  for i, goal in ipairs(goals) do outcomes[i] = goal.outcome() end
  native.append("fact", { path = native.internal("procedure/effects").outcome_fact(step.path),
    value = { target = target.id, outcomes = outcomes } })
end

---@param target ensure.Target
---@param step ensure.Step
---@param goals ensure.Goal[]
---@return table  StepOptions
local function options_of(target, step, goals)
  local pending, is_applied = nil, false
  local options = { repeatable = true, timeout = 60, every = 1, is_ready_step = true, subjects = {} }
  for i, goal in ipairs(goals) do options.subjects[i] = target.id .. " " .. goal.subject end
  function options.after_cleanup(...)
    return frames.reading(native.internal("ensure/after_cleanup"), target, goals, ...)
  end
  function options.done()
    if is_applied then return true end
    local open, seen = {}, nil
    for _, goal in ipairs(goals) do
      local reached, state = goal.check(step)
      if not reached then open[#open + 1], seen = goal, seen or state end
    end
    pending = open
    -- A reopened step that has nothing to do leaves nothing new.
    if #open == 0 and not native.is_plan() and not (native.step_state(step.path) or {}).ever_finished then
      record_outcomes(target, step, goals)
    end
    return #open == 0, seen
  end
  function options.run()
    if not pending then options.done() end
    -- A plan also lists the changes of a step that is done now, if an earlier change may alter that.
    local open = native.is_plan() and (#pending == 0 or not native.internal("ensure/model").is_complete()) and goals
    local to_apply = open or pending or {}
    pending = nil
    record_outcomes(target, step, goals)
    for _, goal in ipairs(to_apply) do goal.apply(step) end
    is_applied = true
  end
  if not goals[1].undo then return options end
  function options.undo()
    for i = #goals, 1, -1 do goals[i].undo(step) end
  end
  function options.verify_undo()
    for _, goal in ipairs(goals) do
      local undone, seen = goal.is_undone(step)
      if not undone then return false, seen end
    end
    return true
  end
  return options
end

---@param target ensure.Target
---@param default_name string  the kind, and what distinguishes the step from others of its kind
---@param given table  the options of the call
---@param ... ensure.Goal
---@return table  StepResult
return function(target, default_name, given, ...)
  local goals = { ... }
  local key = given.name or default_name:gsub("%c", function(c) return ("\\%d"):format(c:byte()) end)
    .. (target.name and " on " .. target.name or "")
  local step = setmetatable({ path = frames.path(key) }, Step)
  local options = options_of(target, step, goals)
  if goals[1].prepare then goals[1].prepare(step, options) end
  options.key, options.sensitive = key, given.sensitive
  options.kind = default_name:match("^%S+")
  local name = given.name or options.kind
  -- The hooks are outside, because their steps may have the same subject.
  return steps.hooked(name, options, function(own)
    return exclusively(target.id .. " " .. goals[#goals].subject, function() return steps.without_hooks(name, own) end)
  end)
end
