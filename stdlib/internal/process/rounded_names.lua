-- A journal may have the name of a step with a rounded integer, "delete 1.2345678901235e+15", where the script has all
-- digits. Under its exact name the step would seem new, and run again.
local native = ...

local notes = native.internal("journal/notes")

--- A recorded path -> the exact name that has it. Several integers have the same rounded text.
---@type table<string, string?>
local owners = {}

--- The texts that the name may have had: each long integer by itself may have been exact or rounded.
---@param name string
---@param budget integer  of integers that are varied, which bounds the time
---@return string[]
local function forms_of(name, budget)
  local head, digits, rest = name:match("^(.-)(" .. ("%d"):rep(15) .. "%d*)(.*)$")
  if not head or budget == 0 then return { name } end
  local number, forms = tonumber(digits) --[[@as number]], {}
  for _, tail in ipairs(forms_of(rest, budget - 1)) do
    for _, text in ipairs { digits, ("%.14g"):format(number), ("%.0f"):format(number) } do
      forms[#forms + 1] = head .. text .. tail
    end
  end
  return forms
end

---@param path string
---@return boolean
local function is_recorded(path)
  if notes.script_fact(path):read() or native.recorded("try", path) or native.recorded("require", path) then
    return true
  end
  return (native.recorded_steps(path)[1] or native.group_ended(path) or native.cleanup_state(path)
    or native.answer(path)) and true or false
end

--- The name as the journal has it.
---@param prefix string  of its path
---@param name string
---@return string
return function(prefix, name)
  -- The exact name comes first.
  for _, earlier in ipairs(forms_of(name, 4)) do
    local path = prefix .. earlier
    if (owners[path] or name) == name and is_recorded(path) then
      owners[path] = name
      return earlier
    end
  end
  return name
end
