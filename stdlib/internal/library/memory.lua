-- Small values that a library keeps between the calls of a plain script. docs/internals/formats.md has the file.
local native = ...

local memory = {}

local LARGEST = 64 * 1024

---@param library library.Library
---@param key string
---@return string
local function path_of(library, key)
  return ("%s/memory-%s-%s.json"):format(native.state_folder(), library.name, native.sha256(key):sub(1, 16))
end

---@param path string
---@param code string
---@param problem string
local function fail(path, code, problem) error(native.new_error(code, ("%s: %s"):format(path, problem)), 0) end

---@param library library.Library
---@param key string
---@return any
function memory.recall(library, key)
  local path = path_of(library, key)
  if not native.real_path(path) then return nil end
  local json = native.file_bytes(path, 0, LARGEST)
  if not json then fail(path, "journal.not_readable", "this account cannot read the file") end
  local is_json, stored = native.pcall(native.parse_json, json)
  if not is_json or type(stored) ~= "table" then fail(path, "journal.damaged", "the file is damaged; delete it") end
  return stored.value
end

---@param library library.Library
---@param key string
---@param value any
function memory.remember(library, key, value)
  if native.is_plan() or native.is_observe_only() then return end
  local path, json = path_of(library, key), native.redact(native.json_text { key = key, value = value }) .. "\n"
  if #json > LARGEST then fail(path, "usage.argument", ("the value has %d bytes; at most 64 KiB fit"):format(#json)) end
  local failure = native.put_state_file(path, json)
  if failure then fail(path, "journal.not_writable", "the file cannot be written: " .. failure) end
end

return memory
