-- Takes one `setting` back in a YAML, JSON, XML, INI, properties or shell text that others have changed since.
local native = ...

local line_reversal = native.internal("ensure/content/line_reversal")
local text = native.internal("front/text")

---@class ensure.DocumentSetting
---@field format string
---@field key string|any[]
---@field open fun(whole: string): any  returns an editor of `data`
---@field apply fun(whole: string): string  the step's edit

---@param setting ensure.DocumentSetting
---@param whole string
---@return string?  nil: the key is not set
local function value_in(setting, whole)
  local value = setting.open(whole):get(setting.key)
  if value == nil then return nil end
  return native.globals.require("data").to_json(value)
end

--- The names in the path of a key.
---@param key string|any[]
---@return string[]?  nil: it has a position in a list, which may be that of another element now
local function names_of(key)
  if type(key) == "string" then return not key:find("[%[\"'\\]") and text.words(key, "[^.]+") or nil end
  local names = text.map(key, function(name) return type(name) == "string" and name end)
  return #names == #key and names or nil
end

--- Removes the maps above the key that the step has created, unless somebody has put another key there.
---@param document any
---@param before any  the document before the step
---@param names string[]
local function remove_new_parents(document, before, names)
  for length = #names - 1, 1, -1 do
    local path = { unpack(names, 1, length) }
    local value = document:get(path)
    if before:get(path) ~= nil or type(value) == "table" and next(value) ~= nil then return end
    document:delete(path)
  end
end

--- For a text in which the lines of the key have moved or look different.
---@param setting ensure.DocumentSetting
---@param old string
---@param current string
---@return string?  nil: the value alone does not describe the old state
local function by_editor(setting, old, current)
  local document, before, format = setting.open(current), setting.open(old), setting.format
  local value, names = before:get(setting.key), names_of(setting.key)
  local is_tree = format == "yaml" or format == "json"
  local is_removed = document:get(setting.key) == nil
  if not names and (is_tree or format == "xml") then return nil end
  -- An element also has attributes and children, and the position of an assignment matters.
  if format == "xml" and (is_removed or value == nil) or (format == "shell" or format == "dotenv") and is_removed then
    return nil
  end
  if value ~= nil then
    document:set(setting.key, value)
  else
    document:delete(setting.key)
    if is_tree and names then remove_new_parents(document, before, names) end
  end
  return document:text()
end

--- The result of `by_diff`, which also restores the old quotes and comments; nil: it has changed more than the key.
---@param setting ensure.DocumentSetting
---@param old string
---@param new string
---@param current string
---@return string?
local function by_lines(setting, old, new, current)
  local result = line_reversal.by_diff(old, new, current)
  local ok, is_exact = native.pcall(function()
    return result and setting.apply(result) == current and value_in(setting, result) == value_in(setting, old)
  end)
  if not ok and native.is_stop(is_exact) then error(is_exact, 0) end
  return ok and is_exact and result or nil
end

--- `current` with the value that the key had in `old`. The editors raise for a duplicate key or a syntax error.
---@param setting ensure.DocumentSetting
---@param old string
---@param new string
---@param current string
---@return string?
---@return ensure.ReversalProblem?
return function(setting, old, new, current)
  local before, now = value_in(setting, old), value_in(setting, current)
  if old == new or now == before then return current end
  if now ~= value_in(setting, new) then return nil, "changed" end
  local result = by_lines(setting, old, new, current) or by_editor(setting, old, current)
  if not result or value_in(setting, result) ~= before then return nil, "ambiguous" end
  return result
end
