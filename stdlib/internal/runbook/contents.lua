-- The runbook of a procedure as data, with the site's edits and without secrets.
local native = ...

local classifier = native.internal("secrets/classifier")
local file = native.internal("site/file")
local names = native.internal("names")
local page = native.internal("site/settings_page")
local text = native.internal("front/text")
local tree = native.internal("source/tree")
local values = native.internal("source/values")

--- A section, loop, condition, group, guard, hook or called procedure around steps. Equal ids mean the same one.
---@class runbook.Heading
---@field id integer
---@field text string
---@field is_loop boolean?
---@field is_condition boolean?
---@field section string?
---@field deviation string?

---@class runbook.Command
---@field text string
---@field settings string[]
---@field position string?
---@field conditions string[]
---@field is_unread boolean?  a call that was not followed

---@class runbook.Step
---@field kind string
---@field name string
---@field keys string[]  for step hooks
---@field section string?
---@field within runbook.Heading[]
---@field position string
---@field text string?
---@field run runbook.Command[]?
---@field undo runbook.Command[]?
---@field is_of_block boolean?

---@class runbook.Runbook
---@field procedure string
---@field summary string?
---@field source string?
---@field edits string[]
---@field steps runbook.Step[]

local list = native.globals.require("data").list
local NEGATIONS = { ["=="] = " ~= ", ["~="] = " == " }

---@param marked string
---@return string
local function masked(marked) return values.shown(native.internal("site/steps/masked")(marked)) end

--- The source of a condition, or of its opposite.
---@param node source.Node
---@param holds boolean
---@return string
local function condition(node, holds)
  if holds then return tree.source(node) end
  if node.operator == "not" then return tree.source(node.operand) end
  if NEGATIONS[node.operator] then
    return tree.source(node.left) .. NEGATIONS[node.operator] .. tree.source(node.right)
  end
  return (node.kind == "binary" and "not (%s)" or "not %s"):format(tree.source(node))
end

---@param context source.Context
---@return string?
local function label_of(context)
  if context.condition then return "if " .. condition(context.condition, context.holds) end
  if not context.unless_all then return context.label end
  local parts = text.map(context.unless_all, function(one)
    local part = condition(one.condition, one.holds)
    return one.holds and one.condition.operator == "or" and "(" .. part .. ")" or part
  end)
  return parts[1] and "unless " .. table.concat(parts, " and ") or "unless a loop before it has returned"
end

--- The headings around a step, or those around a command inside its step.
---@param context source.Context?
---@param known table<source.Context|"count", any>  the headings so far
---@return runbook.Heading[]
local function headings(context, known)
  local found = {}
  while context and not context.is_step do
    local label = not known[context] and label_of(context)
    if label then
      known.count = known.count + 1
      known[context] = { id = known.count, text = masked(native.redact_lua(label)), is_loop = context.is_loop,
        is_condition = context.is_uncertain and not context.is_hook or nil, section = context.section,
        deviation = context.deviation and masked(context.deviation) }
    end
    if known[context] then table.insert(found, 1, known[context]) end
    context = context.parent
  end
  return list(found)
end

--- A command that several branches send is listed once.
---@param commands site.Command[]?
---@param known table
---@return runbook.Command[]?
local function commands_of(commands, known)
  local found, seen = {}, {}
  for _, command in ipairs(commands or {}) do
    local key = values.shown(command.text) .. "\0" .. (command.position or "")
    local conditions = text.map(headings(command.context, known), function(one) return one.text end)
    if not seen[key] then
      seen[key] = { text = masked(command.text), settings = list(command.settings), position = command.position,
        conditions = list(conditions), is_unread = command.is_unread }
      found[#found + 1] = seen[key]
    elseif seen[key].conditions[1] then
      seen[key].conditions = list { conditions[1] and "in several cases" or nil }
    end
  end
  return commands and list(found)
end

--- The settings and copies of the site that the procedure reads, and its hooks.
---@param reader site.StepReader
---@return string[]
local function edits_of(reader)
  local edits = {}
  for _, section in ipairs(names.sorted(reader.settings_in_use)) do
    for _, entry in ipairs(page.values(reader.settings_in_use[section])) do
      local is_secret = classifier.of_name(entry.name:match("[^.]*$")) == "secret"
      edits[#edits + 1] = entry.from ~= "default" and ("%s.%s = %s, in %s"):format(section, entry.name,
        is_secret and "***" or masked(native.redact_lua(page.literal(entry.value))), entry.from) or nil
    end
  end
  for _, module in ipairs(names.sorted(reader.copies)) do
    edits[#edits + 1] = ("%s replaces %s; `opshost scripts diff` shows how"):format(reader.copies[module], module)
  end
  local has_calls = text.any(reader.steps, function(step) return step.kind == "procedure" end)
  for _, key in ipairs(names.sorted(reader.hook_keys)) do
    local remark = has_calls and ", which also apply in the procedures that it calls"
      or not reader.hook_keys[key] and ", which match no step below" or ""
    edits[#edits + 1] = ('hooks for "%s", in %s%s'):format(key, file.path, remark)
  end
  return list(edits)
end

---@param procedure string  a module name or an absolute path
---@param name string  as it was typed
---@return runbook.Runbook
local function read(procedure, name)
  local reader, known = native.internal("site/steps/reader")(procedure, file.read_if_module()), { count = 0 }
  local steps = text.map(reader.steps, function(step)
    local within, section = headings(step.context, known), nil
    for _, heading in ipairs(within) do section = heading.section or section end
    return { kind = step.kind, name = masked(table.concat(step.names, " or ")),
      keys = list(text.map(step.keys, masked)), section = section, within = within, position = step.position,
      text = step.text and masked(step.text), run = commands_of(step.run, known), undo = commands_of(step.undo, known),
      is_of_block = step.is_of_block }
  end)
  local function field(key)
    local value = values.index(reader.definition, key)
    return type(value) == "string" and masked(value) or nil
  end
  return { procedure = name, summary = field "summary", source = field "source", edits = edits_of(reader),
    steps = list(steps) }
end

--- It runs site.lua and the settings files, but allows them no change.
---@param procedure string
---@param name string
---@return runbook.Runbook
return function(procedure, name)
  local uses = {}
  for _, module in ipairs(native.own_modules()) do uses[module] = "observe" end
  return native.internal("process/frame").scoped({ uses = uses }, read, procedure, name)
end
