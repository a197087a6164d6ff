-- The lines that say in which section of a file a change is: "frontend web", "server {", "spec:".
local headings = {}

local MOST = 3
--- Sections of HAProxy and OpenSSH, whose lines need no indentation.
local KEYWORDS = { global = true, defaults = true, frontend = true, backend = true, listen = true, Host = true,
  Match = true }

--- nil for a line that cannot begin a section: an empty one, a comment, or the end of a block.
---@param line string
---@return integer?
local function depth_of(line)
  local blanks, first = line:match("^([ \t]*)(%S%S?)")
  if not blanks or first:find("^[#;}%)%]]") or first == "//" or first == "</" then return nil end
  return #blanks:gsub("\t", "        ")
end

--- For the first entry of each run of changes, the unchanged lines around it that are indented less, outermost first.
---@param script table[]  the result of diff.compare
---@return table<integer, integer[]>  positions in `script`
function headings.of(script)
  local found, open, keyword, run = {}, {}, nil, nil
  for i, entry in ipairs(script) do
    local depth = depth_of(entry[2])
    local is_keyword = depth == 0 and KEYWORDS[entry[2]:match("^(%a+)%s")] and not entry[2]:find("^%a+%s*=")
    if entry[1] == " " then run = nil elseif not run then run = { first = i } end
    -- The first line with content decides: a new section often begins with an empty line.
    if run and not run.is_placed then
      local around = {}
      for _, outer in ipairs(open) do
        if outer.depth < (depth or #entry[2]:match("^[ \t]*")) and outer.position < run.first
          and script[outer.position][1] == " " then
          around[#around + 1] = outer.position
        end
      end
      if not around[1] and keyword and not is_keyword and script[keyword][1] == " " then around[1] = keyword end
      found[run.first], run.is_placed = { unpack(around, math.max(1, #around - MOST + 1)) }, depth ~= nil
    end
    if depth and entry[1] ~= "-" then
      while open[1] and open[#open].depth >= depth do table.remove(open) end
      open[#open + 1], keyword = { depth = depth, position = i }, is_keyword and i or keyword
    end
  end
  return found
end

return headings
