-- Tar archives for the model.
local native = ...

local disk = native.internal("test/disk")
local values = native.internal("test/values")

local archives = {}

--- Without compression.
---@param files table<string, string>
---@return string
function archives.pack(files)
  local parts = {}
  for i, name in ipairs(values.sorted_keys(files)) do
    if name == "" then error(native.new_error("usage.argument", "a path in the archive is empty"), 0) end
    local size = #files[name]
    parts[i] = native.tar_header(name, "0", size, tonumber("644", 8), 0) .. files[name] .. ("\0"):rep(-size % 512)
  end
  return table.concat(parts) .. ("\0"):rep(1024)
end

local UNPACK = 'umask 022; mkdir new && tar -xpof archive -C new --strip-components "$0"'
local unpacked = {}

--- The members of an archive that the step has checked, by their path.
---@param content string
---@param strip string
---@return table<string, table>
function archives.unpack(content, strip)
  local key = native.sha256(content) .. strip
  if not unpacked[key] then
    local folder, members = disk.scratch(), {}
    native.create_file(folder .. "/archive", content)
    disk.real["local.read"]({ "sh", "-c", UNPACK, strip }, { cwd = folder })
    for _, entry in ipairs(disk.real["local.list"](folder .. "/new", { recursive = true })) do
      members[entry.name] = { type = entry.type, mode = entry.mode, target = entry.target,
        content = entry.type == "file" and disk.read(folder .. "/new/" .. entry.name) or nil }
    end
    unpacked[key] = members
  end
  return values.copy(unpacked[key])
end

return archives
