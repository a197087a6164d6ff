-- Reads the records of incidents. host/runtime/journal/incident.hpp describes them.
local native = ...

local Run = native.internal("journal/run")
local text = native.internal("front/text")

local FORMAT, MOST_BYTES, LONGEST_CHANGE, MOST_TARGETS = 1, 64 * 2 ^ 20, 400, 10
-- As host/cli/repl/prompt.cpp records it.
local HIDDEN_LINE = "(not recorded: the line began with a space)"

---@class incident.Entry a typed line or a note
---@field t string
---@field who string
---@field text string
---@field is_note boolean?
---@field site string?
---@field shown string? nil: the line still runs, or its process was killed
---@field ended string?
---@field failed boolean?
---@field run_ids table<string, true?> the runs of its process
---@field runs string[] a sentence for each procedure that it began
---@field changes incident.Change[]
---@field shell incident.ShellEvent[] of the shell session that it opened
---@field order integer

---@alias incident.ShellEvent { t: string, event: string, host: string, user: string, text: string }

---@class incident.Change
---@field t string
---@field who string
---@field text string
---@field state string  "succeeded", or why not
---@field target string?  its host or server

---@class incident.Incident
---@field name string
---@field entries incident.Entry[] in the order of time
---@field changes incident.Change[] one for each typed line that has sent any, and each one of a procedure or script
---@field people string[]
---@field gaps string[] what could not be read

local store = {}

--- Starts to record this process, unless it is recorded already.
---@param site string may be empty
---@return string name
function store.begin(site)
  if not native.incident_name() then
    local prefix = site:gsub("[^%w_]+", "-"):match("^%-?(.-)%-?$"):sub(1, 60)
    native.name_incident(text.join("-", prefix, native.globals.os.date("!%Y%m%d-%H%M")))
  end
  return native.incident_name()
end

---@return string[] sorted
function store.names()
  local names = text.map(native.folder_entries(native.incidents_folder()),
    function(entry) return entry:match("^(.*)/$") end)
  table.sort(names)
  return names
end

--- False for a line whose only result is a note or the report.
---@param entry incident.Entry
---@return boolean
local function is_evidence(entry)
  return entry.text ~= "" and (entry.is_note or not (entry.text:find("^:note%s") or entry.text:find("^:report")))
end

---@param incident incident.Incident
---@param line incident.Entry?  nil: it was dropped before the incident had a name
---@param who string
---@param record table
local function add_shell_event(incident, line, who, record)
  local event = { t = record.t, event = tostring(record.event), host = tostring(record.host),
    user = tostring(record.user), text = tostring(record.text) }
  if line then table.insert(line.shell, event) end
  if event.event ~= "change" then return end
  table.insert(incident.changes, { t = event.t, who = who,
    state = ("typed in the shell of %s on %s"):format(event.user, event.host),
    text = native.shorten(native.printable((event.text:gsub("%s*\n%s*", " "))), LONGEST_CHANGE) })
end

---@param incident incident.Incident
---@param path string the file of one process
---@param began table<string, incident.Entry[]?> by run: the lines that began or continued it
local function read_file(incident, path, began)
  local content = native.file_bytes(path, 0, MOST_BYTES)
  if not content then
    table.insert(incident.gaps, path .. " cannot be read")
    return
  end
  local who, run_ids, line, damaged = "unknown", {}, nil, 0
  local first_line
  for _, json in ipairs(text.lines(content)) do
    local record = native.parse_json(json)
    local kind = type(record) == "table" and type(record.t) == "string" and record.k
    if kind == "start" and record.format ~= FORMAT then
      table.insert(incident.gaps, path .. " was written by a newer opshost")
      return
    elseif kind == "start" then
      who = tostring(record.who)
    elseif (kind == "line" or kind == "note") and type(record.text) == "string" then
      local entry = { t = record.t, who = who, text = record.text, is_note = kind == "note", run_ids = run_ids,
        site = type(record.site) == "string" and record.site or nil, order = #incident.entries + 1, runs = {},
        changes = {}, shell = {} }
      if is_evidence(entry) then table.insert(incident.entries, entry) end
      if kind == "line" then line, first_line = entry, first_line or entry end
    elseif kind == "shown" and line then
      -- The lines of a prompt at a failed step end before the command line of their run.
      local entry = line.shown and first_line or line
      entry.shown, entry.ended, entry.failed = tostring(record.text), record.t, record.failed == true
    elseif kind == "shell" then
      add_shell_event(incident, line, who, record)
    elseif kind == "run" and type(record.id) == "string" then
      run_ids[record.id], began[record.id] = true, text.append(began[record.id] or {}, { line })
    elseif json ~= "" then
      damaged = damaged + 1
    end
  end
  if damaged > 0 then
    table.insert(incident.gaps, ("%s has %s"):format(path, text.counted(damaged, "damaged record")))
  end
