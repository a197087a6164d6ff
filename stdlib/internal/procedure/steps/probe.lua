-- Reads again what an earlier process has read.
local native = ...

local probe = {}

--- Calls a function that reads again. Tests and recordings replace this function, so that they need no answer.
---@param _path string
---@param fn function
---@param ... any
---@return any ...
function probe.call(_path, fn, ...) return fn(...) end

--- The same for a function that returns a boolean and the observed state. An error counts as false.
---@param path string
---@param fn function
---@param ... any
---@return boolean holds
---@return any seen
function probe.look(path, fn, ...)
  local ok, holds, seen = native.pcall(probe.call, path, fn, ...)
  if ok then return holds, seen end
  if native.is_stop(holds) then error(holds, 0) end
  local failure = native.to_error(holds)
  return failure.code == "test.no_answer", failure.message
end

return probe
