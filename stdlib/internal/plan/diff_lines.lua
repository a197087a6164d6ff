-- The changed lines of a diff with their places (located_diff.lua), and the sentences around it. Each begins with "+",
-- "-", " ", or "=" for an unchanged line (context_lines.lua).
local native = ...

local text = native.internal("front/text")

---@param diff string
---@param keeps_context boolean
---@return string[]
return function(diff, keeps_context)
  local all, lines, is_located = text.lines(diff), {}, false
  local function is_header(i)
    return all[i] and all[i + 2] and text.starts(all[i], "--- ") and text.starts(all[i + 1], "+++ ")
      and text.starts(all[i + 2], "@@") and not (all[i - 1] or ""):find("^[-+ @]")
  end
  for i, line in ipairs(all) do
    local is_caption = text.starts(line, "content: compared") or line == "content: a new file" or line == ""
    is_located = is_located or line == "@@" or line:find("^@@ [^-]") ~= nil
    if text.starts(line, "@@:") then
      lines[#lines + 1] = " " .. line:sub(4)
    elseif is_located and text.starts(line, "=") then
      lines[#lines + 1] = line
    elseif text.starts(line, "@@") then
      lines[#lines + 1] = line:match("^@@( [^-].*)") or not is_header(i - 2) and " ..." or nil
    elseif not (is_caption or is_header(i) or is_header(i - 1) or text.starts(line, " ") and not keeps_context) then
      lines[#lines + 1] = line:find("^[-+ ]") and line or " " .. line
    end
  end
  return lines
end
