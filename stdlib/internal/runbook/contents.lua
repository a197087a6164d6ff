-- What the source of a procedure says for certain, as data and without secrets. Only a plan knows hosts and commands.
local native = ...

local classifier = native.internal("secrets/classifier")
local file = native.internal("site/file")
local names = native.internal("names")
local page = native.internal("site/settings_page")
local registry = native.internal("library/registry")
local text = native.internal("front/text")
local values = native.internal("source/values")

---@class runbook.Step
---@field kind string
---@field name string  `*` stands for a computed part
---@field keys string[]  for step hooks
---@field sections string[]  their ids
---@field positions string[]

---@class runbook.Runbook
---@field procedure string
---@field summary string?
---@field source string?
---@field edits string[]
---@field sections site.ManualSection[]
---@field steps runbook.Step[]
---@field settings { name: string, value: string, from: string }[]  `value` is in Lua's syntax

local list = native.globals.require("data").list

---@param value string
---@return string
local function masked(value) return (classifier.mask(value, {})) end

---@param context source.Context?
---@return string?
local function section_of(context)
  while context and not context.section do context = context.parent end
  return context and context.section
end

--- Each name once, with all of its sections and places.
---@param reader site.StepReader
---@return runbook.Step[]
local function steps_of(reader)
  local steps, by_name = {}, {}
  local function add(known, more) return list(text.unique(text.append(known, more))) end
  for _, step in ipairs(reader.steps) do
    for _, name in ipairs(step.names) do
      local id = step.kind .. ": " .. name
      local found = by_name[id] or { kind = step.kind, name = masked(name), keys = {}, sections = {}, positions = {} }
      if not by_name[id] then steps[#steps + 1], by_name[id] = found, found end
      found.keys = add(found.keys, text.map(step.keys, masked))
      found.sections = add(found.sections, { section_of(step.context) })
      found.positions = add(found.positions, { step.position })
    end
  end
  return list(steps)
end

---@param reader site.StepReader
---@param procedure string
---@return site.ManualSection[]
local function sections_of(reader, procedure)
  local is_listed = {}
  return list(text.map(reader.manual_sections, function(section)
    local id = section.id .. " " .. section.position
    if is_listed[id] then return nil end
    is_listed[id], section.deviation = true, section.deviation and masked(section.deviation)
    section.title = section.title or native.internal("library/section_title")(procedure, section.id)
    return section
  end))
end

--- The settings of the procedure's library, and the others that its source loads.
---@param reader site.StepReader
---@param procedure string
---@return table[]
local function settings_of(reader, procedure)
  local sections, settings = reader.settings_in_use, {}
  for dot in procedure:gmatch(procedure:find("^/") and "%z" or "()%.") do
    local name = procedure:sub(1, dot - 1)
    sections[name] = registry.section(name)
  end
  for _, section in ipairs(names.sorted(sections)) do
    for _, entry in ipairs(page.values(sections[section])) do
      local name = text.join(".", section, entry.name)
      local is_secret = classifier.of_name(name:match("[^.]*$")) == "secret"
      settings[#settings + 1] = { name = name, from = entry.from,
        value = is_secret and "***" or masked(native.redact_lua(page.literal(entry.value))) }
    end
  end
  return list(settings)
end

--- The site's copies that the procedure reads, and its hooks.
---@param reader site.StepReader
---@param site table?
---@param procedure string
---@return string[]
local function edits_of(reader, site, procedure)
  local edits, steps = {}, site and site.steps or {}
  for _, module in ipairs(names.sorted(reader.copies)) do
    edits[#edits + 1] = ("%s replaces %s; `opshost scripts diff` shows how"):format(reader.copies[module], module)
  end
  for _, entry in ipairs(native.internal("site/hook_entries")(steps, procedure)) do
    for _, key in ipairs(names.sorted(steps[entry])) do
      edits[#edits + 1] = ('hooks for "%s", in %s'):format(key, file.path)
    end
  end
  return list(edits)
end

---@param procedure string  a module name or an absolute path
---@param name string  as it was typed
---@return runbook.Runbook
local function read(procedure, name)
  local site = file.read_if_module()
  local reader = native.internal("site/steps/reader")(procedure, true)
  local function field(key)
    local value = values.index(reader.definition, key)
    return type(value) == "string" and masked(values.pattern(value)) or nil
  end
  return { procedure = name, summary = field "summary", source = field "source",
    sections = sections_of(reader, procedure), steps = steps_of(reader), settings = settings_of(reader, procedure),
    edits = edits_of(reader, site, procedure) }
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
