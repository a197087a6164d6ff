-- Lets opshost read secrets and inventories without `local` in the procedure's `uses`.
local native = ...

local raw_pcall, raw_error = native.pcall, error

local function finish(was_reading, ok, ...)
  native.reads_own_files[native.fiber()] = was_reading
  native.pop_scope()
  if not ok then raw_error((...), 0) end
  return ...
end

return function(fn, ...)
  local was_reading = native.reads_own_files[native.fiber()]
  native.reads_own_files[native.fiber()] = true
  native.push_scope { uses = { ["local"] = "observe" } }
  return finish(was_reading, raw_pcall(fn, ...))
end
