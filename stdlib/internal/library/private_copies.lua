-- Writes, finds and renews the copies of private modules that exported files use. private.lua explains their names.
local native = ...

local names = native.internal("names")
local overrides = native.internal("library/overrides")
local private = native.internal("library/private")
local registry = native.internal("library/registry")

--- All texts are normalised, and have the names of the originals.
---@class library.PrivateCopy
---@field module string  the name of its original
---@field file string
---@field text string
---@field base string  the original when it was copied
---@field now string?  the present original; nil: it was removed

local copies = {}

---@type table<string, string>?
local known_originals

--- The text of each private module of all libraries.
---@return table<string, string>
local function originals()
  if known_originals then return known_originals end
  known_originals = {}
  for module in pairs(registry.original_paths()) do
    if private.is_private(module) and private.original_name(module) == module then
      known_originals[module] = assert(registry.original(module)).text
    end
  end
  return known_originals
end

--- Depends only on content. So exports of one version share their copies, and no two versions have the same name, even
--- in different script folders.
---@param edited table<string, string>
---@return string
local function version_of(edited)
  local parts = {}
  for _, texts in ipairs { originals(), edited } do
    for _, module in ipairs(names.sorted(texts)) do parts[#parts + 1] = module .. "\0" .. texts[module] end
  end
  return native.sha256(table.concat(parts, "\0")):sub(1, 8)
end

--- The name of a removed module stays, and so keeps loading its old copy.
---@param source string
---@param version string
---@return string text
---@return string[] modules  the originals of the copies that `text` names
local function with_copies(source, version)
  local modules = {}
  local text = private.renamed(source, function(one)
    local matches = private.matches(one.module, one.is_prefix, originals())
    for _, module in ipairs(matches) do modules[#modules + 1] = module end
    return matches[1] and private.copy_name(one.module, version) or one.name
  end)
  return text, modules
end

--- What `write` returns for a source, without writing anything.
---@param source string
---@return string
function copies.text_for(source) return (with_copies(source, version_of {})) end

--- Copies the private modules that a source needs, directly or indirectly. An existing copy is never overwritten.
---@param folder string  a script folder
---@param source string
---@param edited table<string, string>?  texts to write in place of the originals
---@return string text  the source with the names of the copies
---@return integer written  the number of new copies
function copies.write(folder, source, edited)
  edited = edited or {}
  local version, seen, written = version_of(edited), {}, 0
  local result, modules = with_copies(source, version)
  for _, module in ipairs(modules) do
    if not seen[module] then
      seen[module] = true
      local text, needed = with_copies(edited[module] or originals()[module], version)
      for _, other in ipairs(needed) do modules[#modules + 1] = other end
      local path = ("%s/%s.lua"):format(folder:gsub("/$", ""), (private.copy_name(module, version):gsub("%.", "/")))
      if not native.path_exists(path) then
        local base = overrides.base_path(path)
        if not native.path_exists(base) then native.create_file(base, originals()[module]) end
        native.create_file(path, text)
        written = written + 1
      end
    end
  end
  return result, written
end

---@param name library.PrivateName
---@return string[]
local function copies_named(name)
  if not name.is_prefix then return { name.name } end
  local modules = {}
  for _, script in ipairs(native.script_listings(native.searched_folders(true))) do modules[script.name] = true end
  return private.matches(name.name, true, modules)
end

--- The existing copies that a source uses, directly or indirectly.
---@param source string
---@return library.PrivateCopy[]
function copies.used_by(source)
  local found, seen, sources = {}, {}, { source }
  for _, each in ipairs(sources) do
    for _, one in ipairs(private.names_in(each)) do
      for _, name in ipairs(one.is_copy and copies_named(one) or {}) do
        local script = not seen[name] and native.find_script(name)
        seen[name] = true
        if script then
          local module, text = private.original_name(name), overrides.normalized(private.without_copies(script.text))
          local now = originals()[module] and overrides.normalized(originals()[module])
          sources[#sources + 1] = script.text
          found[#found + 1] = { module = module, file = script.file, text = text, now = now,
            base = overrides.base_of(script.file) or now or text }
        end
      end
    end
  end
  return found
end

--- True if the original of a copy that the source uses has changed.
---@param source string
---@return boolean
function copies.has_outdated(source)
  for _, copy in ipairs(copies.used_by(source)) do
    if copy.base ~= copy.now then return true end
  end
  return false
end

--- Switches a source to copies of the present private modules. The site's edits of the earlier copies are kept.
---@param folder string
---@param source string
---@return string
function copies.renew(folder, source)
  local is_current, edited = not copies.has_outdated(source), {}
  for _, one in ipairs(private.names_in(source)) do
    local is_missing = not one.is_copy or not one.is_prefix and not native.find_script(one.name)
    if is_missing and private.matches(one.module, one.is_prefix, originals())[1] then is_current = false end
  end
  if is_current then return source end
  for _, copy in ipairs(copies.used_by(source)) do
    if copy.text ~= copy.base then edited[copy.module] = native.text_if_exists(copy.file) end
  end
  return (copies.write(folder, source, edited))
end

--- The directories of copies that no other file uses.
---@param scripts table[]  of native.script_listings
---@return string[]
function copies.unused(scripts)
  local directories, used = {}, {}
  local function directory_of(file) return file:match("^.*/internal/copy_%x+") end
  for _, script in ipairs(scripts) do
    if private.original_name(script.name) ~= script.name then directories[directory_of(script.path)] = true end
  end
  for _, script in ipairs(next(directories) and scripts or {}) do
    if script.folder ~= "" and private.original_name(script.name) == script.name then
      for _, copy in ipairs(copies.used_by(native.text_if_exists(script.path))) do
        used[native.absolute_path(directory_of(copy.file))] = true
      end
    end
  end
  for directory in pairs(directories) do
    if used[native.absolute_path(directory)] then directories[directory] = nil end
  end
  return names.sorted(directories)
end

return copies
