-- Finds secrets whose name is in an earlier line: blocks of YAML, sections, continued values, columns of a table.
local native = ...

local ends = native.internal("secrets/ends")
local settings = native.internal("secrets/settings")
local values = native.internal("secrets/values")

local NONE, POSSIBLE, PROBABLE, CERTAIN = values.NONE, values.POSSIBLE, values.PROBABLE, values.CERTAIN

--- The lines below a name.
---@class secrets.Block
---@field indent integer  the position of the name
---@field secrecy integer
---@field is_text boolean?  they are one value
---@field closer string?  the pattern of its last line; nil: it ends with the indentation
---@field is_data boolean?  the values of a Secret of Kubernetes
---@field lists_names boolean?  `secrets` of Compose and Kubernetes, whose items are references

--- What the earlier lines say about the next one.
---@class secrets.Blocks
---@field least integer  the secrecy of every name
---@field options secrets.Options
---@field in_list boolean?  a list of secrets has begun beside its name, and is still open
---@field is_manifest boolean  the text has a Secret of Kubernetes
---@field continued string?  the quote that ends the current value; "\": the previous line is continued
---@field marker string?  the line that ends a here-document
---@field block secrets.Block?
---@field section integer?  the secrecy of the current [section]
---@field label integer?  the secrecy of a "name: NAME" whose "value:" may follow
---@field column { number: integer, separator: string }?
---@field in_paragraph boolean?  a comment above mentions passwords
local Blocks = {}
Blocks.__index = Blocks

--- The name of a field whose value is the name of a setting.
local LABELS = { "^[%s-]*[\"']?[Nn]ame[\"']?%s*[:=]%s*[\"']?([%w_.-]+)", "^%s*<[%w-]*name>([%w_.-]+)</[%w-]+>%s*$",
  "^%s*<key>([%w_.-]+)</key>%s*$", "%sname=[\"']([%w_.-]+)[\"']>?%s*$" }

---@param line string
---@param at integer
---@param secrecy integer
---@param add secrets.Add
function Blocks:add_value(line, at, secrecy, add)
  local first, stop = settings.value_at(line, at, true)
  if not values.is_secret(line:sub(first, stop - 1), secrecy, self.options.is_strict) then return end
  add(first, stop)
  if self.options.is_strict and secrecy >= PROBABLE then ends.add_rest(line, "", first, stop, add) end
end

--- Reports the items of a list. False if the list ends in this line.
---@param line string
---@param add secrets.Add
---@return boolean
local function add_items(line, add)
  local at = line:find("[^%s,]")
  while at and not line:find("^[%]})]", at) do
    local first, stop = at, line:match("^.[^%s,%]})]*()", at)
    if line:find("^[\"']", at) then first, stop = settings.value_at(line, at, false) end
    local after = first > at and stop + 1 or stop
    local value = line:match("^%s*[:=]>?()", after)
    if not value then add(first, stop) end
    at = line:find("[^%s,]", value or after)
  end
  return not at
end

