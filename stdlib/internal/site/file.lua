-- Loads and validates the site's file site.lua: docs/guides/customising.md.
local native = ...

local names = native.internal("names")
local registry = native.internal("library/registry")

---@class site.File
---@field path string?
---@field unused { path: string, content: string, advice: string }? see unused_file.lua
---@field is_loading boolean? it may read a library's settings meanwhile
---@field settings table<string, table>? by library, once the file has run
---@field call_as_hook fun(fn: function, ...): any inside a procedure, which sets it: adds the site's permissions, and
--- lifts --limit
---@field in_use table the result of `read` with which the procedure runs; empty before that
local file = { in_use = {} }

local KEYS = { settings = "table", steps = "table", checks = "table", uses = "table", on_start = "function",
  on_finish = "function" }
local RANKS = { observe = 1, change = 2, destroy = 3 }

---@type table<string, string>
local site_uses = {}

---@param format string
---@param ... any
function file.fail(format, ...)
  error(native.new_error("script.site", file.path .. ": " .. format:format(...)), 0)
end

---@type table<string, true?>
local warned = {}

---@param message string
function file.warn_once(message)
  if not warned[message] then native.warn(file.path .. ": " .. message) end
  warned[message] = true
end

---@param step string
function file.warn_of_lost_undo(step)
  file.warn_once(("`replace` drops the undo of the step %q, so a rollback would leave its change. Use `run`, which "
    .. "keeps the undo, or give your own step an `undo`"):format(step))
end

---@param step string
---@param kind string
function file.refuse_action(step, kind)
  file.fail("%q is a %s, which takes no `run` or `undo`; use `replace`, `before` or `after`", step, kind)
end

---@param key string  of a procedure in `steps`
---@return boolean
function file.is_section_key(key) return key:find("^section ") ~= nil end

--- Raises unless these hooks suit a section.
---@param key string
---@param hooks procedure.HookEntry
function file.check_section_hooks(key, hooks)
  if not (hooks.replace or hooks.run or hooks.undo or hooks.always == false) then return end
  file.fail("%q is a section, which takes only `before` and `after`, and always runs them; give the other hooks to its "
    .. "steps", key)
end

--- The end of the message about a key that matches no step.
---@param key string
---@return string
function file.hint_for(key)
  if key ~= "begin" and key ~= "end" then return "" end
  return ('. For the procedure itself, give a function in place of the table: ["%s"] = function(ctx) ... end')
    :format(key)
end

---@param value any
---@param kind string
---@param place string
local function expect(value, kind, place)
  if type(value) ~= kind then file.fail("%s must be a %s, got %s", place, kind, native.describe(value)) end
end

--- Calls `each` with the entries of a table whose keys must be texts.
---@param map any
---@param place string
---@param known string[]? the allowed keys
---@param each fun(value: any, place: string)
local function check_entries(map, place, known, each)
  expect(map, "table", place)
  for _, key in ipairs(names.sorted(map)) do
    expect(key, "string", "each key of " .. place)
    local is_known = not known
    for _, name in ipairs(known or {}) do is_known = is_known or name == key end
    if not is_known then
      file.fail("%s has the unknown key %q; it takes %s%s", place, key, table.concat(known or {}, ", "),
        native.nearest(key, known))
    end
    each(map[key], ("%s[%q]"):format(place, key))
  end
end

---@param value any
---@param place string
local function expect_function(value, place) expect(value, "function", place) end

---@param hooks any
---@param key string
local function check_step_hooks(hooks, key)
  if type(hooks) == "function" and (key:find('%["begin"%]$') or key:find('%["end"%]$')) then return end
  check_entries(hooks, key, { "before", "after", "replace", "run", "undo", "always" }, function(value, place)
    expect(value, place:find('%["always"%]$') and "boolean" or "function", place)
  end)
  if not next(hooks) then file.fail("%s has no function; add before, after, run or replace", key) end
  if hooks.always ~= nil and not (hooks.before or hooks.after) then
    file.fail("%s has `always`, which applies only to `before` and `after`", key)
  end
  if hooks.replace and (hooks.run or hooks.undo) then
    file.fail("%s has `run` or `undo` for a step that it also replaces; use `run` in place of `replace`", key)
  end
