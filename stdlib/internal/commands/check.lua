-- opshost check SCRIPT...: syntax and names of scripts and of the site's modules that they require; then site.lua.
local native = ...

local machine = native.globals.require("local")
local declarations = native.internal("source/declarations").load()
local findings = native.internal("check/findings")
local overrides = native.internal("library/overrides")
local own_modules = native.internal("check/own_modules")
local registry = native.internal("library/registry")
local tokens = native.internal("source/tokens")

local is_fine = true
local warnings = 0
--- absolute path -> true
local checked = {}
local reported = {}
--- text -> its tokens and the modules that it requires. Most files of a library require the same modules.
local parsed = {}

--- Reports an error of fn(...), so that the other files are still checked.
---@param fn function
---@param ... any
local function reporting(fn, ...)
  local ok, failure = native.pcall(fn, ...)
  if ok then return end
  if native.is_stop(failure) then error(failure, 0) end
  local problem = native.to_error(failure)
  local at = (problem.at or "") ~= "" and problem.code ~= "script.site" and problem.at .. ": " or ""
  is_fine = false
  local line = "opshost: " .. at .. problem.message .. "\n"
  -- An invalid library fails the check of each of its files.
  if not reported[line] then native.say(line) end
  reported[line] = true
end

--- folder and module -> the site's file, or false
local found = {}

---@param module string
---@param folders string[]
---@return table?
local function find(module, folders)
  for _, folder in ipairs(folders) do
    local key = folder .. "\0" .. module
    if found[key] == nil then
      native.set_script_folder(folder)
      local script = native.find_script(module)
      found[key] = script ~= nil and not script.is_built_in and script
      if found[key] then script.is_copy = registry.is_copy(module, script.file) end
    end
    if found[key] then return found[key] end
  end
end

---@type table<string, check.File?>
local helpers = {}

--- An upgrade may remove the functions of these modules, which a site's copy of a procedure still calls.
---@param module string
---@return check.File?
local function built_in_helper(module)
  local is_helper = module:find("^[^.]+%.lib%.") or module:find("^[^.]+%.steps%.") or module:find("^shared%.")
  local script = is_helper and not helpers[module] and native.find_script(module, true)
  if script then
    helpers[module] = { name = module, text = script.text, tokens = tokens.list(script.text), modules = {} }
  end
  return helpers[module]
end

