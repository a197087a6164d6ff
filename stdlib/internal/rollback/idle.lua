-- No restart without a reason: a rollback skips a handler or a block if the operator has kept or skipped every change
-- in its body. A file that somebody has restored by hand is no obstacle, so it still gets its reload.
local native = ...

local handler_rounds = native.internal("journal/handler_rounds")
local look_ahead = native.internal("rollback/look_ahead")
local obstacles = native.internal("process/obstacles")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local idle = {}

--- path of a step -> its undo in this rollback
---@type table<string, procedure.Undo?>
local undo_of = {}

---@param undos procedure.Undo[]
function idle.begin(undos)
  for _, undo in ipairs(undos) do undo_of[step_kind.forward(undo.path)] = undo end
end

--- True if the changes of this step stay, because the operator has said so.
---@param path string
---@return boolean
local function stays(path)
  local undo, record = undo_of[path], native.step_state(step_kind.undo_of(path)) or {}
  local is_foreseen = undo ~= nil and look_ahead.keeps_all(undo)
  if undo and undo.handler then return idle.is_idle(undo) end
  if record.finished and native.rolling_back() then
    local has_only_saved = undo ~= nil and undo.saved_copies == #native.attempt_changes(undo.path)
    return obstacles.not_restored(path)[1] ~= nil and (not record.changed or is_foreseen or has_only_saved)
  end
  local is_skipped = skips.steps[path] or skips.steps_of_items[path] or undo and undo.is_skipped
  return not record.changed and (is_skipped or is_foreseen or obstacles.withheld(path) ~= nil)
end

---@param handler procedure.Handler
---@return boolean
local function has_no_reason(handler)
  -- A handler that has failed halfway may have left its service stopped.
  local round = handler_rounds.last_round(handler.path)
  local has_failed_halfway = round and round.changed and not round.finished and not round.acted
  if handler.options.undo or has_failed_halfway then return false end
  return not text.any(handler.steps, function(path)
    return (native.step_state(path) or {}).changed and not stays(path)
  end)
end

--- True if this entry of a rollback restores nothing. For a handler or a block, that holds for its whole body.
---@param entry procedure.Undo
---@return boolean
function idle.is_idle(entry)
  if entry.handler then return has_no_reason(entry.handler) end
  if not entry.undos_inside then return stays(step_kind.forward(entry.path)) end
  return not text.any(entry.undos_inside, function(undo) return not idle.is_idle(undo) end)
end

--- Says that a handler or a block is left out.
---@param path string
---@param name string
---@param frame table
---@param what string  "does not run"
function idle.report(path, name, frame, what)
  local message = what .. ", because nothing inside it is restored"
  if not native.is_plan() then
    native.warn(('"%s" %s'):format(path, message))
    return
  end
  native.internal("engine/plans/planned").describe_step(path, name, frame, false)
  native.plan_remark(path, message)
end

return idle
