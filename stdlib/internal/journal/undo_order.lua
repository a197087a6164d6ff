-- The order of undos is that of the steps' last changes, backwards. A ready step that a resume has repeated alone keeps
-- its position: the steps after it may depend on it, so their undos still come first.
local native = ...

local notes = native.internal("journal/notes")

local undo_order = {}

---@param path string  of a step
---@return integer|false|nil
local function kept(path) return notes.undo_order(path):value() end

---@param path string
---@return boolean
function undo_order.is_kept(path) return kept(path) and true or false end

--- Call it before the step is repeated.
---@param path string
---@param record table  native.step_state
function undo_order.keep(path, record)
  if not kept(path) then notes.undo_order(path):append { value = record.last_change } end
end

--- Call it before a step is repeated after a clean-up, because the steps around it are repeated, too.
---@param path string
function undo_order.release(path)
  if kept(path) then notes.undo_order(path):append { value = false } end
end

---@param path string
---@param record table  native.step_state
---@return integer  the highest is undone first
function undo_order.of(path, record) return kept(path) or record.last_change end

return undo_order
