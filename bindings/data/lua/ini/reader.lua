-- The sections and settings of an INI text, with their places. All positions count bytes from 1.
local native = ...

local hidden = native.hidden("data")

local LINES_BETWEEN_POLLS = 256
local ASK_DIALECT = 'name the dialect in the options: "mysql", "systemd" or "python"'
-- No-break, zero-width and wide spaces look like blanks, but become a part of a name or value.
local FALSE_BLANKS = { "\u{a0}", "\u{200b}", "\u{202f}", "\u{3000}", "\u{feff}" }

---@class data.IniEntry
---@field section string
---@field name string
---@field value string|true
---@field line integer
---@field first integer  of its first line
---@field after integer  after the break of its last line
---@field indent string
---@field name_after integer
---@field value_first integer
---@field value_after integer
---@field unclear string?  why readers differ on it; only in the plain dialect
---@field has_comment boolean?  between the lines of its value

---@class data.IniSection
---@field name string
---@field after integer  after its last setting, or its header
---@field last data.IniEntry?
---@field before_includes integer?  in the plain dialect, if it ends with `include` settings: where they begin

---@class data.IniReader
---@field source data.Source
---@field dialect data.IniDialect
---@field entries data.IniEntry[]
---@field sections data.IniSection[]  the first one is the part above all headers
---@field open data.IniEntry?  the setting that the next line may continue
---@field parts string[]  the lines of its value
---@field comment_seen boolean?  since its last line
local Reader = {}
Reader.__index = Reader

