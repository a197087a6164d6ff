-- The page that a person signs before an upgrade begins. A plan shows the same text.
local M = {}

local function indented(text) return "  " .. text:gsub("\n", "\n  ") end

--- Has a person sign a page. `sections`: a list of {title, text}; an empty text is shown as "none".
function M.sign(ctx, title, sections)
  local parts = { title }
  for i, section in ipairs(sections) do
    parts[i + 1] = section[1] .. "\n" .. indented(section[2] ~= "" and section[2] or "none")
  end
  ctx:confirm("begin", { text = table.concat(parts, "\n") .. "\nBegin?" })
end

return M
