-- Finds and loads script libraries: directories with a library.lua. A built-in library differs only in where its files
-- are. The file of a module in its library is the "original"; one in another script folder is a site's "copy".
local native = ...

local names = native.internal("names")

--- Settings that site.lua changes under one name.
---@class library.Section
---@field name string  "ark.recovery"
---@field library library.Library
---@field module string?  its settings file; nil: `settings` of the definition

---@class library.Library
---@field name string
---@field folder string  the script folder that has its directory; empty: built in
---@field file string  its library.lua
---@field text string
---@field definition table?  LibraryDefinition; nil until its library.lua has defined it
---@field sections table<string, library.Section?>
---@field handle any  what scripts get
---@field is_used boolean?  a script has required one of its modules

local registry = {
  --- The library whose library.lua runs now.
  ---@type library.Library?
  defining = nil,
  --- Gets each library at its first use.
  ---@type fun(library: library.Library)?
  on_use = nil,
}

--- `check` and `test` change the search path, so it is part of each key.
---@type table<string, library.Library|false|nil>
local located = {}
---@type library.Library[]
local used = {}

---@param library library.Library
---@param format string
---@param ... any
function registry.fail(library, format, ...)
  error(native.new_error("script.library", library.file .. ": " .. format:format(...)), 0)
end

local reserved

--- A directory with the name of a module of opshost is no library.
---@param name string  empty: of all libraries
---@return table[]
local function manifests(name)
  if not reserved then
    reserved = { site = true }
    for _, module in ipairs(native.own_modules()) do reserved[module:match("^[^.]*")] = true end
  end
  local found = {}
  for _, manifest in ipairs(native.library_manifests(name, native.searched_folders(true))) do
    if not reserved[manifest.name] then found[#found + 1] = manifest end
  end
  return found
end

--- Does not run its library.lua. A library in a script folder hides a built-in one, which may have been added later.
---@param name string
---@return library.Library?
function registry.locate(name)
  local key = name .. "\0" .. table.concat(native.searched_folders(true), "\0")
  if located[key] == nil then
    local first, second = unpack(name ~= "" and manifests(name) or {})
    if second and second.folder ~= "" then
      error(native.new_error("script.library", ("there are two libraries with the name %s: %s and %s. Remove one from"
        .. " the script directories. To change single files of a library, use `opshost scripts export`")
        :format(name, first.file, second.file)), 0)
    end
    if first then first.sections = {} end
    located[key] = first or false
  end
  return located[key] or nil
end

---@param library library.Library
---@param wanted string
function registry.check_opshost_version(library, wanted)
  local version = native.globals.require("ops.version")
  if not wanted:find("^%d+[%d.]*$") then
    registry.fail(library, '`requires` must be a version of opshost, such as "%s"; got %q', native.opshost_version(),
      wanted)
  end
  if version.compare(native.opshost_version(), wanted) >= 0 then return end
  registry.fail(library, "the library %s needs opshost %s or newer, and this is %s; upgrade opshost, or use an older"
    .. " version of the library", library.name, wanted, native.opshost_version())
end

--- A version in library.lua, without running that file.
---@param library library.Library
---@param field string
---@return string?
function registry.literal(library, field)
  return library.text:gsub("%-%-[^\n]*", ""):match("%f[%w_]" .. field .. "%s*=%s*[\"']([%d.]+)[\"']")
end

---@param library library.Library
local function load(library)
  -- Before the file runs, because it may call functions that this version lacks.
  local wanted = registry.literal(library, "requires")
  if wanted then registry.check_opshost_version(library, wanted) end
  -- This makes it a file of the run.
  if library.folder ~= "" then native.read_script(library.file) end
  local outer = registry.defining
  registry.defining, library.handle = library, false
  local ok, result = native.pcall(native.run_module, library.name .. ".library", library.text, "@" .. library.file)
  registry.defining = outer
  if ok and library.definition and result == library.handle then return end
  library.handle, library.definition = nil, nil
  if not ok then error(result, 0) end
  registry.fail(library, "the file must end with `return library.define { ... }`")
end

--- Raises if the library is invalid. While its library.lua runs, the library has no definition yet.
---@param name string
---@return library.Library?
function registry.find(name)
  local library = registry.locate(name)
  if library and library.handle == nil then load(library) end
  return library
end

--- Finds the library of a module that a script requires, and notes its use.
---@param module string
---@return library.Library?
function registry.use(module)
  local library = registry.find(module:match("^[^.]*"))
  if library and library.definition and not library.is_used then
    library.is_used, used[#used + 1] = true, library
    if registry.on_use then registry.on_use(library) end
  end
  return library
end

---@return library.Library[]
function registry.used() return used end

--- The names of all libraries, sorted. None is loaded.
---@return string[]
function registry.names()
  local found = {}
  for _, manifest in ipairs(manifests("")) do found[manifest.name] = true end
  return names.sorted(found)
end

---@param name string  "ark", "ark.recovery"
---@return library.Section?
function registry.section(name)
  local library = registry.find(name:match("^[^.]*"))
  return library and library.sections[name]
end

--- The section whose settings file is this module.
---@param module string
---@return library.Section?
function registry.section_of(module)
  local library = registry.find(module:match("^[^.]*"))
  for _, section in pairs(library and library.sections or {}) do
    if section.module == module then return section end
  end
end

--- The sections of all libraries by their names. It loads each library.
---@return table<string, library.Section>
function registry.all_sections()
  local all = {}
  for _, name in ipairs(registry.names()) do
    for section_name, section in pairs(registry.find(name).sections) do all[section_name] = section end
  end
  return all
end

--- The original of a module; nil: it is in no library, and not built in.
---@param module string
---@return { text: string, file: string, is_built_in: boolean? }?
function registry.original(module)
  local library = registry.locate(module:match("^[^.]*"))
  if library and library.folder ~= "" then
    local stem = library.folder:gsub("/$", "") .. "/" .. module:gsub("%.", "/")
    for _, file in ipairs { stem .. ".lua", stem .. "/init.lua" } do
      local text = native.text_if_exists(file)
      if text then return { text = text, file = file } end
    end
  end
  return native.find_script(module, true)
end

--- True if `file` replaces the original of the module.
---@param module string
---@param file string  on disk. A built-in file has a name like that of a file in a folder "scripts"
---@return boolean
function registry.is_copy(module, file)
  local original = registry.original(module)
  if not original then return false end
  return original.is_built_in or native.absolute_path(original.file) ~= native.absolute_path(file)
end

--- The text and chunk name of an original, which becomes a file of the run.
---@param module string
---@return string, string
function registry.read_original(module)
  local original = assert(registry.original(module))
  if original.is_built_in then native.find_built_in(module) else native.read_script(original.file) end
  return original.text, "@" .. original.file
end

---@param module string
---@return any
function registry.run_original(module) return native.run_module(module, registry.read_original(module)) end

--- The path in a script folder of each original, by its module.
---@return table<string, string?>
function registry.original_paths()
  local paths = native.built_in_paths()
  for _, manifest in ipairs(manifests("")) do
    local directory = manifest.file:match("^(.*)/")
    for _, script in ipairs(manifest.folder ~= "" and native.script_listings { directory } or {}) do
      if script.folder ~= "" then
        paths[manifest.name .. "." .. script.name] = manifest.name .. script.path:sub(#directory + 1)
      end
    end
  end
  return paths
end

return registry
