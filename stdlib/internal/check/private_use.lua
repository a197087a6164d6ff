-- The warnings of `opshost check` about a file that uses or replaces a private module from outside of its library.
local native = ...

local private = native.internal("library/private")
local registry = native.internal("library/registry")
local tokens = native.internal("source/tokens")

--- True for a file in the library's own directory. shared/ belongs to all libraries beside it, and the built-in
--- libraries to opshost's stdlib, which is upgraded with them.
---@param path string  absolute
---@param module string
---@return boolean
local function is_inside(path, module)
  local library = module:match("^[^.]*")
  for slash, directory in path:gmatch("()/([^/]+)") do
    local folder = path:sub(1, slash --[[@as integer]])
    local is_of_shared = library == "shared" and native.path_exists(folder .. module:gsub("%.", "/") .. ".lua")
      and (directory == library or native.path_exists(folder .. directory .. "/library.lua"))
    local is_of_stdlib = directory == "stdlib"
      and native.path_exists(folder .. "scripts/" .. module:gsub("%.", "/") .. ".lua")
    if is_of_shared or is_of_stdlib then return true end
    if directory == library and native.path_exists(folder .. library .. "/library.lua") then return true end
  end
  return false
end

---@param path string  absolute
---@return string?  the module whose original this file replaces
local function replaced_module(path)
  for slash in path:gmatch("()/") do
    local module = path:sub(slash + 1):gsub("%.lua$", ""):gsub("/init$", ""):gsub("/", ".")
    if module:find(".", 1, true) and registry.is_copy(module, path) then return module end
  end
end

---@param name library.PrivateName
---@return string?  a private module that the string may name; not a copy
local function original_of(name)
  local module = not name.is_copy and private.matches(name.name, name.is_prefix, registry.original_paths())[1]
  return module and private.is_private(module) and module or nil
end

---@param file check.File
---@return string lines
return function(file)
  local path, lines, locate = native.absolute_path(file.path or file.name), {}, tokens.locator(file.text)
  local replaced = path:find("/internal/", 1, true) and replaced_module(path)
  if replaced and private.is_private(replaced) and not is_inside(path, replaced) then
    return ("%s:1:1: warning: this file replaces the private module %s, so any upgrade may break the library. Export"
      .. " the file that uses the module, and edit the copy that comes with it\n"):format(file.name, replaced)
  end
  for _, name in ipairs(private.names_in(file.text)) do
    local module = original_of(name)
    if module and not is_inside(path, module) then
      local line, column = locate(name.at - 1)
      replaced = replaced or replaced_module(path)
      lines[#lines + 1] = ("%s:%d:%d: warning: %s is private to %s, and any upgrade may change or remove it. %s\n")
        :format(file.name, line, column, name.name, module:match("^[^.]*"),
          replaced and ("Run `opshost scripts merged %s` to give this file a copy of it"):format(replaced)
          or "Use a module outside of internal/, or copy the code that you need")
    end
  end
  return table.concat(lines)
end
