-- What the undos before and after an obstacle may do to it. A plan knows what the undo of a step on a path leaves. But
-- a script's own step or a package may have changed the same file, and its undo may take that back.
local native = ...

local effects = native.internal("journal/effects")
local step_kind = native.internal("step_kind")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

local causes = {}

--- The undos of these ready steps change no files.
local WITHOUT_FILES = { service = true, sysctl = true, manifests = true, rebooted = true }

---@class procedure.StepTimes
---@field first_change table<string, number?>  by the path of a step, in seconds
---@field ended table<string, number?>

---@type procedure.StepTimes?
local times

---@return procedure.StepTimes
local function step_times()
  if times then return times end
  local history, first_change, ended = native.read_run(native.run_folder()), {}, {}
  for _, change in ipairs(history.changes) do
    if change.step then first_change[change.step] = first_change[change.step] or native.parse_timestamp(change.time) end
  end
  for _, step in ipairs(history.steps) do
    ended[step.path] = step.state ~= "begun" and step.ended_at and native.parse_timestamp(step.ended_at) or nil
  end
  times = { first_change = first_change, ended = ended }
  return times
end

---@param undo procedure.Undo
---@return string
local function step_of(undo) return step_kind.forward(undo.path) end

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

---@param undo procedure.Undo
---@param target string
---@return boolean
local function may_change_files(undo, target)
  local changes = subjects.changes_of(step_of(undo))
  -- A manual task has no changes in the journal.
  return not changes[1] or text.any(changes, function(effect) return may_reach(effect, target) end)
end

---@param undo procedure.Undo
---@return boolean
local function is_own(undo) return not (undo.block_action or undo.options.is_handler or undo.options.is_ready_step) end

--- The entries before the undo that may change what it finds. Of the blocks, only those around it are in effect then.
---@param undo procedure.Undo
---@param obstacle procedure.Obstacle
---@return procedure.Undo[]
local function suspects_before(undo, obstacle)
  local around = {}
  for _, block in ipairs(obstacle.error.code == "ensure.changed" and text.chain(undo.frame.block, "outer") or {}) do
    around[step_kind.undo_of(block:step_path("enter", 1))] = not block.options.restores_no_files
  end
  return text.map(text.append({}, undo.undos, undo.position - 1), function(other)
    if not other.block_action and other.options.is_only_obstacle then return nil end
    if not obstacle.target then return is_own(other) and other end
    local is_candidate = other.block_action and around[other.path] or not other.block_action
      and not other.options.is_handler and not (other.options.is_ready_step and WITHOUT_FILES[other.options.kind])
    return is_candidate and may_change_files(other, obstacle.target) and other
  end)
end

--- True if the foreign change came after all that the run and its rollback have done on that machine. Only durations
--- are compared, because the clock of the target may differ from ours.
---@param obstacle procedure.Obstacle
---@param suspects procedure.Undo[]
---@return boolean
local function is_after_run(obstacle, suspects)
  local delay = obstacle.changed_after and obstacle.changed_after()
  local began = delay and step_times().first_change[obstacle.step]
  if not began then return false end
  local steps = text.map(suspects, step_of)
  for path in pairs(step_times().first_change) do
    steps[#steps + 1] = text.map(subjects.changes_of(path), function(effect)
      return effect.target == obstacle.target or may_reach(effect, obstacle.target or "")
    end)[1] and path or nil
  end
  return not text.any(steps, function(path) return began + delay <= (step_times().ended[path] or math.huge) end)
end

--- True if no undo can remove the obstacle.
---@param obstacle procedure.Obstacle
---@return boolean
function causes.is_permanent(obstacle) return obstacle.is_certain or obstacle.error.code == "ensure.no_backup" end

--- True if an earlier undo may remove the obstacle, so that it cannot be predicted.
---@param undo procedure.Undo  that has met it
---@param obstacle procedure.Obstacle
---@return boolean
function causes.may_be_removed(undo, obstacle)
  if obstacle.follows then return obstacle.follows.is_uncertain == true end
  if obstacle.is_unmodelled then return true end
  if causes.is_permanent(obstacle) then return false end
  local suspects = suspects_before(undo, obstacle)
  return suspects[1] ~= nil and not is_after_run(obstacle, suspects)
end

--- True if only the `enter` of a block around the undo could remove the obstacle, and none of them names its file. That
--- is too unlikely to stop a service for it, once the operator has chosen to keep the file.
---@param undo procedure.Undo
---@param obstacle procedure.Obstacle
---@return boolean
function causes.depends_only_on_blocks(undo, obstacle)
  if obstacle.follows or obstacle.is_unmodelled then return false end
  local file = obstacle.what:match("^(.*) on ") or obstacle.what
  for _, suspect in ipairs(suspects_before(undo, obstacle)) do
    if not suspect.block_action then return false end
    for _, effect in ipairs(subjects.changes_of(step_of(suspect))) do
      if effect.kind or effects.mentions(effect, { file }) then return false end
    end
  end
  return true
end

--- The script's own undos that follow this one, and may change files of the target.
---@param undo procedure.Undo
---@param target string
---@return procedure.Undo[]
function causes.own_undos_after(undo, target)
  return text.map(undo.undos, function(other, position)
    return position > undo.position and is_own(other) and may_change_files(other, target) and other
  end)
end

--- True if a ready step whose undo follows this one has made one of these paths, or something in them.
---@param undo procedure.Undo
---@param target string
---@param paths string[]
---@return boolean
function causes.are_made_by_ready_step(undo, target, paths)
  for position = undo.position + 1, #undo.undos do
    for _, effect in ipairs(subjects.changes_of(step_of(undo.undos[position]))) do
      for _, name in ipairs(effect.target == target and effect.names or {}) do
        local has_content = effect.kind == "archive" or effect.kind == "tree"
        for _, path in ipairs(paths) do
          if name == path or has_content and text.starts(path, name .. "/") then return true end
        end
      end
    end
  end
  return false
end

--- The script's own undos after this one whose steps may have made a path.
---@param undo procedure.Undo
---@param target string
---@param delay number?  the path last changed at most this many seconds after the change of the undo's step
---@return procedure.Undo[]
function causes.possible_makers(undo, target, delay)
  local ended = delay and step_times().ended[step_of(undo)]
  return text.map(causes.own_undos_after(undo, target), function(other)
    return not (ended and ended + delay < (step_times().first_change[step_of(other)] or 0)) and other
  end)
end

return causes
