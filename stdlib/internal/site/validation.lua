-- Compares site.lua with the libraries, for `opshost check` and before a run.
local native = ...

local file = native.internal("site/file")
local names = native.internal("site/names")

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

--- Raises for a key that matches no step of its shipped procedure.
---@param site table
---@return { procedure: string, key: string, steps: string[] }[]
function validation.step_keys(site)
  local found = {}
  for _, procedure in ipairs(names.sorted(site.steps)) do
    check_procedure(procedure)
    local patterns, unreadable = native.internal("site/step_names")(procedure)
    for _, key in ipairs(names.sorted(site.steps[procedure])) do
      local steps = {}
      for _, pattern in ipairs(patterns) do
        if names.matches(key, pattern) or names.matches(pattern, key) then steps[#steps + 1] = pattern end
      end
      if not steps[1] and not unreadable[1] and native.find_script(procedure, true) then
        file.fail("%q matches no step of %s (`opshost scripts steps %s` lists them)%s", key, procedure, procedure,
          native.nearest(key, patterns))
      end
      found[#found + 1] = { procedure = procedure, key = key, steps = steps }
    end
  end
  return found
end

--- Raises for a wrong value in the settings of site.lua, or in a copy of a settings file that is loaded.
function validation.settings()
  local settings = native.internal("site/settings")
  for _, library in ipairs(names.sorted(file.settings)) do native.globals.require(settings.MODULES[library]) end
  for _, library in ipairs(names.sorted(settings.loaded)) do
    local problems = settings.loaded[library].problems
    if problems[1] then error(native.new_error("script.site", table.concat(problems, "\n  ")), 0) end
  end
end

---@param site table
---@param mode string of the request; an outdated key must not prevent a rollback
function validation.before_run(site, mode)
  for _, message in ipairs(file.misspelt_keys(site)) do native.warn(message) end
  if mode == "run" or mode == "plan" then validation.settings() end
  if mode == "run" or mode == "plan" or mode == "resume" then validation.step_keys(site) end
end

return validation