---@param line string
---@param add secrets.Add
---@param stop integer?
local function add_whole(line, add, stop)
  local first = line:find("%S")
  if first then add(first, stop or #line + 1) end
end

--- A line below a secret's name is a secret, unless its own name describes the secret, such as `file` or `username`.
---@param line string
---@param secrecy integer
---@param add secrets.Add
---@param is_data boolean?  no name is an exception
function Blocks:add_member(line, secrecy, add, is_data)
  if line:find("^%s*[#;]") then return end
  local name, first, stop = line:match("^%s*<([%w_.:-]+)[^<>]*>()[^<]*()")
  if not name then name, first = line:match("^[%s-]*[\"']?([%w_.][%w_.@-]*)[\"']?%s*[:=]>?%s*()") end
  if name and not is_data then
    secrecy = math.min(secrecy, name == "key" and POSSIBLE or settings.secrecy("password_" .. name))
  end
  if not stop then
    if not line:find("^%s*<") then self:add_value(line, first or line:match("^%s*%-?%s*()"), secrecy, add) end
  elseif values.is_secret(line:sub(first, stop - 1), secrecy, self.options.is_strict) then
    add(first, stop)
  end
end

--- True if the line is a part of a value that an earlier line has begun.
---@param line string
---@param add secrets.Add
---@return boolean
function Blocks:continue_value(line, add)
  local continued = self.continued
  if self.in_list then
    -- Other settings may follow the end of the list.
    self.in_list = add_items(line, add)
    return self.in_list
  end
  if self.marker then
    if line:match("^%s*([%w_]+)") == self.marker then self.marker = nil else add_whole(line, add) end
  elseif continued == "\\" then
    add_whole(line, add)
    self.continued = line:find("\\$") and continued or nil
  elseif continued then
    local stop = line:find(continued, 1, true)
    add_whole(line, add, stop)
    self.continued = not stop and line:find("%S") and continued or nil
  else
    return false
  end
  return true
end

--- True if the line is in a block of text, where nothing else has to be found.
---@param line string
---@param add secrets.Add
---@return boolean?
function Blocks:continue_block(line, add)
  local block, indent = self.block, line:find("%S")
  if not block or not indent then return nil end
  local is_inside = indent > block.indent or indent == block.indent and line:find("^%s*%- ") and not block.is_text
  if block.closer then is_inside = not line:find(block.closer) or indent > block.indent end
  if not is_inside then
    self.block = nil
  elseif block.is_text then
    add_whole(line, add)
    return true
  elseif not (block.lists_names and line:find("^%s*%- ")) then
    self:add_member(line, block.secrecy, add, block.is_data)
  end
end

--- Notes a name whose value is in the next lines.
---@param line string
function Blocks:begin_block(line)
  local indent, name, rest = line:match("^[%s-]*()[\"'$]?([%w_.][%w_.-]*)[\"']?%s*[:=]>?%s*(.*)")
  local closer
  if not name then
    indent, name = line:match("^%s*()<([%w_.:-]+)>%s*$")
    rest, closer = "", "^%s*</"
  end
  if not name then return end
  local is_data = self.is_manifest and (name == "data" or name == "stringData")
  local secrecy = is_data and CERTAIN or settings.secrecy(name)
  if secrecy == POSSIBLE and self.options.is_strict and self.options.is_private then secrecy = PROBABLE end
  if secrecy < PROBABLE then return end
  self.in_list = values.matches_any(rest, { "^[%[{(].*,%s*$", "^[%[{(].*,%s+[#/]", "^[%[{(]%s*[\"']" })
    and not values.matches_any(rest, { "^%b[]", "^%b{}", "^%b()" })
  self.marker = rest:match("^<<[<~-]?%s*[\"']?([%w_]+)")
  local is_text = rest:find("^[|>][%d+-]*%s*$") or rest:find("^!%l+ +|")
  closer = closer or (rest:find("^[%[{(]%s*$") or rest:find("^[%[{(]%s+[#/]")) and "^%s*[%]})]" or nil
  if is_text or not self.block and (closer or rest:find("^%s*$") or rest:find("^#")) then
    self.block = { indent = indent, secrecy = secrecy, is_text = is_text and true, closer = closer, is_data = is_data,
      lists_names = name == "secrets" }
  end
end

--- "name: DB_PASSWORD", then "value: VALUE".
---@param line string
---@param add secrets.Add
function Blocks:follow_label(line, add)
  local label = self.label
  if label then
    local first, stop = line:match("^%s*<[%w-]*value>()[^<]*()")
    if not first then first, stop = line:match("^%s*<string>()[^<]*()") end
    if first and values.is_secret(line:sub(first, stop - 1), label) then add(first, stop) end
    first = line:match("^%s*[\"']?[Vv]alue[\"']?%s*[:=]%s*()")
    if first and line:find("^[|>][+-]?%s*$", first) then
      self.block = { indent = line:find("%S") or 1, secrecy = label, is_text = true }
    elseif first then
      self:add_value(line, first, label, add)
    end
  end
  self.label = nil
  for _, pattern in ipairs((line:find("ame", 1, true) or line:find("<key>", 1, true)) and LABELS or {}) do
    local name = line:match(pattern)
    if name and settings.secrecy(name) > NONE then self.label = settings.secrecy(name) end
  end
end

--- A column of a table with separators, whose first line has a secret's name.
---@param line string
---@param add secrets.Add
function Blocks:follow_column(line, add)
  local separator = self.column and self.column.separator or line:find("^[%a_][%w_,|\t]*$") and line:match("[,|\t]")
  if not separator or not line:find(separator, 1, true) then
    self.column = nil
    return
  end
  local number, column = 0, self.column
  for first, field, stop in (line .. separator):gmatch("()([^" .. separator .. "]*)()" .. separator) do
    ---@cast first any
    number = number + 1
    if column and number == column.number and values.is_secret(field, CERTAIN) then add(first, stop) end
    -- "password<TAB>VALUE" is a setting.
    if not column and settings.secrecy(field) == CERTAIN and (number > 1 or separator ~= "\t") then
      self.column = { number = number, separator = separator }
    end
  end
end

--- False if the line cannot make a secret of any line but the next one. This is much faster than `read`.
---@param line string
---@return boolean
function Blocks:affects_later_lines(line)
  if self.is_manifest or self.continued or self.marker or self.block or self.section or self.column or self.label
    or self.in_paragraph or self.in_list then
    return true
  end
  for name in line:gmatch("[%a\128-\255][%a_.\128-\255-]*") do
    if settings.secrecy(name) >= (self.options.is_private and POSSIBLE or PROBABLE) then return true end
  end
  return false
end

--- Reports the secrets of the next line.
---@param line string  without its line break
---@param add secrets.Add
function Blocks:read(line, add)
  if self:continue_value(line, add) or self:continue_block(line, add) then return end
  local section = line:match("^%s*%[([%w_. -]+)%]%s*$")
  if section then
    self.section = settings.secrecy(section) >= PROBABLE and PROBABLE or nil
  elseif self.section then
    self:add_member(line, self.section, add)
  end
  for name, first, stop in (self.is_manifest and line or ""):gmatch("%f[%a](%a+)\\?\"?: *{()[^{}]+()") do
    if name == "data" or name == "stringData" then add(first, stop) end
  end
  local is_comment = line:find("^%s*[#;]")
  local least = not is_comment and (self.in_paragraph and POSSIBLE or self.least) or NONE
  self.continued = settings.find(line, least, add, self.options)
  if is_comment then
    self.in_paragraph = self.in_paragraph or line:lower():find("passwords", 1, true) ~= nil
    -- An apostrophe in a comment opens no value.
    self.continued = nil
    return
  end
  self.in_paragraph = self.in_paragraph and line:find("%S") ~= nil
  local word = least > NONE and line:match("^[%s-]*()[^%s=:-][^%s=:]*%s*$")
  if word then self:add_value(line, word, least, add) end
  self:follow_label(line, add)
  self:follow_column(line, add)
  self:begin_block(line)
end

---@param text string
---@param options secrets.Options
---@return secrets.Blocks
return function(text, options)
  return setmetatable({ options = options, least = options.is_private and POSSIBLE or NONE,
    is_manifest = text:find("kind\"?: *[\"']?Secret%f[%W]") ~= nil }, Blocks)
end
