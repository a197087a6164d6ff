-- Finds the changes that can explain why a subject is not as its ready step has left it.
local native = ...

local effects = native.internal("journal/effects")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

---@class ensure.LaterChanges
---@field of_subject procedure.Effect[]  these have changed the subject, or a directory above it
---@field commands procedure.Effect[]  these have unknown effects on its host
---@field all procedure.Effect[]

local later_changes = {}

--- False only if both are known to be different machines. A call to a database or an API can reach any.
---@param one string?
---@param other string
---@return boolean
local function may_reach(one, other)
  local machine, is_remote = effects.machine_of(one)
  local other_machine, is_other_remote = effects.machine_of(other)
  return machine == other_machine or not (is_remote or machine == "local")
    or not (is_other_remote or other_machine == "local")
end

---@param effect procedure.Effect
---@param names string[]
---@param has_children boolean  a change below the path changes the subject
---@return boolean
local function changes_subject(effect, names, has_children)
  for _, changed in ipairs(effect.names or effect.subjects) do
    for _, name in ipairs(names) do
      local is_above = subjects.is_within(name, changed) and not effect.keeps_content and effect.kind ~= "directory"
      if changed == name or is_above or has_children and subjects.is_within(changed, name) then return true end
    end
  end
  return false
end

--- The changes that other steps of the run have sent after the record `since`.
---@param path string  of the step or undo
---@param since integer
---@param target string
---@param names string[]  of the subject
---@param has_children boolean
---@return ensure.LaterChanges
function later_changes.of_run(path, since, target, names, has_children)
  local later, machine = { of_subject = {}, commands = {}, all = {} }, effects.machine_of(target)
  for _, effect in ipairs(subjects.changes_since(since)) do
    if effect.step ~= path and may_reach(effect.target, target) then
      table.insert(later.all, effect)
      if effects.machine_of(effect.target) == machine and changes_subject(effect, names, has_children) then
        table.insert(later.of_subject, effect)
      elseif not effect.is_complete and not effect.is_on_paths then
        table.insert(later.commands, effect)
      end
    end
  end
  return later
end

--- True if later package steps name all these packages. What is unknown counts as named.
---@param recorded ensure.RecordedSubject[]  of those steps
---@param parts string[]?
---@return boolean
function later_changes.cover(recorded, parts)
  local named = {}
  for _, subject in ipairs(recorded) do
    if not subject.parts then return true end
    text.append(named, subject.parts)
  end
  return recorded[1] ~= nil and not text.map(parts or {}, function(part) return not text.find(named, part) end)[1]
end

---@type history.Footprint[]?
local other_runs

--- The runs that have worked since this one began. A damaged one was already reported by the check for later runs.
---@return history.Footprint[]
local function read_other_runs()
  local footprint, own = native.internal("journal/footprint"), native.run_folder()
  local start = (native.run_summary(own) or {}).start
  return text.map(start and footprint.runs_after(own, start) or {}, function(folder)
    return (footprint.try_read(folder, ""))
  end)
end

--- What other runs have done after that order time.
---@param since string
---@param target string
---@param names string[]  of the subject
---@param has_children boolean
---@param is_edit boolean?  of the step. Another edit of the file may have set another key, so it counts as a command
---@return boolean has_changed_subject
---@return string? command  the id of a run that has sent a command to its host
function later_changes.of_other_runs(since, target, names, has_children, is_edit)
  other_runs = other_runs or read_other_runs()
  local command, machine = nil, effects.machine_of(target)
  for _, other in ipairs(other_runs) do
    for _, call in ipairs(other.calls) do
      local effect = (call.order_time >= since or other.start.mock) and call.effect
      if effect and effects.machine_of(effect.target) == machine and changes_subject(effect, names, has_children) then
        if not (is_edit and effect.is_edit) then return true end
        command = other.id
      end
      if effect and not effect.is_complete and not effect.is_on_paths and may_reach(effect.target, target) then
        command = other.id
      end
    end
  end
  return false, command
end

return later_changes
