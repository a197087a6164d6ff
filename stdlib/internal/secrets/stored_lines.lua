-- Journals are kept, and their reports are passed on. So they also omit lines in which the classifier found nothing,
-- if a word for credentials may refer to them. This covers the forms that the classifier does not know.
local native = ...

local values = native.internal("secrets/values")

local NEAR = 3
local COMMENTS = { "^[#;*%%!]", "^//", "^%-%-", "^/%*", "^<!%-%-" }

--- What connects the next line with a word for credentials above. Each format has its own marks, and any is enough.
---@class secrets.Reach
---@field open integer  brackets and tags
---@field indent integer?  deeper lines belong to the word, and so do the items of a list beside it
---@field quote string?
---@field to_end boolean?
---@field in_section boolean?
---@field in_paragraph boolean?  below a comment or a heading
---@field in_key boolean?
---@field is_continued boolean?

---@param text string
---@param pattern string
---@return integer
local function count(text, pattern) return select(2, text:gsub(pattern, "")) end

---@param text string
---@return integer
local function left_open(text)
  return count(text, "[%[{(]") + count(text, "<%a") - count(text, "[%]})]") - count(text, "</") - count(text, "/>")
end

--- Notes a line with a word for credentials.
---@param reach secrets.Reach
---@param text string  without its indentation
---@param indent integer
local function begin(reach, text, indent)
  local from, behind = 1, ""
  for first, word, stop in text:gmatch("()([%w_.\"'\128-\255-]+)%s*()") do
    if native.speaks_of_credentials(word) then
      from, behind = first --[[@as integer]], text:sub(stop, stop)
      break
    end
  end
  local is_comment = values.matches_any(text, COMMENTS) and not text:find("^%-%-%-%-%-")
  reach.in_section = reach.in_section or text:find("^%[") ~= nil
  reach.in_paragraph = reach.in_paragraph or is_comment or behind:find("^[,|]?$") ~= nil
  reach.in_key = reach.in_key or text:find("-----BEGIN", 1, true) and not text:find("-----END", 1, true)
  reach.to_end = reach.to_end or values.matches_any(text, { "<<", "^%$ANSIBLE_VAULT" })
  reach.indent = math.min(reach.indent or indent, indent)
  if reach.open <= 0 then reach.open = math.max(left_open(text), left_open(text:sub(from))) end
  for quote in (is_comment and "" or "\"'"):gmatch(".") do
    if not reach.quote and count(text, quote) % 2 == 1 then reach.quote = quote end
  end
end

--- True if the next line has a word for credentials, or belongs to one.
---@param reach secrets.Reach
---@param line string
---@return boolean
local function concerns_credentials(reach, line)
  local indent = line:find("%S") or #line + 1
  local text = line:match("^.*%S", indent) or ""
  if text:find("^%[") then reach.in_section = false end
  if text == "" then
    reach.in_paragraph = false
  elseif reach.indent and (indent < reach.indent or indent == reach.indent and not text:find("^%-")) then
    reach.indent = nil
  end
  local belongs = reach.to_end or reach.in_section or reach.in_paragraph or reach.is_continued or reach.open > 0
    or reach.quote or reach.in_key or reach.indent and text ~= ""
  if reach.open > 0 then reach.open = reach.open + left_open(text) end
  if reach.quote and count(text, reach.quote) % 2 == 1 then reach.quote = nil end
  if text:find("-----END", 1, true) then reach.in_key = false end
  local speaks = native.speaks_of_credentials(text)
  if speaks then begin(reach, text, indent) end
  reach.is_continued = (belongs or speaks) and text:byte(-1) == 92
  return belongs and true or speaks
end

--- True for a line with an option such as -p, a login, a hash or a random word.
---@param line string
---@return boolean
local function is_doubtful(line)
  if line:find(" %-[pu]") then return true end
  for word in line:gmatch("%S+") do
    if #word >= 8 and word:find("%d") and word:find("%l") and word:find("%u") and word:find("[!$%%&*?#^~]")
      or word:find("^[^:/]*[:/].*@") or #word > 16 and count(word, "%$") > 1 then
      return true
    end
    for run in word:gmatch("[%w+]+") do
      if #run >= 32 or #run >= 16 and run:find("%A") then return true end
    end
  end
  return false
end

--- Adds the changed lines of one of the two texts that have to be hidden.
---@param script table[]
---@param real string[]
---@param sign string  "-": the old text, "+": the new one
---@param hidden table<integer, true>
local function find_hidden(script, real, sign, hidden)
  local indexes, last = {}, 0
  for i, entry in ipairs(script) do
    if entry[1] == " " or entry[1] == sign then indexes[#indexes + 1] = i end
    if entry[1] == sign then last = #indexes end
  end
  local reach, near, is_manifest = { open = 0 }, {}, false
  for number, i in ipairs(last > 0 and indexes or {}) do
    is_manifest = is_manifest or real[i]:find("^%s*\"?kind\"?: *[\"']?%a+Secret") ~= nil
    if number <= last + NEAR and concerns_credentials(reach, real[i]) then
      -- A masked value explains the word, so the lines around it stay.
      local distance = script[i][2] == real[i] and NEAR or 0
      for other = number - distance, number + distance do near[other] = true end
    end
  end
  for number, i in ipairs(indexes) do
    local line = script[i][2]
    if script[i][1] == sign and (line == real[i] and (near[number] or is_manifest) or is_doubtful(line)) then
      hidden[i] = true
    end
  end
end

--- The result of diff.compare for a journal; nil if none of its changed lines is left.
---@param script table[]  with masked lines
---@param real string[]  the line of each entry before the masking
---@return table[]?
return function(script, real)
  local hidden, stored, has_lines = {}, {}, false
  find_hidden(script, real, "-", hidden)
  find_hidden(script, real, "+", hidden)
  for i, entry in ipairs(script) do
    stored[i] = hidden[i] and { entry[1], "***\n", entry[3], entry[4] } or entry
    has_lines = has_lines or entry[1] ~= " " and not hidden[i]
  end
  return has_lines and stored or nil
end
