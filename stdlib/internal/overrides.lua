-- Completes a site's copy of a built-in script with what the built-in one has. So a file of settings may name only what
-- differs, and a copy from an older version gets what was added since.
local native = ...

local overrides = {}

--- Paths such as "commands.after_start"; "*" stands for any one key.
---@class overrides.SettingsFile
---@field maps string[] tables whose keys the site chooses
---@field optional string[]? settings that have a meaning when they are absent

---@type table<string, overrides.SettingsFile>
local SETTINGS_FILES = {
  ["ark.site"] = { maps = { "classes", "held_back", "commands.after_start" }, optional = { "docker.as_user" } },
  ["ark.recovery.settings"] = { maps = { "for_switches", "replicated", "consoles" } },
  ["ark.deployment.site"] = { maps = {} },
  ["hotdb.site"] = {
    maps = { "backup_commands", "java_8", "programs.*", "programs.*.ports", "keepalived_forms.*.notify",
      "keepalived_scripts.*" },
  },
  ["tianqing.site"] = {
    maps = { "platform_check.good", "platform_check.bad", "platform_check.only_for_edr", "units" },
  },
}

---@param patterns string[]?
---@param path string
---@return boolean
local function is_listed(patterns, path)
  for _, pattern in ipairs(patterns or {}) do
    if path:find("^" .. pattern:gsub("%.", "%%."):gsub("%*", "[^.]+") .. "$") then return true end
  end
  return false
end

--- False for lists, which are replaced as a whole, and for empty tables, which have no defaults.
---@param value any
---@return boolean
local function has_named_keys(value) return type(value) == "table" and value[1] == nil and next(value) ~= nil end

---@param map table
---@return string[]
local function sorted_names(map)
  local names = {}
  for key in pairs(map) do names[#names + 1] = tostring(key) end
  table.sort(names)
  return names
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
---@param path string of both tables; "" for the whole file
---@param about { file: string, rules: overrides.SettingsFile, is_full_copy: boolean }
local function merge(own, defaults, path, about)
  local is_map, prefix = is_listed(about.rules.maps, path), path == "" and "" or path .. "."
  for _, name in ipairs(is_map and {} or sorted_names(own)) do
    if defaults[name] == nil then
      native.warn(('%s: the setting "%s" is unknown, so the built-in scripts do not read it%s'):format(about.file,
        prefix .. name, native.nearest(name, sorted_names(defaults))))
    end
  end
  for _, name in ipairs(sorted_names(defaults)) do
    local default, value = defaults[name], own[name]
    if value == nil then
      local is_removed = about.is_full_copy and (is_map or is_listed(about.rules.optional, prefix .. name))
      if not is_removed then own[name] = default end
    elseif has_named_keys(default) and type(value) == "table" then
      merge(value, default, prefix .. name, about)
    end
  end
end

--- An __index that finds the functions of a built-in module. The module runs only when one is needed.
---@param name string
---@param run_built_in fun(name: string): any
---@return fun(own: table, key: any): function?
local function built_in_functions(name, run_built_in)
  local built_in
  return function(_, key)
    -- Scripts such as ark.facts do their work when they run, so they must not run for this.
    local source = select(2, native.find_built_in(name))
    if type(key) ~= "string" or not source:find("\nfunction M." .. key .. "(", 1, true) then return nil end
    built_in = built_in or run_built_in(name)
    return built_in[key]
  end
end

--- The module of a site's file that replaces the built-in script `name`.
---@param name string
---@param file string
---@param own any what the file returned; true for nothing, as from `require`
---@param run_built_in fun(name: string): any
---@return any
function overrides.complete(name, file, own, run_built_in)
  local rules = SETTINGS_FILES[name]
  if rules then
    if own == true then
      error(native.new_error("script.error", ("%s replaces the settings %s, but returns no table; end it with"
        .. " `return { ... }`"):format(file, name)), 0)
    end
    if type(own) ~= "table" then return own end
    local defaults = run_built_in(name)
    merge(own, defaults, "", { file = file, rules = rules, is_full_copy = is_full_copy(own, defaults) })
    return own
  end
  local path = name:gsub("%.", "/")
  local has_old_name = not file:find(path .. ".lua", 1, true) and not file:find(path .. "/init.lua", 1, true)
  if type(own) == "table" and getmetatable(own) == nil then
    -- Newer built-in scripts call functions that a copy from an older version cannot have.
    setmetatable(own, { __index = has_old_name and run_built_in(name) or built_in_functions(name, run_built_in) })
  end
  return own
end

return overrides
