-- The settings of a library: its defaults, then a site's copy of the settings file, then `settings` of site.lua.
local native = ...

local file = native.internal("site/file")
local names = native.internal("site/names")
local types = native.internal("site/setting_types")

---@class site.LoadedSettings
---@field values table
---@field defaults table
---@field type site.Type
---@field copy string? the file that replaces the built-in one
---@field problems string[] wrong values in the copy
---@field unknown string[] messages about its unknown keys

local settings = {
  MODULES = native.settings_modules,
  ---@type table<string, site.LoadedSettings?> by library; only those that a site has changed
  loaded = {},
}

--- False for lists, which are replaced as a whole, and for empty tables, which have no defaults.
---@param value any
---@return boolean
local function has_named_keys(value) return type(value) == "table" and value[1] == nil and next(value) ~= nil end
settings.has_named_keys = has_named_keys

--- `settings` of site.lua, with `ark = { recovery = ... }` under the name "ark.recovery".
---@param given table
---@return table<string, table>
function settings.by_library(given)
  local found = {}
  local function add(library, values)
    if type(values) ~= "table" then
      file.fail("settings.%s must be a table, got %s", library, native.describe(values))
    end
    if found[library] then file.fail("settings has %s twice; keep one", library) end
    found[library] = {}
    for key, value in pairs(values) do
      local part = library .. "." .. tostring(key)
      if settings.MODULES[part] then add(part, value) else found[library][key] = value end
    end
  end
  for _, library in ipairs(names.sorted(given)) do
    local hint = native.nearest(tostring(library), names.sorted(settings.MODULES))
    if settings.MODULES[library] then
      add(library, given[library])
    elseif hint ~= "" then
      file.fail("settings has the unknown library %q%s", tostring(library), hint)
    end
  end
  return found
end

--- True for an edited copy of the whole file. What such a copy lacks in a map was removed on purpose.
---@param own table
---@param defaults table
---@return boolean
local function is_full_copy(own, defaults)
  local present, all = 0, 0
  for key in pairs(defaults) do
    all = all + 1
    if own[key] ~= nil then present = present + 1 end
  end
  return present * 2 > all
end

--- Adds the defaults to `own`, in place: the file's own functions may refer to its tables.
---@param own table
---@param defaults table
---@param wanted site.Type
---@param is_full boolean
local function add_defaults(own, defaults, wanted, is_full)
  local fields = wanted.fields or {}
  for name, default in pairs(defaults) do
    local field = fields["*"] or fields[name] or {}
    if own[name] == nil then
      if not (is_full and (fields["*"] or field.is_optional)) then own[name] = default end
    elseif has_named_keys(default) and type(own[name]) == "table" then
      add_defaults(own[name], default, field, is_full)
    end
  end
end

---@param values table
---@param given table
local function overwrite(values, given)
  for key, value in pairs(given) do
    if has_named_keys(values[key]) and type(value) == "table" and value[1] == nil then
      overwrite(values[key], value)
    else
      values[key] = value
    end
  end
end

--- The messages about wrong values, each with true if it is about an unknown key.
---@param loaded site.LoadedSettings
---@return table<string, boolean>
local function validate(loaded)
  local found = {}
  types.check(loaded.type, loaded.values, "", {
    find = function(name)
      local library, key = name:match("^(.+)%.(.-)$")
      return library and native.globals.require(settings.MODULES[library])[key] or loaded.values[name]
    end,
    report = function(path, problem, is_unknown)
      found[("the setting %q %s"):format(path, problem)] = is_unknown or false
    end,
  })
  return found
end

--- The built-in settings of a library, with their types.
---@param library string
---@return site.LoadedSettings
function settings.declared(library)
  local module = settings.MODULES[library]
  local defaults = native.run_built_in(module)
  return { defaults = defaults, values = native.run_built_in(module), problems = {}, unknown = {},
    type = types.declared(native.find_script(module, true).text, defaults) }
end

--- The module with the settings of a library. Raises for a wrong value in site.lua. Wrong values in a copy only stop
--- a new run (site/validation.lua), so that a run that began with them can be rolled back.
---@param library string
---@param own any what the settings file returned; true for nothing, as from `require`
---@param copy string? that file, unless it is the built-in one
---@return any
function settings.complete(library, own, copy)
  local given = (file.settings or {})[library]
  if own == true then
    error(native.new_error("script.error", ("%s replaces the settings %s, but returns no table; end it with"
      .. " `return { ... }`"):format(copy, settings.MODULES[library])), 0)
  end
  if type(own) ~= "table" or not (given or copy) then return own end
  local loaded = settings.declared(library)
  if copy then add_defaults(own, loaded.values, loaded.type, is_full_copy(own, loaded.defaults)) end
  loaded.values, loaded.copy = own, copy
  local of_copy, of_site = copy and validate(loaded) or {}, {}
  overwrite(own, given or {})
  for _, message in ipairs(names.sorted(given and validate(loaded) or of_copy)) do
    if of_copy[message] == nil then
      of_site[#of_site + 1] = message
    else
      table.insert(of_copy[message] and loaded.unknown or loaded.problems, copy .. ": " .. message)
    end
  end
  if of_site[1] then file.fail("in settings.%s, %s", library, table.concat(of_site, "\n  and ")) end
  for _, message in ipairs(loaded.unknown) do native.warn(message) end
  settings.loaded[library] = loaded
  return own
end

return settings
