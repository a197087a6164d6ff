-- Finds a library that can no longer continue a run, because it has renamed steps or changed facts since: `oldest_run`.
local native = ...

local command = native.internal("operator/command")
local registry = native.internal("library/registry")
local text = native.internal("front/text")

--- A version that cannot be compared counts as older.
---@param recorded any
---@param oldest string
---@return boolean
local function is_older(recorded, oldest)
  local ok, order = native.pcall(native.globals.require("ops.version").compare, tostring(recorded), oldest)
  if not ok and native.is_stop(order) then error(order, 0) end
  return not ok or order < 0
end

---@param folder { id: string, path: string }
---@param may_roll_back boolean
---@return string  the refusal; empty: there is no such library
return function(folder, may_roll_back)
  local run, libraries = native.read_run(folder, 0), {}
  for _, record in ipairs(run.records) do
    text.append(libraries, record.k:find("library$") and { record } or record.libraries or {})
  end
  for _, recorded in ipairs(libraries) do
    local library = registry.locate(tostring(recorded.name))
    local oldest = library and registry.literal(library, "oldest_run")
    if oldest and is_older(recorded.version, oldest) then
      local began = native.printable(("%s %s"):format(recorded.name, tostring(recorded.version)))
      local rollback = (", or undo its ready steps on paths: `%s`"):format(command.line(command.rollback(folder.id)))
      return ("the run %s began with the library %s, and its present version continues only runs of %s or later;"
        .. " nothing was changed. Finish the run with %s%s, or abandon it: `%s`"):format(folder.id, began, oldest,
        recorded.directory and began or "opshost " .. native.printable(run.start.version),
        may_roll_back and rollback or "", command.line(command.abandon(folder.id)))
    end
  end
  return ""
end
