-- Warns of files in the script folders that seem to replace a library's module, but are not used.
local native = ...

local moved_modules = native.internal("library/moved_modules")
local registry = native.internal("library/registry")

---@class site.FolderFile
---@field path string
---@field shown string the path without control characters
---@field relative string to its script folder
---@field module string the name that its path suggests
---@field is_loadable boolean `require` finds it by that name
---@field strings table<string, true?>?

---@param name string
---@param names string[]
---@return string?
local function nearest(name, names) return native.nearest(name, names):match('"(.*)"') end

---@param module string
---@return string
local function last_name(module) return module:match("^.*%.(.*)") or module end

--- The built-in module that a file of this name is probably meant to replace.
---@param name string
---@param paths table<string, string?> of the built-in modules
---@param libraries string[]
---@return string?
local function intended_module(name, paths, libraries)
  -- "scripts." comes from a copy of the whole folder scripts/ inside the script folder.
  local module = name:lower():gsub("^scripts%.", "")
  local library, rest = module:match("^([^.]*)(.*)")
  local similar = nearest(library, libraries)
  local corrected = similar and similar .. rest
  if paths[corrected] then return corrected end
  if similar ~= library then return nil end
  local siblings, last_names, matches = {}, {}, {}
  for known in pairs(paths) do
    if known:match("^[^.]*") == library and not known:find("^[^.]+%.internal%.") then table.insert(siblings, known) end
  end
  table.sort(siblings, function(a, b) return paths[a] < paths[b] end)
  for i, known in ipairs(siblings) do last_names[i] = last_name(known) end
  local wanted = nearest(last_name(module), last_names)
  for i, known in ipairs(siblings) do
    if last_names[i] == wanted then matches[#matches + 1] = known end
  end
  return nearest(module, matches) or matches[1]
end

--- The strings in a file; none if it cannot be read, which `require` reports when it needs the file.
---@param file site.FolderFile
---@return table<string, true?>
local function strings_in(file)
  if file.strings then return file.strings end
  local ok, text = pcall(native.text_if_exists, file.path)
  local next_token = native.source_lexer(ok and text or "")
  file.strings = {}
  repeat
    local kind, value = next_token()
    if kind == "string" then file.strings[value] = true end
  until kind == "end" or kind == "broken"
  return file.strings
end

--- True for a procedure, and for a module that another file names in a string.
---@param file site.FolderFile
---@param files site.FolderFile[]
---@return boolean
local function is_own_module(file, files)
  for _, other in ipairs(file.is_loadable and files or {}) do
    if strings_in(other)[other == file and "ops.procedure" or file.module] then return true end
  end
  return false
end

---@param file site.FolderFile
---@return boolean
local function is_behind_original(file)
  local library = registry.locate(file.module:match("^[^.]*"))
  if not library or library.folder == "" or not registry.is_copy(file.module, file.path) then return false end
  return not registry.is_copy(file.module, native.find_script(file.module).file)
end

---@param files site.FolderFile[]
return function(files)
  local paths, libraries, is_fixed, messages = registry.original_paths(), {}, {}, {}
  for module in pairs(paths) do libraries[module:match("^[^.]*")] = true end
  libraries = native.internal("names").sorted(libraries)
  for _, module in ipairs(native.own_modules()) do is_fixed[module] = true end
  for _, file in ipairs(files) do
    local stem = file.relative:match("^(.*)%.[lL][uU][aA]")
    file.module = stem:gsub("/init$", ""):gsub("/", ".")
    file.is_loadable = file.relative:find("^[^.]*%.lua$") ~= nil
    if is_fixed[file.module] then
      messages[#messages + 1] = ("%s is not used: %s is part of opshost and cannot be replaced; rename the file")
        :format(file.shown, file.module)
    elseif not (file.is_loadable and paths[file.module]) then
      local intended = moved_modules.present_name(file.module)
        or not file.module:find(".internal.copy_", 1, true) and intended_module(file.module, paths, libraries)
      if intended and (file.module:lower() == intended or not is_own_module(file, files)) then
        messages[#messages + 1] = ("%s is not used as a replacement of a %s module. To replace %s, name it %s "
          .. "in its script folder"):format(file.shown,
            native.find_script(intended, true) and "built-in" or "library's", intended, paths[intended])
      end
    elseif is_behind_original(file) then
      messages[#messages + 1] = ("%s is not used, because the library's own directory is searched first; list its"
        .. " script folder before that one"):format(file.shown)
    end
  end
  table.sort(messages)
  for _, message in ipairs(messages) do native.warn(message) end
end
