-- Checks the path, the mode and the owner that a ready step is given.
local native = ...

---@param target ensure.Target
---@param path string
---@param what string
---@param options table
---@return string  the path without redundant slashes
return function(target, path, what, options)
  local function refuse(reason) target:fail("usage.argument", (what:gsub("%c", "?")), reason) end
  local clean = path:gsub("/+", "/"):gsub("/%./", "/"):gsub("^%./", ""):gsub("/$", "")
  if clean == "" or ("/" .. clean):find("/%.%.?$") then
    refuse("the path must end with the name of a file or directory")
  end
  if path:find("%c") then refuse("the path contains a control character") end
  if path:find("^~") then refuse('"~" is not expanded; give the full path') end
  if options.mode and not options.mode:find("^0?[0-7]?[0-7][0-7][0-7]$") then
    refuse('the mode must be octal, such as "0644"; got ' .. native.describe(options.mode))
  end
  for _, field in ipairs { "owner", "group" } do
    if options[field] and not options[field]:find("^[^%c:-][^%c:]*$") then
      refuse(("the %s must be one name or number; got %s"):format(field, native.describe(options[field])))
    end
  end
  return clean
end
