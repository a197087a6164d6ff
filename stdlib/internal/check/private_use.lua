-- The warnings of `opshost check` about a file that uses or replaces a private module from outside of its library.
local native = ...

local private = native.internal("library/private")
local registry = native.internal("library/registry")
local tokens = native.internal("source/tokens")

--- True for a file in the library's own directory.
---@param path string  absolute
---@param module string
---@return boolean
local function is_inside(path, module)
  local library = module:match("^[^.]*")
  for slash, directory in path:gmatch("()/([^/]+)") do
    local folder = path:sub(1, slash --[[@as integer]])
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

--- All strings count, not only the arguments of `require`: a script may pass a name to a function that loads it later.
---@param file check.File
---@return string lines
return function(file)
  local path, lines, locate = native.absolute_path(file.path or file.name), {}, tokens.locator(file.text)
  if not path:find("/internal/", 1, true) and not file.text:find(".internal.", 1, true) then return "" end
  local replaced = replaced_module(path)
  if replaced and private.is_private(replaced) and not is_inside(path, replaced) then
    return ("%s:1:1: warning: this file replaces the private module %s, so any upgrade may break the library\n")
      :format(file.name, replaced)
  end
  -- A copy of a library's file uses what its original uses.
  if replaced or path:find("/internal/copy_%x+/") then return "" end
  for _, token in ipairs(file.tokens) do
    local name = token.kind == "string" and token.text:match("^[%w_-]+%.internal%.[%w_.-]*$")
    if name and registry.original(name) and private.is_private(name) and not is_inside(path, name) then
      local line, column = locate(token.at)
      lines[#lines + 1] = ("%s:%d:%d: warning: %s is private to %s, and any upgrade may change or remove it. Use a"
        .. " module outside of internal/, or copy the code that you need\n")
        :format(file.name, line, column, name, name:match("^[^.]*"))
    end
  end
  return table.concat(lines)
end
