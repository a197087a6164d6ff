-- The history of one run, for `show` and the report. host/runtime/journal/records.hpp describes the records.
local native = ...

local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@class history.Run
---@field id string
---@field path string  its folder
---@field start table  the first record; nil if the run was killed before it
---@field result table?  the last `result` record, unless the run was resumed since
---@field abandoned table?
---@field records table[]  with n, t, k and who_text; of changes only those typed at a repair prompt
---@field steps table[]  the fields of journal::Step, and those that describe_steps adds; `seen` is {value}
---@field changes table[]  see change_table in host/cli/natives/run_tables.cpp
---@field change_count integer
---@field step table<string, table>  by path
---@field change table<integer, table>  by id
---@field first_record table<string, table?>  by path: the first `step` record
---@field last_record table<string, table?>  by path: the last one
---@field first_end table<string, integer?>  by path: the record with which the step first finished
---@field last_end table<string, integer?>  and last
---@field sessions history.Session[]
---@field owed table[]  clean-ups: path, error
---@field files table[]
---@field state string
---@field state_text string  also "killed while running"
---@field unfinished boolean
---@field rolled_back boolean
---@field is_running boolean
---@field is_script boolean  a plain script, which has no steps
---@field is_prompt boolean  a prompt or `eval`; it is also a script
---@field is_copy boolean
---@field machine string?
---@field journal_copy string?
---@field last_time string
---@field commands history.Command[]  those that its state allows
---@field pending { path: string, host: string?, by: string }[]  work that the operator has skipped
---@field due_handlers string[]
---@field is_bound_to_rollback boolean
---@field has_old_rules boolean  see host/runtime/journal/run_state.hpp
---@field private name_of_server (fun(subject: string?): string?)?
local Run = {}
Run.__index = Run

---@class history.Session  one process that worked on the run
---@field first table  its `start` or `session` record
---@field ended string  the time of its last record
---@field result table?  nil: it was killed, or still runs

