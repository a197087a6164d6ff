-- The diff of the plan page. The header of a hunk says where it is: "@@ [mysqld]" in an INI file, "@@ at line 7:" if
-- the file has the same line elsewhere, and otherwise only "@@". Without line numbers, hosts whose files differ in
-- other lines can share a diff. "@@:" precedes the heading of a section, and "=" an unchanged line.
local native = ...

local located_diff = {}

local CONTEXT = 2

--- "[mysqld]" for the header of an INI or TOML section.
---@param line string
---@return string?
local function section_of(line)
  local header, rest = line:match("^%s*(%[%[?[%w_\128-\255][^%[%],]*%]%]?)%s*(.?)")
  return (rest == "" or rest == "#" or rest == ";") and header or nil
end

---@alias plan.Hunk { section: string?, place: string?, first: integer, number: integer, [integer]: table }

---@param script table[]
---@return plan.Hunk[]
---@return table<string, plan.Hunk|false>  line -> the only hunk that has it; false: it is also elsewhere
local function hunks_of(script)
  local hunks, owners, section, hunk = {}, {}, nil, nil
  for position, entry in ipairs(script) do
    local line = entry[2]
    local unmarked = native.internal("plain_text").split_mark(line)
    local is_header = unmarked:find("^%s*%[") ~= nil
    if entry[1] == " " then
      hunk = nil
    elseif hunk then
      table.insert(hunk, entry)
    else
      hunk = { entry, first = position, number = entry[3], section = not is_header and section or nil }
      hunks[#hunks + 1] = hunk
    end
    owners[line] = (owners[line] == nil or owners[line] == hunk) and hunk or false
    if is_header and entry[1] ~= "-" then section = section_of(unmarked) end
  end
  return hunks, owners
end

--- Gives each hunk its `place`.
---@param script table[]
---@return plan.Hunk[]
local function placed_hunks(script)
  local hunks, owners = hunks_of(script)
  local shown
  for _, hunk in ipairs(hunks) do
    local is_unique = #hunk == #script
    for _, entry in ipairs(hunk) do is_unique = is_unique or entry[1] == hunk[1][1] and owners[entry[2]] == hunk end
    hunk.place = hunk.section and hunk.section ~= shown and hunk.section
      or (not is_unique or hunk.section ~= shown) and ("at line %d:"):format(hunk.number) or nil
    shown = hunk.section
  end
  return hunks
end

---@param out string[]
---@param hunk plan.Hunk
local function add_changes(out, hunk)
  for _, entry in ipairs(hunk) do
    out[#out + 1] = entry[1] .. entry[2] .. (entry[2]:sub(-1) == "\n" and "" or "\n\\ No newline at end of file\n")
  end
end

--- Only the changed lines.
---@param script table[]  the result of diff.compare
---@param path string
---@return string
function located_diff.plain(script, path)
  local out = { "--- ", path, "\n+++ ", path, " (new)\n" }
  for _, hunk in ipairs(placed_hunks(script)) do
    out[#out + 1] = hunk.place and "@@ " .. hunk.place .. "\n" or "@@\n"
    add_changes(out, hunk)
  end
  return table.concat(out)
end

--- The unchanged lines next to a hunk, up to `limit`, the end of the section, or an empty line.
---@param script table[]
---@param edge integer  the first or last position of the hunk
---@param step integer  -1 or 1
---@param limit integer
---@return integer  the position of the farthest one; `edge`: none
local function reach(script, edge, step, limit)
  local last = edge
  for at = edge + step, edge + step * CONTEXT, step do
    local entry = script[at]
    if (at - limit) * step > 0 or not entry or entry[1] ~= " " or not entry[2]:find("%S") then break end
    if section_of(entry[2]) then break end
    last = at
  end
  return last
end

--- The same with the lines around each change, and the headings of its section.
---@param script table[]
---@param path string
---@param around table<integer, integer[]>  the result of headings.of
---@return string
function located_diff.with_context(script, path, around)
  local out, done = { "--- ", path, "\n+++ ", path, " (new)\n" }, 0
  local function add(sign, position) out[#out + 1] = sign .. script[position][2]:gsub("\r?\n$", "") .. "\n" end
  for i, hunk in ipairs(placed_hunks(script)) do
    local first, is_heading, has_gap = reach(script, hunk.first, -1, done + 1), {}, done > 0
    if i == 1 or hunk.place then
      out[#out + 1], has_gap = hunk.place and "@@ " .. hunk.place .. "\n" or "@@\n", false
    end
    for _, position in ipairs(around[hunk.first]) do
      -- The place of the hunk has an INI section already.
      is_heading[position] = position > done and not section_of(script[position][2])
      if is_heading[position] and position < first then
        if has_gap and position > done + 1 then out[#out + 1] = "@@\n" end
        add("@@:", position)
        done, has_gap = position, true
      end
    end
    if has_gap and first > done + 1 then out[#out + 1] = "@@\n" end
    for position = first, hunk.first - 1 do add(is_heading[position] and "@@:" or "=", position) end
    add_changes(out, hunk)
    local last = hunk.first + #hunk - 1
    done = reach(script, last, 1, #script)
    for position = last + 1, done do add(script[position].is_heading and "@@:" or "=", position) end
  end
  return table.concat(out)
end

return located_diff
