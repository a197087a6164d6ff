-- Writes the runbook of a procedure as text or as Markdown.
local native = ...

local formats = native.internal("incident/formats")
local text = native.internal("front/text")

local ABOUT = "Read from the source, without a site. <name> is a value that only a run knows, and [word] may be"
  .. " missing. A step whose goal is already reached sends nothing."
local LONGEST_CONDITION, MOST_UNREAD = 100, 4

--- A line of the outline. `code` may have several lines.
---@alias runbook.Line { depth: integer, label: string, code: string?, note: string?, is_heading: boolean? }

---@param value string
---@return string
local function shortened(value)
  if #value <= LONGEST_CONDITION then return value end
  return (value:sub(1, LONGEST_CONDITION):match("^(.*) ") or "") .. " ..."
end

---@param lines runbook.Line[]
---@param depth integer
---@param label string
---@param commands runbook.Command[]?
local function add_commands(lines, depth, label, commands)
  local unread = text.map(commands or {}, function(command) return command.is_unread and command end)
  for _, command in ipairs(text.map(commands or {}, function(command) return not command.is_unread and command end)) do
    local count = #command.conditions
    lines[#lines + 1] = { depth = depth, label = label .. ":", code = command.text, note = text.join("; ",
      count > 0 and shortened(command.conditions[count]) .. (count > 1 and ", among other conditions" or ""),
      command.settings[1] and "setting " .. table.concat(command.settings, ", "), command.position) }
  end
  if unread[1] then
    local calls = text.unique(text.map(unread, function(command) return command.text end))
    lines[#lines + 1] = { depth = depth, label = label .. ": NOT SHOWN, what these calls may send:",
      code = table.concat(calls, ", ", 1, math.min(#calls, MOST_UNREAD)),
      note = text.join("; ", #calls > MOST_UNREAD and ("and %d more"):format(#calls - MOST_UNREAD),
        unread[1].position) }
  end
  if commands and not commands[1] then
    lines[#lines + 1] = { depth = depth, label = label .. ": no command in the source" }
  end
end

--- The number of steps under each heading, so that conditions around the same steps can share a line.
---@param steps runbook.Step[]
---@return table<integer, integer>
local function sizes_of(steps)
  local sizes = {}
  for _, step in ipairs(steps) do
    for _, heading in ipairs(step.within) do sizes[heading.id] = (sizes[heading.id] or 0) + 1 end
  end
  return sizes
end

---@param steps runbook.Step[]
---@return runbook.Line[]
local function outline(steps)
  local lines, open, depths, sizes = {}, {}, { [0] = 0 }, sizes_of(steps)
  for number, step in ipairs(steps) do
    local is_new = false
    for index, heading in ipairs(step.within) do
      local outer = step.within[index - 1]
      local shares_line = is_new and heading.is_condition and outer.is_condition
        and sizes[heading.id] == sizes[outer.id]
      is_new = is_new or open[index] ~= heading
      depths[index] = not is_new and depths[index] or depths[index - 1] + (shares_line and 0 or 1)
      if shares_line then
        lines[#lines].label = lines[#lines].label .. "; " .. shortened(heading.text)
      elseif is_new then
        lines[#lines + 1] = { depth = depths[index - 1], label = shortened(heading.text), is_heading = true }
        lines[#lines + 1] = heading.deviation and { depth = depths[index], label = "deviation: " .. heading.deviation }
      end
    end
    open = step.within
    local depth = depths[#open]
    lines[#lines + 1] = { depth = depth, note = step.position,
      label = ("[%d] %s: %s"):format(number, step.kind == "gap" and "NOT SHOWN" or step.kind, step.name) }
    lines[#lines + 1] = step.text and { depth = depth + 1, label = (step.text:gsub("%s*\n%s*", " ")) }
    add_commands(lines, depth + 1, "run", step.run)
    add_commands(lines, depth + 1, "undo", step.undo)
    if step.kind == "step" and not step.undo and not step.is_of_block then
      lines[#lines + 1] = { depth = depth + 1, label = "no undo" }
    end
  end
  return lines
end

---@param line runbook.Line
---@return string
local function as_text(line)
  local indent = ("  "):rep(line.depth)
  local code = line.code and line.code:gsub("[^\n\t]+", native.printable):gsub("\n", "\n" .. indent .. "  | ")
  return indent .. text.join(" ", native.printable(line.label) .. (line.is_heading and ":" or ""), code)
    .. (line.note and line.note ~= "" and "  (" .. native.printable(line.note) .. ")" or "")
end

---@param line runbook.Line
---@return string
local function as_markdown(line)
  local indent, label = ("  "):rep(line.depth), formats.markdown_text(line.label):gsub("^(%d+)([.)])", "%1\\%2")
  local code = line.code and table.concat(text.map(text.lines(line.code), function(one)
    return one:find("%S") and formats.markdown_code(one)
  end), "\\\n" .. indent .. "  ")
  return indent .. "- " .. text.join(" ", line.is_heading and "**" .. label .. ":**" or label, code,
    line.note and line.note ~= "" and "(" .. formats.markdown_text(line.note) .. ")")
end

---@param runbook runbook.Runbook
---@param is_markdown boolean?
---@return string
return function(runbook, is_markdown)
  local escaped, write = is_markdown and formats.markdown_text or native.printable, is_markdown and as_markdown
    or as_text
  local parts = { (is_markdown and "# " or "") .. escaped(text.join(": ", runbook.procedure, runbook.summary)) }
  parts[#parts + 1] = runbook.source and escaped("Source: " .. runbook.source)
  parts[#parts + 1] = escaped(ABOUT)
  local function add(title, lines)
    parts[#parts + 1] = is_markdown and "## " .. title or title .. ":"
    parts[#parts + 1] = table.concat(text.map(lines, write), "\n")
  end
  if runbook.edits[1] then
    add("Edits of this site", text.map(runbook.edits, function(edit) return { depth = 0, label = edit } end))
  end
  add("Steps", runbook.steps[1] and outline(runbook.steps) or { { depth = 0, label = "none" } })
  return table.concat(parts, "\n\n") .. "\n"
end
