-- True for a line that leaves the SQL mode.

---@param line string
---@return boolean
return function(line)
  local word = line:lower():gsub(";$", "")
  return word == "\\q" or word == "exit" or word == "quit"
end
