-- The diff of the plan page. It has no lines of context, so the header of a hunk says where it is: "@@ [mysqld]" in an
-- INI file, "@@ at line 7:" if the file has the same line elsewhere, and otherwise only "@@". Without line numbers,
-- hosts whose files differ in other lines can share a diff.

--- "[mysqld]" for the header of an INI or TOML section.
---@param line string
---@return string?
local function section_of(line)
  local header, rest = line:match("^%s*(%[%[?[%w_\128-\255][^%[%],]*%]%]?)%s*(.?)")
  return (rest == "" or rest == "#" or rest == ";") and header or nil
end

---@alias plan.Hunk { section: string?, number: integer, [integer]: table }

---@param script table[]
---@return plan.Hunk[]
---@return table<string, plan.Hunk|false>  line -> the only hunk that has it; false: it is also elsewhere
local function hunks_of(script)
  local hunks, owners, section, hunk = {}, {}, nil, nil
  for _, entry in ipairs(script) do
    local line = entry[2]
    local is_header = line:gsub("^\239\187\191", ""):find("^%s*%[") ~= nil
    if entry[1] == " " then
      hunk = nil
    elseif hunk then
      table.insert(hunk, entry)
    else
      hunk = { entry, number = entry[3], section = not is_header and section or nil }
      hunks[#hunks + 1] = hunk
    end
    owners[line] = (owners[line] == nil or owners[line] == hunk) and hunk or false
    if is_header and entry[1] ~= "-" then section = section_of((line:gsub("^\239\187\191", ""))) end
  end
  return hunks, owners
end

---@param script table[]  the result of diff.compare
---@param path string
---@return string
return function(script, path)
  local hunks, owners = hunks_of(script)
  local out, shown = { "--- ", path, "\n+++ ", path, " (new)\n" }, nil
  for _, hunk in ipairs(hunks) do
    local is_unique = #hunk == #script
    for _, entry in ipairs(hunk) do is_unique = is_unique or entry[1] == hunk[1][1] and owners[entry[2]] == hunk end
    local place = hunk.section and hunk.section ~= shown and hunk.section
      or (not is_unique or hunk.section ~= shown) and ("at line %d:"):format(hunk.number)
    out[#out + 1], shown = place and "@@ " .. place .. "\n" or "@@\n", hunk.section
    for _, entry in ipairs(hunk) do
      out[#out + 1] = entry[1] .. entry[2] .. (entry[2]:sub(-1) == "\n" and "" or "\n\\ No newline at end of file\n")
    end
  end
  return table.concat(out)
end
