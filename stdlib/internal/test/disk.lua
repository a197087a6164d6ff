-- The real files of `opshost test`. Test files get `local` with refusals; this module has the real functions.
local native = ...

local disk = {}

--- By qualified name, such as "local.read".
---@type table<string, function>
disk.real = setmetatable({}, { __index = function(real, name)
  local machine = require("local")
  return rawget(real, name) or machine[name:match("[^.]*$")]
end })

---@param path string
---@return string
function disk.read(path) return disk.real["local.read_file"](path, { max_size = "256MiB" }) end

---@param folder string
---@param path string
---@return string
function disk.resolve(folder, path) return path:find("^/") and path or native.absolute_path(folder .. "/" .. path) end

local root, count = nil, 0

--- The name of a new folder, which is deleted when opshost ends.
---@return string
function disk.scratch()
  root = root or disk.real["local.temp"] { prefix = "opshost-test-" }
  count = count + 1
  return root .. "/" .. count
end

--- The content of each file below a folder, by relative path.
---@param folder string
---@return table<string, string>
function disk.read_tree(folder)
  local files = {}
  if not disk.real["local.exists"](folder) then return files end
  for _, entry in ipairs(disk.real["local.list"](folder, { recursive = true })) do
    if entry.type == "file" then files[entry.name] = disk.read(folder .. "/" .. entry.name) end
  end
  return files
end

--- Shortens the paths in a text that are below the current folder.
---@param text string
---@return string
function disk.relative(text)
  local cwd = native.absolute_path("."):gsub("/$", "")
  return cwd == "" and text or (text:gsub(native.internal("test/values").as_pattern(cwd .. "/"), ""))
end

return disk
