-- The settings in a configuration file, by key, whatever its format. Everything else in the file stays as it is.
local data = require "data"
local ops = require "ops"

local M = {}

-- Attributes that tell elements of one name apart.
local IDENTIFYING = { "name", "ref", "key", "marker" }

-- Each format: `read` calls `add(key, entry)` for each setting in the order of the text; `entry.path` is what the
-- editor calls it. A key that is there twice has no single value: `entry.is_repeated`.
local FORMATS = {}

FORMATS.properties = {
  edit = data.edit_properties,
  read = function(editor, _, add)
    -- Java reads the last one of two equal names.
    local last = {}
    for _, property in ipairs(editor:list()) do last[property.name] = property.value end
    for _, property in ipairs(editor:list()) do
      if last[property.name] then add(property.name, { path = property.name, value = last[property.name] }) end
      last[property.name] = nil
    end
  end,
}

FORMATS.shell = {
  edit = data.edit_assignments,
  read = function(editor, _, add)
    local entries, order = {}, {}
    for _, one in ipairs(editor:list()) do
      local known = entries[one.name]
      local text = type(one.value) == "table" and one.value.expression or one.value
      if known then
        known.value, known.is_repeated = known.text .. "\n" .. text, true
        known.text = known.value
      else
        entries[one.name] = { path = one.name, value = one.value, text = text }
        order[#order + 1] = one.name
      end
    end
    for _, name in ipairs(order) do add(name, entries[name]) end
  end,
}

local function extended(path, step)
  local longer = { unpack(path) }
  longer[#longer + 1] = step
  return longer
end

-- "Logger[name=org.example]", and the name of the attribute in it.
local function step_of(element)
  for _, name in ipairs(IDENTIFYING) do
    local value = element.attributes[name]
    if value then
      local quote = value:find("^[%w_.:-]+$") and "" or value:find("'", 1, true) and '"' or "'"
      return ("%s[%s=%s%s%s]"):format(element.name, name, quote, value, quote), name
    end
  end
  return element.name
end

local function is_blank(text) return text == nil or not text:find("%S") end

-- All elements that fit a path, and those inside them, as one text.
local function outline(editor, path)
  local lines, elements = {}, editor:list(path)
  while #elements > 0 do
    for _, element in ipairs(elements) do
      local words = { element.name }
      for _, name in ipairs(ops.table.keys(element.attributes)) do
        words[#words + 1] = ("%s=%q"):format(name, element.attributes[name])
      end
      if not is_blank(element.text) then words[#words + 1] = element.text end
      lines[#lines + 1] = table.concat(words, " ")
    end
    path = extended(path, "*")
    elements = editor:list(path)
  end
  return table.concat(lines, "\n")
end

local function key_of(path, element, about)
  local parent = table.concat(path, "/", 1, #path - 1)
  if about.named and element.attributes.name and about.named == parent .. "/" .. element.name then
    return element.attributes.name
  end
  return table.concat(path, "/")
end

local function read_elements(editor, parent, about, add)
  local elements, counts = editor:list(extended(parent, "*")), {}
  for _, element in ipairs(elements) do
    local step = step_of(element)
    counts[step] = (counts[step] or 0) + 1
  end
  for _, element in ipairs(elements) do
    local step, identifying = step_of(element)
    local path = extended(parent, step)
    local key = key_of(path, element, about)
    if counts[step] == 1 then
      local names = ops.table.keys(element.attributes)
      add(key, {
        path = path, value = is_blank(element.text) and "" or element.text,
        has_more = element.text == nil or #names > (identifying and 1 or 0),
        whole = function() return outline(editor, path) end,
      })
      for _, name in ipairs(names) do
        if name ~= identifying then
          add(key .. "/@" .. name, { path = extended(path, "@" .. name), value = element.attributes[name] })
        end
      end
      if element.text == nil then read_elements(editor, path, about, add) end
    elseif counts[step] then
      counts[step] = nil
      add(key, { path = path, value = outline(editor, path), is_repeated = true })
    end
  end
end

FORMATS.xml = {
  edit = data.edit_xml,
  read = function(editor, about, add)
    for _, name in ipairs(about.root or {}) do
      local value = editor:get { "@" .. name }
      if value then add("@" .. name, { path = { "@" .. name }, value = value }) end
    end
    read_elements(editor, {}, about, add)
  end,
}

local File = {}
File.__index = File

--- Reads a text; nil is a file without settings. `about`: a record of `site.settings`. `name`: what errors call the
--- text. Returns a file with `keys` in their order and `entries` by key: {key, path, value, is_repeated, has_more,
--- whole}. `has_more`: an XML element with attributes or others in it. `whole` returns all of them as one text.
function M.read(about, text, name)
  local format = FORMATS[about.format]
  if not format then
    error(("hotdb.site: %s has the format %s; there are xml, properties and shell"):format(about.file,
      tostring(about.format)), 0)
  end
  local file = setmetatable({ keys = {}, entries = {} }, File)
  if not text then return file end
  file.editor = format.edit(text, { file = name })
  format.read(file.editor, about, function(key, entry)
    entry.key = key
    file.keys[#file.keys + 1], file.entries[key] = key, entry
  end)
  return file
end

--- The value of a key; nil: there is none. A value that the shell computes is {expression}.
function File:get(key)
  local entry = self.entries[key]
  return entry and entry.value
end

--- The value to compare with a key that is there more than once in another file: an XML element with all that is in it.
function File:get_whole(key)
  local entry = self.entries[key]
  return entry and (entry.whole and entry.whole() or entry.value)
end

--- Writes the setting `entry` of this or another file with this value; nil deletes it. Returns nil, or why it cannot be
--- written in place.
function File:write(entry, value)
  local own = self.entries[entry.key]
  if entry.is_repeated or own and own.is_repeated then return "it appears more than once" end
  local _, failure = ops.try(function()
    if value == nil then self.editor:delete(entry.path) else self.editor:set(entry.path, value) end
  end, { "data.*" })
  return failure and failure.message
end

function File:text() return self.editor:text() end

return M
