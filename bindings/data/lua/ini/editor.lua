-- Edits an INI text and keeps every other byte. After each edit the text is read again and compared with what was
-- expected; if it differs, the edit is refused and the text stays as it was.
local native = ...

local Source = native.internal("data/source")
local dialects = native.internal("data/ini/dialects")
local reader = native.internal("data/ini/reader")

local DIALECT_OF_EXTENSION = { cnf = "mysql", repo = "python", service = "systemd", socket = "systemd",
  timer = "systemd", mount = "systemd", target = "systemd", slice = "systemd", network = "systemd" }

---@class data.IniEditor
---@field source data.Source
---@field dialect data.IniDialect
---@field keeps_quotes boolean?
---@field entries data.IniEntry[]
---@field sections data.IniSection[]
local Editor = {}
Editor.__index = Editor

---@param path any
---@param problem string
local function bad_path(path, problem)
  error(native.new_error("usage.argument", ('argument 1 "path": %s: %s'):format(native.describe(path), problem)), 0)
end

--- Equal for names that some reader of INI does not distinguish.
---@param name string
---@return string
local function loosely(name) return (name:lower():gsub("[%s_-]", "")) end

---@param text string
---@param options { file: string?, dialect: string?, keep_quotes: boolean? }
---@return data.IniEditor
function Editor.new(text, options)
  local source = Source.new(text, options.file)
  -- A drop-in has the dialect of its unit: web.service.d/override.conf
  local extension = source.file:match("%.(%a+)%.d/[^/]*%.conf$") or source.file:match("%.(%a+)$") or ""
  local dialect = dialects[options.dialect or DIALECT_OF_EXTENSION[extension:lower()] or "plain"]
  local read = reader.read(source, dialect)
  return setmetatable({ source = source, dialect = dialect, entries = read.entries, sections = read.sections,
    keeps_quotes = options.keep_quotes and dialect.name == "plain" }, Editor)
end

--- The last section with this name.
---@param name string
---@return data.IniSection?
function Editor:section(name)
  local key = self.dialect.section_key
  for i = #self.sections, 1, -1 do
    if key(self.sections[i].name) == key(name) then return self.sections[i] end
  end
end

