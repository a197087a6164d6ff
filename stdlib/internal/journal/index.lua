-- Finds stored runs without reading all journals. host/runtime/journal/store/run_index.hpp describes the index.
local native = ...

---@alias history.Trait "changing"|"unfinished"|"abandoned"|"handlers_due"|"script"|"prompt"|"status"|"done"
---| "unreadable"
---| "no_result"

--- The result can have runs that do not match, so read the journal before you decide. Unreadable runs match every
--- field but `without` and `after_run`.
---@class history.Query
---@field with history.Trait[]?  any of these
---@field without history.Trait[]?  none of these
---@field procedures string[]?
---@field target string?
---@field project string?  the directory of its project file; of a plain script, its working directory
---@field active_after string?  compares the order time of its last record
---@field ended_before string?  compares the time of that record
---@field after_run string?  the list continues after this id
---@field oldest_first true?
---@field is_for_later_changes true?  also look for rollbacks by an older opshost

---@class history.Folder
---@field id string
---@field path string
---@field is_changing boolean?  false: it has changed nothing

local index = {}

--- Iterates over the runs that may match, latest first. It costs only as much as the caller takes.
---@param query history.Query  is changed
---@return fun(): history.Folder?
function index.each(query)
  local page, at, most = {}, 0, 0
  return function()
    if at == most then
      query.after_run = page[at] and page[at].id or query.after_run
      at, most = 0, math.min(math.max(most * 8, 32), 4096)
      page = native.find_runs(query, most)
    end
    if not page[at + 1] then return nil end
    at = at + 1
    return page[at]
  end
end

---@param folder history.Folder
---@return history.Summary?  nil: it cannot be read, or has no record
function index.summary(folder)
  local ok, summary = native.pcall(native.run_summary, folder)
  if not ok and (native.is_stop(summary) or not native.is_error(summary)) then error(summary, 0) end
  return ok and summary or nil
end

--- The runs that may have changed something and have a record after `time`, latest first. Unreadable runs are included,
--- and so are changing runs without a result.
---@param time string  as in a record; "": any time
---@param most integer?
---@return history.Folder[]
function index.changing_runs_since(time, most)
  return native.find_runs({ with = { "changing" }, active_after = time, is_for_later_changes = true }, most)
end

---@return history.Folder?
function index.latest() return native.find_runs({}, 1)[1] end

return index
