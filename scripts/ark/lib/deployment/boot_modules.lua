-- Files that name the kernel modules to load at boot, one a line.
local M = {}

--- Whether the text of a file names the module.
function M.has(text, module)
  for line in text:gmatch("[^\n]+") do
    if line:match("^%s*(.-)%s*$") == module then return true end
  end
  return false
end

--- The text with the module, which is added at the end if it is missing.
function M.with(text, module)
  if M.has(text, module) then return text end
  return text .. (text:find("[^\n]$") and "\n" or "") .. module .. "\n"
end

return M
