-- A file of this machine that an own step sends is a source, as in a ready step: a resume asks if it has changed.
local native = ...

local lanes = native.internal("process/lanes")
local source_history = native.internal("inputs/source_history")
local sources = native.internal("inputs/sources")
local with_local_reads = native.internal("with_local_reads")

--- A pipe can be read only once.
---@param path string
---@return boolean
local function is_regular_file(path)
  local ok, info = native.pcall(with_local_reads, native.globals.require("local").stat, path)
  if not ok and native.is_stop(info) then error(info, 0) end
  return ok and info.type == "file"
end

--- Gets the arguments of each change.
---@param change string
---@param ... any
return function(change, ...)
  local sends = sources.SENDING_CHANGES[change]
  -- Only the site's own functions have a tracker.
  local tracker = sends and lanes.current().tracker
  if not sends or not tracker or tracker.path ~= native.step_path() then return end
  local path = select(sends.position, ...)
  if sends.field then path = type(path) == "table" and rawget(path, sends.field) end
  if type(path) ~= "string" or not is_regular_file(path) then return end
  local file = sources.read(native.absolute_path(path))
  if not file or source_history.is_generated(file.path) then return end
  -- If it changes while the run works, the run writes it anew for each host.
  local earlier = sources.latest[file.path]
  if earlier and earlier.sha256 ~= file.sha256 then
    source_history.mark_generated(file.path)
    return
  end
  sources.note(file, { path = tracker.path, host = native.internal("process/frame").current().item_host })
end
