-- The programs in files/rows, which compare rows on a database host. Each is sent with the files that it needs.
local library, list = require "mysql_ha.library", require "ops.list"

local row_programs = {}

local FILES = {
  existing = { "tables", "existing" },
  parents = { "tables", "parents" },
  capture = { "tables", "copies", "reach", "differences", "images", "capture" },
  scripts = { "tables", "copies", "reach", "verdicts", "restore", "scripts" },
}

---@param name "existing"|"parents"|"capture"|"scripts"
---@return string
function row_programs.text(name)
  return table.concat(list.map(FILES[name], function(file)
    return ('# line 1 "%s.pl"\n%s'):format(file, library:read(("files/rows/%s.pl"):format(file)))
  end))
end

--- The rest of each line that begins with a word.
---@param output string
---@param label string
---@return string[]
function row_programs.labelled(output, label)
  local found = {}
  for value in ("\n" .. output):gmatch("\n" .. label .. " ([^\n]*)") do found[#found + 1] = value end
  return found
end

return row_programs
