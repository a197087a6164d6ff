-- Writes the result of contents.lua as text or as Markdown.
local native = ...

local formats = native.internal("incident/formats")
local text = native.internal("front/text")

local ABOUT = "Read from the source, without a site. A run makes only some of these steps, in its own order. * is a"
  .. " computed part of a name."
local ADVICE = "For the hosts and commands, add the procedure's parameters and your site, or use"
  .. " `opshost plan --runbook`."

---@alias runbook.Line { label: string, note: string?, below: string? }

---@param section site.ManualSection
---@return runbook.Line
local function section_line(section)
  return { label = text.join(": ", section.id, section.title), note = section.position,
    below = section.deviation and "deviation: " .. section.deviation }
end

---@param step runbook.Step
---@return runbook.Line
local function step_line(step)
  local sections = step.sections[1]
    and (step.sections[2] and "sections " or "section ") .. table.concat(step.sections, ", ")
  return { label = (step.kind == "gap" and "not listed" or step.kind) .. ": " .. step.name,
    note = text.join("; ", sections, table.concat(step.positions, ", ")) }
end

---@param runbook runbook.Runbook
---@param is_markdown boolean?
---@return string
return function(runbook, is_markdown)
  local escaped, bullet = is_markdown and formats.markdown_text or native.printable, is_markdown and "- " or "  "
  local parts = { (is_markdown and "# " or "") .. escaped(text.join(": ", runbook.procedure, runbook.summary)) }
  parts[#parts + 1] = runbook.source and escaped("Source: " .. runbook.source)
  parts[#parts + 1] = escaped(ABOUT) .. "\n" .. ADVICE
  local function add(title, lines)
    if not lines[1] then return end
    parts[#parts + 1] = (is_markdown and "## %s\n\n" or "%s:\n"):format(title)
      .. table.concat(text.map(lines, function(line)
        return bullet .. escaped(text.join("  ", line.label, line.note and "(" .. line.note .. ")"))
          .. (line.below and "\n  " .. bullet .. escaped(line.below) or "")
      end), "\n")
  end
  add("Edits of this site", text.map(runbook.edits, function(edit) return { label = edit } end))
  add("Sections", text.map(runbook.sections, section_line))
  add("Steps", runbook.steps[1] and text.map(runbook.steps, step_line) or { { label = "none" } })
  add("Settings", text.map(runbook.settings, function(setting)
    return { label = setting.name .. " = " .. setting.value, note = setting.from ~= "default" and setting.from or nil }
  end))
  return table.concat(parts, "\n\n") .. "\n"
end
