-- Finds stored runs without reading all journals.
local native = ...

local text = native.internal("front/text")

local index = {}

---@param folder { id: string, path: string }
---@return table|false|nil  false: the run cannot be read; nil: it has no record
local function summary_of(folder)
  local ok, summary = native.pcall(native.run_summary, folder)
  if ok then return summary end
  if native.is_stop(summary) or not native.is_error(summary) then error(summary, 0) end
  return false
end

--- The runs that may have changed something and have a record after `time`, latest first. Unreadable runs are included.
---@param time string  as in a record; "": any time
---@return { id: string, path: string }[]
function index.changing_runs_since(time)
  return text.map(native.list_runs(), function(folder)
    local summary = summary_of(folder)
    return (summary == false or summary and summary.last_time > time) and folder
  end)
end

--- Iterates over the runs of a procedure, latest first. Unreadable runs are left out.
---@param procedure string  as in the first record
---@return fun(): { id: string, path: string }?
function index.runs_of(procedure)
  local folders, at = native.list_runs(), 0
  return function()
    while folders[at + 1] do
      at = at + 1
      local summary = summary_of(folders[at])
      if summary and summary.start.procedure == procedure then return folders[at] end
    end
  end
end

return index
