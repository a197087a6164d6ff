-- A ready step that sends a local file. It records that source, and runs again if a resume has accepted an edit of it.
local native = ...

local frames = native.internal("procedure/frame")
local probe = native.internal("ensure/probe")
local run = native.internal("procedure/run")
local source = native.internal("ensure/source")
local sources = native.internal("inputs/sources")
local states = native.internal("ensure/states")
local step = native.internal("ensure/step")

--- False if a later step may have changed the file. For a private file only the step's backup shows that.
---@param target ensure.Target
---@param own ensure.Step
---@param goal ensure.Goal
---@param use inputs.Outdated
---@param timeout number
---@return boolean
local function is_untouched(target, own, goal, use, timeout)
  if not use.has_later_changes then return true end
  if not use.leaves then return goal.is_as_left(own) end
  local found = probe.path(target, goal.subject, { follow = true, limit = states.SMALL, timeout = timeout })
  return states.digest(found.state) == use.leaves
end

--- Records the source only when the target has it or gets it: a step that a clean-up reopened may just be checked.
---@param goal ensure.Goal
---@param note fun()
local function note_when_used(goal, note)
  local check, apply = goal.check, goal.apply
  function goal.check(own)
    local reached, seen = check(own)
    if reached then note() end
    return reached, seen
  end
  function goal.apply(own)
    note()
    apply(own)
  end
end

---@param from string
---@param can_replace boolean  the step can apply one version of the source over another
---@param is_tree boolean?
---@return function step  as ensure/step.lua, for one goal
---@return fun(target: ensure.Target?, what: string?): any open  for the goal
return function(from, can_replace, is_tree)
  local handler, use, file = frames.current().handler, {}, nil
  -- A `replace` hook collects its steps as a handler without a path.
  while handler and not handler.path do handler = handler.outer end
  if handler and can_replace then use.handler, handler.has_sources = handler.path, true end
  local function open(target, what)
    file = is_tree and source.open_for(target, from, what, true) or source.open(from)
    return file
  end
  return function(target, name, given, goal)
    note_when_used(goal, function()
      use.leaves = use.handler and goal.outcome and goal.outcome().state.content
      if file then sources.note(file, use) end
      -- The goal lives until the run ends, for its undo.
      file = nil
    end)
    function goal.prepare(own, options)
      use.path, use.host = own.path, target.name
      local outdated = run.outdated[own.path]
      if not outdated or not outdated.can_repeat then return end
      outdated.can_repeat = frames.reading(is_untouched, target, own, goal, outdated, given.timeout)
      if not outdated.can_repeat then return end
      -- With this record the step is unfinished again, also after a crash.
      native.append("step", { path = own.path, subjects = options.subjects, handlers = frames.handler_paths(),
        undo = true })
      function options.after_cleanup() end
    end
    return step(target, name, given, goal)
  end, open
end
