-- What `plan --runbook` adds to the page: the manual's sections, what the checks have seen, and the undos.
local native = ...

local text = native.internal("front/text")

local ticket = {}

--- The mark of the lines that name a section.
local HEADING = "@"

---@param section plan.ManualSection
---@return string
local function name_of(section)
  return text.join(": ", "Section " .. section.id,
    section.title or native.internal("library/section_title")(section.procedure, section.id))
end

---@param value string?
---@return string[]  for `below` in plan.Line
local function remark(value) return text.map(text.lines(value or ""), function(line) return " " .. line end) end

--- Adds the lines for the beginning or the end of a section.
---@param model plan.Builder
---@param event plan.Event
function ticket.add_event(model, event)
  local section = assert(event.section)
  local function add(mark, label, below)
    local line = { mark = mark, kind = mark, label = label, below = remark(below), groups = section.groups, count = 0,
      call = "", path = text.join("/", section.groups[#section.groups], label) }
    model:append(line)
    return line
  end
  if not event.ending then
    add(HEADING, name_of(section), section.deviation and "deviation: " .. section.deviation)
    return
  end
  if event.ending == "early" then add("?", "the plan leaves this section before its end") end
  add(HEADING, section.outer and name_of(section.outer) .. " (continued)" or "Outside of the manual's sections")
    .is_continuation = true
end

--- Leaves out the headings after a section that have no lines, and moves the others out of groups that have ended.
---@param lines plan.Line[]
---@return plan.Line[]
local function without_empty_continuations(lines)
  return text.map(lines, function(line, position)
    if not line.is_continuation then return line end
    repeat position = position + 1 until (lines[position] or {}).mark ~= "]"
    local following = lines[position]
    if not following or following.mark == HEADING then return nil end
    if #following.groups < #line.groups then line.groups, line.branch = following.groups, following.branch end
    return line
  end)
end

---@param step table  see `step` in plan.Line
---@return string
local function undo_of(step)
  if step.irreversible then return "cannot be undone: " .. step.irreversible end
  if step.has_undo then return "undo: " .. (step.undo_title or "yes") end
  return step.needs_no_undo and "undo: none needed" or "undo: none"
end

---@param answer { holds: boolean, seen: any }
---@param is_kept boolean?  a saved plan is passed on, and what a check has seen may quote a file
---@return string
local function result_of(answer, is_kept)
  return text.join(": ", answer.holds and "holds now" or "does not hold now",
    not is_kept and type(answer.seen) ~= "nil" and native.seen_in_plan(answer.seen))
end

--- Completes the lines of the model.
---@param model plan.Builder
---@param options plan.Options
function ticket.complete(model, options)
  model.lines = without_empty_continuations(model.lines)
  local last_of_step = {}
  for _, line in ipairs(model.lines) do
    local answer = (line.mark == "#" or line.mark == "[") and model.notes.answers[line.path]
    if answer then text.append(line.below, remark(result_of(answer, options.is_kept))) end
    if line.mark == "!" and not options.is_rollback then
      local undo = (model.notes.steps[line.path] or {}).manual_undo
      text.append(line.below, remark(undo and "undo, by hand: " .. undo or "undo: none"))
    end
    if line.step and not line.step.is_cleanup and not options.is_rollback and not model.plan.is_script then
      last_of_step[line.step] = line
    end
  end
  for step, line in pairs(last_of_step) do text.append(line.below, remark(undo_of(step))) end
end

--- The part of the page that begins at a line with a heading.
---@param line plan.Line
---@return plan.Section
function ticket.heading(line)
  local section = text.map(line.below, function(below) return { prefix = "  ", text = below:sub(2) } end)
  section.title, section.is_target, section.has_gap, section.remarks = line.label, true, true, #section
  return section
end

--- Puts the targets after each heading below it.
---@param sections plan.Section[]
---@return plan.Section[]
function ticket.folded(sections)
  local folded, heading = {}, nil
  for _, section in ipairs(sections) do
    if section.remarks then heading = section end
    if heading and heading ~= section then
      heading[#heading + 1] = section.title and { prefix = "  ", text = section.title, style = "strong" }
      for _, row in ipairs(section) do
        if section.title then row.prefix = row.prefix:sub(1, 2) .. "  " .. row.prefix:sub(3) end
        heading[#heading + 1] = row
      end
    else
      folded[#folded + 1] = section
    end
  end
  for _, section in ipairs(folded) do
    if #section == section.remarks then table.insert(section, { prefix = "  ", text = "(no lines of its own)" }) end
  end
  return folded
end

return ticket
