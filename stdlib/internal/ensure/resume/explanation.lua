-- Decides whether later work explains a difference that the last comparison has found.
local native = ...

local cleanup = native.internal("engine/cleanup")
local difference = native.internal("ensure/resume/difference")
local effects = native.internal("journal/effects")
local later_changes = native.internal("ensure/resume/later_changes")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local step_kind = native.internal("step_kind")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

--- The names by which a command may refer to the subject.
---@param one procedure.Compared
---@return string[]
local function names_of(one)
  return text.append(text.append({ one.goal.subject }, one.subject.names), one.subject.parts or {})
end

--- True if the clean-up that was registered right before the step has reverted it, as for a maintenance flag.
---@param one procedure.Compared
---@return boolean
local function is_cleaned_up(one)
  local path = run.mode ~= "rollback" and cleanup.before(one.path)
  local changes = path and subjects.changes_of(step_kind.cleanup_of(path)) or {}
  if not changes[1] then return false end
  if text.any(changes, function(effect) return effects.mentions(effect, names_of(one)) end) then return true end
  local before = one.goal.is_path and one.ready.step:recall("before")
  return before and before.state == "absent" and difference.is_none(difference.from_start(one.ready, one.position))
    or false
end

--- True if the later edits would take this one back: they set the same key. It needs no names of keys, so it also works
--- for different patterns, and for a `line` and a `setting`.
---@param one procedure.Compared  an edit
---@return boolean?  nil: an edit refuses the text
local function is_overridden(one)
  local found = difference.probe(function()
    local current = one.goal.read_text()
    if not current then return false end
    local edited = one.goal.edit(current, error)
    if edited == current then
      -- Only the attributes differ.
      return text.any(one.followers, function(later)
        return later.ready.given.mode or later.ready.given.owner or later.ready.given.group
      end)
    end
    for _, later in ipairs(one.followers) do edited = later.goal.edit and later.goal.edit(edited, error) or edited end
    return one.goal.edit(edited, error) ~= edited
  end)
  if found.failure then return nil end
  return not found.seen
end

--- True if the later edits of a file, or the later package steps, have made the difference.
---@param one procedure.Compared
---@param found ensure.Difference
---@return boolean
local function is_work_of_followers(one, found)
  if one.goal.parts then
    return later_changes.cover(text.map(one.followers, function(later) return later.subject end),
      found.parts or one.subject.parts)
  end
  local verdict = one.goal.is_edit and is_overridden(one)
  if one.goal.is_edit and verdict ~= nil then return verdict end
  local last = one.followers[#one.followers]
  return not last.subject.left or not difference.from_record(last.goal, last.subject).seen
end

--- True if the command names the subject, and so may have restored its old state on purpose. A restart also names the
--- files that it reads, so a handler counts only if it removes the subject.
---@param one procedure.Compared
---@param command procedure.Effect
---@return boolean
local function may_revert(one, command)
  if command.kind then return one.goal.parts ~= nil and text.find(command.names, one.subject.names[1]) ~= nil end
  local is_handler = text.find(run.handlers, step_kind.first_round(command.step), "path") ~= nil
  -- Scripts clear their staging directories, and consume the files in them, without naming each one.
  local before = one.goal.is_path and not is_handler and one.ready.step:recall("before")
  if before and before.state == "absent" then return true end
  if not effects.mentions({ call = command.call or command.step }, names_of(one)) then return false end
  return not is_handler or effects.removes(command)
end

--- True if the target is back in its state from before the step, and no command of the run explains that.
---@param one procedure.Compared
---@param commands procedure.Effect[]
---@return boolean
local function is_reverted(one, commands)
  -- The operator has decided that with the answer `skip` (recheck.lua).
  if notes.stays_reverted(one.path):read() then return false end
  return run.mode ~= "rollback" and one.state.changed and not one.goal.is_transient
    and not text.map(commands, function(command) return may_revert(one, command) end)[1]
    and difference.is_none(difference.from_start(one.ready, one.position))
end

--- True if the command names the subject, or is a finished step's own program, which may write any file. A restart or
--- a drain must not hide that a colleague has deployed, nor any command that somebody has started a service.
---@param one procedure.Compared
---@param command procedure.Effect
---@return boolean
local function is_likely_cause(one, command)
  if command.kind then return command.kind ~= "service" end
  if text.find(run.handlers, step_kind.first_round(command.step), "path") and one.goal.is_path then
    return may_revert(one, command)
  end
  if not command.call or effects.mentions(command, names_of(one)) then return true end
  local step = text.find(native.recorded_steps(command.step), command.step, "path")
  return step and step.has_effect and not step.is_of_block and not command.subjects[1]
    and one.ready.kind ~= "service"
end

---@param one procedure.Compared
---@param found ensure.Difference
---@param is_strict boolean?  only a likely cause counts as a command
---@return boolean is_changed_later  by a later step or run
---@return string? command  a later step or run whose effects on the host are unknown
return function(one, found, is_strict)
  local recorded, kind, names = assert(one.recorded), one.ready.kind, one.subject.names
  local has_children = run.mode == "rollback" or kind == "absent" or kind == "tree"
  local later = later_changes.of_run(one.path, one.since, recorded.target, names, has_children)
  for _, effect in ipairs(later.of_subject) do
    if not text.find(one.followers, effect.step, "path") then return true end
    -- A package can take another one with it.
    if one.goal.parts then table.insert(later.commands, effect) end
  end
  if is_cleaned_up(one) or one.followers[1] and is_work_of_followers(one, found) then return true end
  local is_changed, other_run = later_changes.of_other_runs(one.state.order_time, recorded.target, names,
    has_children, one.goal.is_edit)
  if is_strict then
    later.commands = text.map(later.commands, function(command) return is_likely_cause(one, command) and command end)
    other_run = nil
  end
  local command = later.commands[#later.commands]
  if not is_changed and (command or other_run) and is_reverted(one, later.commands) then return false end
  return is_changed, command and (command.step == "" and "a command at the prompt" or ('"%s"'):format(command.step))
    or other_run and "the run " .. other_run
end