---@param text string
---@return string
local function trimmed(text) return text:match("^.*%S", text:find("%S") or #text + 1) or "" end

---@param line string
---@return boolean
local function ends_in_backslash(line)
  return line:sub(-1) == "\\" and #line:reverse():match("^\\*") % 2 == 1
end

function Reader:close()
  local entry = self.open
  if entry and #self.parts > 1 then
    local is_python = self.dialect.continues == "indent"
    local value = table.concat(self.parts, is_python and "\n" or "")
    entry.value = is_python and (value:match("^.*%S") or "") or trimmed(value)
  end
  self.open, self.comment_seen = nil, nil
end

--- Adds a further line to the open setting. False: the line begins something else.
---@param line string
---@param first integer
---@param after integer
---@return boolean
function Reader:continue(line, first, after)
  local entry, parts, how = self.open, self.parts, self.dialect.continues
  if not entry then return false end
  local content = trimmed(line)
  local is_deeper = content ~= "" and #line:match("^%s*") > #entry.indent
  if how == "backslash" and ends_in_backslash(parts[#parts]) then
    parts[#parts] = parts[#parts]:sub(1, -2) .. " "
    parts[#parts + 1] = line
  elseif how == "indent" and (is_deeper or content == "") then
    parts[#parts + 1] = content
    if content == "" then return true end
  else
    return false
  end
  entry.after, entry.value_after = after, first + #(line:match("^.*%S") or "")
  entry.has_comment = entry.has_comment or self.comment_seen
  self.sections[#self.sections].after = after
  return true
end

---@param text string
---@param at integer
function Reader:check_blanks(text, at)
  if not text:find("[\128-\255]") then return end
  for _, blank in ipairs(FALSE_BLANKS) do
    if text:sub(1, #blank) == blank or text:sub(-#blank) == blank then
      self.source:fail("data.syntax", at, native.describe(text)
        .. " begins or ends with a no-break, wide or invisible space; type an ordinary space instead")
    end
  end
end

--- Notes where the programs that read INI would not agree with the plain dialect.
---@param entry data.IniEntry
---@param before data.IniEntry?
function Reader:note_unclear(entry, before)
  local value = entry.value
  if (value == true and entry.name:find("[%s:]")) or entry.name:find("^[^%s:]+: ") then
    self.source:fail("data.syntax", entry.first, "this line is not NAME=VALUE; " .. ASK_DIALECT)
  end
  if before and (#entry.indent > #before.indent or before.unclear and #entry.indent > 0) then
    before.unclear, entry.unclear = "the indented line after it may continue it", "it may continue the line above"
  elseif before and tostring(before.value):sub(-1) == "\\" then
    entry.unclear = "it may continue the line above"
  elseif value ~= true and (value:find("%s[#;]") or value:find("^[#;]")) then
    entry.unclear = "a comment may follow its value"
  elseif value ~= true and value:sub(-1) == "\\" then
    entry.unclear = "the backslash at its end may continue it"
  end
end

---@param line string
---@param first integer
---@param after integer
---@param number integer
function Reader:take_setting(line, first, after, number)
  local dialect, section = self.dialect, self.sections[#self.sections]
  local content = dialect.without_comment and dialect.without_comment(line) or line
  local separator = content:find(dialect.separator)
  local indent, name = line:match("^%s*"), trimmed(content:sub(1, (separator or 0) - 1))
  if name == "" or not (separator or dialect.has_flags) then
    self.source:fail("data.syntax", first,
      "this line is not NAME=VALUE; add the name or the value, or make it a comment")
  end
  if dialect.needs_section and #self.sections == 1 then
    self.source:fail("data.syntax", first, "this setting is outside any section; add a line [SECTION] above it")
  end
  local name_after = first + #indent + #name
  ---@type data.IniEntry
  local entry = { section = section.name, name = name, value = true, line = number, first = first, after = after,
    indent = indent, name_after = name_after, value_first = name_after, value_after = name_after }
  self:check_blanks(name, first)
  if separator then
    local written = trimmed(content:sub(separator + 1))
    local start = content:find("%S", separator + 1) or content:match("^ ?()", separator + 1)
    entry.value = dialect.decode and dialect.decode(written) or written
    entry.value_first, entry.value_after = first + start - 1, first + start - 1 + #written
    self:check_blanks(written, entry.value_first)
    if dialect.continues then
      self.open, self.parts = entry, { dialect.continues == "indent" and written or content:sub(start) }
    end
  end
  if dialect.name == "plain" then
    self:note_unclear(entry, section.last)
    section.before_includes = name == "include" and (section.before_includes or section.after) or nil
  end
  self.entries[#self.entries + 1], section.last, section.after = entry, entry, after
end

---@param line string  without its break
---@param first integer
---@param after integer
---@param number integer
function Reader:take_line(line, first, after, number)
  local content, dialect = trimmed(line), self.dialect
  local stray = line:find("\r", 1, true)
  if stray then
    self.source:fail("data.syntax", first + stray - 1,
      "a carriage return is inside this line; save the text with Unix or Windows line endings")
  end
  if content:find("^[#;]") then
    self.comment_seen = self.open ~= nil
    return
  end
  if self:continue(line, first, after) then return end
  self:close()
  if content == "" or dialect.directive and content:find(dialect.directive) then return end
  if not content:find("^%[") then
    self:take_setting(line, first, after, number)
    return
  end
  local name = content:match(dialect.header)
  if not name then self.source:fail("data.syntax", first, 'this line is not [SECTION]; end it with "]"') end
  self:check_blanks(name, first)
  self.sections[#self.sections + 1] = { name = name, after = after }
end

---@param source data.Source
---@param dialect data.IniDialect
---@return data.IniReader
local function read(source, dialect)
  local text = source.text
  hidden.check_text(text, source.file)
  local at, number = text:match("^\u{feff}()") or 1, 0
  local reader = setmetatable(
    { source = source, dialect = dialect, entries = {}, parts = {}, sections = { { name = "", after = at } } }, Reader)
  while at <= #text do
    number = number + 1
    if number % LINES_BETWEEN_POLLS == 0 then hidden.poll_interrupt(number) end
    local line_break = text:find("\n", at, true) or #text + 1
    local after = math.min(line_break, #text) + 1
    reader:take_line(text:sub(at, line_break - (text:byte(line_break - 1) == 13 and 2 or 1)), at, after, number)
    at = after
  end
  -- systemd ends the value at the end of the text, as it does at an empty line.
  if reader.open and dialect.continues == "backslash" then reader:continue("", reader.open.value_after, at) end
  reader:close()
  return reader
end

return { read = read, ASK_DIALECT = ASK_DIALECT }
