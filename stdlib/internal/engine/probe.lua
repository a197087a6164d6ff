-- Reads again what an earlier process has read.
local native = ...

local waiting = native.internal("waiting")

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

--- Polls look() until it returns true, or for `timeout` seconds.
---@param check procedure.Check
---@param timeout number
---@param look fun(check: procedure.Check): boolean, any
---@return boolean holds
---@return any seen
function probe.await(check, timeout, look)
  local is_logged = timeout == 0
  return waiting.until_true(timeout, check.every, function()
    local holds, seen = look(check)
    if not holds and not is_logged then
      is_logged = true
      native.log("info", ('waiting again for "%s", up to %s'):format(check.path, native.duration_text(timeout)))
    end
    return holds, seen
  end)
end

return probe
