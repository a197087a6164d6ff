-- Whether an earlier undo may remove an obstacle. A plan knows what the undo of a step on a path leaves. But a script's
-- own step or a package may have changed the same file later in the run, and its undo may take that back.
local native = ...

local effects = native.internal("procedure/effects")
local subjects = native.internal("procedure/subjects")
local text = native.internal("front/text")

--- The undos of these ready steps change no files.
local WITHOUT_FILES = { service = true, sysctl = true, manifests = true, rebooted = true }

---@class procedure.StepTimes
---@field first_change table<string, number?>  by the path of a step, in seconds
---@field ended table<string, number?>

---@type procedure.StepTimes?
local times

---@return procedure.StepTimes
local function read_times()
  local history, first_change, ended = native.read_run(native.run_folder()), {}, {}
  for _, change in ipairs(history.changes) do
    if change.step then first_change[change.step] = first_change[change.step] or native.parse_timestamp(change.time) end
  end
  for _, step in ipairs(history.steps) do
    ended[step.path] = step.state ~= "begun" and step.ended_at and native.parse_timestamp(step.ended_at) or nil
  end
  return { first_change = first_change, ended = ended }
end

--- True if this change of the run may have reached the files of the target in a way that a plan does not follow.
---@param effect procedure.Effect
---@param target string
---@return boolean
local function may_reach(effect, target)
  if not effect.target then return true end
  if effect.target == target then return not effect.is_on_paths end
  local machine, is_remote = effects.machine_of(effect.target)
  local own_machine, is_own_remote = effects.machine_of(target)
  if is_remote and is_own_remote then return machine == own_machine end
  -- A command on this machine may be ssh, and a container may have the host's directories.
  if effect.target == "local" then return not effect.is_complete end
  return is_remote or effect.target:find("^<container ") ~= nil or effect.target:find("^<pod ") ~= nil
end

---@param undo procedure.Undo  it runs before the undo with the obstacle
---@param obstacle procedure.Obstacle
---@return boolean
local function is_suspect(undo, obstacle)
  if undo.block_action or undo.options.is_handler then return false end
  if not obstacle.target then return not undo.options.is_ready_step end
  if undo.options.is_ready_step and WITHOUT_FILES[undo.options.kind] then return false end
  local changes = subjects.changes_of(undo.path:sub(#"undo: " + 1))
  -- A manual task has no changes in the journal.
  return not changes[1] or text.map(changes, function(effect) return may_reach(effect, obstacle.target) end)[1] ~= nil
end

--- True if the foreign change came after the end of all these steps, so that none of them has made it. Only durations
--- are compared, because the clock of the target may differ from ours.
---@param obstacle procedure.Obstacle
---@param suspects procedure.Undo[]
---@return boolean
local function is_later_than(obstacle, suspects)
  local delay = obstacle.changed_after and obstacle.changed_after()
  if not delay then return false end
  times = times or read_times()
  local began = times.first_change[obstacle.step]
  for _, undo in ipairs(suspects) do
    local ended = times.ended[undo.path:sub(#"undo: " + 1)]
    if not began or not ended or began + delay <= ended then return false end
  end
  return true
end

---@param obstacle procedure.Obstacle
---@param undos procedure.Undo[]  in their order
---@param position integer  of the undo that has met it
---@return boolean  true: it cannot be predicted
return function(obstacle, undos, position)
  if obstacle.is_unmodelled then return true end
  if obstacle.is_certain or obstacle.error.code == "ensure.no_backup" then return false end
  local suspects = text.map(text.append({}, undos, position - 1), function(undo)
    return is_suspect(undo, obstacle) and undo
  end)
  return suspects[1] ~= nil and not is_later_than(obstacle, suspects)
end
