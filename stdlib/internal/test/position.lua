-- The file and line of the innermost script. Unlike in Lua's own messages, a long path is not cut.
local native = ...

---@return string
return function()
  for level = 2, 200 do
    local frame = native.get_info(level, "Sl")
    if not frame then break end
    if frame.source:sub(1, 1) == "@" then return frame.source:sub(2) .. ":" .. frame.currentline end
  end
  return native.position()
end
