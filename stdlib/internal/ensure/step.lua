-- Makes one ctx:step of goals. Every change is repeatable and checks the state itself, so an interrupted step
-- runs again without a question.
local native = ...

local Turns = native.internal("turns")
local frames = native.internal("process/frame")
local hooked = native.internal("engine/hooked")
local ready_steps = native.internal("process/ready_steps")
local records = native.internal("ensure/resume/record")
local run = native.internal("process/run")
local Step = native.internal("ensure/step_memory")
local steps = native.internal("engine/step")

---@class ensure.Goal
---@field subject string  steps with the same subject on one target run one at a time
---@field check fun(step: ensure.Step): boolean, any  is it reached, and the observed state
---@field apply fun(step: ensure.Step)  follows a check; returns when the goal is reached
---@field undo? fun(step: ensure.Step)
---@field is_undone? fun(step: ensure.Step): boolean, any, boolean?  the third result is true if it cannot tell
---@field is_as_left? fun(step: ensure.Step): boolean  its backup shows that the step has made the current state
---@field outcome? fun(): ensure.Outcome  follows a check: the state that the step leaves
---@field read? fun(): ensure.Attributes  the current state, if the subject is not a path
---@field is_path? boolean
---@field read_path? fun(): ensure.Attributes, string  the current state of a single path, also as a text
---@field attributes? fun(): ensure.Attributes  follows a check: those of `read_path` that the step sets
---@field content? fun(): string  the checksum of the wanted content, if the step's arguments do not have the content
---@field source_subject? string  the file that it copies, in the form of a subject
---@field is_edit? boolean  it sets only a part of a file's content
---@field edit? fun(text: string, refuse: function): string  that edit
---@field read_text? fun(): string?  the file of an edit; nil: it is missing
---@field parts? fun(): string[]  follows a check: the packages that it sets, of all in its subject
---@field compare? fun(step: ensure.Step): boolean, any, string[]?  for a finished step instead of `check`: it looks
---  only at what the step has set. The third result has the parts that differ
---@field is_as_before? fun(step: ensure.Step): boolean, any, boolean?  for comparisons instead of `is_undone`
---@field is_transient? boolean  later steps are expected to change its subject, so a resume does not restore that
---@field is_event? boolean  it leaves no state to compare

--- A ready step that this process has reached.
---@class ensure.Ready
---@field wanted_now fun(): string?  the digest of the state that it wants
---@field wanted_before fun(): string?  the same in its record
---@field target ensure.Target
---@field step ensure.Step
---@field goals ensure.Goal[]
---@field kind string
---@field given table  the options of the call
---@field arguments table  all of the call
---@field subjects string[]  each with the target
---@field frame table
---@field is_repeated boolean?  recheck.lua or repetition.lua has made it unfinished again
---@field has_unsure_value boolean?  it wants another state now, perhaps only because of the run's own changes
---@field outdated_by string?  the digest of its new wanted state

--- By target and subject.
local turns = Turns.new()

--- Parallel items may edit one file, such as the configuration of their load balancer.
---@param key string
---@param fn function
---@return any
local function exclusively(key, fn)
  -- A step inside of another one is refused, and must not wait for it.
  if native.step_path() or native.is_read_only() then return fn() end
  return turns:take(key, "another step on " .. key, fn)
end

--- Enters a deferred block, unless the goals hold. The step then checks them again, because a stop may alter them.
---@param ready ensure.Ready
local function enter_for_work(ready)
  local difference = native.internal("ensure/resume/difference")
  local has_work = native.internal("front/text").any(ready.goals, function(goal)
    return goal.is_event or not difference.is_none(difference.probe(goal.check, ready.step))
  end)
  if has_work then native.internal("engine/deferred_enter").now() end
end

---@param ready ensure.Ready
---@return table  StepOptions
local function options_of(ready)
  local target, step, goals = ready.target, ready.step, ready.goals
  local pending, is_applied, is_reopened = nil, false, false
  local is_of_other_machine = run.fetched and target.kind == "local" and run.fetched.note_local_step(step.path)
  local options = { repeatable = true, timeout = 60, every = 1, is_ready_step = true, subjects = ready.subjects,
    is_directory = ready.kind == "directory" }
  function options.after_cleanup(...)
    if ready.is_repeated then return nil end
    is_reopened = true
    return frames.reading(native.internal("ensure/resume/after_cleanup"), target, goals, ...)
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
    if #open == 0 and not native.is_plan() and (not (native.step_state(step.path) or {}).ever_finished
      or records.is_outdated(ready, records.read(step.path))) then
      records.write(ready)
    end
    return #open == 0, seen
  end
  function options.run()
    if not pending then options.done() end
    -- A plan also lists the changes of a step that is done now, if an earlier change may alter that.
    local open = native.is_plan() and (#pending == 0 or not native.internal("ensure/model").is_complete()) and goals
    local to_apply = open or pending or {}
    pending = nil
    records.write(ready)
    if is_reopened then native.internal("journal/undo_order").release(step.path) end
    for _, goal in ipairs(to_apply) do goal.apply(step) end
    is_applied = true
  end
  if not goals[1].undo or is_of_other_machine then return options end
  if run.checkout and run.checkout.left_steps[step.path] then return options end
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
  local key = target:step_key(default_name, given)
  local dropped = given.name and run.id and run.resuming and native.internal("resume/dropped_steps")
  if dropped and dropped.is_active and dropped.is_edited and goals[1].is_path and not goals[2] then
    key = native.internal("ensure/resume/corrected_path")(key, goals[1].subject)
  end
  local step = setmetatable({ path = frames.path(key) }, Step)
  local ready = { target = target, step = step, goals = goals, kind = default_name:match("^%S+"), given = given,
    arguments = records.take_arguments(), subjects = {}, frame = frames.current() }
  for i, goal in ipairs(goals) do ready.subjects[i] = target.id .. " " .. goal.subject end
  if ready.frame.is_in_ready_step then enter_for_work(ready) end
  function ready.wanted_now() return records.wanted(ready) end
  function ready.wanted_before() return records.read(step.path).wanted end
  if run.resuming and run.mode == "run" then native.internal("ensure/resume/recheck")(ready) end
  if frames.rechecks(ready.frame) then native.internal("ensure/resume/first_comparison")(ready) end
  if not native.is_plan() then table.insert(ready_steps[ready.frame.is_left_out and "left_out" or "all"], ready) end
  local options = options_of(ready)
  options.key, options.sensitive, options.kind = key, given.sensitive, ready.kind
  options.host, options.subject = target.name, goals[#goals].subject
  options.source_subject = goals[#goals].source_subject
  local name = given.name or options.kind
  -- The hooks are outside, because their steps may have the same subject.
  return hooked.around(name, options, function(own)
    return exclusively(target.id .. " " .. goals[#goals].subject, function() return steps.without_hooks(name, own) end)
  end)
end
