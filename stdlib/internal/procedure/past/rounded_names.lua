-- A journal may have the name of a step with a rounded integer, "delete 1.2345678901235e+15", where the script has all
-- digits. Under its exact name the step would seem new, and run again.
local native = ...

--- A recorded path -> the exact name that has it. Several integers have the same rounded text.
---@type table<string, string?>
local owners = {}

---@param digits string
---@return string?
local function rounded(digits)
  local number = tonumber(digits)
  return number >= 1e14 and number < 2 ^ 53 and tostring(number) or nil
end

---@param path string
---@return boolean
local function is_recorded(path)
  for _, kind in ipairs { "fact", "try", "require" } do
    if native.recorded(kind, path) then return true end
  end
  return (native.recorded_steps(path)[1] or native.group_ended(path) or native.cleanup_state(path)
    or native.answer(path)) and true or false
end

--- The name as the journal has it.
---@param prefix string  of its path
---@param name string
---@return string
return function(prefix, name)
  local earlier = name:gsub("%d+", rounded)
  local path = prefix .. earlier
  if earlier == name or (owners[path] or name) ~= name or not is_recorded(path) then return name end
  owners[path] = name
  return earlier
end
