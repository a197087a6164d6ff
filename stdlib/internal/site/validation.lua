-- Compares site.lua with the libraries, for `opshost check` and before a run.
local native = ...

local file = native.internal("site/file")
local names = native.internal("names")
local registry = native.internal("library/registry")
local text = native.internal("front/text")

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
    local is_readable, content = native.pcall(native.text_if_exists, path)
    return not is_readable or content ~= nil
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

--- A shared site.lua may name procedures of other directories, so this raises only for a name that resembles the
--- procedure that runs.
---@param site table
---@param procedure string? the one that runs
function validation.warn_of_missing_files(site, procedure)
  for _, name in ipairs(names.sorted(site.steps)) do
    if name:find("%.lua$") then
      local is_found, others = find_file(name, procedure or "")
      if not is_found then
        local message = ("steps has hooks for %q, but no script folder has that file; correct the name, or give its"
          .. " absolute path%s"):format(name, native.nearest(name, others))
        if native.nearest(name, { (procedure or ""):match("[^/]*%.lua$") }) ~= "" then file.fail("%s", message) end
        native.warn(file.path .. ": " .. message)
      end
    end
  end
end

--- Checks the hooks of all procedures, for `opshost check`.
---@param site table
---@return site.StepMatch[]
function validation.step_keys(site)
  local found = {}
  for _, entry in ipairs(names.sorted(site.steps)) do
    check_procedure(entry)
    text.append(found, native.internal("site/hook_validation").check(site, entry, entry, true))
  end
  return found
end

--- True if a name in `steps` or `settings` is for this procedure.
---@param name any
---@param procedure string
---@return boolean
local function concerns(name, procedure)
  if type(name) ~= "string" then return false end
  local ending = "/" .. name:gsub("^%.?/", "")
  return name == procedure or procedure:sub(-#ending) == ending or text.starts(procedure, name .. ".")
end

--- Raises if hooks or settings for this procedure are where opshost does not read them.
---@param site table
---@param procedure string
local function refuse_unread(site, procedure)
  for _, key in ipairs(names.sorted(site)) do
    local meant = type(key) == "string" and type(site[key]) == "table" and key ~= "steps" and key ~= "settings"
      and native.nearest(key, { "steps", "settings" }):match('"(.*)"')
    for name in pairs(meant and not site[meant] and site[key] or {}) do
      if concerns(name, procedure) then
        file.fail("opshost does not read the key %q, so the run would lack its %q; rename the key to %q", key, name,
          meant)
      end
    end
  end
  local unused = file.unused
  local content = unused and unused.content:find("%f[%w]steps%f[%W]") and unused.content or ""
  for name in content:gmatch("%[%s*[\"'](.-)[\"']") do
    -- The file means the procedure beside it, if there is one of that name.
    local beside = native.real_path(name)
    if concerns(name, procedure) and (not beside or beside == native.real_path(procedure)) then
      error(native.new_error("script.site", ("%s has hooks for %s, but is not used, so they would not run. %s")
        :format(unused.path, name, unused.advice)), 0)
    end
  end
end

--- Raises for a wrong value in the settings of site.lua, or in a copy of a settings file that is loaded.
---@param is_urgent boolean?  only the libraries in use count
function validation.settings(is_urgent)
  local settings = native.internal("site/settings")
  for _, library in ipairs(names.sorted(file.settings)) do
    local section = assert(registry.section(library))
    if not is_urgent or text.find(registry.used(), section.library) then settings.values(section) end
  end
  for _, library in ipairs(names.sorted(settings.loaded)) do
    local problems = settings.loaded[library].problems
    if problems[1] then error(native.new_error("script.site", table.concat(problems, "\n  ")), 0) end
    local definition = assert(registry.section(library)).library.definition
    local errors = definition.settings_errors
      and native.globals.require(definition.settings_errors).errors(library, settings.loaded[library].defaults)
    if errors and errors[1] then
      local place = (file.settings or {})[library] and ("%s: in settings.%s,"):format(file.path, library)
        or settings.loaded[library].copy .. ":"
      error(native.new_error("script.site", place .. " " .. table.concat(errors, "\n  and ")), 0)
    end
    local module = definition.settings_warnings
    for _, line in ipairs(module and native.globals.require(module).warnings(library, settings.loaded[library].defaults)
      or {}) do
      native.warn(line)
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
---@param is_urgent boolean  it must not be stopped by the entries for others. Any other run is, because a misspelt name
--- may hide its own hook
function validation.before_run(site, mode, procedure, is_urgent)
  for _, message in ipairs(file.misspelt_keys(site)) do native.warn(message) end
  if mode == "run" or mode == "plan" then
    refuse_unread(site, procedure)
    validation.settings(is_urgent)
    check_required_settings()
    validation.warn_of_missing_files(site, procedure)
  end
  if site.steps and (mode == "run" or mode == "plan" or mode == "resume") then
    local library = procedure:match("^[^./]+%.")
    for _, entry in ipairs(names.sorted(site.steps)) do
      if not is_urgent or library and text.starts(entry, library) then check_procedure(entry) end
    end
    native.internal("site/hook_validation").before_run(site, procedure, mode == "resume")
  end
end

return validation
