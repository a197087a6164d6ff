-- A ready step that sends a local file, and records that source.
local native = ...

local source = native.internal("ensure/content/source")
local sources = native.internal("inputs/sources")
local step = native.internal("ensure/step")

--- Records the source only when the target has it or gets it: a finished step may just be checked.
---@param goal ensure.Goal
---@param note fun(own: ensure.Step)
local function note_when_used(goal, note)
  local check, apply = goal.check, goal.apply
  function goal.check(own)
    local reached, seen = check(own)
    if reached then note(own) end
    return reached, seen
  end
  function goal.apply(own)
    note(own)
    apply(own)
  end
end

---@param from string
---@param is_tree boolean?
---@return function step  as ensure/step.lua, for one goal
---@return fun(target: ensure.Target?, what: string?): any open  for the goal
return function(from, is_tree)
  local file, sha256
  local function open(target, what)
    file = is_tree and source.open_for(target, from, what, true) or source.open(from)
    sha256 = file.sha256
    return file
  end
  return function(target, name, given, goal)
    note_when_used(goal, function(own)
      for _, used in ipairs { file, unpack(file and file.companions or {}) } do
        sources.note(used, { path = own.path, host = target.name })
      end
      -- The goal lives until the run ends, for its undo.
      file = nil
    end)
    goal.content = goal.content or not given.remote and function()
      return sha256 or source.open(from, is_tree).sha256
    end or nil
    goal.source_subject = (given.remote and target.id or "local") .. " " .. tostring(from)
    return step(target, name, given, goal)
  end, open
end
