-- Reads and edits a .env file by the rules that Docker Compose and python-dotenv share. Unlike a shell, both accept
-- CRLF, spaces around "=", and an unquoted value with spaces or quotes in it.
local native = ...

local plain_text = native.internal("plain_text")
local Source = native.internal("data/source")

---@class data.DotenvEntry
---@field name string
---@field first integer  the start of its line
---@field from integer?  the start of its value; nil: the line has only the name
---@field to integer  the end of its value
---@field last integer  the end of its last line, with the line break
---@field is_exported boolean

---@class data.Dotenv
---@field source data.Source
---@field entries data.DotenvEntry[]
local Dotenv = {}
Dotenv.__index = Dotenv

local NAME = "[%a_][%w_.-]*"

--- The last byte of the value that begins at `from`.
---@param source data.Source
---@param from integer
---@return integer
local function end_of_value(source, from)
  local text = source.text
  local quote = text:match("^['\"]", from)
  if not quote then
    local line = text:sub(from - 1, from - 1) .. text:match("^[^\r\n]*", from)
    local to = from - 3 + (line:find("[ \t]#") or #line + 1)
    while to >= from and text:find("^[ \t]", to) do to = to - 1 end
    return math.max(to, from - 1)
  end
  local at = from + 1
  while true do
    local found = text:find("[\\" .. quote .. "]", at)
    if not found then source:fail("data.syntax", from, "this quote is not closed; close it") end
    at = found --[[@as integer]]
    if text:sub(at, at) == quote then return at end
    at = at + 2
  end
end

---@param source data.Source
---@return data.DotenvEntry[]
local function read(source)
  local text, entries = source.text, {}
  local at = #select(2, plain_text.split_mark(text)) + 1
  while at <= #text do
    local first, exported = at, text:match("^[ \t]*export[ \t]+()[%a_]", at)
    local name, after = text:match("^[ \t]*(" .. NAME .. ")()", exported or at)
    local from = name and text:match("^[ \t]*=[ \t]*()", after)
    local to = from and end_of_value(source, from) or (after or at) - 1
    local rest = text:match("^[ \t]*#[^\r\n]*()", to + 1) or text:match("^[ \t]*()", to + 1)
    at = text:match("^\r?\n()", rest) or rest > #text and rest
      or source:fail("data.syntax", rest, "write NAME=value here, with quotes around all of the value or none")
    entries[#entries + 1] = name
      and { name = name, first = first, from = from, to = to, last = at - 1, is_exported = exported ~= nil } or nil
  end
  return entries
end

---@param text string
---@param file string?
---@return data.Dotenv
function Dotenv.new(text, file)
  local source = Source.new(text, file)
  native.hidden("data").check_text(text, file or "")
  return setmetatable({ source = source, entries = read(source) }, Dotenv)
end

--- The last entry with this name.
---@param name string
---@param is_edit boolean?  refuses a name that is set twice
---@return data.DotenvEntry?
function Dotenv:find(name, is_edit)
  if not name:find("^" .. NAME .. "$") then
    error(native.new_error("usage.argument", ('argument 1 "name": %s: a variable name consists of letters, digits and'
      .. " _, and must not begin with a digit"):format(native.describe(name))), 0)
  end
  local found
  for _, entry in ipairs(self.entries) do
    if entry.name == name and found and is_edit then
      self.source:fail("data.duplicate_key", entry.first, name .. " is already set above; delete one of the two lines")
    end
    if entry.name == name then found = entry end
  end
  local word = found and is_edit and self:word(found) or ""
  if not word:find("^['\"]") and (word:find("[%s;][%a_][%w_]*=") or word:find("\\$")) then
    self.source:fail("data.edit", found.first, ("a shell would read more than %s in this line; put its value in quotes")
      :format(name))
  end
  return found
end

---@param entry data.DotenvEntry
---@return string  its value as it is written
function Dotenv:word(entry) return entry.from and self.source.text:sub(entry.from, entry.to) or "" end

local ESCAPES = { n = "\n", r = "\r", t = "\t", ["\\"] = "\\", ['"'] = '"' }

---@param word string
---@return string?  nil: it uses a variable, or programs read it differently
local function literal(word)
  local quote, inner = word:gsub("\r\n", "\n"):match("^(['\"])(.*).$")
  if not quote then return not word:find("$", 1, true) and word or nil end
  if quote == "'" then return not (inner:find("\\[\\']") or inner:find("${", 1, true)) and inner or nil end
  if inner:gsub('\\[nrt\\"]', ""):find("[\\$]") then return nil end
  return (inner:gsub("\\(.)", ESCAPES))
end

--- A form that a shell and systemd read alike, too.
---@param value string
---@param old string  the word that it replaces
---@return string
local function written(value, old)
  if not old:find("^['\"]") and not value:find("[^%w_./:@%%+,-]") then return value end
  local fits_single = not (value:find("'") or value:find("\\\\") or value:find("${", 1, true))
  local needs_single = value:find("[$`]")
  if needs_single and not fits_single or value:find("[%z\r]") or value:find("\\$") then
    error(native.new_error("data.unwritable", "Compose and python-dotenv would not both read this value: it has ${, a"
      .. " carriage return, a final \\, or $ or ` together with ' or \\\\; choose another value, or for Compose alone"
      .. ' edit the file as a shell text (format = "shell")'), 0)
  end
  if fits_single and (needs_single or value:find('["\\!]') or old:find("^'")) then return "'" .. value .. "'" end
  return '"' .. value:gsub('["\\]', "\\%0") .. '"'
end

---@param entry data.DotenvEntry?
---@return string|{ expression: string }|nil
function Dotenv:value(entry)
  if not (entry and entry.from) then return nil end
  -- Compose takes the comment after an empty value for that value, and a shell does not.
  local comment = entry.to < entry.from and self.source.text:match("^#[^\r\n]*", entry.from)
  if comment then return { expression = comment } end
  return literal(self:word(entry)) or { expression = self:word(entry) }
end

---@param name string
---@return string|{ expression: string }|nil
function Dotenv:get(name) return self:value(self:find(name)) end

--- A name without `=` assigns nothing, and is left out.
---@return table[]  ShellAssignment
function Dotenv:list()
  local found, line, counted = {}, 1, 1
  for _, entry in ipairs(self.entries) do
    line, counted = line + select(2, self.source.text:sub(counted, entry.first - 1):gsub("\n", "")), entry.first
    if entry.from then
      table.insert(found, { name = entry.name, value = self:value(entry), exported = entry.is_exported, line = line })
    end
  end
  return found
end

---@param from integer
---@param to integer
---@param text string
function Dotenv:replace(from, to, text)
  self.source = Source.new(self.source.text:sub(1, from - 1) .. text .. self.source.text:sub(to + 1), self.source.file)
  self.entries = read(self.source)
end

--- A new line comes before the first value that uses the variable.
---@param name string
---@param word string
function Dotenv:add(name, word)
  local text, exports, user = self.source.text, self.entries[1] ~= nil, nil
  for _, entry in ipairs(self.entries) do
    exports = exports and entry.is_exported
    user = user or self:word(entry):find("%${?" .. name:gsub("%p", "%%%0") .. "%f[^%w_]") and entry
  end
  local newline, at = text:match("\r?\n") or "\n", user and user.first or #text + 1
  local before = not user and plain_text.split_mark(text):find("[^\n]$") and newline or ""
  self:replace(at, at - 1, before .. (exports and "export " or "") .. name .. "=" .. word .. newline)
end

---@param name string
---@param value string|{ expression: string }
---@return nil
function Dotenv:set(name, value)
  local entry = self:find(name, true)
  local old = entry and self:word(entry) or ""
  if entry and self:get(name) == value then return end
  local word = type(value) == "table" and value.expression or written(value --[[@as string]], old)
  if end_of_value(Source.new("=" .. word), 2) ~= #word + 1 then
    error(native.new_error("data.unwritable", "the expression is not one value; put it in double quotes"), 0)
  end
  if not entry then return self:add(name, word) end
  local gap = old == "" and self.source.text:find("^#", entry.to + 1) and " " or ""
  -- In "A= # note" the value goes directly after the "=", where a shell needs it.
  local from = entry.from or entry.to + 1
  while old == "" and self.source.text:find("^[ \t]", from - 1) do from = from - 1 end
  if word == "" and self.source.text:find("^[ \t]*#", entry.to + 1) then word = '""' end
  self:replace(from, entry.to, (entry.from and "" or "=") .. word .. gap)
end

---@param name string
function Dotenv:delete(name)
  local entry = self:find(name, true)
  if entry then self:replace(entry.first, entry.last, "") end
end

return Dotenv
