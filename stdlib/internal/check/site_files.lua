-- Checks the site.lua, the libraries and the copies of settings files that a script folder gives. It runs them, but
-- allows no change.
local native = ...

local file = native.internal("site/file")
local names = native.internal("names")
local registry = native.internal("library/registry")
local settings = native.internal("site/settings")
local validation = native.internal("site/validation")

--- The sets of files that are checked already.
local checked = {}

---@param copies string[] modules
---@return boolean
local function check(copies)
  local site = file.read_if_module()
  local misspelt = file.misspelt_keys(site)
  for _, message in ipairs(misspelt) do native.say(message .. "\n") end
  for _, module in ipairs(copies) do native.globals.require(module) end
  validation.settings()
  validation.warn_of_missing_files(site)
  for _, match in ipairs(validation.step_keys(site)) do
    native.write(native.printable(("%s: %q %s"):format(match.procedure, match.key,
      match.patterns[1] and "matches" or "is checked only by a plan")) .. "\n")
    for _, step in ipairs(match.patterns) do native.write("  " .. native.printable(step) .. "\n") end
    native.internal("check/hook_traps")(match)
  end
  for _, loaded in pairs(settings.loaded) do
    if loaded.unknown[1] then return false end
  end
  return not misspelt[1]
end

--- Prints the findings. Raises for an invalid file.
---@param folder string searched first; "": none
---@return boolean is_fine
return function(folder)
  native.set_script_folder(folder)
  local site, copies = native.find_script("site"), {}
  local key = site and native.absolute_path(site.file) or ""
  local scoped, uses = native.internal("process/frame").scoped, {}
  for _, module in ipairs(native.own_modules()) do uses[module] = "observe" end
  local sections = scoped({ uses = uses }, registry.all_sections)
  for _, name in ipairs(names.sorted(sections)) do
    local module = sections[name].module
    local script = module and native.find_script(module)
    if script and not script.is_built_in and registry.is_copy(module, script.file) then
      copies[#copies + 1], key = module, key .. "\0" .. native.absolute_path(script.file)
    end
  end
  if key == "" or checked[key] then return true end
  checked[key], file.settings, settings.loaded = true, nil, {}
  local loaded = native.globals.package.loaded
  for name in pairs(loaded) do
    if not uses[name] then loaded[name] = nil end
  end
  return scoped({ uses = uses }, check, copies)
end
