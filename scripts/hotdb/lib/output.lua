-- Output that a parser does not recognise is an error. It never counts as "nothing found".
local secrets = require "hotdb.lib.secrets"

local M = {}

local LONGEST_QUOTE = 200

--- Raises the error for such output.
---@param host string
---@param command string
---@param seen string
function M.unknown(host, command, seen)
  error(("%s: the output of %s has an unknown format: %q; run hotdb.doctor to check the site"):format(host, command,
    (secrets.hide(seen):sub(1, LONGEST_QUOTE):gsub("%c", " "))), 0)
end

--- The lines of a command's output. Raises if there is none, or if the last one is incomplete.
---@param host string
---@param command string
---@param text string
---@return string[]
function M.lines(host, command, text)
  local lines = {}
  for line in text:gmatch("[^\n]+") do lines[#lines + 1] = line end
  if #lines == 0 or text:sub(-1) ~= "\n" then M.unknown(host, command, lines[#lines] or "") end
  return lines
end

return M
