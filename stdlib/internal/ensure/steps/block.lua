-- Ensure:block: a file has these lines between two markers, or has no such block.
local native = ...

local content = native.internal("ensure/content/content")
local split_lines = native.internal("ensure/content/split_lines")
local step = native.internal("ensure/step")

---@param line string
---@return string
local function trimmed(line) return line:match("^.*%S", line:find("%S") or #line + 1) or "" end

--- The numbers of the marker lines. Markers that somebody has indented count, unless the exact pair is there too.
---@param lines string[]
---@param opening string
---@param closing string
---@return integer[]
local function marks_of(lines, opening, closing)
  local exact, loose, is_marker = {}, {}, { [trimmed(opening)] = true, [trimmed(closing)] = true }
  for i, line in ipairs(lines) do
    if line == opening or line == closing then exact[#exact + 1] = i end
    if is_marker[trimmed(line)] then loose[#loose + 1] = i end
  end
  return #exact == 2 and exact or loose
end

--- The new lines between two markers. They are indented like the markers, if the old ones were and the text is not.
---@param lines string[]
---@param marks integer[]
---@param block string[]  with its markers
---@return string[]
local function body_of(lines, marks, block)
  local indent = lines[marks[1]]:match("^%s*"):sub(#block[1]:match("^%s*") + 1)
  for i = marks[1] + 1, marks[2] - 1 do
    if lines[i]:find("%S") and lines[i]:sub(1, #indent) ~= indent then indent = "" end
  end
  local first = 2
  while first < #block - 1 and (not block[first]:find("%S") or block[first]:find("^[#;]")) do first = first + 1 end
  if block[first]:sub(1, #indent) == indent then indent = "" end
  local body = {}
  for i = 2, #block - 1 do body[i - 1] = block[i] == "" and "" or indent .. block[i] end
  return body
end

--- The markers and the lines between them. Markers that are no pair equal no version of the block.
---@param opening string
---@param closing string
---@return ensure.LineScope
local function scope_of(opening, closing)
  return { find = function(whole)
    local lines, own = split_lines(whole).lines, {}
    local marks = marks_of(lines, opening, closing)
    for number = marks[1] or 1, marks[#marks] or 0 do own[#own + 1] = { number = number, value = lines[number] } end
    return own
  end }
end

---@param target ensure.Target
---@param path string
---@param given any
---@param options table
---@return table
return function(target, path, given, options)
  local text, is_secret = content.reveal(given)
  local function reject(reason) target:fail("usage.argument", "write " .. path, reason) end
  local opening, closing = options.marker:gsub("{mark}", "BEGIN"), (options.marker:gsub("{mark}", "END"))
  if opening == closing or opening:find("[\r\n]") then
    reject('`marker` must be one line with {mark}: "# {mark} shop"')
  end
  local block = { opening }
  for i, line in ipairs(split_lines(text).lines) do
    if line == opening or line == closing then reject("the text contains the marker " .. line) end
    block[i + 1] = line
  end
  block[#block + 1] = closing
  local name = ("block %s %s%s"):format(path, options.absent and "without " or "", opening)
  local function edit(old, refuse)
    local file = split_lines(old)
    local marks = marks_of(file.lines, opening, closing)
    local is_pair = #marks == 2 and trimmed(file.lines[marks[1]]) == trimmed(opening)
      and trimmed(file.lines[marks[2]]) == trimmed(closing)
    if is_pair then
      local new = body_of(file.lines, marks, block)
      table.insert(new, 1, file.lines[marks[1]])
      new[#new + 1] = file.lines[marks[2]]
      file.splice(marks[1], marks[2], options.absent and {} or new)
    elseif #marks > 0 then
      refuse(("the markers in line %s are not one pair of BEGIN and END; repair the file"):format(table.concat(marks,
        ", ")))
    elseif not options.absent then
      local at = content.insertion_point(file.lines, options, refuse)
      file.splice(at, at - 1, block)
    end
    return file.text()
  end
  local part = { name = "the step's block", apply = edit, is_ordered = true, take_back = function(...)
    return native.internal("ensure/content/line_reversal").in_scope(scope_of(opening, closing), ...)
  end }
  return step(target, name, options, content.edit_goal(target, path, options, is_secret, edit, { part }))
end
