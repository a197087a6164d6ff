-- A rollback can undo nothing, for example because CI has run one deployment twice. The operator then means the run
-- that has made the changes.
local native = ...

local command = native.internal("operator/command")
local footprint = native.internal("journal/footprint")
local index = native.internal("journal/index")
local Overlap = native.internal("journal/overlap")
local text = native.internal("front/text")

--- The search reads journals, and a year has too many.
local MOST_SEARCHED = 2000

--- True if the other run has changed a subject of this one, or has done a step of the same procedure that this one
--- found done.
---@param own history.Footprint
---@param steps table<string, table?>  of the run, by path
---@param other history.Footprint
---@return boolean
local function has_done_its_work(own, steps, other)
  if other.is_script or other.summary.state == "rolled_back" then return false end
  local overlap = Overlap.new(own, other)
  if text.find(overlap:on_subjects(own.subjects, false), true, "has_undo") then return true end
  local is_same = footprint.relation(own.start, other.start) == "same"
    and (not own.targets[1] or overlap:on_hosts(false)[1] ~= nil)
  return is_same and text.map(other.calls, function(call)
    return call.has_undo and (steps[call.step] or {}).state == "already"
      and not text.find(own.ready_steps, call.step, "path")
  end)[1] ~= nil
end

--- Warns if the rollback has nothing to undo.
---@param folder { id: string, path: string }
---@return boolean  true: it has nothing to undo
return function(folder)
  local own = assert(footprint.read(folder, ""))
  if text.find(own.calls, true, "has_undo") or own.by_hand then return false end
  local history = native.internal("journal/run").read(folder, 0)
  if native.internal("journal/notes").replaces:keys_in(history)[1] then return false end
  local steps, advice, unfinished = history.step, nil, nil
  for _, candidate in ipairs(index.changing_runs_since("", MOST_SEARCHED)) do
    local other = candidate.id ~= folder.id and footprint.try_read(candidate, "")
    if other and other.summary.unfinished and not other.is_script then unfinished = unfinished or other.id end
    -- A run that has failed early has not found its work done, and the operator wants no older one undone.
    if other and other.id < own.id and own.summary.state == "done" and has_done_its_work(own, steps, other) then
      advice = (".\nThe changes were made by the run %s (%s)"):format(other.id, other.summary.state)
        .. (other.summary.state == "abandoned" and ", which cannot be rolled back"
          or ". To undo them: " .. command.line(command.rollback(other.id)))
      break
    end
  end
  native.warn(("the run %s made no changes%s, so there is nothing to undo%s"):format(own.id,
    own.changes[1] and " in steps with an `undo`" or "",
    advice or unfinished and "; the latest that is not finished is " .. unfinished or ""))
  return true
end
