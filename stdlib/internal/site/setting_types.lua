-- The declaration of a library's settings can be its settings file. A value is the default, the comment above it
-- is the description, and the type is that of the default, unless a line `-- @type PATH TYPE` gives another.
--   PATH  "times.grace"; * is a key that the site chooses, and # an element of a list
--   TYPE  alternatives with |: string, number, boolean, duration, size, table, "text", TYPE[]; a final ? makes the
--         setting optional. Or a reference: "name in LIST", "order of LIST", "key of MAP", "procedure in PREFIX"
local native = ...

local names = native.internal("names")

---@class site.Type
---@field text string? a TYPE; nil for a table that the other fields describe
---@field fields table<string, site.Type>? with the keys "*" for a map, and "#" for a list
---@field param table? instead of both: a `procedure.param`
---@field is_optional boolean?

local types = {}

---@param kind "duration"|"size"
---@param value any
---@return boolean
local function parses_as(kind, value) return (native.pcall(native.normalize, kind, value, "")) end

--- The type that all samples have. A field that some of them lack is optional.
---@param samples any[]
---@param path string
---@param declared table<string, table<string, string>> the @type lines: path of a table -> key -> TYPE or ""
---@return site.Type
local function inferred(samples, path, declared)
  local first, own = samples[1], declared[path] or {}
  if type(first) ~= "table" and not declared[path] then
    local has_unit = type(first) == "string" and first:find("^%d.*%a$")
    return { text = has_unit and (parses_as("duration", first) and "duration" or parses_as("size", first) and "size")
      or type(first) }
  end
  local by_key, fields = {}, {}
  for key in pairs(own) do by_key[key] = {} end
  for _, sample in ipairs(samples) do
    for key, value in pairs(sample) do
      key = own["*"] and "*" or type(key) == "number" and "#" or key
      by_key[key] = by_key[key] or {}
      table.insert(by_key[key], value)
    end
  end
  for key, values in pairs(by_key) do
    local text, mark = (own[key] or ""):match("^(.-)(%??)$")
    fields[key] = text ~= "" and { text = text } or inferred(values, path .. key .. ".", declared)
    fields[key].is_optional = mark == "?" or #values < #samples
  end
  return next(fields) and { fields = fields } or { text = "table" }
end

---@param source string of the original file
---@param defaults table what it returns
---@return site.Type
function types.declared(source, defaults)
  local declared = {}
  for path, text in source:gmatch("%-%- @type (%S+) ?([^\n]*)") do
    for position, key, after in path:gmatch("()([^.]+)()") do
      local parent = path:sub(1, position - 1)
      declared[parent] = declared[parent] or {}
      declared[parent][key] = after > #path and text or declared[parent][key] or ""
    end
  end
  return inferred({ defaults }, "", declared)
end

--- "list of string", for help and messages.
---@param wanted site.Type
---@return string
function types.text(wanted)
  local fields, param = wanted.fields, wanted.param
  if param then return param.choices and '"' .. table.concat(param.choices, '"|"') .. '"' or param.kind end
  if not fields then return wanted.text --[[@as string]] end
  if fields["#"] then return "list of " .. types.text(fields["#"]) end
  return fields["*"] and "map of " .. types.text(fields["*"]) or "table"
end

---@param value any
---@return boolean
local function is_list(value)
  if type(value) ~= "table" then return false end
  for index = 1, #names.sorted(value) do
    if value[index] == nil then return false end
  end
  return true
end

---@param text string alternatives
---@param value any
---@return boolean
local function has_type(text, value)
  for kind in text:gmatch("[^|]+") do
    local matches = kind == type(value) or type(value) == "string" and kind == '"' .. value .. '"'
      or (kind == "duration" or kind == "size") and parses_as(kind, value)
    if kind:sub(-2) == "[]" and is_list(value) then
      matches = true
      for _, element in ipairs(value) do matches = matches and has_type(kind:sub(1, -3), element) end
    end
    if matches then return true end
  end
  return false
end

---@class site.Validation
---@field find fun(name: string): any the setting that a reference names
---@field report fun(path: string, problem: string, is_unknown: boolean?)

---@param kind string
---@param target string
---@param validation site.Validation
---@return table<string, true>
local function referable(kind, target, validation)
  local known = {}
  if kind == "procedure in" then
    for _, script in ipairs(native.script_listings(native.searched_folders(true))) do
      if script.name:sub(1, #target + 1) == target .. "." then known[script.name:sub(#target + 2)] = true end
    end
    return known
  end
  local entries = validation.find(target)
  for key, entry in pairs(type(entries) == "table" and entries or {}) do
    known[tostring(kind == "key of" and key or type(entry) == "table" and entry.name)] = true
  end
  return known
end

---@param text string
---@param value any
---@param path string
---@param validation site.Validation
---@return nil
local function check_reference(text, value, path, validation)
  local kind, target = text:match("^(%l+ %l+) (.+)$")
  local is_order = kind == "order of"
  if not has_type(is_order and "string[]" or "string", value) then
    return validation.report(path, ("must be a %s, got %s"):format(is_order and "list of names" or "name",
      native.describe(value)))
  end
  if kind == "procedure in" and native.find_script(target .. "." .. value) then return end
  local known, seen = referable(kind, target, validation), {}
  for _, name in ipairs(is_order and value or { value }) do
    if not known[name] then
      return validation.report(path, ("has %q, which is not in %s%s"):format(name, target,
        native.nearest(name, names.sorted(known))))
    end
    if seen[name] then return validation.report(path, ("has %q twice"):format(name)) end
    seen[name] = true
  end
  for _, name in ipairs(is_order and names.sorted(known) or {}) do
    if not seen[name] then validation.report(path, ("lacks %q of %s"):format(name, target)) end
  end
end

local EXAMPLES = { duration = ' such as "90s" or "20m"', size = ' such as "2GiB"' }

--- Reports each difference between a value and its type.
---@param wanted site.Type
---@param value any
---@param path string
---@param validation site.Validation
---@return nil
function types.check(wanted, value, path, validation)
  if wanted.param then
    local problem = native.internal("library/params").problem(wanted.param, value, "is wrong")
    return problem and validation.report(path, problem)
  end
  local text, fields = wanted.text, wanted.fields or {}
  if text and text:find("^%l+ ") then return check_reference(text, value, path, validation) end
  local matches = text and has_type(text, value)
    or not text and type(value) == "table" and (fields["#"] and is_list(value) or not fields["#"] and value[1] == nil)
  if not matches then
    return validation.report(path, ("must be a %s%s, got %s"):format(types.text(wanted), EXAMPLES[text] or "",
      native.describe(value)))
  end
  if text then return end
  local any, prefix = fields["#"] or fields["*"], path == "" and "" or path .. "."
  for _, key in ipairs(names.sorted(value)) do
    local place = prefix .. tostring(key)
    if any or fields[key] then
      types.check(any or fields[key], value[key], place, validation)
    else
      validation.report(place, "is unknown, so the library does not read it"
        .. native.nearest(tostring(key), names.sorted(fields)), true)
    end
  end
  for _, key in ipairs(any and {} or names.sorted(fields)) do
    if value[key] == nil and not fields[key].is_optional then validation.report(prefix .. key, "is missing") end
  end
end

return types
