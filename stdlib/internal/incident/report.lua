-- The report of an incident: its notes, its changes, and a timeline of all lines with their output.
local native = ...

local formats = native.internal("incident/formats")
local store = native.internal("incident/store")
local text = native.internal("front/text")

local MOST_CHANGES, MOST_CHANGES_OF_LINE = 200, 20

local report = {}

---@param incident incident.Incident
---@param time string
---@return string "05:02:11", with the date if the incident began on another day
local function clock(incident, time)
  return (time:sub(1, 10) == incident.entries[1].t:sub(1, 10) and "" or time:sub(1, 10) .. " ") .. time:sub(12, 19)
end

---@param incident incident.Incident
---@return string
function report.summary(incident)
  local first, last = incident.entries[1], incident.entries[#incident.entries]
  if not first then return "nothing is recorded" end
  local notes = #text.map(incident.entries, function(entry) return entry.is_note end)
  return ("%s %s to %s UTC; %s, %s, %s"):format(first.t:sub(1, 10), clock(incident, first.t),
    clock(incident, last.ended or last.t), text.counted(#incident.entries - notes, "command"),
    text.counted(#incident.changes, "change"), text.counted(notes, "note"))
end

---@param page incident.Format
---@param incident incident.Incident
---@param changes incident.Change[]
---@param most integer
local function add_changes(page, incident, changes, most)
  local items = text.map(text.append({}, changes, most), function(change)
    return { label = clock(incident, change.t), code = change.text, text = change.state }
  end)
  if #changes > most then items[#items + 1] = { text = ("and %d more"):format(#changes - most) } end
  if items[1] then page.list(items) end
end

---@param event incident.ShellEvent
---@return string
local function shell_text(event)
  if event.event == "start" then return ("the shell of %s on %s began"):format(event.user, event.host) end
  if event.event == "end" then return "the shell ended" end
  return event.event == "omitted" and "(the same line again, or a private one)" or "$ " .. event.text
end

---@param page incident.Format
---@param incident incident.Incident
---@param entry incident.Entry
local function add_entry(page, incident, entry)
  page.heading(3, text.join(", ", clock(incident, entry.t), incident.people[2] and entry.who, entry.is_note and "note",
    entry.failed and "failed"))
  if entry.is_note then
    page.quote(entry.text)
    return
  end
  local prompt = (entry.site or "") == "" and entry.text:find("^opshost ") and "$ " or (entry.site or "") .. "> "
  local shell = text.map(entry.shell, function(event)
    return ("%s %s\n"):format(clock(incident, event.t), shell_text(event))
  end)
  page.block(prompt .. entry.text .. "\n" .. table.concat(shell)
    .. (entry.shown or "(no end is recorded: it still ran, or was killed)"))
  for _, sentence in ipairs(entry.runs) do page.paragraph(sentence) end
  add_changes(page, incident, entry.changes, MOST_CHANGES_OF_LINE)
end

---@param name string
---@param format "html"|"markdown"
---@return string
function report.text(name, format)
  local incident, page = store.read(name), formats[format]("Incident " .. name)
  page.paragraph(report.summary(incident))
  if incident.people[1] then page.paragraph("By " .. table.concat(incident.people, "; ")) end
  for _, gap in ipairs(incident.gaps) do page.paragraph("Incomplete: " .. gap) end
  local notes = text.map(incident.entries, function(entry)
    return entry.is_note and { label = clock(incident, entry.t), text = entry.text }
  end)
  if notes[1] then
    page.heading(2, "Notes")
    page.list(notes)
  end
  if incident.changes[1] then page.heading(2, "Changes") end
  add_changes(page, incident, incident.changes, MOST_CHANGES)
  page.heading(2, "Timeline")
  for _, entry in ipairs(incident.entries) do add_entry(page, incident, entry) end
  return page.text()
end

--- Replaces only an earlier report of an incident. The file is private, because it has the output of servers.
---@param name string
---@param path string
function report.write(name, path)
  local format = path:find("%.html?$") and "html" or path:find("%.md$") and "markdown"
    or text.fail("usage.argument", 'the file of a report ends with .html or .md, got "%s"', path)
  local beginning = formats.BEGINNING[format]
  local is_report = native.file_bytes(path, 0, #beginning) == beginning
  local failure = native.put_file(path, report.text(name, format --[[@as "html"]]), tonumber("600", 8), is_report)
  if failure == "File exists" then
    text.fail("usage.argument", "%s already exists and is not the report of an incident; name another file", path)
  end
  if failure then text.fail("report.not_writable", "cannot write %s: %s", path, failure) end
  native.write("wrote " .. native.printable(path) .. "\n")
end

return report
