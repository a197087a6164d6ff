-- The commands of a run script. Problems are texts, like those of the other parsers of run scripts.
local ops = require "ops"
local text = require "ops.text"

local M = {}

--- The commands of a script: a list of lists of words. Raises a text for what is not understood.
function M.commands(script)
  local commands, failure = ops.try(function() return text.shell_commands(script) end, { "text.shell" })
  return commands or error(failure.message, 0)
end

return M
