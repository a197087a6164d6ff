-- The reads and variables of a run may hold a password that nothing labels as one. So they are in files beside the
-- journal that only their owner can read, and the journal has only references. See docs/internals/formats.md.
local native = ...

local run = native.internal("process/run")

local private_file = { LARGEST = 16 * 1024 * 1024 }

local CHECK_LENGTH = 16

local user = native.user_id()
--- A file may be deleted and written again, so a position in it would not identify an entry.
local process_tag, written = native.sha256(native.random_bytes(8)):sub(1, 8), 0
local folder = native.run_folder().path
--- file -> reference -> text
---@type table<string, table<string, string>?>
local loaded = {}

--- Each user has a file of their own, because the members of a team continue each other's runs.
---@param name string
---@param owner string|integer
---@return string
local function path_of(name, owner) return folder .. "/" .. name .. "-" .. owner end

--- An entry that a crash has torn is left out.
---@param path string
---@return table<string, string>
local function read_entries(path)
  local CHUNK, chunks = 65536, {}
  repeat
    chunks[#chunks + 1] = native.file_bytes(path, #chunks * CHUNK, CHUNK) or ""
  until #chunks[#chunks] < CHUNK or #chunks * CHUNK >= private_file.LARGEST
  local content, entries, position = table.concat(chunks), {}, 1
  while true do
    local reference, length, check, first = content:match("\nentry (%S+) (%d+) (%x+)\n()", position)
    if not reference then return entries end
    local text = content:sub(first, first + math.min(tonumber(length) or 0, #content) - 1)
    local is_whole = native.sha256(text):sub(1, CHECK_LENGTH) == check
    entries[reference] = is_whole and text or nil
    position = is_whole and first + #text or first
  end
end

---@param name string  of the file
---@param text string
---@param is_durable boolean?  without it the entry survives the process, but perhaps not the machine
---@return string? reference  nil: it is not stored, so a resume will ask
---@return string? failure  why
function private_file.add(name, text, is_durable)
  -- The pod of a shard does not outlive it.
  if run.shard or native.is_plan() then return nil end
  written = written + 1
  local path, reference = path_of(name, user), user .. "." .. process_tag .. "." .. written
  local head = "\nentry " .. reference .. " " .. #text .. " " .. native.sha256(text):sub(1, CHECK_LENGTH) .. "\n"
  local failure = native.append_private_file(path, head .. text, private_file.LARGEST, is_durable or false)
  if failure then return nil, failure end
  if loaded[path] then loaded[path][reference] = text end
  return reference
end

---@param name string
---@param reference string
---@return string?  nil: the file is missing, damaged, or belongs to another user
function private_file.get(name, reference)
  local path = path_of(name, reference:match("^%d*"))
  loaded[path] = loaded[path] or read_entries(path)
  return loaded[path][reference]
end

--- A file that cannot be deleted goes with its run.
---@param name string
function private_file.delete(name)
  loaded[path_of(name, user)] = nil
  if not native.is_plan() then native.remove_tree(path_of(name, user)) end
end

return private_file
