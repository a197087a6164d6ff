-- UTF-8 texts as Python sees them: by character, and with Unicode's whitespace.
local unicode = {}

unicode.CHARACTER = ".[\128-\191]*"

---@param text string
---@return string[]
function unicode.characters(text)
  local characters = {}
  for character in text:gmatch(unicode.CHARACTER) do characters[#characters + 1] = character end
  return characters
end

---@param text string
---@return integer
function unicode.length(text) return #text:gsub("[\128-\191]", "") end

---@param character string
---@return integer
function unicode.code(character)
  local code = character:byte()
  if #character > 1 then code = code % 2 ^ (7 - #character) end
  for i = 2, #character do code = code * 64 + character:byte(i) % 64 end
  return code
end

---@param code integer
---@return string
function unicode.character(code)
  if code < 128 then return string.char(code) end
  local tail = ""
  repeat
    tail, code = string.char(128 + code % 64) .. tail, math.floor(code / 64)
  until code < 2 ^ (6 - #tail)
  return string.char(256 - 2 ^ (7 - #tail) + code) .. tail
end

---@param text string
---@return table<string, true>
function unicode.set_of(text)
  local set = {}
  for character in text:gmatch(unicode.CHARACTER) do set[character] = true end
  return set
end

unicode.SPACES = unicode.set_of(" \t\n\v\f\r\28\29\30\31\u{85}\u{a0}\u{1680}\u{2028}\u{2029}\u{202f}\u{205f}\u{3000}")
for code = 0x2000, 0x200a do unicode.SPACES[unicode.character(code)] = true end

--- The position of the first character from `at` on that is not in the set.
---@param text string
---@param at integer
---@param set table<string, true>?  default: whitespace
---@return integer
function unicode.skip(text, at, set)
  while true do
    local character = text:match(unicode.CHARACTER, at)
    if not (set or unicode.SPACES)[character] then return at end
    at = at + #character
  end
end

---@param text string
---@param characters string?  default: whitespace
---@return string
function unicode.lstrip(text, characters)
  return text:sub(unicode.skip(text, 1, characters and unicode.set_of(characters)))
end

---@param text string
---@param characters string?  default: whitespace
---@return string
function unicode.rstrip(text, characters)
  local set, last = characters and unicode.set_of(characters) or unicode.SPACES, #text
  while true do
    local first = last
    while first > 1 and text:find("^[\128-\191]", first) do first = first - 1 end
    if not set[text:sub(first, last)] then return text:sub(1, last) end
    last = first - 1
  end
end

local LINE_BREAKS = unicode.set_of("\n\r\v\f\28\29\30\u{85}\u{2028}\u{2029}")

---@param text string
---@return string[]
function unicode.lines(text)
  local lines, from = {}, 1
  text = text:gsub("\r\n", "\n")
  for at, character in text:gmatch("()([%c\194\226][\128-\191]*)") do
    if LINE_BREAKS[character] then lines[#lines + 1], from = text:sub(from, at - 1), at + #character end
  end
  if from <= #text then lines[#lines + 1] = text:sub(from) end
  return lines
end

return unicode
