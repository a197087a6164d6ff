-- opshost watch RUN: follows the journal of a run until its process ends. Each step that ends gets a line. At a
-- terminal the steps in progress are redrawn below those lines; elsewhere a step also gets a line when it begins.
local native = ...

local command = native.internal("operator/command")
local Run = native.internal("journal/run")
local text = native.internal("front/text")

local POLL_SECONDS = 0.2
local KILLED = 2

--- The lines for what has happened since the last call.
---@param run history.Run
---@param shown table<string, true?>
---@param is_live boolean
---@return string[]
local function new_lines(run, shown, is_live)
  return text.map(run.records, function(record)
    local line = (record.k == "start" or record.k == "session")
        and ("%s of %s by %s"):format(record.mode or "run", run.start.procedure, record.who_text)
      or record.k == "step" and not is_live and record.path .. ": begins"
      or record.k == "end"
        and text.join(": ", record.path, record.state == "already" and "already done" or record.state,
        record.error and Run.error_text(record.error):match("[^\n]*"))
      or record.k == "log" and tostring(record.text)
    -- Not by number: the records of a fleet's shards are merged, and numbered again.
    if not line or shown[record.t .. line] then return nil end
    shown[record.t .. line] = true
    return native.printable(run:clock(record.t) .. "  " .. line)
  end)
end

---@param time string
---@return string
local function since(time)
  return native.duration_text(math.max(0, native.globals.os.time() - math.floor(Run.millis(time) / 1000)))
end

--- The steps in progress, each with its change in flight.
---@param run history.Run
---@param screen { width: integer, height: integer }
---@return string[]
local function picture(run, screen)
  local lines, done, failed, session = {}, 0, 0, run.sessions[#run.sessions].first
  for _, step in ipairs(run.steps) do
    done, failed = done + (step.finished and 1 or 0), failed + (step.state == "failed" and 1 or 0)
    if step.state == "begun" and (run.start.fleet or step.begun > session.n) then
      local change = run.change[step.changes[#step.changes]]
      lines[#lines + 1] = "  " .. text.join("  ", step.path, since(step.began_at),
        step.acted and "waits for its goal" or change and not change.answered_at and change.call)
    end
  end
  table.insert(lines, 1, ("%s for %s: %d done, %d failed, %d in progress"):format(run.state, since(session.t), done,
    failed, #lines))
  return text.map(text.append({}, lines, math.max(1, screen.height - 2)), function(line)
    return native.shorten(native.printable(line), screen.width - 1)
  end)
end

---@param run history.Run
---@return integer exit_code
local function report_end(run)
  local result, first = run.result or {}, run.commands[1]
  if result.error then native.say(Run.error_text(result.error) .. "\n") end
  native.write(native.printable(("Run %s: %s%s"):format(run.id, run.state_text,
    first and first.action ~= "skip" and ". Continue with: " .. command.line(first) or "")) .. "\n")
  return result.exit_code or KILLED
end

---@param arguments string[]
---@return integer
return function(arguments)
  local folder, is_fetched = native.internal("team/runs").view(arguments[1])
  local shown, drawn = {}, 0
  while true do
    local began, run = native.now(), Run.read(folder, 0)
    -- The process may have ended between the reading of the journal and the check of its lock.
    if not run.is_running and not run.result then run = Run.read(folder, 0) end
    local screen = (native.globals.os.getenv("TERM") or "dumb") ~= "dumb" and native.screen() or nil
    local below = screen and run.is_running and run.start and picture(run, screen) or {}
    local lines = text.append(new_lines(run, shown, screen ~= nil), below)
    native.write((drawn > 0 and ("\27[%dA\27[J"):format(drawn) or "") .. table.concat(lines, "\n")
      .. (lines[1] and "\n" or ""))
    drawn = #below
    if not run.is_running then return report_end(run) end
    -- A long journal is read less often.
    native.sleep(math.max(POLL_SECONDS, 5 * (native.now() - began)))
    local state = is_fetched and native.state_of_copy(folder.id)
    if state then folder = native.fetch_run(folder.id, false, state.word == "busy") end
  end
end
