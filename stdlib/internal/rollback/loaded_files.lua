-- A clean-up runs before the undos. If it starts a service, that service loads what the rollback then restores.
local native = ...

local cleanup = native.internal("engine/cleanup")
local effects = native.internal("journal/effects")
local left = native.internal("journal/left")
local step_kind = native.internal("step_kind")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

--- The commands of the clean-ups. One that only deletes or writes files loads nothing.
---@return procedure.Effect[]
local function commands_of_cleanups()
  return text.map(native.recorded_steps(step_kind.CLEANUP), function(step)
    local changes = subjects.changes_of(step.path)
    return table.remove(text.map(changes, function(effect) return not effect.is_complete and effect end))
  end)
end

--- True if the command has found the step's change on its machine, and was meant for that part of the script.
---@param command procedure.Effect
---@param undo procedure.Undo
---@param reverted table<string, procedure.Undo?>  by a clean-up's step: the undo of the step right after it
---@return boolean
local function may_have_loaded(command, undo, reverted)
  local path, group = step_kind.forward(undo.path), command.step:sub(#step_kind.CLEANUP + 1):match("^(.*/)") or ""
  if not text.starts(path, group) then return false end
  local follows_reverted = reverted[command.step] and undo.order > reverted[command.step].order
  return text.any(subjects.changes_of(path), function(effect)
    local is_file = (effect.subjects[1] or ""):find("^/") ~= nil
    return effect.record < command.record and (is_file or follows_reverted)
      and effects.machine_of(effect.target) == effects.machine_of(command.target)
  end)
end

--- Call it after the last undo.
---@param undos procedure.Undo[]
return function(undos)
  local reverted, lines = {}, {}
  local restored = text.map(undos, function(undo)
    if undo.block_action then return nil end
    local before = cleanup.before(step_kind.forward(undo.path))
    if before then reverted[step_kind.cleanup_of(before)] = undo end
    -- A handler or a block loads the old state again.
    local is_loaded_again = undo.handler or undo.frame.handler or undo.frame.block
    return not is_loaded_again and (native.step_state(undo.path) or {}).changed and undo
  end)
  for _, command in ipairs(restored[1] and commands_of_cleanups() or {}) do
    local paths = text.map(restored, function(undo)
      return may_have_loaded(command, undo, reverted) and step_kind.forward(undo.path)
    end)
    lines[#lines + 1] = paths[1] and ('the clean-up "%s" had run before the undo of %s. A service that it has started'
      .. " keeps the new configuration: restart it now, and use ctx:handler or on:stopped in future")
      :format(command.step:sub(#step_kind.CLEANUP + 1), text.quoted(paths, 5))
  end
  if lines[1] then left.set("loaded_files", table.concat(lines, "\n")) end
end
