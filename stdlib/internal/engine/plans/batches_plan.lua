-- ctx:batches in a plan: lists the first batch that has a change, and says that others follow.
local native = ...

local notes = native.internal("plan/notes")
local plan_remarks = native.internal("plan_remarks")

--- Batches without a change, as in a gap of the ids, that a plan reads through.
local MOST_EMPTY = 100

---@param path string
---@param is_last boolean  the listed batch is the last one now
local function add_further(path, is_last)
  table.insert(notes.batches, path)
  native.plan_unknown(path, native.new_stop("plan.unknown",
    is_last and "further batches follow if there is more to do by then" or "further batches follow"))
  plan_remarks.notes[native.planned_entries()] = { kind = "batches" }
end

--- Call it in the scope of the step.
---@param step table
return function(step)
  local cursor, before = step.options.batches.from, native.planned_changes()
  for _ = 1, MOST_EMPTY do
    local ok, result = native.pcall(step.options.run, cursor, step.s)
    local has_change = native.planned_changes() > before
    if has_change then add_further(step.path, ok and not result) end
    if not ok then error(result, 0) end
    if has_change or not result then return end
    cursor = result
  end
  error(native.new_stop("plan.unknown", ("its first %d batches have no change"):format(MOST_EMPTY)), 0)
end
