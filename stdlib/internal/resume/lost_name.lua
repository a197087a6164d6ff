-- Tells early that an edit has removed a step, before the script has passed its place.
local native = ...

local dropped = native.internal("resume/dropped_steps")

---@type table<string, string?>
local contents = {}

--- True if a string of the source is the name, or a part of it from which the script builds it.
---@param source string
---@param name string
---@return boolean
local function has_name(source, name)
  for before, _, literal, after in source:gmatch("(%.?%.?) *([\"'])([^\n]-)%2 *([.:)]?[.:]?)") do
    local is_part = before == ".." or after == ".." or after == "):"
    local part = is_part and literal:match("[^%%][^%%][^%%]+")
    if literal == name or part and name:find(part, 1, true) then return true end
  end
  return false
end

--- True if the file that had the step is edited, and no longer has its name.
---@param step procedure.RecordedStep
---@return boolean
return function(step)
  local own = (step.at or ""):match("([^/]+):%d+$")
  for _, file in ipairs(dropped.files) do
    if file:match("[^/]*$") == own then
      contents[file] = contents[file] or native.file_bytes(file, 0, dropped.LARGEST_SCRIPT) or ""
      if not has_name(contents[file], step.name) then return true end
    end
  end
  return false
end