--- Section and name of a path. Both may have points, so the sections of the text decide where a path is split.
---@param path any
---@return string section
---@return string name
function Editor:split(path)
  if type(path) == "table" and #path == 2 and type(path[1]) == "string" and type(path[2]) == "string" then
    return path[1], path[2]
  end
  if type(path) ~= "string" then bad_path(path, 'expected "section.name" or { section, name }') end
  local points, known = {}, {}
  for point in path:gmatch("()%.") do
    points[#points + 1] = point
    if self:section(path:sub(1, point - 1)) then known[#known + 1] = point end
  end
  for _, entry in ipairs(self.entries) do
    local is_whole_name = entry.name == path and not (#known == 1 and self:has(path, known[1]))
    if is_whole_name and entry.section == "" then return "", path end
    if is_whole_name then
      bad_path(path, "this is a name without its section; write " .. native.describe { entry.section, path })
    end
  end
  local point = #known == 1 and known[1] or #points == 1 and points[1]
  if point then return path:sub(1, point - 1), path:sub(point + 1) end
  if #self.sections == 1 and #points == 0 then return "", path end
  bad_path(path, "it is not clear which part is the section; write the path as { section, name }")
  return "", path
end

---@param path string
---@param point integer
---@return boolean
function Editor:has(path, point) return #self:find({ path:sub(1, point - 1), path:sub(point + 1) }) > 0 end

--- The settings at a path, and its section and name.
---@param path any
---@return data.IniEntry[] found
---@return string section
---@return string name
function Editor:find(path)
  local section, name = self:split(path)
  local section_key, name_key, found, similar = self.dialect.section_key, self.dialect.name_key, {}, nil
  local wanted_section, wanted, roughly = section_key(section), name_key(name), loosely(name)
  for _, entry in ipairs(self.entries) do
    if section_key(entry.section) == wanted_section then
      if name_key(entry.name) == wanted then
        self:check_clear(entry)
        found[#found + 1] = entry
      elseif loosely(entry.name) == roughly then
        similar = entry.name
      end
    end
  end
  if not self:section(section) then
    for _, other in ipairs(self.sections) do
      if loosely(other.name) == loosely(section) then similar = other.name end
    end
  end
  if #found == 0 and similar then
    bad_path(path, ("the text spells it %s; use that spelling"):format(native.describe(similar)))
  end
  return found, section, name
end

---@param entry data.IniEntry
function Editor:check_clear(entry)
  if not entry.unclear then return end
  self.source:fail("data.mismatch", entry.first, ("programs differ on the value of %s: %s; %s"):format(
    native.describe(entry.name), entry.unclear, reader.ASK_DIALECT))
end

--- The one setting that an edit changes.
---@param found data.IniEntry[]
---@return data.IniEntry?
function Editor:only(found)
  local entry, second = found[1], found[2]
  if second then
    self.source:fail("data.duplicate_key", second.first, ("%s is already in this section (line %d), and both lines may "
      .. "take effect; change the right one by hand"):format(native.describe(second.name), entry.line))
  end
  if entry and entry.has_comment then
    self.source:fail("data.edit", entry.first, ("the value of %s has a comment between its lines, which would be lost; "
      .. "change it by hand"):format(native.describe(entry.name)))
  end
  return entry
end

---@param path any
---@return string|true|nil
function Editor:get(path)
  local found = self:find(path)
  return found[1] and found[#found].value
end

---@return table[]
function Editor:list()
  local settings = {}
  for i, entry in ipairs(self.entries) do
    self:check_clear(entry)
    settings[i] = { section = entry.section, name = entry.name, value = entry.value, line = entry.line }
  end
  return settings
end

---@return string
function Editor:line_break() return self.source.text:find("\r\n", 1, true) and "\r\n" or "\n" end

--- The text between name and value in this setting, or else in the last one that has a value.
---@param near data.IniEntry?
---@return string
function Editor:separator(near)
  for i = #self.entries + 1, 1, -1 do
    local entry = self.entries[i] or near
    if entry and entry.value ~= true and entry.value_after > entry.value_first then
      local separator = self.source.text:sub(entry.name_after, entry.value_first - 1)
      return (separator:gsub("%s+", " "))
    end
  end
  return "="
end

--- True if PHP would not read the value as it is without quotes. Constants with operators must have none.
---@param value string
---@return boolean
local function needs_quotes_in_php(value)
  return value:find("[=;]") ~= nil or value:find("[|&~!()^]") ~= nil and value:find("[^%u%d_%s|&~!()^]") ~= nil
end

--- The plain dialect takes quotes as a part of the value, but the program that reads the file may need them. So a value
--- without quotes gets those of the old one.
---@param name string
---@param value string|true
---@param old string  the value that it replaces, as written
---@return string|true
function Editor:quoted(name, value, old)
  if not self.keeps_quotes or value == true or value:find("^['\"].*['\"]$") then return value end
  local bare = old:gsub("\\.", "")
  local quote = bare:match('^(")[^"]*"$') or bare:match("^(')[^']*'$") or old:match('^(")[^"]*"$')
  local file = self.source.file
  local is_php = file:find("%f[%a]php[^/]*$") or file:find("/php[%d.]*/") or file:find("/php[^/]*%.d/")
    or file:find("%.user%.ini$") or self:section("PHP")
  quote = quote or is_php and not value:find("['\"]") and needs_quotes_in_php(value) and '"'
  if not quote then return value end
  if value:find(quote, 1, true) then
    error(native.new_error("data.unwritable", ("the old value of %s is in quotes, and the new one contains a quote;"
      .. " give it with its own quotes and escapes"):format(native.describe(name))), 0)
  end
  return quote .. value .. quote
end

--- The value as it is written after the separator. Raises data.unwritable unless the dialect reads the setting back.
---@param section string
---@param name string
---@param value string|true
---@param old string  the value that it replaces, as written
---@param indent string
---@return string
function Editor:written(section, name, value, old, indent)
  local dialect, written = self.dialect, ""
  if value ~= true then written = dialect.encode and dialect.encode(value, old) or value end
  if dialect.continues == "indent" then written = written:gsub("\n([^\n])", "\n" .. indent .. "    %1") end
  local line = indent .. name .. (value == true and "" or " = " .. written)
  local sample = Source.new((section == "" and "" or "[" .. section .. "]\n") .. line .. "\nnext=1\n")
  local ok, read = native.pcall(reader.read, sample, dialect)
  if not ok and not (native.is_error(read) and read.code == "data.syntax") then error(read, 0) end
  local entry = ok and #read.entries == 2 and read.entries[1]
  if not (entry and entry.section == section and entry.name == name and entry.value == value and not entry.unclear)
    or #line > (dialect.longest_line or math.huge) then
    error(native.new_error("data.unwritable", ("the dialect %q cannot write this value of %s, or that name: check for "
      .. "line breaks, comment signs, blanks at the ends and a missing section"):format(dialect.name,
      native.describe { section, name })), 0)
  end
  return (written:gsub("\n", self:line_break()))
end

--- Replaces the bytes from `first` up to `after`, if the only other difference is that `new` replaces `old`.
---@param first integer
---@param after integer
---@param by string
---@param old data.IniEntry?
---@param new { name: string, value: string|true }?
function Editor:replace(first, after, by, old, new)
  local expected, pending = {}, new
  for _, entry in ipairs(self.entries) do
    if pending and (entry == old or entry.first >= first) then expected[#expected + 1], pending = pending, nil end
    if entry ~= old then expected[#expected + 1] = entry end
  end
  expected[#expected + 1] = pending
  local text = self.source.text
  local source = Source.new(text:sub(1, first - 1) .. by .. text:sub(after), self.source.file)
  local ok, read = native.pcall(reader.read, source, self.dialect)
  if not ok and not (native.is_error(read) and read.code == "data.syntax") then error(read, 0) end
  local is_right = ok and #read.entries == #expected
  for i, entry in ipairs(is_right and read.entries or {}) do
    local wanted = expected[i]
    is_right = is_right and entry.section == wanted.section and entry.name == wanted.name
      and entry.value == wanted.value and (wanted.unclear ~= nil or not entry.unclear)
  end
  if not is_right then
    self.source:fail("data.edit", first, "the change would alter another setting too; change it by hand")
  end
  self.source, self.entries, self.sections = source, read.entries, read.sections
end

---@param section_name string
---@param name string
---@param value string|true
function Editor:add(section_name, name, value)
  local text, line_break, section = self.source.text, self:line_break(), self:section(section_name)
  local last = section and section.last
  -- An included file may begin another section, as the pools of php-fpm do.
  local indent, at = last and last.indent or "", section and (section.before_includes or section.after) or #text + 1
  value = self:quoted(name, value, "")
  local written = self:written(section_name, name, value, "", indent)
  local lines = indent .. name .. (value == true and "" or self:separator(last) .. written)
  local is_top = at == (text:match("^\u{feff}()") or 1)
  if not section then
    local has_gap = is_top or text:sub(-4):find("\n\r?\n$")
    lines = (has_gap and "" or line_break) .. "[" .. section_name .. "]" .. line_break .. lines
  end
  local begins_line = is_top or text:byte(at - 1) == 10
  self:replace(at, at, begins_line and lines .. line_break or line_break .. lines, nil,
    { section = section and section.name or section_name, name = name, value = value })
end

---@param path any
---@param value string|true
function Editor:set(path, value)
  local found, section, name = self:find(path)
  local entry = self:only(found)
  if not entry then self:add(section, name, value) end
  if not entry then return end
  local old = self.source.text:sub(entry.value_first, entry.value_after - 1)
  value = entry.value == value and value or self:quoted(name, value, old)
  if entry.value == value then return end
  local written = self:written(entry.section, entry.name, value, old, entry.indent)
  local first = value == true and entry.name_after or entry.value_first
  self:replace(first, entry.value_after, (entry.value == true and self:separator() or "") .. written, entry,
    { section = entry.section, name = entry.name, value = value })
end

---@param path any
function Editor:delete(path)
  local entry = self:only((self:find(path)))
  if entry then self:replace(entry.first, entry.after, "", entry, nil) end
end

return Editor
