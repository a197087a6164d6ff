-- The field `page` of a saved plan: the sections of page.lua as one list of rows, so that each is a line of the file.
local native = ...

local classifier = native.internal("secrets/classifier")
local text = native.internal("front/text")
local values = native.internal("secrets/values")

local saved_page = {}

local STYLES = { good = "good", bad = "bad", strong = "strong", warning = "warning" }
-- A shorter value would blank ordinary words.
local SHORTEST_WITHHELD = 4
-- The kinds of parameters whose values can be any word.
local FREE_TEXTS = { string = true, strings = true }

---@class plan.SavedPage
---@field rows table[]
---@field diffs table<string, plan.SavedDiff>
---@field withheld string[]  the values that must not appear in the file
---@field batches string[]  see plan/notes.lua
---@field clock plan.Clock?

--- True for the word after "--auth" or "--admin-pin", whatever it looks like, but not after "--auth-plugin". A plain
--- word after "--key" is the name of a setting.
---@param flag string
---@param value string
---@return boolean
local function follows_name(flag, value)
  return not flag:find("^%-%-keys?$") and classifier.of_name(flag:match("%a*%A*$")) ~= nil
    and values.is_secret(value, values.CERTAIN)
end

--- True if the value of a procedure's parameter may be a secret. The classifier sees it as a line of a private file.
---@param flag string
---@param value string
---@return boolean
function saved_page.is_secret_parameter(flag, value)
  -- To the classifier, the letters of other alphabets are symbols, which make a word look like a password.
  local line = flag:sub(3) .. "=" .. value:gsub("[\128-\255]", "x")
  if FREE_TEXTS[native.internal("plan/notes").takes_value[flag]] and follows_name(flag, value) then return true end
  return classifier.find(line, { is_private = true })[1] ~= nil or native.redact_as_stored(value) ~= value
    or native.without_credentials(value) ~= value
end

--- True if an argument of a plain script may be a secret, by itself or because of the words before it.
---@param words string[]
---@param index integer
---@return boolean
function saved_page.has_secret(words, index)
  local before = index > 2 and table.concat(words, " ", 2, index - 1) .. " " or ""
  local line = before .. words[index]
  local function hides(masked) return masked:sub(-#words[index]) ~= words[index] end
  local flag, value = words[index]:match("^(%-[^=]+)=(.*)$")
  if not flag and index > 2 then flag, value = words[index - 1]:match("^%-[^=]+$"), words[index] end
  if flag and not text.starts(value, "-") and follows_name(flag, value) then return true end
  return words[index] ~= "" and (hides(native.without_credentials(line)) or hides(native.redact(line)))
end

--- The positions of the parameters that may be secrets.
---@param plan table
---@return table<integer, true?>
function saved_page.withheld(plan)
  local words, found = text.append({ "" }, text.map(plan.parameters, function(pair) return pair[2] end)), {}
  for i, pair in ipairs(plan.parameters) do
    found[i] = plan.is_script and saved_page.has_secret(words, i + 1)
      or not plan.is_script and saved_page.is_secret_parameter(pair[1], pair[2]) or nil
  end
  return found
end

--- A withheld value is also hidden where the script has put it: in a command, a message or a file.
---@param sections plan.Section[]
---@param model plan.Builder
---@return plan.SavedPage
function saved_page.of(sections, model)
  local is_withheld, withheld = saved_page.withheld(model.plan), {}
  for i, pair in ipairs(model.plan.parameters) do
    -- Each line of a value may become a row of its own.
    for _, value in ipairs(is_withheld[i] and text.unique(text.append({ pair[2] }, text.lines(pair[2]))) or {}) do
      withheld[#withheld + 1] = #value >= SHORTEST_WITHHELD and value or nil
    end
  end
  local function hidden(value)
    for _, word in ipairs(value and withheld or {}) do value = value:gsub(word:gsub("%p", "%%%0"), "***") end
    return value
  end
  local function shown(value) return value and native.without_short_secrets(hidden(value)) end
  local rows = {}
  for _, section in ipairs(sections) do
    rows[#rows + 1] = { section = section.is_target and "changes" or section.is_prose and "summary" or "list",
      text = section.title }
    text.append(rows, section)
  end
  for _, row in ipairs(rows) do row.text, row.detail, row.sign = shown(row.text), shown(row.detail), nil end
  for _, diff in pairs(model.diffs or {}) do
    local file, lines = hidden(native.internal("plan/render").safe(diff.file) or ""), hidden(diff.lines)
    diff.file, diff.lines, diff.compared = file, lines, diff.compared and file == diff.file and lines == diff.lines
  end
  return { rows = rows, diffs = model.diffs or {}, withheld = withheld, batches = model.notes.batches,
    clock = native.internal("plan/clock").for_saved_plan(withheld) }
end

---@param value any
---@return string?
local function as_text(value) return type(value) == "string" and value or nil end

--- The reverse of `of`. Somebody else has written the file, so no field is trusted to have its type.
---@param rows any  of version 1: lines of text
---@return plan.Section[]
function saved_page.sections_of(rows)
  local sections = {}
  for _, row in ipairs(type(rows) == "table" and rows or {}) do
    if type(row) ~= "table" then row = { text = row } end
    if row.section or not sections[1] then
      sections[#sections + 1] = { title = row.section and as_text(row.text), is_target = row.section == "changes",
        is_prose = row.section == "summary" }
    end
    if not row.section then
      table.insert(sections[#sections], { text = as_text(row.text) or "", detail = as_text(row.detail),
        prefix = (as_text(row.prefix) or ""):match("^[ -~]*"):sub(1, 36), style = STYLES[row.style],
        is_code = row.is_code == true })
    end
  end
  return sections
end

return saved_page
