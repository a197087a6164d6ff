-- The unchanged lines of the diffs on a plan page. Hosts share a diff only if all its lines are equal, so a diff loses
-- its context where hosts with the same change differ in that. It keeps the headings of its sections.
local context_lines = {}

--- The first character of such a line, in place of "+" or "-".
context_lines.SIGN = "="

local GAP = " ..."

--- The lines of diff_lines.lua without their context.
---@param lines string[]
---@return string[]
function context_lines.without(lines)
  local kept, has_gap = {}, false
  for _, line in ipairs(lines) do
    if line:sub(1, 1) == context_lines.SIGN or line == GAP then
      has_gap = true
    else
      if has_gap and line:find("^[+-]") and (kept[#kept] or ""):find("^[-+]") then kept[#kept + 1] = GAP end
      kept[#kept + 1], has_gap = line, false
    end
  end
  return kept
end

---@param lines string[]
---@param host string?
---@return string
local function general(lines, host)
  local all = table.concat(lines, "\n")
  return host and host:find("^%w") and (all:gsub("%f[%w]" .. host:gsub("%p", "%%%0") .. "%f[%W]", "\1")) or all
end

--- Removes the context of the diffs that differ only in that.
---@param diffs { lines: string[], host: string? }[]
function context_lines.share(diffs)
  local groups = {}
  for _, diff in ipairs(diffs) do
    local short = context_lines.without(diff.lines)
    local key = general(short, diff.host)
    local group = groups[key] or { first = general(diff.lines, diff.host), host = diff.host }
    groups[key], group[#group + 1] = group, { diff = diff, short = short }
    group.differs = group.differs or diff.host ~= group.host and general(diff.lines, diff.host) ~= group.first
  end
  for _, group in pairs(groups) do
    for _, member in ipairs(group.differs and group or {}) do member.diff.lines = member.short end
  end
end

--- True if a changed line of a diff of located_diff.lua is masked.
---@param diff string
---@return boolean
function context_lines.hides_change(diff)
  return ("\n" .. diff):gsub("\n=[^\n]*", ""):gsub("\n@@:[^\n]*", ""):find("***", 1, true) ~= nil
end

--- The row of a page for an element of `below` in plan.Line.
---@param line string
---@param indent string
---@return plan.Row
function context_lines.row(line, indent)
  local sign, margin = line:match("^[+-]"), line:match("^[|<]")
  if margin then return { prefix = indent .. "        " .. margin .. " ", text = line:sub(2), is_code = true } end
  return { prefix = indent .. "      " .. (sign or " ") .. " ", text = line:sub(2),
    sign = sign or line:sub(1, 1) == context_lines.SIGN and " " or nil,
    style = sign == "+" and "good" or sign == "-" and "bad" or nil }
end

return context_lines