--- For steps without recorded parts. In older journals the slashes of "web1/file /etc/motd" separate no groups.
---@param path string
---@return string[]
local function split_path(path)
  local file = (" " .. path):find("[ /]/") or #path + 1
  local parts = text.words(path:sub(1, file - 1), "[^/]+")
  local last = (#parts == 0 or path:sub(file - 1, file - 1) == "/") and #parts + 1 or #parts
  parts[last] = (parts[last] or "") .. path:sub(file)
  return parts
end

---@param run history.Run
local function describe_steps(run)
  for _, step in ipairs(run.steps) do
    local prefix, path = step_kind.split(step.path)
    local record, undo = run.last_record[step_kind.forward(step.path)] or {}, run.step[step_kind.undo_of(step.path)]
    step.own_parts, step.title = record.parts or split_path(path), prefix == "" and record.title or nil
    step.parts = text.append({}, step.own_parts)
    step.parts[1] = prefix .. step.parts[1]
    step.has_goal, step.is_harmless, step.is_own = record.goal, record.harmless, record.own
    step.trusts_goal = prefix == "" and record.trusts_goal
    step.is_undo = prefix == step_kind.UNDO
    step.may_continue = prefix == "" and record.may_continue
    step.undone = run.is_bound_to_rollback and undo ~= nil and (undo.state == "done" or undo.state == "already")
    step.is_open = (step.reopened or not step.finished) and not step.undone
  end
end

---@param folder { id: string, path: string }
---@param last_of_script integer?  of a plain script, read only this many changes. 0 also leaves out finished batches
---@return history.Run
function Run.read(folder, last_of_script)
  local run = setmetatable(native.read_run(folder, last_of_script), Run)
  run.step, run.change, run.sessions = {}, {}, {}
  run.first_record, run.last_record, run.first_end, run.last_end = {}, {}, {}, {}
  for _, step in ipairs(run.steps) do run.step[step.path] = step end
  for _, change in ipairs(run.changes) do run.change[change.id] = change end
  local session, last_fetched = nil, native.fetched_records(folder.path)
  for _, record in ipairs(run.records) do
    if record.k == "start" or record.k == "session" then
      session = { first = record, ended = record.t }
      table.insert(run.sessions, session)
    end
    -- The process that abandons a run has not worked on it.
    if session and record.k ~= "abandon" then session.ended = record.t end
    -- A `call` has a field of that name itself.
    if record.k ~= "abandon" and record.k ~= "call" then record.session = session end
    if session and record.k == "result" then session.result = record end
    -- A fetched journal chooses no login (team/fetched.lua), so the host of a record is reached by its name.
    if record.login and record.n <= last_fetched then record.login = { host = tostring(record.login.host) } end
    local path = record.path
    if record.k == "step" then
      run.first_record[path], run.last_record[path] = run.first_record[path] or record, record
    elseif record.k == "end" and record.state ~= "failed" then
      run.first_end[path], run.last_end[path] = run.first_end[path] or record.n, record.n
    end
  end
  describe_steps(run)
  run.is_script = run.start ~= nil and run.start.script == true
  run.is_prompt = run.is_script and run.start.prompt == true
  run.is_running = not (run.result or run.abandoned or run.rolled_back or run.state_text:find("^killed"))
  return run
end

---@param ... string  kinds
---@return table[]
function Run:records_of(...)
  local kinds = { ... }
  return text.map(self.records, function(record) return text.find(kinds, record.k) and record end)
end

--- The first change that was or may have been sent, and must not be sent twice.
---@return table?
function Run:unrepeatable_change()
  return text.map(self.changes, function(change) return change.sent and not change.repeatable and change end)[1]
end

--- The changes and `!` lines of a prompt, in the order they were sent.
---@return { t: string, change: table?, line: string? }[]
function Run:typed()
  local entries, lines, next_line = {}, self:records_of("shell"), 1
  for _, change in ipairs(self.changes) do
    while lines[next_line] and lines[next_line].t < change.time do
      entries[#entries + 1], next_line = lines[next_line], next_line + 1
    end
    entries[#entries + 1] = { t = change.time, change = change }
  end
  return table.move(lines, next_line, #lines, #entries + 1, entries)
end

--- The inventory's name for the database server of a change. The subject of an ssh host has its name already.
---@param change table
---@return string?
function Run:server_name(change)
  self.name_of_server = self.name_of_server or native.internal("journal/server_names")(self)
  return self.name_of_server(change.subject)
end

--- A record's `value`, `params` or `fleet` in Lua syntax. A damaged file gives its error, so that the rest is shown.
---@param field any
---@return string
function Run:value_text(field)
  local ok, value = native.pcall(native.stored_value, self.path, field)
  if not ok and native.is_stop(value) then error(value, 0) end
  return ok and native.short_value(value) or "(" .. native.to_error(value).message .. ")"
end

---@param time string
---@return string  "05:02:11", with the date if the run began on another day
function Run:clock(time)
  return (time:sub(1, 10) == self.start.t:sub(1, 10) and "" or time:sub(1, 10) .. " ") .. time:sub(12, 19)
end

--- The saved plan that a process was given, with the checksum that `show FILE` prints.
---@param record table  a `start` or `session` record
---@return string?
function Run.plan_text(record)
  if record.without_plan then return ("left with --without-plan by %s at %s"):format(record.who_text, record.t) end
  return record.plan and ("%s, checksum %s"):format(record.plan.name, record.plan_checksum or record.plan.sha256)
end

---@param time string
---@return integer
function Run.millis(time) return math.floor((native.parse_timestamp(time) or 0) * 1000 + 0.5) end

---@param from string?
---@param to string?
---@return string?
function Run.took(from, to)
  return from and to and native.human_duration(("%dms"):format(math.max(0, Run.millis(to) - Run.millis(from))))
end

--- The wait for a resume cannot be subtracted: no record says when a process was killed.
---@param step table
---@return string?
function Run.step_time(step)
  local time = Run.took(step.began_at, step.ended_at)
  return time and time .. (step.spans_resume and " including the wait for a resume" or "")
end

--- Journals have the size and checksum of long and sensitive arguments. People need only the size.
---@param call string
---@return string
function Run.without_checksums(call) return (call:gsub('{bytes = (%d+), sha256 = "%x+"}', "<%1 bytes>")) end

---@param failure table
---@return string  may have several lines
function Run.error_text(failure) return ("%s [%s]"):format(failure.message or "", failure.code or "") end

---@param run history.Run|history.Summary
---@return string[]
function Run.pending_lines(run)
  return text.map(run.pending, function(work) return ("%s (skipped by %s)"):format(work.path, work.by) end)
end

--- "etcd 1.2.0, commit 4f0c9a1d2e3b, /srv/ops/etcd" for each library, and again if a resume had another version.
---@return string[]
function Run:library_lines()
  local libraries = {}
  for _, record in ipairs(self:records_of("start", "session", "library")) do
    text.append(libraries, record.k == "library" and { record } or record.libraries or {})
  end
  return text.unique(text.map(libraries, function(library)
    return text.join(", ", library.name .. " " .. library.version,
      library.commit and "commit " .. library.commit:sub(1, 12), library.directory or "built in")
  end))
end

--- The result of the last comparison; empty if the run has been continued since, and has not ended again.
---@return history.Comparison
function Run:comparison()
  local has_ended = self.state == "done" or self.state == "rolled_back" or self.state == "partial"
  local all = { differences = {}, not_checked = {} }
  for _, value in ipairs(has_ended and notes.comparison:values_in(self) or {}) do
    for name, list in pairs(all) do text.append(list, value[name]) end
  end
  return all
end

--- The handlers that a caught failure has left out of a run that is done (locks/due_handlers.lua).
---@return string[]
function Run:handlers_left_due()
  local paths = {}
  if self.is_bound_to_rollback then return paths end
  notes.handlers_left_due:map(self, function(_, fact)
    text.append(paths, native.stored_value(self.path, fact.value))
  end)
  return text.unique(paths)
end

--- The entries of journal/left.lua that no other method shows.
---@return string[]
function Run:findings()
  return text.map(native.internal("journal/left").findings(self), function(one)
    return one.kind ~= "due_handlers" and one.what
  end)
end

--- "NAME: FILE" for each value of ctx:secret (ctx/generated_secret.lua).
---@return string[]
function Run:secret_files()
  return text.unique(notes.generated_secret:map(self, function(name, fact)
    local file = self.path .. "/" .. native.stored_value(self.path, fact.value).file
    return name .. ": " .. file .. (native.real_path(file) and "" or " (not on this machine)")
  end))
end

--- The directories in which ready steps have kept what they replaced (ensure/paths/backups.lua).
---@return { step: string, host: string, path: string }[]
function Run:backups()
  local by_id, is_listed = {}, {}
  for _, step in ipairs(self.steps) do by_id[step_kind.id_of(step.path)] = step.path end
  return text.map(self:records_of("fact"), function(fact)
    -- The name of a fact may be masked, so the directory's name identifies the step.
    local is_candidate = fact.path:find("backup$") or fact.path:find("***", 1, true)
    local value = is_candidate and notes.step_memory:owns(fact) and fact.value
    local path = type(value) == "table" and type(value.path) == "string" and value.path
    local step = path and not is_listed[path] and by_id[path:sub(-16)]
    if not path or not step then return nil end
    is_listed[path] = true
    return { step = step, host = tostring(value.name or self.start.who.host), path = path }
  end)
end

--- What a finished rollback has left as it is (process/obstacles.lua).
---@return { what: string, reason: string, step: string }[]
function Run:not_restored()
  local all = {}
  local has_ended = self.rolled_back or self.is_bound_to_rollback and self.state == "partial"
  for _, list in ipairs(has_ended and notes.not_restored:values_in(self) or {}) do text.append(all, list) end
  return all
end

---@return string[]
function Run:not_restored_lines()
  return text.unique(text.map(self:not_restored(), function(one) return text.join(": ", one.what, one.reason) end))
end

--- What the undos of `irreversible` steps could not restore, after a finished rollback.
---@return string[]
function Run:irreversible_lines()
  return text.unique(notes.partly_irreversible:map(self, function(path, mark)
    local step = self.rolled_back and self.step[path]
    return step and step.changed and step.undone and native.printable(("%s: %s"):format(step.path, mark.what))
  end))
end

--- What a finished rollback has left: steps without an undo, the warnings of ready steps, and the work of people.
---@return string[]
function Run:remains()
  local lines = {}
  if not self.rolled_back then return lines end
  for _, step in ipairs(self.steps) do
    if step.lacks_undo then
      lines[#lines + 1] = step.path .. ": no undo ran; its changes remain, unless a clean-up reverted them"
    end
    for _, id in ipairs(step.is_undo and step.changes or {}) do
      local change = self.change[id]
      local output = change.description and change.result and change.result.stdout
      lines[#lines + 1] = type(output) == "string" and output:find("%S")
        and table.concat(step.own_parts, "/") .. ": " .. output:match("^%s*(.*%S)") or nil
    end
  end
  for _, record in ipairs(self:records_of("answer")) do
    local path = step_kind.forward(record.path)
    local is_undone = (self.step[step_kind.undo_of(path)] or {}).state == "done"
    lines[#lines + 1] = record.kind == "manual" and not is_undone and record.path .. ": done by hand" or nil
  end
  lines[#lines + 1] = self:records_of("shell", "intent")[1] and "what was changed at the prompt"
  return text.unique(lines)
end

return Run
