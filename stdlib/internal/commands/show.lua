-- opshost show RUN: shows a run step by step. plan/review.lua shows a saved plan.
local native = ...

local blocked_commands = native.internal("locks/other_runs/blocked_commands")
local command = native.internal("operator/command")
local comparison = native.internal("journal/last_comparison")
local last_output = native.internal("operator/last_output")
local next_commands = native.internal("operator/next_commands")
local notes = native.internal("journal/notes")
local Run = native.internal("journal/run")
local step_kind = native.internal("step_kind")
local stored_messages = native.internal("journal/stored_messages")
local text = native.internal("front/text")

local LAST_CHANGES, LAST_OF_PROMPT = 10, 1000

--- In a pipe an error is one line. At a terminal its further lines are indented, so that none looks like a step.
---@param lines string[]
---@param prefix string
---@param failure table
local function add_error(lines, prefix, failure)
  local message = Run.error_text(failure)
  for i, line in ipairs(native.screen() and text.lines(message) or { message }) do
    lines[#lines + 1] = (i == 1 and prefix or (" "):rep(#prefix)) .. line
  end
end

---@param run history.Run
---@return string[]
local function head(run)
  local start, result, lines = run.start, run.result or {}, {}
  local function add(name, value)
    if value and value ~= "" then lines[#lines + 1] = ("%-11s"):format(name) .. value end
  end
  add("run", run.id)
  add("procedure", start.procedure)
  add("source", start.source)
  add("project", start.setup and start.setup.project)
  add("sudo", start.setup and start.setup.sudo and "as " .. start.setup.sudo)
  for _, line in ipairs(run:library_lines()) do add("library", line) end
  add("parameters", start.params and run:value_text(start.params))
  add("by", start.who_text)
  add("plan", Run.plan_text(start))
  add("note", start.note)
  for _, session in ipairs(run:records_of("session")) do
    add("continued", ("%s by %s at %s"):format(session.mode, session.who_text, session.t))
    add("plan", Run.plan_text(session))
    add("note", session.note)
    add("ignored", session.ignored_runs and "the later runs " .. table.concat(session.ignored_runs, ", "))
    local ending = session.session.result
    if ending and ending.unchanged and ending.error then add_error(lines, "no change  ", ending.error) end
  end
  add("journal", run.is_copy and "a copy of the journal on " .. (run.machine or "")
    or run.journal_copy and "copied to " .. run.journal_copy)
  add("fleet", start.fleet and run:value_text(start.fleet))
  add("began", start.t)
  add("state", run.state_text .. ", " .. Run.took(start.t, run.last_time))
  add("result", result.value ~= nil and run:value_text(result.value))
  if result.error then add_error(lines, "error      ", result.error) end
  add("abandoned", run.abandoned and run.abandoned.reason)
  return lines
end

---@param run history.Run
---@param step table
---@return string?  of ctx:batches: its last or unfinished batch
local function batch_of(run, step)
  local record = notes.batch_cursor(step.path):last_in(run)
  local position = record and native.stored_value(run.path, record.value)
  return position and text.join(", ", "at batch " .. position.count + 1,
    position.cursor ~= nil and "cursor " .. native.short_value(position.cursor))
end

---@param step table
---@param batch string?
---@return string
local function state_of(step, batch)
  local state = step.reopened and "reopened by a clean-up (was " .. step.state .. ")" or step.state
  if step.undone then state = step.state == "done" and "undone" or step.state .. ", then undone" end
  return text.join(", ", state, batch, Run.step_time(step), step.attempts > 1 and step.attempts .. " attempts",
    step.seen and "seen " .. native.seen_text(step.seen[1], 600), step.acted and not step.finished and "run returned",
    step.by and "decided by " .. step.by)
end

---@param run history.Run
---@param change table
---@return string
local function change_line(run, change) return text.join(": ", run:server_name(change), change.text) end

--- Steps below their groups, in the order they began.
---@param run history.Run
---@return string[]
local function steps(run)
  local lines, previous, is_terminal = {}, "", native.screen() ~= nil
  local shown = is_terminal and run.result and run.result.error or nil
  table.sort(run.steps, function(one, other) return one.begun < other.begun end)
  for _, step in ipairs(run.steps) do
    local group = table.concat(step.parts, "/", 1, #step.parts - 1)
    local indent = group == "" and "" or "  "
    if group ~= previous and group ~= "" then lines[#lines + 1] = group end
    previous = group
    local title = is_terminal and step.title and " (" .. step.title .. ")" or ""
    local batch = batch_of(run, step)
    local omitted = batch and #step.changes - 2 * LAST_CHANGES or 0
    lines[#lines + 1] = indent .. step.parts[#step.parts] .. title .. ": " .. state_of(step, batch)
    -- The manifests of a fleet's Jobs would bury the changes of its hosts. --json has them.
    for position, id in ipairs(step.is_coordinator and {} or step.changes) do
      if omitted < 2 or position <= LAST_CHANGES or position > LAST_CHANGES + omitted then
        local change = change_line(run, run.change[id])
        lines[#lines + 1] = indent .. "  " .. (is_terminal and Run.without_checksums(change) or change)
      elseif position == LAST_CHANGES + 1 then
        lines[#lines + 1] = ("%s  ... %d further changes, which --json lists"):format(indent, omitted)
      end
    end
    local last = not step.finished and run.change[step.changes[#step.changes]]
    for _, line in ipairs(last and last_output(last, step.error and step.error.message or "") or {}) do
      lines[#lines + 1] = indent .. "    " .. line
    end
    if step.error then
      local is_shown = stored_messages.covers(shown, step)
      add_error(lines, indent .. "  ",
        is_shown and { message = "see the error above", code = step.error.code } or step.error)
    end
  end
  return lines
end

--- Answers and manual tasks in the order in which they were given, also those that a resume has asked for again.
---@param run history.Run
---@return string[]
local function answers(run)
  local seen = {}
  return text.map(run:records_of("answer"), function(answer)
    local is_again = seen[answer.path]
    seen[answer.path] = true
    return ("%s: %s (%s, by %s), %s%s at %s"):format(answer.path, run:value_text(answer.value), answer.kind, answer.by,
      is_again and "asked again, " or "", (answer.session or run.sessions[1]).first.who_text, run:clock(answer.t))
  end)
end

---@param run history.Run
---@return string[]
local function lines_of(run)
  local lines = head(run)
  local function section(title, body)
    if #body > 0 then lines[#lines + 1] = title end
    for _, line in ipairs(body) do lines[#lines + 1] = "  " .. line end
  end
  section("steps", steps(run))
  local changes = "changes    " .. run.change_count
    .. (run.change_count > #run.changes and ", of which the last " .. #run.changes or "")
  if run.is_prompt then
    section(changes, text.map(run:typed(), function(entry)
      local line = entry.change and Run.without_checksums(change_line(run, entry.change)) or "!" .. entry.line
      return run:clock(entry.t) .. "  " .. line
    end))
  elseif run.is_script then
    section(changes, text.map(run.changes, function(change) return change_line(run, change) end))
  else
    section("changed at the prompt", text.map(run:records_of("shell", "intent"), function(record)
      return record.k == "shell" and "!" .. record.line or change_line(run, run.change[record.id])
    end))
  end
  section("not restored", run:not_restored_lines())
  section("irreversible", run:irreversible_lines())
  section("not rolled back", native.screen() and run:remains() or {})
  local compared = run:comparison()
  section("differences", text.map(compared.differences, comparison.line))
  section("not checked", text.map(compared.not_checked, comparison.line))
  section("due handlers", run:handlers_left_due())
  section("left", run:findings())
  section("answers", answers(run))
  section("backups", text.map(run:backups(), function(backup)
    return ("%s: %s:%s"):format(backup.step, backup.host, backup.path)
  end))
  section("generated secrets", run:secret_files())
  for _, title in ipairs { "still in effect", "pending clean-ups" } do
    section(run.abandoned and title .. " when it was abandoned" or title, text.map(run.owed, function(cleanup)
      local block = step_kind.left_block(cleanup.path)
      return (block ~= nil) == (title == "still in effect")
        and text.join(": ", block or cleanup.path, cleanup.error and Run.error_text(cleanup.error))
    end))
  end
  section(run.abandoned and "skipped, and given up" or "pending", run:pending_lines())
  if run.has_old_rules and run.unfinished then
    lines[#lines + 1] = "The run began under older rules. Finish it with opshost 0.7.0, or abandon it."
  end
  run.commands = next_commands.for_people(run)
  section("later runs in the way", blocked_commands(run))
  for _, next_step in ipairs(not run.is_running and run.commands or {}) do
    lines[#lines + 1] = command.purpose(next_step) .. ": " .. command.line(next_step)
  end
  return lines
end

--- Has `backups`, `differences`, `left`, `not_checked` and `not_restored` only if the run has any.
---@param folder { id: string, path: string }
---@return string
local function json_of(folder)
  local json = native.run_json(folder)
  local function has(part) return json:find(part, 1, true) ~= nil end
  local is_open = (native.run_summary(folder) or {}).unfinished or has('"obstacles"')
  local signs = { notes.comparison:start(), notes.not_restored:start(), notes.left:start(), "backup" }
  if not (is_open or text.any(signs, has)) then return json end
  local run = Run.read(folder, 0)
  local usual, members = run.commands, ""
  run.commands = next_commands.of(run)
  local has_later_runs = is_open and blocked_commands(run)[1]
  if has_later_runs or run.commands ~= usual then json = native.run_json(folder, command.documents(run.commands)) end
  local lists = run:comparison()
  lists.not_restored, lists.backups = run:not_restored(), run:backups()
  local has_ended = run.state == "done" or run.state == "rolled_back" or run.state == "partial"
  lists.left = has_ended and native.internal("journal/left").of(run) or {}
  for _, name in ipairs { "backups", "differences", "left", "not_checked", "not_restored" } do
    members = members .. (lists[name][1] and (',"%s":%s'):format(name, native.json_text(lists[name])) or "")
  end
  return json:sub(1, -2) .. members .. "}"
end

--- A file with the name of a run does not hide that run.
---@param word string
---@return boolean
local function is_plan_file(word)
  if word:find("^[%d-]+$") or word == "last" then return false end
  return word:find("%.json$") ~= nil or native.file_bytes(word, 0, 1) ~= nil
end

---@param arguments string[]
---@param options { json: boolean?, markdown: boolean? }
return function(arguments, options)
  if is_plan_file(arguments[1]) then
    if options.json then text.fail("usage.option", "%s is JSON already; omit --json", arguments[1]) end
    native.write(native.internal("plan/review")(arguments[1], options.markdown))
    return
  end
  if options.markdown then text.fail("usage.option", "--markdown is for a saved plan; for a run use `report`") end
  local folder = native.internal("team/runs").view(arguments[1])
  if options.json then
    native.write(json_of(folder) .. "\n")
    return
  end
  local run = Run.read(folder, LAST_CHANGES)
  if run.is_prompt and run.change_count > LAST_CHANGES then run = Run.read(folder, LAST_OF_PROMPT) end
  local lines = run.start and lines_of(run) or { "The run " .. run.id .. " was interrupted before it started." }
  native.write(table.concat(text.map(lines, function(line) return native.printable(line) end), "\n") .. "\n")
end
