-- Tar archives for the model.
local native = ...

local disk = native.internal("test/disk")
local values = native.internal("test/values")

local archives = {}

---@param text string
---@param size integer
---@return string
local function padded(text, size) return text .. ("\0"):rep(-#text % size) end

--- POSIX.1-1988 (ustar), without compression.
--- Tests have the SHA-256 of the result as a constant, so its bytes must never change.
---@param files table<string, string>
---@return string
function archives.pack(files)
  local parts = {}
  for i, name in ipairs(values.sorted_keys(files)) do
    if #name == 0 or #name > 100 then
      error(native.new_error("usage.argument", "a path in the archive must have 1 to 100 bytes: " .. name), 0)
    end
    local head = padded(name, 100) .. ("%07o %07o %07o %011o %011o "):format(420, 0, 0, #files[name], 0)
    local tail, sum = padded("0", 101) .. "ustar\00000", 0
    for _, byte in ipairs { (head .. (" "):rep(8) .. tail):byte(1, -1) } do sum = sum + byte end
    parts[i] = padded(head .. ("%07o "):format(sum) .. tail, 512) .. padded(files[name], 512)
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
