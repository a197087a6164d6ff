-- Compares values, and writes them as Lua.
local values = {}

local ESCAPES = { ["\n"] = "\\n", ["\r"] = "\\r", ["\t"] = "\\t", ['"'] = '\\"', ["\\"] = "\\\\" }

---@param text string
---@return string
local function quoted(text)
  return '"' .. text:gsub('[%c"\\]', function(char) return ESCAPES[char] or ("\\%03d"):format(char:byte()) end) .. '"'
end

--- The value as a Lua expression.
---@param value any
---@param special? fun(value: any): string? the text of values that it knows better
---@param depth integer?
---@return string
function values.literal(value, special, depth)
  local known = special and special(value)
  if known then return known end
  if type(value) == "string" then return quoted(value) end
  if type(value) ~= "table" then return tostring(value) end
  depth = (depth or 0) + 1
  if depth > 8 then return "{...}" end
  local items, named = {}, {}
  for i, item in ipairs(value) do items[i] = values.literal(item, special, depth) end
  for key, item in pairs(value) do
    if not items[key] then
      local name = type(key) == "string" and key:match("^[%a_][%w_]*$") or "[" .. values.literal(key, nil, depth) .. "]"
      named[#named + 1] = name .. " = " .. values.literal(item, special, depth)
    end
  end
  table.sort(named)
  for _, text in ipairs(named) do items[#items + 1] = text end
  return "{" .. table.concat(items, ", ") .. "}"
end

--- The first place at which two values differ, such as `.files["/etc/hosts"]`; nil: they are equal by content.
---@param one any
---@param other any
---@return string? path
---@return any one
---@return any other
function values.difference(one, other)
  if type(one) ~= "table" or type(other) ~= "table" or rawequal(one, other) then
    if one == other then return nil end
    return "", one, other
  end
  local first, left, right
  for side, from in ipairs { one, other } do
    for key, value in pairs(from) do
      local path, a, b
      if side == 1 then
        path, a, b = values.difference(value, other[key])
      elseif one[key] == nil then
        path, b = "", value
      end
      path = path and (type(key) == "string" and key:find("^[%a_][%w_]*$") and "." .. key
        or "[" .. values.literal(key) .. "]") .. path
      if path and (not first or path < first) then first, left, right = path, a, b end
    end
  end
  return first, left, right
end

---@generic T
---@param value T
---@return T
function values.copy(value)
  if type(value) ~= "table" then return value end
  local copy = {}
  for key, item in next, value do copy[key] = values.copy(item) end
  return copy
end

---@param map table
---@return any[]
function values.sorted_keys(map)
  local keys = {}
  for key in next, map do keys[#keys + 1] = key end
  table.sort(keys)
  return keys
end

---@param text string
---@return string pattern that matches this text
function values.as_pattern(text) return (text:gsub("%p", "%%%0"):gsub("%z", "%%z")) end

--- Lua itself finds a mistake in a pattern only when a text matches up to it.
---@param pattern string
---@return boolean
function values.is_pattern(pattern)
  local bare = pattern:gsub("%%%%", "x"):gsub("%%b..", "b"):gsub("%%.", "x"):gsub("%[%^?.[^%]]*%]", "x")
  return not bare:find("[%[%%]") and not bare:gsub("%b()", ""):find("[()]")
end

return values
