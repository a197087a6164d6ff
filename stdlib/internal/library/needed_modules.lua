-- Refuses a script that needs a module which a library no longer has, or a copy under a former path or with a conflict.
-- It reads the sources of all modules that the script may load, because a `require` in a step would fail after changes.
-- An outdated copy that the script cannot reach refuses nothing: the script may be a site's failover.
local native = ...

local moved_modules = native.internal("library/moved_modules")
local overrides = native.internal("library/overrides")
local registry = native.internal("library/registry")
local text = native.internal("front/text")
local tokens = native.internal("source/tokens")

---@class library.Script
---@field text string
---@field file string
---@field is_built_in boolean?
---@field module string?  nil: a run has named it by its path

---@class library.SearchPath
---@field has_copies boolean  false: built-in modules reach no file of the site
---@field moved table<string, string?>  module -> the message about its copy under a former path
---@field is_checked table<string, true?>

--- `check` and `test` change the script folders.
---@type table<string, library.SearchPath?>
local search_paths = {}

---@return library.SearchPath
local function search_path()
  local folders = native.searched_folders(true)
  local key = table.concat(folders, "\0")
  if not search_paths[key] then
    local moved = {}
    for _, folder in ipairs(folders) do
      if native.path_exists(folder .. "/" .. overrides.UNFINISHED) then
        text.fail("script.library", "the migration of %s was interrupted, so its copies may lack your edits. Finish it"
          .. " with `opshost scripts migrate %s`", folder, native.shell_word(folder))
      end
    end
    for _, copy in ipairs(moved_modules.copies(folders)) do moved[copy.module] = copy.message end
    search_paths[key] = { has_copies = moved_modules.directories(folders)[1] ~= nil, moved = moved, is_checked = {} }
  end
  return search_paths[key]
end

--- The loader reports a file that cannot be read, if the run needs it.
---@param module string
---@return library.Script?
---@return boolean exists
local function find(module)
  local ok, script = pcall(native.find_script, module)
  if ok and script then script.module = module end
  return ok and script or nil, not ok or script ~= nil
end

--- True for a module that an upgrade may remove. A library's own files are upgraded with it.
---@param module string
---@param file string  requires it
---@return boolean
local function is_of_other_library(module, file)
  local name = module:match("^([^.]+)%.")
  local library = name and registry.locate(name)
  if not library or library.folder == "" then return library ~= nil or name == "shared" end
  return not text.starts(native.absolute_path(file), native.absolute_path(library.file):match("^.*/"))
end

---@param script library.Script
---@param module string
---@return string
local function missing(script, module)
  local present = moved_modules.present_name(module)
  local advice = overrides.migration_advice(script.file, script.module)
    or present and ('Require "%s" instead'):format(present)
    or "If the file is a copy, apply the changes that `opshost scripts diff` shows, or delete it"
  return ('%s requires the module "%s", which does not exist. %s'):format(native.printable(script.file),
    native.printable(module), advice)
end

--- The modules that a source names in strings other than those of `require`, or whose names it computes.
---@param source string
---@return string[]
local function named_modules(source)
  local modules, can_call = {}, source:find("ctx:call", 1, true)
  for name in source:gmatch("[\"']([%a_][%w_]*%.[%w_.]+)[\"']") do
    local is_prefix = name:find("%.$")
    for _, module in ipairs(is_prefix and text.keys(registry.original_paths()) or { name }) do
      local script = text.starts(module, name) and find(module)
      -- Many files name a procedure only to find its earlier runs.
      if script and (can_call or not script.text:find("procedure%W*%.define")) then modules[#modules + 1] = module end
    end
  end
  return modules
end

--- Raises Error("script.library").
---@param start string|library.Script  the name of a module, or the script of a run
return function(start)
  local path, queue, is_queued, problems = search_path(), {}, {}, {}
  ---@param module string
  local function add(module)
    if is_queued[module] or path.is_checked[module] then return end
    is_queued[module] = true
    problems[#problems + 1] = path.moved[module]
    queue[#queue + 1] = find(module)
  end
  if type(start) == "string" then add(start) else queue[1] = start end
  for _, script in ipairs(queue) do
    problems[#problems + 1] = not script.is_built_in and overrides.conflict_in(script.text, script.file) or nil
    for _, message in ipairs(script.is_built_in and {}
      or native.internal("site/step_comments").news(script.text, script.file)) do
      native.warn(message)
    end
    local has_missing = false
    for _, module in ipairs(script.is_built_in and {} or tokens.required(script.text)) do
      local is_missing = is_of_other_library(module, script.file) and not select(2, find(module))
      -- One command repairs all of an export.
      local is_news = is_missing and not (has_missing and overrides.base_of(script.file))
      if is_news then problems[#problems + 1], has_missing = missing(script, module), true end
      if not is_missing then add(module) end
    end
    if path.has_copies or not script.is_built_in then
      for _, module in ipairs(named_modules(script.text)) do add(module) end
    end
  end
  if problems[1] then error(native.new_error("script.library", table.concat(text.unique(problems), "\n  ")), 0) end
  for module in pairs(is_queued) do path.is_checked[module] = true end
end