--- The script, and the site's files that it requires directly or indirectly.
---@param name string
---@param text string
---@param folders string[]
---@return check.File[]
local function with_modules(name, text, folders)
  local files, by_module = { { name = name, text = text } }, {}
  for _, file in ipairs(files) do
    if not parsed[file.text] then
      local list = tokens.list(file.text)
      parsed[file.text] = { tokens = list, required = own_modules.required(list) }
    end
    file.tokens, file.modules = parsed[file.text].tokens, {}
    for _, required in ipairs(parsed[file.text].required) do
      local module = required.module
      local script = not declarations.is_loaded[module] and not by_module[module] and find(module, folders)
      if script then
        by_module[module] = { name = script.file:gsub("^%./", ""), text = script.text, is_copy = script.is_copy }
        files[#files + 1] = by_module[module]
      end
      -- A copy also has the functions of its original.
      local own = by_module[module]
      file.modules[module] = own and not own.is_copy and own or not own and built_in_helper(module) or nil
    end
  end
  return files
end

--- True for a file of a built-in library, or an unchanged copy of one.
---@param file check.File
---@return boolean
local function is_shipped(file)
  local path = native.absolute_path(file.name):gsub("%.lua$", "")
  for start in path:gmatch("/()") do
    local module = path:sub(start):gsub("/", ".")
    local script = module:find("^[%w_][%w_.]*$") and native.find_script(module, true)
    if script and script.text == file.text then return true end
  end
  return false
end

---@param file check.File
---@param all check.File[]
---@return boolean is_fine
local function check_file(file, all)
  local chunk, problem = native.load(file.text, file.name == "-" and "=stdin" or "@" .. file.name)
  problem = overrides.conflict_in(file.text, file.name) or not chunk and problem
  if problem then
    native.say(problem .. "\n")
    return false
  end
  local lines, has_mistake = "", false
  for _, finding in ipairs(findings(file.text, file.name, declarations, nil, native.keeps_variables_from_group())) do
    -- The libraries use such variables on purpose, to detect that a resume has skipped a step.
    local is_intended = finding.is_lost_variable and is_shipped(file)
    if not file.modules[finding.module] and not is_intended then
      lines, has_mistake = lines .. finding.line .. "\n", has_mistake or finding.is_mistake
    end
  end
  local has_own = next(file.modules) or file ~= all[1] and next(all[1].modules)
  for _, finding in ipairs(has_own and own_modules.findings(file, all) or {}) do
    if not lines:find(finding.at, 1, true) then
      lines, has_mistake = ("%s%s %s\n"):format(lines, finding.at, finding.text), has_mistake or finding.is_mistake
    end
  end
  if not file.is_built_in then lines = lines .. native.internal("check/private_use")(file) end
  for _, message in ipairs(native.internal("site/step_comments").news(file.text, file.name)) do
    lines = lines .. message .. "\n"
  end
  native.say(lines)
  warnings = warnings + select(2, lines:gsub("\n", ""))
  local advice = has_mistake and overrides.migration_advice(file.name)
  if advice then native.say(("%s is a copy from an earlier version. %s\n"):format(file.name, advice)) end
  return not has_mistake
end

--- The script folder whose site.lua and settings this file needs, or is part of; nil: none.
---@param name string
---@param text string
---@param folder string
---@return string?
local function site_folder(name, text, folder)
  local path = native.absolute_path(name)
  local is_site_file = text:find("%f[%w]steps%s*=") or text:find("return%s*{%s*settings%s*=")
  for slash in path:gmatch(is_site_file and "%z" or "()/") do
    local module = path:sub(slash + 1):gsub("%.lua$", ""):gsub("/", ".")
    if registry.section_of(module) then return path:sub(1, slash - 1) end
  end
  -- A module of that name which takes arguments is something else.
  return (path:find("/site%.lua$") and not text:find("= %.%.%.") or text:find("%.define%s*[({]")) and folder or nil
end

---@param folder string
local function check_site(folder)
  -- The validation is shared with runs, so it prints its warnings and does not return them.
  local warn = native.warn
  function native.warn(...)
    warnings = warnings + 1
    return warn(...)
  end
  reporting(function() is_fine = native.internal("check/site_files")(folder) and is_fine end)
  native.warn = warn
end

---@param name string
---@param directory string? the one that the command line names
local function check_script(name, directory)
  local script = native.named_script(name)
  local folder = script.is_file and (name:match("^(.*)/") or ".") or ""
  local files, has_mistake = with_modules(name, script.text, { folder, directory }), false
  local named = not script.is_file and name ~= "-" and native.find_script(name)
  files[1].path, files[1].is_built_in = named and named.file or nil, named and named.is_built_in or nil
  for _, file in ipairs(files) do
    local path = native.absolute_path(file.name)
    has_mistake = not checked[path] and not check_file(file, files) or has_mistake
    checked[path] = true
  end
  is_fine = is_fine and not has_mistake
  if named then reporting(native.internal("library/needed_modules"), name) end
  local of_site = not has_mistake and site_folder(name, script.text, folder)
  if of_site then check_site(of_site) end
end

--- The Lua files below a directory, those nearer to it first: they require the others. Hidden ones are left out.
---@param directory string
---@return string[]
local function files_below(directory)
  local directories, files = { directory }, {}
  for _, each in ipairs(directories) do
    for _, entry in ipairs(machine.list(each)) do
      local list = entry.type == "directory" and directories or entry.name:find("%.lua$") and files
      if list and not entry.name:find("^%.") then list[#list + 1] = entry.path:gsub("^%./", "") end
    end
  end
  if not files[1] then error(native.new_error("script.not_readable", directory .. " has no Lua file"), 0) end
  return files
end

---@param arguments string[]
---@return integer
return function(arguments)
  for _, name in ipairs(arguments) do
    reporting(function()
      local ok, info = pcall(machine.exists, name)
      if not (ok and info and info.type == "directory") then return check_script(name) end
      for _, copy in ipairs(native.internal("library/moved_modules").copies { name }) do
        reporting(error, native.new_error("script.library", copy.message), 0)
      end
      for _, path in ipairs(files_below(name)) do reporting(check_script, path, name) end
    end)
  end
  if not is_fine then return 1 end
  if warnings > 0 then
    native.write(native.internal("front/text").counted(warnings, "warning") .. "\n")
  else
    native.write(#arguments == 1 and "no problems\n" or "no problems in any of them\n")
  end
  return 0
end
