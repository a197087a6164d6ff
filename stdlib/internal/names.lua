-- Sorted keys, and patterns in which * is any text.
local native = ...

local names = {}

--- The keys of a table, sorted as texts.
---@param map table?
---@return any[]
function names.sorted(map)
  local keys = {}
  for key in pairs(map or {}) do keys[#keys + 1] = key end
  table.sort(keys, function(one, other) return tostring(one) < tostring(other) end)
  return keys
end

---@param pattern string
---@param text string
---@return boolean
function names.matches(pattern, text)
  local first, middle, last = pattern:match("^([^*]*)(.*%*)([^*]*)$")
  if not first then return pattern == text end
  if text:sub(1, #first) ~= first then return false end
  local position = #first
  for part in middle:gmatch("[^*]+") do
    local _, found = text:find(part, position + 1, true)
    if not found then return false end
    position = found
  end
  return #text - #last >= position and text:sub(#text - #last + 1) == last
end

--- True if one of two patterns matches the other.
---@param one string
---@param other string
---@return boolean
function names.overlap(one, other) return names.matches(one, other) or names.matches(other, one) end

--- What a Lua file is, by its last `return` at the start of a line.
---@param text string
---@return "procedure"|"library"|"script"
function names.kind_of(text)
  local line = ("\n" .. (native.decode_text(text, true).text or text)):match("^.*\n(return[^\n]*)")
  if not line then return "script" end
  local defines_other = line:find("ensure%.define") or line:find("library%.define") or line:find("ops%.ensure")
    or line:find("ops%.library")
  return line:find(".define", 1, true) and not defines_other and "procedure" or "library"
end

--- The summary of a procedure, or the first sentence of a script's opening comment. A usage line before that sentence,
--- "opshost run NAME ARGUMENTS: ", is left out.
---@param text string
---@return string
function names.summary_of(text)
  local declared = names.kind_of(text) == "procedure" and text:match('summary = "([^"]*)')
  if declared then return declared end
  local lines = {}
  for line in text:gmatch("([^\r\n]*)\r?\n?") do
    if line:sub(1, 3) ~= "-- " then break end
    lines[#lines + 1] = line:sub(4)
  end
  local sentence = (table.concat(lines, " ") .. " "):match("^(.-%.) ") or lines[1] or ""
  local purpose = sentence:match("^opshost run .-: (.-)%.?$")
  return purpose and purpose:sub(1, 1):upper() .. purpose:sub(2) or sentence
end

return names