end

--- The latest line that ran at the time of the change, in a process of its run.
---@param entries incident.Entry[]
---@param id string
---@param time string
---@return incident.Entry?
local function line_at(entries, id, time)
  for i = #entries, 1, -1 do
    local entry = entries[i]
    if entry.run_ids[id] and not entry.is_note and entry.t <= time and time <= (entry.ended or time) then
      return entry
    end
  end
  return nil
end

--- The journal calls each answered change "sent", also a command whose exit code was accepted.
---@param change table
---@return string
local function outcome_of(change)
  if change.state ~= "sent" then return change.state end
  local result = type(change.result) == "table" and change.result or {}
  local code, signal = rawget(result, "exit_code"), rawget(result, "signal")
  return type(code) == "number" and code ~= 0 and ("ended with exit code %d"):format(code)
    or type(signal) == "string" and "ended by " .. signal or "succeeded"
end

--- One change for a typed line, whose calls may have sent many.
---@param line incident.Entry
---@return incident.Change
local function as_typed(line)
  local states, targets = {}, {}
  for _, change in ipairs(line.changes) do
    if not targets[change.state] then states[#states + 1], targets[change.state] = change.state, {} end
    table.insert(targets[change.state], change.target or "")
  end
  local outcomes = text.map(states, function(state)
    local names = text.unique(text.map(targets[state], function(name) return name ~= "" and name end))
    local more = #names > MOST_TARGETS and (" and %d more"):format(#names - MOST_TARGETS) or ""
    return text.join(": ", names[1] and table.concat(text.append({}, names, MOST_TARGETS), ", ") .. more, state)
  end)
  -- A call may fail after its change, as when a rollout does not end.
  local end_of_line = not line.shown and "the line has not ended"
    or line.failed and #states == 1 and states[1] == "succeeded" and "but then the line failed"
  return { t = line.changes[1].t, who = line.who, state = text.join("; ", table.concat(outcomes, "; "), end_of_line),
    text = native.shorten(native.printable((line.text:gsub("%s*\n%s*", " "))), LONGEST_CHANGE) }
end

---@param incident incident.Incident
---@param id string
---@param lines incident.Entry[]
local function add_run(incident, id, lines)
  local ok, run = native.pcall(function() return Run.read(native.find_run(id)) end)
  if not ok and native.is_stop(run) then error(run, 0) end
  if not (ok and run.start) then
    table.insert(incident.gaps, ("the changes of the run %s are missing: %s"):format(id,
      ok and "its journal is empty" or native.to_error(run).message))
    return
  end
  for _, line in ipairs(not run.is_script and lines or {}) do
    table.insert(line.runs, ("Run %s of %s, now %s. Its steps: opshost report %s"):format(id, run.start.procedure,
      run.state_text, id))
  end
  local typed = {}
  for _, change in ipairs(run.changes) do
    local line = line_at(incident.entries, id, change.time)
    local host = run:server_name(change) or change.host
    local call = native.text_for_record(change.description or Run.without_checksums(change.call))
    -- That call has the program that starts the shell, which tells a reader nothing.
    if line and line.shell[1] then call = "open a shell" end
    local shown = line and { t = change.time, who = line.who, state = outcome_of(change), target = host,
      text = text.join(": ", host, change.step, native.shorten(native.printable(call), LONGEST_CHANGE)) }
    if line then table.insert(line.changes, shown) end
    if line and run.is_prompt and line.text ~= HIDDEN_LINE then
      typed[#typed + 1] = typed[#typed] ~= line and line or nil
    else
      incident.changes[#incident.changes + 1] = shown
    end
  end
  text.append(incident.changes, text.map(typed, as_typed))
end

---@param name string
---@return incident.Incident
function store.read(name)
  if not text.find(store.names(), name) then
    text.fail("usage.argument", 'there is no incident "%s"%s; `opshost incident` lists them', name,
      native.nearest(name, store.names()))
  end
  local folder, began = native.incidents_folder() .. "/" .. name, {}
  local incident, files = { name = name, entries = {}, changes = {}, gaps = {} }, native.folder_entries(folder)
  table.sort(files)
  if not files[1] then table.insert(incident.gaps, folder .. " is empty, or cannot be read") end
  for _, file in ipairs(files) do
    if file:find("%.jsonl$") then read_file(incident, folder .. "/" .. file, began) end
  end
  local function is_earlier(one, other)
    if one.t ~= other.t then return one.t < other.t end
    return one.order < other.order
  end
  table.sort(incident.entries, is_earlier)
  for _, id in ipairs(text.keys(began)) do add_run(incident, id, began[id]) end
  for i, change in ipairs(incident.changes) do change.order = i end
  table.sort(incident.changes, is_earlier)
  incident.people = text.unique(text.map(incident.entries, function(entry) return entry.who end))
  return incident
end

return store
