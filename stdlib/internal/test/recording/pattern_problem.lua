-- Checks a Lua pattern. Lua itself finds a mistake only when a text matches up to it, which would be after the run.

---@param pattern string
---@return string? problem
return function(pattern)
  local bare = pattern:gsub("%%b..", "b"):gsub("%%.", "x"):gsub("%[%^?.[^%]]*%]", "x")
  if bare:find("[%[%%]") or bare:gsub("%b()", ""):find("[()]") then
    return ("%q is not a Lua pattern"):format(pattern)
  end
  return (""):find(pattern) and ("%q matches the empty text"):format(pattern) or nil
end
