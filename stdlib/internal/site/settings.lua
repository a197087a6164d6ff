-- The settings of a library: its defaults, then a site's copy of the settings file, then `settings` of site.lua.
local native = ...

local file = native.internal("site/file")
local names = native.internal("names")
local registry = native.internal("library/registry")
local types = native.internal("site/setting_types")

---@class site.LoadedSettings
---@field values table
---@field defaults table
---@field type site.Type
---@field copy string? the file that replaces the original
---@field problems string[] wrong values in the copy
---@field unknown string[] messages about its unknown keys

local settings = {
  ---@type table<string, site.LoadedSettings?> by section; only those that a site has changed
  loaded = {},
}

--- False for lists, which are replaced as a whole, and for empty tables, which have no defaults.
---@param value any
---@return boolean
local function has_named_keys(value) return type(value) == "table" and value[1] == nil and next(value) ~= nil end
settings.has_named_keys = has_named_keys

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
      return library and settings.values(assert(registry.section(library)))[key] or loaded.values[name]
    end,
    report = function(path, problem, is_unknown)
      found[("the setting %q %s"):format(path, problem)] = is_unknown or false
    end,
  })
  return found
end

--- The defaults of a section, with their types.
---@param section library.Section
---@return site.LoadedSettings
function settings.declared(section)
  local loaded, module = { problems = {}, unknown = {} }, section.module
  if module then
    loaded.defaults, loaded.values = registry.run_original(module), registry.run_original(module)
    loaded.type = types.declared(registry.original(module).text, loaded.defaults)
  else
    local typed, group = native.internal("library/typed_settings"), section.library.definition.settings
    loaded.defaults, loaded.values, loaded.type = typed.defaults(group), typed.defaults(group), typed.type(group)
  end
  return loaded
end

--- The module with the settings of a library. Raises for a wrong value in site.lua. Wrong values in a copy only stop
--- a new run (site/validation.lua), so that a run that began with them can be rolled back.
---@param section library.Section
---@param own any what the settings file returned; true for nothing, as from `require`
---@param copy string? that file, unless it is the original
---@return any
function settings.complete(section, own, copy)
  local library = section.name
  local given = (file.settings or {})[library]
  if own == true then
    error(native.new_error("script.error", ("%s replaces the settings %s, but returns no table; end it with"
      .. " `return { ... }`"):format(copy, section.module)), 0)
  end
  if type(own) ~= "table" or not (given or copy) then return own end
  local loaded = settings.declared(section)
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

--- The values in use, as they are written.
---@param section library.Section
---@return table
function settings.values(section)
  if section.module then return native.globals.require(section.module) end
  file.read_if_module()
  return settings.complete(section, settings.declared(section).values)
end

--- section -> its settings for scripts, and the `settings` of site.lua that they have
local converted = {}

--- The field `settings` of a library.
---@param section library.Section
---@return table
function settings.for_scripts(section)
  if section.module then return settings.values(section) end
  if not converted[section] or converted[section].source ~= file.settings then
    local values = settings.values(section)
    converted[section] = { source = file.settings, values = native.internal("library/typed_settings")
      .for_scripts(section.library, values, (file.settings or {})[section.name] or {}, file.path) }
  end
  return converted[section].values
end

return settings