end

---@param site table
local function check_shape(site)
  for _, key in ipairs(names.sorted(KEYS)) do
    if site[key] ~= nil then expect(site[key], KEYS[key], key) end
  end
  check_entries(site.steps or {}, "steps", nil, function(keys, procedure)
    check_entries(keys, procedure, nil, check_step_hooks)
  end)
  local with_checks = {}
  for _, name in ipairs(site.checks and registry.names() or {}) do
    with_checks[#with_checks + 1] = (registry.find(name).definition or {}).checks and name
  end
  check_entries(site.checks or {}, "checks", with_checks, function(checks, library)
    check_entries(checks, library, nil, expect_function)
  end)
  check_entries(site.uses or {}, "uses", nil, function(effect, place)
    if RANKS[effect] then return end
    file.fail('%s must be "observe", "change" or "destroy", got %s', place, native.describe(effect))
  end)
end

--- A script beside the copy of a settings file LIBRARY/site.lua finds that file under the name "site".
---@return boolean
local function is_settings_file()
  local directory = file.path and native.absolute_path(file.path):match("([^/]+)/site%.lua$")
  local section = directory and registry.section_of(directory .. ".site")
  return section and registry.run_original(section.module).settings ~= nil or false
end

--- Messages about keys that look misspelt. Other keys are allowed, because the site's own modules may read them.
---@param site table
---@return string[]
function file.misspelt_keys(site)
  local missing, messages = {}, {}
  for _, key in ipairs { "settings", "steps", "checks", "on_start", "on_finish" } do
    if site[key] == nil then missing[#missing + 1] = key end
  end
  for _, key in ipairs(names.sorted(site)) do
    local hint = type(key) == "string" and not KEYS[key] and key ~= "hooks" and native.nearest(key, missing) or ""
    if hint ~= "" then
      messages[#messages + 1] = ("%s: opshost does not read the key %q%s"):format(file.path, key, hint)
    end
  end
  for _, key in ipairs(names.sorted(site.settings and not is_settings_file() and site.settings or nil)) do
    if not registry.section(tostring(key)) then
      messages[#messages + 1] = ("%s: no library reads settings.%s; the script directories have the libraries %s")
        :format(file.path, tostring(key), table.concat(registry.names(), ", "))
    end
  end
  for _, key in ipairs(names.sorted(type(site.hooks) == "table" and site.hooks or nil)) do
    local library = type(key) == "string" and registry.find(key:match("^[^.]*"))
    local declared = library and library.definition.hooks or {}
    local hint = library and not declared[key] and native.nearest(key, names.sorted(declared))
    -- Sites have given the hooks in their copies of built-in procedures names of that library.
    if library and hint and (library.folder ~= "" or hint ~= "" and not site.hooks[hint:match('"(.*)"')]) then
      messages[#messages + 1] = ("%s: the library %s has no hook %q%s"):format(file.path, library.name, key, hint)
    end
  end
  return messages
end

--- The permissions of the site's functions inside a procedure with these `uses`.
---@param uses table<string, string>?
---@return table<string, string>
function file.uses_with(uses)
  local all = {}
  for _, given in ipairs { uses or {}, site_uses } do
    for module, effect in pairs(given) do
      if RANKS[effect] > (RANKS[all[module]] or 0) then all[module] = effect end
    end
  end
  return all
end

--- Makes the functions that libraries call directly run as hooks of the site.
---@param functions any
local function mark_as_hooks(functions)
  for name, fn in pairs(type(functions) == "table" and functions or {}) do
    functions[name] = type(fn) ~= "function" and fn or function(...)
      if native.frame() == 0 then return fn(...) end
      return file.call_as_hook(fn, ...)
    end
  end
end

--- `settings` of site.lua, with `ark = { recovery = ... }` under the name "ark.recovery".
---@param given table
---@return table<string, table>
local function settings_by_library(given)
  local found = {}
  local function add(library, values)
    if type(values) ~= "table" then
      file.fail("settings.%s must be a table, got %s", library, native.describe(values))
    end
    if found[library] then file.fail("settings has %s twice; keep one", library) end
    found[library] = {}
    for key, value in pairs(values) do
      local part = library .. "." .. tostring(key)
      if registry.section(part) then add(part, value) else found[library][key] = value end
    end
  end
  for _, library in ipairs(names.sorted(given)) do
    local name = tostring(library)
    local known = registry.find(name:match("^[^.]*"))
    if known and (known.sections[name] or name == known.name) then
      add(name, given[library])
      if not known.sections[name] then
        if next(found[name]) then file.fail("settings has %s, but that library declares none", name) end
        found[name] = nil
      end
    else
      local hint = native.nearest(name, known and names.sorted(known.sections) or registry.names())
      if hint ~= "" then file.fail("settings has the unknown library %q%s", name, hint) end
    end
  end
  return found
end

--- Unloads the scripts that are not in `before`, if a library is among them.
---@param before table<string, any>
---@return boolean has_unloaded
local function unload_libraries(before)
  local loaded, added, has_library = native.globals.package.loaded, {}, false
  for name in pairs(loaded) do
    if before[name] == nil and native.find_script(name) then
      added[#added + 1] = name
      has_library = has_library or registry.original(name) ~= nil
    end
  end
  for _, name in ipairs(has_library and added or {}) do loaded[name] = nil end
  return has_library
end

---@param path string
---@param run fun(): any runs the file
---@return any
local function load(path, run)
  file.path, file.settings = path, nil
  local before = {}
  for name, module in pairs(native.globals.package.loaded) do before[name] = module end
  local site = run()
  if type(site) ~= "table" or native.is_procedure(site) then return site end
  check_shape(site)
  if site.settings then
    file.settings = settings_by_library(site.settings)
    -- The libraries that the file has required were loaded without its settings.
    if unload_libraries(before) then site = run() end
  end
  site_uses = site.uses or {}
  mark_as_hooks(site.hooks)
  for _, checks in pairs(site.uses and site.checks or {}) do mark_as_hooks(checks) end
  return site
end

--- The module "site", for `require`.
---@param path string
---@param run fun(): any runs the file
---@return any
function file.load(path, run)
  file.is_loading = true
  local ok, site = native.pcall(load, path, run)
  file.is_loading = false
  if not ok then error(site, 0) end
  return site
end

--- The table of the site's file; empty without such a file.
---@return table
function file.read()
  local found = native.find_script("site")
  if not found and not native.globals.package.loaded.site then return {} end
  local site = native.globals.require("site")
  return type(site) == "table" and site or {}
end

--- The site's file for a saved plan; nil: there is none.
---@return { file: string, sha256: string }?
function file.identity()
  local found = native.find_script("site")
  if not found or found.is_main then return nil end
  return { file = native.absolute_path(found.file), sha256 = native.sha256(found.text) }
end

--- False for a procedure or a plain script. The `return` of a module need not begin its line.
---@param source string
---@return boolean
local function is_module(source)
  local kind = names.kind_of(source)
  if kind ~= "script" then return kind == "library" end
  local ends_with_return = source:find("%f[%w_]return%f[^%w_][^\n]*%s*$") and not source:find("%f[%w_]end%W*$")
  return (ends_with_return or source:find("return") and source:find("settings%s*=")) and true or false
end

--- Like `read`, but does not run a plain script that happens to be called site.lua.
---@return table
function file.read_if_module()
  if file.is_loading then return {} end
  local found = native.find_script("site")
  return found and not found.is_main and is_module(found.text) and file.read() or {}
end

return file
