-- A file of this machine that a step sends. It is read only when the step runs, so a rollback does not need it.
local native = ...

local frames = native.internal("process/frame")
local states = native.internal("ensure/paths/states")
local with_local_reads = native.internal("with_local_reads")
local machine = native.globals.require("local")

---@class ensure.Source
---@field path string  absolute
---@field size integer
---@field sha256 string
---@field mode string?
---@field modified number?  nil: a planned change writes the file
---@field content string?  nil: the file is large
---@field companions ensure.Source[]?  the files that a template has read
---@field url string?  it is a download
---@field is_temporary boolean?  it is in a directory that only this user can read
---@field host ensure.Target?  the file is on this target instead

local source = {}

--- A relative path starts at the file of the procedure, also of one that ctx:call runs.
---@param path string
---@return string
local function resolve(path)
  if path:find("^/") then return path end
  local file = frames.current().procedure
  if file ~= "-" and not file:find("^/") then file = select(3, native.find_module(file)):sub(2) end
  return native.absolute_path((file:match("^.*/") or "") .. path)
end
source.resolve = resolve

--- Raises the error of fail(...), and lets a plan decide whether an earlier change can cure it.
---@param path string
---@param fail function
---@param ... any
local function refuse(path, fail, ...)
  local _, failure = native.pcall(fail, ...)
  if native.is_plan() then native.internal("plan/certain").of_source(failure, resolve(path)) end
  error(failure, 0)
end

--- path, size and time of a large file -> its checksum. The target verifies what it receives.
local checksums = {}

---@param path string
---@param may_be_tree boolean?  a directory is read as an ensure.TreeSource
---@return ensure.Source
function source.open(path, may_be_tree)
  path = resolve(path)
  local planned = native.is_plan() and native.internal("plan/texts")
  if planned and planned.find(machine, path, {}) then
    local content = planned.read(machine, path, {}, function() return with_local_reads(machine.read_file, path) end)
    return { path = path, size = #content, content = content, sha256 = native.sha256(content) }
  end
  local info = planned and with_local_reads(native.internal("plan/certain").read_local, true, machine.stat, path)
    or with_local_reads(machine.stat, path)
  if info.type == "directory" and may_be_tree then return native.internal("ensure/paths/tree_source").open(path) end
  if info.type == "directory" then
    refuse(path, frames.fail, "ensure.refused",
      ("the source %s is a directory; the step `tree` copies directories"):format(path))
  end
  local file = { path = path, size = info.size, mode = info.mode, modified = info.modified }
  if info.size <= states.SMALL then
    file.content = with_local_reads(machine.read_file, path)
    file.sha256 = native.sha256(file.content)
    return file
  end
  local key = ("%s %d %.6f"):format(path, info.size, info.modified)
  checksums[key] = checksums[key] or with_local_reads(machine.checksum, path, { timeout = "10m" })
  file.sha256 = checksums[key]
  return file
end

--- As `open`, with a refusal that names the step's work.
---@param target ensure.Target
---@param path string
---@param what string
---@param is_tree boolean?
---@return ensure.Source
function source.open_for(target, path, what, is_tree)
  local ok, file = native.pcall(source.open, path, is_tree)
  if not ok and native.is_error(file) and file.code == "local.not_found" then
    refuse(path, target.fail, target, "ensure.refused", what, resolve(path) .. " is missing on this machine")
  end
  if not ok then error(file, 0) end
  if is_tree and not file.entries then
    refuse(path, target.fail, target, "ensure.refused", what, "the source is a file; use `copy`")
  end
  return file
end

---@param file ensure.Source
---@return string
function source.content(file)
  if file.content then return file.content end
  if with_local_reads(machine.stat, file.path).size > 64 * states.SMALL then
    frames.fail("ensure.refused", file.path .. " is larger than 64MiB, the limit for templates, containers and pods")
  end
  return with_local_reads(machine.read_file, file.path)
end

--- A file on the target itself. In a plan it may be the result of an earlier step.
---@param target ensure.Target
---@param path string
---@param what string
---@param timeout number
---@return ensure.Source  without `sha256`, if only the run will know the file
---@return ensure.Source?  the same content where it can be read now; nil: nowhere
function source.on_target(target, path, what, timeout)
  if path:find("%c") then target:fail("usage.argument", (what:gsub("%c", "?")), "the path has a control character") end
  local found = native.internal("ensure/paths/probe").path(target, path, { follow = true, timeout = timeout })
  local state = found.state --[[@as ensure.Wanted]]
  if state.type ~= "file" and not found.is_uncertain then
    target:fail("ensure.refused", what, ("%s is %s"):format(path, state.type == "absent" and "missing on the target"
      or states.text(state)))
  end
  local file = { path = found.path, sha256 = state.type == "file" and state.detail or nil, host = target }
  return file, file.sha256 and (state.stamp and file or state.source) or nil
end

--- Runs a script that reads the file, on the machine that has it. The script gets the path as $1.
---@param file ensure.Source
---@param command ensure.Command  with the action and the further arguments as `args`
---@return string
function source.examine(file, command)
  table.insert(command.args, 2, file.path)
  if file.host then
    command.touches = native.internal("ensure/model").read_path(file.path)
    return file.host:read(command)
  end
  local here = native.internal("ensure/target").new(machine, {})
  command.touches = file.path
  return with_local_reads(here.read, here, command)
end

return source
