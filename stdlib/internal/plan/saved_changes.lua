-- The changes of the saved plan that this run is held to. A change that plans of older versions lack is checked here
-- first, because sending it would end the run.
local native = ...

local saved_changes = {}

---@type table[]|false|nil
local known

---@return table[]|false  false: there is no such plan
function saved_changes.list()
  if known == nil then
    local folder, plan = native.run_folder(), nil
    for _, record in ipairs(native.parse_json(native.run_json(folder)).records) do plan = record.plan or plan end
    known = plan ~= nil and native.stored_value(folder.path, plan.document).changes
  end
  return known
end

---@param change table
---@param path string
---@return boolean
local function is_of_step(change, path)
  return change.step == path or native.planned_text_here(change.step or "") == path
end

--- False if the run is held to a plan that has no change in this step.
---@param path string
---@return boolean
function saved_changes.allow_step(path)
  local changes = not native.is_plan() and saved_changes.list()
  for _, change in ipairs(changes or {}) do
    if is_of_step(change, path) then return true end
  end
  return not changes
end

--- Whether a command of the plan has this word. Of a long one, the plan has only the checksum.
---@param word string
---@param path string?  only the commands of this step count
---@return boolean
function saved_changes.has_word(word, path)
  local changes = not native.is_plan() and native.step_path() and saved_changes.list()
  -- The checksum is that of the word without its secrets.
  local checksum = native.sha256(native.redact_as_stored(word))
  for _, change in ipairs(changes or {}) do
    for _, argument in ipairs((not path or is_of_step(change, path)) and change.arguments or {}) do
      for _, planned in ipairs(type(argument) == "table" and argument or {}) do
        if planned == word or type(planned) == "table" and planned.sha256 == checksum then return true end
      end
    end
  end
  return false
end

return saved_changes
