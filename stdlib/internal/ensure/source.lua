-- A file of this machine that a step sends. It is read only when the step runs, so a rollback does not need it.
local native = ...

local frames = native.internal("procedure/frame")
local states = native.internal("ensure/states")
local with_local_reads = native.internal("with_local_reads")
local machine = native.globals.require("local")

---@class ensure.Source
---@field path string  absolute
---@field size integer
---@field sha256 string
---@field mode string?
---@field modified number?  nil: a planned change writes the file
---@field content string?  nil: the file is large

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

--- path, size and time of a large file -> its checksum. The target verifies what it receives.
local checksums = {}

---@param path string
---@return ensure.Source
function source.open(path)
  path = resolve(path)
  local planned = native.is_plan() and native.internal("plan/texts")
  if planned and planned.find(machine, path, {}) then
    local content = planned.read(machine, path, {}, function() return with_local_reads(machine.read_file, path) end)
    return { path = path, size = #content, content = content, sha256 = native.sha256(content) }
  end
  local info = with_local_reads(machine.stat, path)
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

---@param file ensure.Source
---@return string
function source.content(file)
  if file.content then return file.content end
  if with_local_reads(machine.stat, file.path).size > 64 * states.SMALL then
    frames.fail("ensure.refused", file.path .. " is larger than 64MiB, the limit for templates, containers and pods")
  end
  return with_local_reads(machine.read_file, file.path)
end

return source
