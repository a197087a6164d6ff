-- Writes the sections of a plan page for a terminal or as Markdown. Text from hosts stays text in both.
local native = ...

local text = native.internal("front/text")

local render = {}

-- A wider label does not move the second column.
local WIDEST_LABEL = 40
local NARROWEST, WIDEST = 40, 100

--- Breaks one line at blanks, or after a slash or comma in a word that is too long. Blanks inside a piece stay.
---@param line string
---@param width integer
---@return string[]
local function pieces(line, width)
  if text.width(line) <= width then return { line } end
  local indent = line:match("^ *"):sub(1, 12) .. "  "
  local parts, from = {}, 1
  while from <= #line do
    local used, at, blank, slash = #parts > 0 and #indent or 0, from, nil, nil
    while at <= #line do
      local character = line:match("^.[\128-\191]*", at)
      if character == " " and used > #indent then blank = at end
      used = used + text.width(character)
      if used > width then break end
      at = at + #character
      if character == "/" or character == "," then slash = at end
    end
    local stop = at > #line and at or blank or slash or at
    parts[#parts + 1] = (#parts > 0 and indent or "") .. line:sub(from, stop - 1):gsub(" +$", "")
    from = line:find("[^ ]", stop) or #line + 1
  end
  return parts
end

--- Splits a line of a diff or a script without losing a blank. A backslash in the last column marks that it continues.
---@param line string
---@param width integer
---@return string[]
local function continued(line, width)
  if text.width(line) <= width then return { line } end
  local parts, from, used = {}, 1, 0
  for at, character in line:gmatch("()(.[\128-\191]*)") do
    if used + text.width(character) >= width then
      parts[#parts + 1], from, used = line:sub(from, at - 1) .. "\\", at --[[@as integer]], 0
    end
    used = used + text.width(character)
  end
  return text.append(parts, { line:sub(from) })
end

--- One text without secrets and control characters; nil: it is empty.
---@param value string?
---@param mask (fun(value: string): string)?  for what may be a secret
---@return string?
function render.safe(value, mask)
  if not value or value == "" then return nil end
  value = native.redact(value)
  if mask then value = mask(value) end
  return (value:gsub("[^\t]+", native.printable))
end

--- Escapes all texts. Secrets are redacted before any line is broken, which would split them.
---@param sections plan.Section[]
---@param mask (fun(value: string): string)?
function render.make_safe(sections, mask)
  for i, section in ipairs(sections) do
    -- The head has masked its parameters itself.
    local own_mask = i > 1 and mask or nil
    section.title = render.safe(section.title, own_mask)
    for _, row in ipairs(section) do
      row.text, row.detail = render.safe(row.text, own_mask) or "", render.safe(row.detail, mask)
    end
  end
end

---@param section plan.Section
---@param width integer
---@param emit fun(line: string, row: plan.Row, piece: integer)
local function lay_out(section, width, emit)
  local column = 0
  for _, row in ipairs(section) do
    if row.detail and text.width(row.text) <= WIDEST_LABEL then column = math.max(column, text.width(row.text)) end
  end
  for _, row in ipairs(section) do
    local prefix, line = row.prefix or "", row.text
    if row.detail then
      line = row.text .. (" "):rep(column - text.width(row.text)) .. "   " .. row.detail
      if #prefix + text.width(line) > width then
        line = row.text .. (text.starts(row.detail, "(") and " " or ": ") .. row.detail
      end
    end
    for i, piece in ipairs(((row.sign or row.is_code) and continued or pieces)(line, width - #prefix)) do
      emit(piece == "" and prefix:gsub(" +$", "") or (i == 1 and prefix or (" "):rep(#prefix)) .. piece, row, i)
    end
  end
end

---@param sections plan.Section[]
---@param width integer
---@param has_color boolean?
---@return string
function render.terminal(sections, width, has_color)
  local lines = {}
  local function emit(line, row)
    lines[#lines + 1] = has_color and row.style and native.styled(line, row.style) or line
  end
  for i, section in ipairs(sections) do
    local may_follow = section.is_target and section.title and not section.has_gap
    if i > 1 and not (may_follow and sections[i - 1].is_target) then emit("", {}) end
    lay_out({ section.title and { text = section.title, style = "strong" } }, width, emit)
    lay_out(section, width, emit)
  end
  return table.concat(lines, "\n") .. "\n"
end

--- More backticks than the text has in a row.
---@param content string
---@param least integer
---@return string
local function fence_for(content, least)
  for run in content:gmatch("`+") do least = math.max(least, #run + 1) end
  return ("`"):rep(least)
end

--- Plain words stay prose. Anything that could be markup, a link or a mention is a code span.
---@param value string
---@return string
local function inline(value)
  if not value:find("[^%w ,.:;()'?-]") and not value:find("[.:]%a") then return value end
  return ("%s %s %s"):format(fence_for(value, 1), value, fence_for(value, 1))
end

---@param sections plan.Section[]
---@param width integer
---@return string
function render.markdown(sections, width)
  local blocks = {}
  for i, section in ipairs(sections) do
    local title = section.title or i == 1 and "Plan" or section.is_prose and "Summary" or "Other"
    blocks[#blocks + 1] = (i == 1 and "# " or "## ") .. inline(title)
    local lines = {}
    lay_out(section, section.is_prose and math.huge or width, function(line, row, piece)
      -- A viewer scrolls a diff or a script, and colours a diff by its first column.
      if (row.sign or row.is_code) and piece > 1 then return end
      lines[#lines + 1] = section.is_prose and "- " .. inline(line) or row.sign and row.sign .. "       " .. row.text
        or row.is_code and row.text ~= "" and row.prefix .. row.text or line
    end)
    local body = table.concat(lines, "\n")
    local fence = fence_for(body, 3)
    blocks[#blocks + 1] = section.is_prose and body
      or ("%s%s\n%s\n%s"):format(fence, section.is_target and "diff" or "text", body, fence)
  end
  return table.concat(blocks, "\n\n") .. "\n"
end

---@param sections plan.Section[]  after make_safe
---@param is_markdown boolean?
---@return string
function render.page(sections, is_markdown)
  if is_markdown then return render.markdown(sections, WIDEST) end
  local screen = native.screen() or { width = WIDEST }
  return render.terminal(sections, math.max(NARROWEST, math.min(screen.width, WIDEST)), screen.color)
end

return render
