-- Adds up the memory of each user in a list of processes.
local text = require "ops.text"

local memory = {}
for line in require("local").lines(require("ops").args[1]) do
  local fields = text.fields(text.trim(line))
  memory[fields[1]] = (memory[fields[1]] or 0) + tonumber(fields[4])
end
for user, total in pairs(memory) do print(user .. " " .. total) end
