-- Looks at files that may be missing or unreadable, for the search of an Ansible project. Neither is an error.
local native = ...

local machine = native.globals.require("local")

local files = {}

local MOST_LINKS = 40

---@param read function  of the module `local`
---@param ... any
---@return any
local function quietly(read, ...)
  local ok, result = native.pcall(read, ...)
  if ok then return result end
  if native.is_stop(result) or not native.is_error(result) or not result.code:find("^local%.") then error(result, 0) end
end

--- Follows links.
---@param path string
---@return table?  FileInfo
function files.info(path) return path ~= "" and quietly(machine.exists, path) or nil end

---@param prefix string  a directory with a slash; empty for the working directory
---@return table[]  FileInfo
function files.list(prefix) return quietly(machine.list, prefix .. ".") or {} end

--- nil for all but a regular file of at most 1 MiB.
---@param path string
---@return string?
function files.text(path)
  local info = files.info(path)
  return info and info.type == "file" and quietly(machine.read_file, path, { max_size = "1MiB" }) or nil
end

--- The absolute path without links; nil: it does not exist.
---@param path string
---@return string?
function files.real(path)
  local real, links = path:find("^/") and "" or native.absolute_path("."):gsub("/$", ""), 0
  while path:find("[^/]") do
    local name, rest = path:match("^/*([^/]+)(.*)$")
    local info = name ~= "." and name ~= ".." and quietly(machine.stat, real .. "/" .. name, { follow = false })
    path = rest
    if name == ".." then
      real = real:match("^(.*)/") or ""
    elseif name ~= "." and (not info or links > MOST_LINKS) then
      return nil
    elseif info and info.target then
      real, path, links = info.target:find("^/") and "" or real, info.target .. rest, links + 1
    elseif info then
      real = real .. "/" .. name
    end
  end
  return real == "" and "/" or real
end

--- The path quoted for a shell, if necessary.
---@param path string
---@return string
function files.word(path) return path:find("^[%w_./,@%%+=:-]+$") and path or "'" .. path:gsub("'", "'\\''") .. "'" end

return files
