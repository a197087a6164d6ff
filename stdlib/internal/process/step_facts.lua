-- Reads what a ready step has remembered (notes.step_memory).
local native = ...

local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")

local facts = {}

--- Older journals have the masked path, which a step's backup may share with its other facts.
---@param step_path string
---@param name string
---@return any
local function read_masked(step_path, name)
  local memory, masked = notes.step_memory, native.redact_as_stored(step_path .. "/" .. name)
  if not native.recorded(memory.kind, masked, memory.name) then return nil end
  local folder = native.run_folder()
  for _, record in ipairs(native.read_run(folder).records) do
    local value = memory:owns(record) and record.path == masked and native.stored_value(folder.path, record.value)
    if type(value) == "table" then
      local is_backup = tostring(value.path):sub(-16) == step_kind.id_of(step_path)
      if is_backup and name:find("backup$") or value.digest and name == "before" then return value end
    end
  end
end

---@param step_path string
---@param name string
---@return any  nil: not recorded
function facts.read(step_path, name)
  local record = notes.step_memory(step_path, name):read()
  local fetched = native.internal("process/run").fetched
  if fetched and fetched.hides(step_path, record) then return nil end
  if record then return record.value end
  return read_masked(step_path, name)
end

return facts
