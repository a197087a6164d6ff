-- Finds the built-in script that a file is, or of which it is a site's copy.
local native = ...

---@type table<string, string|false>
local originals = {}

---@param file string
---@return string|false
local function find(file)
  local path = file:gsub("/copy_%x+/", "/")
  for after_slash in path:gmatch("/()") do
    local relative = path:sub(after_slash --[[@as integer]])
    local original = relative:find("/") and native.built_in_text(relative)
    if original then return original end
  end
  return false
end

---@param file string  a path or the name of a chunk
---@return string|false  the built-in text; false: there is none
return function(file)
  if originals[file] == nil then originals[file] = find(file) end
  return originals[file]
end
