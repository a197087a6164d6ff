-- Regular expressions, on PCRE2 (bindings/data/regex).
local native = ...

local find_matches = native.globals.require("data") and native.hidden("data").regex_matches

local regex = {}

---@class regex.Match
---@field first integer
---@field last integer
---@field [integer] string?  the text of a group; 0: of the whole match

---@class regex.Matches
---@field groups integer
---@field names table<string, integer>
---@field [integer] regex.Match

---@param pattern string
---@param text string
---@param options { ignore_case: boolean?, multiline: boolean?, anchored: boolean?, most: integer? }
---@return regex.Matches?
---@return string?  why the expression is invalid or too slow: "is invalid at offset 3: ..."
function regex.matches(pattern, text, options)
  local found = find_matches(pattern, text, options)
  if found.problem ~= "" then return nil, found.problem end
  local matches, bounds = { groups = found.groups, names = found.names }, found.bounds
  for at = 1, #bounds, 2 * (found.groups + 1) do
    local match = { first = bounds[at], last = bounds[at + 1] }
    for group = 0, found.groups do
      local first = bounds[at + 2 * group]
      match[group] = first > 0 and text:sub(first, bounds[at + 2 * group + 1]) or nil
    end
    matches[#matches + 1] = match
  end
  return matches
end

return regex
