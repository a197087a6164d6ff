-- Lists the settings of a library, for `opshost scripts settings`, help and the reference.
local native = ...

local file = native.internal("site/file")
local names = native.internal("names")
local registry = native.internal("library/registry")
local settings = native.internal("site/settings")
local types = native.internal("site/setting_types")

local page = {}

--- A value in Lua syntax, with sorted keys and never shortened.
---@param value any
---@return string
function page.literal(value)
  if type(value) == "string" then return (("%q"):format(value):gsub("\n", "n")) end
  if type(value) ~= "table" then return tostring(value) end
  local parts = {}
  for index, element in ipairs(value) do parts[index] = page.literal(element) end
  for _, key in ipairs(value[1] == nil and names.sorted(value) or {}) do
    local name = tostring(key):match("^[%a_][%w_]*$") or ("[%s]"):format(page.literal(key))
    parts[#parts + 1] = name .. " = " .. page.literal(value[key])
  end
  return parts[1] and "{ " .. table.concat(parts, ", ") .. " }" or "{}"
end

--- Each value with its origin: "default", or a file.
---@param section library.Section
---@return { name: string, value: any, from: string }[]
function page.values(section)
  local values, library = settings.values(section), section.name
  local loaded, list = settings.loaded[library] or settings.declared(section), {}
  local function field(map, key)
    if type(map) == "table" then return map[key] end
  end
  local function add(name, value, default, given)
    if not settings.has_named_keys(value) then
      local is_default = page.literal(value) == page.literal(default)
      local from = given == nil and (is_default and "default" or loaded.copy) or file.path
      return table.insert(list, { name = name, value = value, from = from })
    end
    for _, key in ipairs(names.sorted(value)) do
      add((name and name .. "." or "") .. key, value[key], field(default, key), field(given, key))
    end
  end
  add(nil, values, loaded.defaults, field(file.settings, library))
  return list
end

--- The comment lines above each setting and above each of its fields, and the settings in the order of the file.
---@param source string
---@return table<string, string[]>, string[]
local function descriptions(source)
  local found, order, comment = {}, {}, {}
  for line in source:gmatch("([^\n]*)\n") do
    local text = line:match("^%s*%-%- (.*)")
    if not text then
      local setting, field = line:match("^%l+%.([%w_]+) = "), line:match("^  ([%w_]+) = ")
      order[#order + 1] = setting
      if setting or field and order[1] then found[setting or order[#order] .. "." .. field] = comment end
      comment = {}
    elseif not text:find("^@type") then
      comment[#comment + 1] = text
    end
  end
  return found, order
end

---@param section library.Section
---@return string[]
local function lines_of_typed(section)
  local lines = {}
  for _, entry in ipairs(native.internal("library/typed_settings").list(section.library.definition.settings)) do
    local param = entry.param
    lines[#lines + 1] = param.doc and "\n-- " .. native.printable(param.doc)
    lines[#lines + 1] = native.printable(("%s = %s  -- %s%s"):format(entry.name, page.literal(param.default),
      types.text { param = param }, param.default == nil and not param.optional and ", required" or ""))
  end
  return lines
end

---@param section library.Section
---@return string[]
local function lines_of_file(section)
  local declared, lines = settings.declared(section), {}
  local comments, order = descriptions(registry.original(section.module).text)
  local function add(name, default, wanted)
    for _, line in ipairs(comments[name] or {}) do lines[#lines + 1] = "-- " .. line end
    local fields, text = wanted.fields or {}, page.literal(default)
    if next(fields) and settings.has_named_keys(default) and (not fields["*"] or #text > 80) then
      for _, key in ipairs(names.sorted(default)) do
        add(name .. "." .. key, default[key], fields["*"] or fields[key])
      end
      return
    end
    local is_long = #text > 80 and type(default) == "table" and default[1] ~= nil
    lines[#lines + 1] = ("%s = %s  -- %s"):format(name, is_long and "{" or text, types.text(wanted))
    for _, element in ipairs(is_long and default or {}) do lines[#lines + 1] = "  " .. page.literal(element) .. "," end
    if is_long then lines[#lines + 1] = "}" end
  end
  for _, name in ipairs(order) do
    if comments[name][1] then lines[#lines + 1] = "" end
    add(name, declared.defaults[name], declared.type.fields[name])
  end
  -- A file that returns one table constructor has no such lines.
  for _, name in ipairs(names.sorted(declared.defaults)) do
    if not comments[name] then add(name, declared.defaults[name], declared.type.fields[name]) end
  end
  return lines
end

--- The name, type, default and description of each setting, as Lua source.
---@param section library.Section
---@return string
function page.help(section)
  local library, lines = section.name, section.module and lines_of_file(section) or lines_of_typed(section)
  return ("-- The settings of %s, with their defaults and types. Change them under settings.%s in site.lua.\n"
    .. "-- `opshost scripts settings %s` shows the values in use.\n%s\n"):format(library, library, library,
      table.concat(lines, "\n"))
end

return page
