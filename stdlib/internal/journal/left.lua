-- The one list of what a run has left otherwise than its operator wanted. With an entry, the exit code is not 0.
local native = ...

local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@alias history.FindingKind "old_content"|"old_variables"|"due_handlers"|"earlier_handlers"|"loaded_files"
---|"unsure_handler"|"old_results"|"ordered_task"

---@class history.Left
---@field kind history.FindingKind|"not_undone"|"not_restored"|"by_hand"|"skipped"
---@field what string

local left = {
  --- True if this process has called `set` with a finding.
  has_finding = false,
  --- The coordinator of a fleet reads the findings of all shards, so each has its own notes.
  is_of_shard = false,
}

--- Records a finding that the other records do not show. It replaces the earlier one of its kind and path.
---@param kind history.FindingKind
---@param what string?  a sentence with what to do; nil: it no longer holds
---@param path string?  if the kind has a finding for each step or file
function left.set(kind, what, path)
  if native.is_plan() then
    if what then native.warn(what) end
    return
  end
  local note = notes.finding(text.join(" ", kind, path), left.is_of_shard and native.run_folder().id or nil)
  left.has_finding = left.has_finding or what ~= nil
  if what or note:read() then
    note:record_value({ kind = kind, what = what and native.redact_as_stored(what) }, true)
  end
end

local OF_ROLLBACK = { loaded_files = true, ordered_task = true }

--- A rollback cures what a forward run has left.
---@param run history.Run
---@return history.Left[]
function left.findings(run)
  return text.map(notes.finding:values_in(run), function(one)
    return one.what and (OF_ROLLBACK[one.kind] == true) == run.is_bound_to_rollback and one
  end)
end

---@param run history.Run
---@param add fun(kind: string, what: string?)
local function add_remains_of_rollback(run, add)
  for _, step in ipairs(run.steps) do
    local stays = step.lacks_undo and not (run.last_record[step.path] or {}).needs_no_undo
    add("not_undone", stays and step.path or nil)
  end
  for _, one in ipairs(run:not_restored()) do add("not_restored", one.what) end
  for _, record in ipairs(run:records_of("answer")) do
    local path = step_kind.forward(record.path)
    local stays = record.kind == "manual" and (run.step[step_kind.undo_of(path)] or {}).state ~= "done"
    add("by_hand", stays and path or nil)
  end
  local typed = text.any(run:records_of("shell", "intent"), function(record)
    return record.k == "shell" or run.change[record.id].sent
  end)
  add("by_hand", typed and "what was typed at the repair prompt" or nil)
end

---@param run history.Run  whose script or rollback has come to its end
---@return history.Left[]
function left.of(run)
  local entries, is_listed = left.findings(run), {}
  local function add(kind, what)
    if not what or is_listed[kind .. what] then return end
    entries[#entries + 1], is_listed[kind .. what] = { kind = kind, what = native.redact_as_stored(what) }, true
  end
  for _, work in ipairs(run.pending) do add("skipped", work.path) end
  if run.rolled_back then add_remains_of_rollback(run, add) end
  return entries
end

return left
