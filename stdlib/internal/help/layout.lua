-- The layout of a help page: paragraphs, code and columns, wrapped to the terminal's width.
local native = ...

local text = native.internal("front/text")

---@class help.Page  the list of its lines
---@field width integer
local Page = {}
Page.__index = Page

---@alias help.Row { [1]: string, [2]: string?, type: string?, is_field: boolean? }  a name and its description

-- Wider names and types do not widen their column. Below NARROWEST_TEXT, descriptions go under the names.
local WIDEST_NAME, WIDEST_TYPE, NARROWEST_TEXT = 24, 26, 26

---@return help.Page
function Page.new() return setmetatable({ width = math.max(40, native.output_width()) }, Page) end

function Page:blank()
  if #self > 0 and self[#self] ~= "" then table.insert(self, "") end
end

---@param title string
function Page:heading(title)
  self:blank()
  table.insert(self, title)
end

---@param prose string
---@param indent integer?
---@param first string?  replaces the indentation of the first line
function Page:paragraph(prose, indent, first)
  for i, line in ipairs(text.wrap(prose, self.width - (indent or 0))) do
    table.insert(self, (i == 1 and first or (" "):rep(indent or 0)) .. line)
  end
end

---@param code string
---@param indent integer?
function Page:code(code, indent)
  for _, line in ipairs(text.lines(code)) do table.insert(self, line == "" and "" or (" "):rep(indent or 2) .. line) end
end

---@param line string  "| a | b |"
---@return string[]
local function cells_of(line)
  local cells = {}
  for cell in line:gsub("\\|", "\0"):gsub("|%s*$", ""):gmatch("|([^|]*)") do
    cells[#cells + 1] = cell:match("^%s*(.-)%s*$"):gsub("%z", "|")
  end
  return cells
end

--- Narrows the widest column until the table fits, but no column below its longest word.
---@param rows string[][]
---@param room integer
---@return integer[]
local function column_widths(rows, room)
  local widths, least, total = {}, {}, 0
  for _, row in ipairs(rows) do
    for i, cell in ipairs(row) do
      widths[i] = math.max(widths[i] or 1, text.width(cell))
      for word in cell:gmatch("%S+") do least[i] = math.max(least[i] or 1, text.width(word)) end
    end
  end
  for _, width in ipairs(widths) do total = total + 2 + width end
  for _ = room + 1, total do
    local widest
    for i, width in ipairs(widths) do
      if width > (least[i] or 1) and width > (widths[widest] or 0) then widest = i end
    end
    if not widest then break end
    widths[widest] = widths[widest] - 1
  end
  return widths
end

--- A Markdown table, with each cell wrapped in its column.
---@param rows string[][]  the second one is the rule below the header
function Page:columns(rows)
  local widths = column_widths(rows, self.width)
  for number, row in ipairs(rows) do
    local lines, start = {}, 2
    for i, cell in ipairs(row) do
      for j, part in ipairs(number == 2 and { ("-"):rep(widths[i]) } or text.wrap(cell, widths[i])) do
        local line = lines[j] or ""
        lines[j] = line .. (" "):rep(math.max(1, start - text.width(line))) .. part
      end
      start = start + widths[i] + 2
    end
    text.append(self, lines)
  end
end

--- Paragraphs, "- " and "1. " lists, tables, "# " headings, and code that is indented by four spaces or fenced.
---@param source string
function Page:markdown(source)
  local prose, marker, rows, in_fence = "", nil, {}, false
  local function flush()
    self:paragraph(prose, marker and #marker or 0, marker)
    self:columns(rows)
    prose, marker, rows = "", nil, {}
  end
  for _, line in ipairs(text.lines(source)) do
    if text.starts(line, "```") then
      flush()
      in_fence = not in_fence
    elseif in_fence then
      self:code(line .. "\n")
    elseif not line:find("[^ ]") then
      flush()
      self:blank()
    elseif text.starts(line, "    ") and not marker then
      flush()
      self:code(line:sub(5))
    elseif line:find("^##?#? ") then
      flush()
      self:heading(line:match("^[# ]+(.*)"))
    elseif text.starts(line, "|") then
      table.insert(rows, cells_of(line))
    elseif text.starts(line, "- ") or line:find((marker or prose == "") and "^%d+%. " or "^1%. ") then
      -- Inside a paragraph, another number than 1 is the end of a wrapped sentence.
      flush()
      marker, prose = line:match("^(%S+ )(.*)")
    else
      if rows[1] then flush() end
      prose = prose .. " " .. line
    end
  end
  flush()
end

---@param rows help.Row[]
function Page:rows(rows)
  local names, types = 0, 0
  for _, row in ipairs(rows) do
    local name, type = text.width(row[1]) + (row.is_field and 2 or 0), text.width(row.type or "")
    if name <= WIDEST_NAME then names = math.max(names, name) end
    if type <= WIDEST_TYPE then types = math.max(types, type) end
  end
  local function padded(head, width) return head .. (" "):rep(width - text.width(head)) end
  local column = names + 4 + (types > 0 and types + 2 or 0)
  local is_below = column + NARROWEST_TEXT > self.width
  for _, row in ipairs(rows) do
    local indent, doc = row.is_field and "    " or "  ", row[2] or ""
    local head = row.type and padded(indent .. row[1], names + 2) .. "  " .. row.type or indent .. row[1]
    local shares_line = doc ~= "" and not is_below and text.width(head) + 2 <= column
    if not shares_line then table.insert(self, head) end
    self:paragraph(doc, is_below and #indent + 4 or column, shares_line and padded(head, column) or nil)
  end
end

--- Adds nothing for an empty body.
---@param title string
---@param body help.Row[]|string
function Page:section(title, body)
  if #body == 0 then return end
  self:heading(title)
  if type(body) == "string" then self:paragraph(body, 2) else self:rows(body) end
end

---@return string
function Page:text() return table.concat(self, "\n") .. "\n" end

return Page
