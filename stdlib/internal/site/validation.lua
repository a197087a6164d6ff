-- Compares site.lua with the libraries, for `opshost check` and before a run.
local native = ...

local file = native.internal("site/file")
local names = native.internal("names")
local registry = native.internal("library/registry")

---@class site.StepMatch
---@field procedure string
---@field key string
---@field hooks procedure.HookEntry
---@field steps string[]  the patterns that the key matches
---@field traits table<string, site.StepTraits>  by pattern

local validation = {}

--- Raises for a name that is neither a procedure nor a file.
---@param procedure string
local function check_procedure(procedure)
  local script = native.find_script(procedure)
  if procedure:find("%.lua$") or script and not (script.is_built_in and names.kind_of(script.text) ~= "procedure") then
    return
  end
  local known = {}
  for _, listed in ipairs(native.script_listings(native.surroundings(true).script_folders)) do
    if listed.name ~= procedure then known[#known + 1] = listed.name end
  end
  file.fail("steps has %q, which is neither a procedure nor a file name with .lua%s", procedure,
    native.nearest(procedure, known))
end

--- Searches the working directory, and the script folders with their subfolders.
---@param name string a file name in `steps`
---@param procedure string the path or module name of the procedure that runs
---@return boolean is_found
---@return string[] others names for a suggestion
local function find_file(name, procedure)
  local ending, others = "/" .. name:gsub("^%.?/", ""), { procedure:match("[^/]*%.lua$") }
  local function exists(path)
    local is_readable, text = native.pcall(native.text_if_exists, path)
    return not is_readable or text ~= nil
  end
  if procedure:sub(-#ending) == ending or exists(name) then return true, others end
  local folders = { native.absolute_path(file.path):match("^.*/"), unpack(native.surroundings(true).script_folders) }
  folders[#folders + 1] = procedure:match("^.*/")
  for _, folder in ipairs(folders) do
    if exists(folder .. ending) then return true, others end
  end
  for _, script in ipairs(native.script_listings(folders)) do
    if native.absolute_path(script.path):sub(-#ending) == ending then return true, others end
    others[#others + 1] = script.path:match("[^/]*%.lua$")
  end
  return false, others
end

--- Only a warning, because a shared site.lua may name procedures of other directories.
---@param site table
---@param procedure string? the one that runs
function validation.warn_of_missing_files(site, procedure)
  for _, name in ipairs(names.sorted(site.steps)) do
    if name:find("%.lua$") then
      local is_found, others = find_file(name, procedure or "")
      if not is_found then
        native.warn(("%s: steps has hooks for %q, but no script folder has that file; correct the name, or give its"
          .. " absolute path%s"):format(file.path, name, native.nearest(name, others)))
      end
    end
  end
end

--- Raises for a key that matches no step of its shipped procedure.
---@param site table
---@return site.StepMatch[]
function validation.step_keys(site)
  local found = {}
  for _, procedure in ipairs(names.sorted(site.steps)) do
    check_procedure(procedure)
    local patterns, unreadable, traits = native.internal("site/step_names")(procedure)
    for _, key in ipairs(names.sorted(site.steps[procedure])) do
      local steps = {}
      for _, pattern in ipairs(patterns) do
        if names.matches(key, pattern) or names.matches(pattern, key) then steps[#steps + 1] = pattern end
      end
      if not steps[1] and not unreadable[1] and registry.original(procedure) then
        file.fail("%q matches no step of %s (`opshost scripts steps %s` lists them)%s", key, procedure, procedure,
          native.nearest(key, patterns))
      end
      local hooks = site.steps[procedure][key]
      for _, step in ipairs((hooks.run or hooks.undo) and steps or {}) do
        if traits[step].kind and names.matches(key, step) then file.refuse_action(step, traits[step].kind) end
      end
      found[#found + 1] = { procedure = procedure, key = key, steps = steps, hooks = hooks, traits = traits }
    end
  end
  return found
end

--- Raises for a wrong value in the settings of site.lua, or in a copy of a settings file that is loaded.
function validation.settings()
  local settings = native.internal("site/settings")
  for _, library in ipairs(names.sorted(file.settings)) do settings.values(assert(registry.section(library))) end
  for _, library in ipairs(names.sorted(settings.loaded)) do
    local problems = settings.loaded[library].problems
    if problems[1] then error(native.new_error("script.site", table.concat(problems, "\n  ")), 0) end
    local definition = assert(registry.section(library)).library.definition
    local errors = definition.settings_errors and native.globals.require(definition.settings_errors).errors(library)
    if errors and errors[1] then
      local place = (file.settings or {})[library] and ("%s: in settings.%s,"):format(file.path, library)
        or settings.loaded[library].copy .. ":"
      error(native.new_error("script.site", place .. " " .. table.concat(errors, "\n  and ")), 0)
    end
    local module = definition.settings_warnings
    for _, text in ipairs(module and native.globals.require(module).warnings(library, settings.loaded[library].defaults)
      or {}) do
      native.warn(text)
    end
  end
end

--- Raises for a required setting of a library in use that site.lua lacks.
local function check_required_settings()
  for _, library in ipairs(registry.used()) do
    local group = library.definition.settings
    if group then native.internal("library/typed_settings").check_complete(group, library.handle.settings) end
  end
end

---@param site table
---@param mode string of the request; an outdated key must not prevent a rollback
---@param procedure string
function validation.before_run(site, mode, procedure)
  for _, message in ipairs(file.misspelt_keys(site)) do native.warn(message) end
  if mode == "run" or mode == "plan" then
    validation.settings()
    check_required_settings()
    validation.warn_of_missing_files(site, procedure)
  end
  if mode == "run" or mode == "plan" or mode == "resume" then validation.step_keys(site) end
end

return validation
