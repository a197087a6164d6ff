-- The check for later runs in this state directory, with its result as data.
local native = ...

---@class team.LaterRuns
---@field ignored string[]?
---@field warnings string[]
---@field refusal { code: string, message: string, detail: table? }?

---@param folder history.Folder
---@param options history.LaterRunOptions
---@return team.LaterRuns
return function(folder, options)
  local warn, found = native.warn, { warnings = {} }
  native.warn = function(message) table.insert(found.warnings, message) end
  local ok, result = native.pcall(native.internal("journal/other_runs/later_runs"), folder, options)
  native.warn = warn
  if not ok and (native.is_stop(result) or not native.is_error(result)) then error(result, 0) end
  found.ignored = ok and result or nil
  found.refusal = not ok and { code = result.code, message = result.message, detail = result.detail } or nil
  return found
end
