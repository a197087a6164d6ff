-- Writes the runbook of a procedure as text or as Markdown.
local native = ...

local formats = native.internal("incident/formats")
local text = native.internal("front/text")

local ABOUT = "Read from the source, without a site. <name> is a value that only a run knows, and [word] may be"
  .. " missing. A step whose goal is already reached sends nothing."
local ABOUT_CALLS = "`opshost scripts runbook NAME` shows the steps of each procedure that is only named here."
local LONGEST_CONDITION, MOST_UNREAD = 100, 4

--- A line of the outline. `code` may have several lines.
---@class runbook.Line
---@field depth integer
---@field label string
---@field code string?
---@field note string?
---@field is_heading boolean?
---@field is_unread boolean?  `code` names calls that were not followed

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
      is_unread = true, code = table.concat(calls, ", ", 1, math.min(#calls, MOST_UNREAD)),
      note = text.join("; ", #calls > MOST_UNREAD and ("and %d more"):format(#calls - MOST_UNREAD),
        unread[1].position) }
  end
  if commands and not commands[1] then
    lines[#lines + 1] = { depth = depth, label = label .. ": no command in the source" }
  end
end

--- A step, or a heading with what is under it.
---@class runbook.Node
---@field [integer] runbook.Node
---@field step runbook.Step?
---@field heading runbook.Heading?
---@field id integer?  equal for the same steps of the source with the same names and commands
---@field first integer?  the number of its first line, once it is written
---@field last integer?

---@param steps runbook.Step[]
---@return runbook.Node
local function tree_of(steps)
  local root = {}
  for _, step in ipairs(steps) do
    local node = root
    for _, heading in ipairs(step.within) do
      if not (node[1] and node[#node].heading == heading) then node[#node + 1] = { heading = heading } end
      node = node[#node]
    end
    node[#node + 1] = { step = step }
  end
  return root
end

--- The lines under the name of a step.
---@param step runbook.Step
---@param depth integer
---@return runbook.Line[]
local function details_of(step, depth)
  local lines = text.map(text.lines(step.text or ""), function(line)
    return line:find("%S") and { depth = depth, label = line }
  end)
  add_commands(lines, depth, "run", step.kind ~= "check" and step.run or nil)
  add_commands(lines, depth, "undo", step.undo)
  return lines
end

---@param node runbook.Node
---@return string
local function label_of(node)
  local step = node.step
  if not step then return shortened(node.heading.text) end
  return ("%s: %s"):format(step.kind == "gap" and "NOT SHOWN" or step.kind, step.name)
end

--- Sets the `id` of all nodes under this one.
---@param parent runbook.Node
---@param ids table<string, integer>  by their texts; `count` is their number
local function identify(parent, ids)
  for _, node in ipairs(parent) do
    identify(node, ids)
    local parts = node.step and { label_of(node), node.step.position } or { node.heading.text, node.heading.deviation }
    for _, line in ipairs(node.step and details_of(node.step, 0) or {}) do
      table.insert(parts, text.join(" ", line.label, not line.is_unread and line.code))
    end
    local key = "\0" .. table.concat(text.append(parts, text.map(node, function(child) return child.id end)), "\0")
    if not ids[key] then ids[key], ids.count = ids.count + 1, ids.count + 1 end
    node.id = ids[key]
  end
end

---@class runbook.Outline
---@field lines runbook.Line[]
---@field number integer  of the last numbered line
---@field written table<integer, { parent: runbook.Node, index: integer }?>  the first node with each id
local Outline = {}
Outline.__index = Outline

--- Adds the line that refers to earlier ones, for as many nodes from `index` on as were written in this order.
---@param parent runbook.Node
---@param index integer
---@param depth integer
---@return integer count
function Outline:refer(parent, index, depth)
  local earlier, count = self.written[parent[index].id], 0
  local function original(offset) return earlier.parent[earlier.index + offset] end
  while earlier and parent[index + count] and (original(count) or {}).last
    and original(count).id == parent[index + count].id do
    count = count + 1
  end
  if count == 0 then return 0 end
  local first, last = original(0).first, original(count - 1).last
  self.number = self.number + 1
  local range = last > first and ("[%d] to [%d]"):format(first, last) or ("[%d]"):format(first)
  table.insert(self.lines, { depth = depth, label = ("[%d] the same as %s"):format(self.number, range),
    note = label_of(parent[index]) .. (count > 1 and "; ..." or "") })
  return count
end

---@param node runbook.Node
---@param depth integer
function Outline:write(node, depth)
  local step, label = node.step, label_of(node)
  if step then
    self.number = self.number + 1
    local has_no_undo = step.kind == "step" and not step.undo and not step.is_of_block
    table.insert(self.lines, { depth = depth, label = ("[%d] %s"):format(self.number, label),
      note = text.join("; ", has_no_undo and "no undo", step.position) })
    text.append(self.lines, details_of(step, depth + 1))
    return
  end
  -- Conditions around the same steps share a line.
  while node.heading.is_condition and not node[2] and node[1].heading and node[1].heading.is_condition
    and not self.written[node[1].id] do
    node = node[1]
    label = label .. "; " .. label_of(node)
  end
  table.insert(self.lines, { depth = depth, label = label, is_heading = true })
  local deviation = node.heading.deviation
  if deviation then table.insert(self.lines, { depth = depth + 1, label = "deviation: " .. deviation }) end
  self:write_children(node, depth + 1)
end

--- Steps that repeat are written once, and referred to afterwards.
---@param parent runbook.Node
---@param depth integer
function Outline:write_children(parent, depth)
  local index = 1
  while parent[index] do
    local node, count = parent[index], self:refer(parent, index, depth)
    if count == 0 then
      node.first = self.number + 1
      self:write(node, depth)
      node.last, self.written[node.id] = self.number, { parent = parent, index = index }
    end
    index = index + math.max(count, 1)
  end
end

---@param steps runbook.Step[]
---@return runbook.Line[]
local function outline(steps)
  local root, self = tree_of(steps), setmetatable({ lines = {}, number = 0, written = {} }, Outline)
  identify(root, { count = 0 })
  self:write_children(root, 0)
  return self.lines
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
  -- An indented label would be a code block, which shows its escapes.
  local label = formats.markdown_text(line.label:match("^%s*(.*)")):gsub("^(%d+)([.)])", "%1\\%2")
  local indent = ("  "):rep(line.depth)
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
  local has_calls = text.any(runbook.steps, function(step) return step.kind == "procedure" end)
  parts[#parts + 1] = escaped(text.join(" ", ABOUT, has_calls and ABOUT_CALLS))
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
