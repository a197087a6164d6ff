-- Digests of what ready steps want and leave. These values can be secrets, and a plain checksum would allow guessing
-- them. So each run has a random key, which is in a file beside its journal and in no record.
local native = ...

local run = native.internal("process/run")
local shapes = native.internal("shapes")
local text = native.internal("front/text")

local digest = {}

local KEY_LENGTH, LENGTH = 64, 12

---@type string|false|nil
local key

--- False if the key cannot be kept: the pod of a shard does not outlive it, or the disk is full.
---@return string|false
local function read_key()
  if run.shard then return false end
  local file = native.run_folder().path .. "/digest-key"
  local stored = native.file_bytes(file, 0, KEY_LENGTH)
  if stored and #stored == KEY_LENGTH then return stored end
  -- An older opshost kept the key private, also in a shared state directory. Its owner may continue the run again.
  if not stored and native.real_path(file) then return false end
  local random = native.file_bytes("/proc/sys/kernel/random/uuid", 0, 36)
  local new = random and native.sha256(random) or false
  if native.is_plan() then return new end
  return new and not native.put_state_file(file, new) and new
end

--- Digests are comparable only if this is equal. A copy of the journal on another machine gets a new key.
---@return string?  nil: there is no key, and so no digest
function digest.key_id()
  if key == nil then key = read_key() end
  return key and native.sha256(key):sub(1, 8) or nil
end

--- A text that is the same for equal data, also in another process.
---@param value any
---@param visiting table<table, true?>
---@return string
local function canonical(value, visiting)
  if type(value) == "number" then return ("%.17g"):format(value) end
  if type(value) == "string" then return #value .. ":" .. value end
  local secret = type(value) == "userdata" and native.reveal(value)
  if secret then return canonical(secret, visiting) end
  local name = (type(value) ~= "table" or not shapes.is_data(value)) and tostring(value):gsub("0x%x+", "") or ""
  if type(value) ~= "table" or visiting[value] then return name end
  visiting[value] = true
  local entries = {}
  for field, element in pairs(value) do
    entries[#entries + 1] = canonical(field, visiting) .. "=" .. canonical(element, visiting)
  end
  visiting[value] = nil
  table.sort(entries)
  return name .. "{" .. table.concat(entries, ",") .. "}"
end

--- Never record this one.
---@param value any
---@return string
function digest.unkeyed(value) return native.sha256(canonical(value, {})) end

---@param value any
---@return string?
function digest.of(value)
  return digest.key_id() and native.sha256(key .. digest.unkeyed(value)):sub(1, LENGTH)
end

--- A list, because the journal would mask a field with a name such as "password".
---@param attributes ensure.Attributes
---@return { name: string, digest: string }[]
function digest.of_each(attributes)
  return text.map(text.keys(attributes), function(name)
    return { name = name, digest = digest.of(attributes[name]) }
  end)
end

return digest
