-- The state of tracked commands, whose hosts keep their pid, output and exit code. The journal and the host decide it,
-- never an error code: a timeout or a signal proves nothing about the host. So the operator is asked only if the result
-- cannot be found, and no clean-up or undo runs beside a command.
local native = ...

local command_stores = native.internal("command_stores")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local raw_pcall, raw_error = native.pcall, error

local tracked = {}

--- By the path of their step: the commands that may be running, according to the last query of their host.
--- `is_running`: the host has said so; otherwise it has not answered.
---@type table<string, { step: table, failure: any, is_running: boolean? }?>
tracked.unended = {}

--- The steps that this process has begun or continued, by path. A finished one stays only for an open command.
---@type table<string, table?>
local known_steps = {}
--- The ids of the commands that do not run any more, and whose hosts have no result.
---@type table<integer, true?>
local lost = {}

--- The errors of a query that has not reached the place where the state is stored.
local NO_ANSWER = { unreachable = true, lost = true, timeout = true, channel = true, auth = true, as_user = true,
  host_key_changed = true, protocol = true }
--- Seconds after which a wait is announced, and for which a clean-up waits.
local QUIET_WAIT, SHORT_WAIT = 3, 5
--- The default timeout of a command in a step.
local LONG_COMMAND = 3600
--- A host deletes the state of a command a week after its end.
local KEPT_SECONDS = 7 * 24 * 3600

local function outcome(change, fields)
  fields.id = change.id
  native.record("outcome", fields)
end

local function not_sent(change, code, message)
  outcome(change, { error = native.new_error(code, message) })
end

local function stays_open(change, why)
  native.record("note", { id = change.id, key = "asked", value = why })
end

-- Deletes the stored data. Ignores errors, because the outcome is recorded.
local function forget(change)
  if not native.is_plan() then frames.catch(command_stores[change.note.module].forget, change.note) end
end

-- Handles a job. It continues under its name, so the step runs again and finds it.
local function take_job(change, answer, step)
  if run.rolls_back and run.mode == "settle" and (answer.state == "running" or answer.state == "ended") then
    -- The job counts as sent. An `undo` can end it.
    if answer.state == "running" and not step.options.undo then
      tracked.unended[step.path] = { step = step, failure = native.new_error("wait.timeout", ('the job of the step "%s"'
        .. " still runs, and the step has no `undo`; roll back when the job has ended"):format(step.path)) }
    end
  elseif answer.state == "running" or answer.state == "ended" then
    not_sent(change, "procedure.goes_on", "the job still exists, and the step finds it by its name")
  elseif answer.state == "never_began" and not change.answered then
    not_sent(change, "procedure.never_began", "the job never began")
  else
    stays_open(change, answer.reason or "its data is deleted")
  end
end

-- True if the host would know nothing of the command even if it had run.
local function may_be_forgotten(change)
  local age = change.note.is_always_killed and 0 or os.time() - (native.parse_timestamp(change.time) or 0)
  return age > KEPT_SECONDS or run.definition.has_old_rules and change.error ~= nil
end

--- Records what the host knows of a command. Returns the state, and the error that goes with it.
--- "lost": the command has ended or never began, and its host does not know which, or has no result.
---@param change table  of native.attempt_changes
---@param ok boolean  the query has returned
---@param answer any  its result, or its error
---@return "not sent"|"may be running"|"ended"|"lost"
---@return any failure
local function state_of_command(change, ok, answer)
  if not ok then
    local object = not native.is_stop(answer) and native.to_error(answer)
    if not object or object.code == "wait.timeout" then return "may be running", answer end
    if object.code:find("%.exit$") or object.code:find("%.signal$") then
      outcome(change, { error = object })
      forget(change)
      return "ended", answer
    end
    if NO_ANSWER[object.code:match("[^.]*$")] then return "may be running", answer end
    stays_open(change, object.message)
    return "lost", answer
  elseif answer.state == "ended" then
    -- A Docker engine keeps only the exit code.
    if change.note.module == "docker" then native.append("note", { id = change.id, key = "output", value = "lost" }) end
    outcome(change, { result = answer.result })
    forget(change)
    return "ended"
  elseif answer.state == "never_began" and not may_be_forgotten(change) then
    not_sent(change, "procedure.never_began", "the command never began")
    return "not sent"
  end
  stays_open(change, answer.reason or "its state is unknown")
  return "lost"
end

local function keeper_of(change)
  for _, keeper in pairs(command_stores) do
    if keeper.records_before_sending[change.called] then return keeper end
  end
  return nil
end

local function await(keeper, note, step, timeout)
  -- A busy host may need more than the first wait to name the process.
  for round = 1, timeout > SHORT_WAIT and 2 or 0 do
    local ok, answer = frames.catch(keeper.ask, note, math.min(QUIET_WAIT ^ round, timeout))
    if ok then return answer end
    local failure = native.to_error(answer)
    if not failure.code:find("%.timeout$") then raw_error(answer, 0) end
    if round == 2 or (failure.detail or {}).seen ~= "no answer" and failure.code == "wait.timeout" then
      native.warn(('the command of the step "%s" has not ended yet; waiting up to %s for it. It is %s'):format(
        step.path, native.duration_text(timeout), keeper.locate(note, failure)))
      break
    end
  end
  return keeper.ask(note, timeout)
end

-- Returns whether the command has succeeded, and the error of one that has failed. Raises for one that keeps running.
local function ask(change, step, timeout)
  local keeper = command_stores[change.note.module]
  if not keeper then
    stays_open(change, "the script has not loaded " .. change.note.module .. ", which could ask")
    return false, nil
  end
  local foreign = run.fetched and run.fetched.changes[change.id]
  if foreign and not keeper.with_own_login then
    stays_open(change, "it ran on the machine that had the run before")
    lost[change.id] = true
    return false, nil
  end
  local first_user = change.note.user
  if foreign then keeper.with_own_login(change.note, native.internal("inventory/chosen").find(foreign.host or "")) end
  -- Each account of a host has its own commands.
  local is_same_account = foreign and (first_user and first_user == change.note.user
    or run.fetched.is_own_account(foreign, change.note.as_user))
  local is_fenced = is_same_account and keeper.claim and (native.is_plan() or keeper.claim(change.note))
  local ok, answer = raw_pcall(frames.reading, await, keeper, change.note, step, timeout)
  if foreign and not is_fenced and ok and answer.state == "never_began" then
    answer = { state = "unknown", reason = "it has not begun for this login, but the machine that had the run before"
      .. " may still send it" }
  end
  if ok and change.note.kind == "job" then
    take_job(change, answer, step)
    return false, nil
  end
  local state, failure = state_of_command(change, ok, answer)
  if state == "lost" then lost[change.id] = true end
  if state == "ended" then return failure == nil, failure end
  if state ~= "may be running" then return false, nil end
  local is_running = native.is_stop(failure) or native.to_error(failure).code == "wait.timeout"
  tracked.unended[step.path] = { step = step, failure = failure, is_running = is_running,
    place = keeper.locate(change.note, native.to_error(failure)) }
  if is_running and native.is_plan() and not native.is_stop(failure) then
    failure = native.new_stop("plan.unknown", "its command is still running; the resume waits for it, and the plan"
      .. " assumes that this finishes the step")
  end
  if is_running then raw_error(failure, 0) end
  return false, nil
end

--- Call it for each step that may send a command.
---@param step table
function tracked.note_step(step) known_steps[step.path] = step end

---@param path string
---@return table?  the step, while it works
function tracked.step(path) return known_steps[path] end

--- Call it before a step is recorded as finished. A run may have 100,000 steps, and each one holds its functions.
---@param path string
function tracked.release_step(path)
  if known_steps[path] and native.steps_with_open_commands(path)[1] ~= path then known_steps[path] = nil end
end

--- Queries all tracked commands and waits for running ones, within the step's timeout or `timeout`. Raises the error of
--- a failed command, as the step's own run would have. True: the step's work is done, and only its goal must be
--- verified. `cut_off`: nothing is known after the step's last change.
function tracked.settle(step, cut_off, timeout)
  local acted, failed, record = false, nil, native.step_state(step.path)
  if native.is_plan() or run.options.hand_over then timeout = SHORT_WAIT end
  local of_step = step.options.timeout
  if record and not record.is_whole and not step.options.command_timeout then
    local frame = step.frame or { default_timeout = run.definition.command_timeout }
    of_step = frames.default_timeout(frame, step.options) or LONG_COMMAND
  end
  -- A step with the timeout 0 checks its goal once, but its host needs time to answer.
  timeout = timeout or of_step == 0 and SHORT_WAIT or of_step
  tracked.note_step(step)
  tracked.unended[step.path] = nil
  for _, change in ipairs(native.attempt_changes(step.path)) do
    local done, failure = false, nil
    if change.open and not lost[change.id] then
      done, failure = ask(change, step, timeout)
    elseif change.note then
      done = cut_off and change.done and change.note.kind == "run"
    elseif not change.answered and not change.untracked and keeper_of(change) then
      not_sent(change, "procedure.never_began", "nothing was sent yet")
    end
    if change.is_current and not change.repeatable then acted, failed = acted or done, failed or failure end
  end
  -- Only in a whole step does the gate make sure that nothing follows an unrepeatable change.
  acted = acted and record.is_whole and step.is_whole ~= false
  if acted then native.record("acted", { path = step.path }) end
  if failed then raw_error(failed, 0) end
  return acted
end

--- Queries the hosts of a step. The outcome of a failed command is recorded, and a resume reports it.
---@param path string
---@param timeout number?
local function refresh(path, timeout)
  frames.catch(tracked.settle, known_steps[path] or { path = path, options = { timeout = 60 } }, false, timeout)
end

--- Waits for the commands of a clean-up or a `leave` that an earlier process has left running.
---@param path string  of its step
function tracked.await_step(path)
  if native.is_plan() or native.steps_with_open_commands(path)[1] ~= path then return end
  refresh(path)
  local command = tracked.unended[path]
  if command and command.is_running then raw_error(command.failure, 0) end
end

--- The operator can give up a command whose host does not answer, and so can a script with ctx:try.
---@param path string
---@param command table  of tracked.unended
---@return boolean
function tracked.is_given_up(path, command)
  if command.is_running then return false end
  return native.step_state(path).given_up or run.mode == "settle" and not run.rolls_back
    and run.options.in_doubt == "skip"
end

--- A command of the step that may be running, after a short wait.
---@param path string
---@return { step: table, failure: any, is_running: boolean? }?
function tracked.may_run_in(path)
  if native.is_plan() or native.steps_with_open_commands(path)[1] ~= path then return nil end
  local ok, failure = raw_pcall(refresh, path, SHORT_WAIT)
  local command = tracked.unended[path] or not ok and { step = { path = path }, failure = failure } or nil
  return command and not tracked.is_given_up(path, command) and command or nil
end

--- The same for the steps of a group, except those that the operator has skipped.
---@param group string  "": the whole run
---@param prefixes string[]?  of the steps that the engine adds, whose commands count too
---@return { step: table, failure: any, is_running: boolean? }?
function tracked.may_run_within(group, prefixes)
  local skips, paths = native.internal("operator/questions/skips"), {}
  for _, prefix in ipairs { "", unpack(prefixes or {}) } do
    for _, path in ipairs(native.steps_with_open_commands(prefix .. group .. (group == "" and "" or "/"))) do
      local own = path:sub(#prefix + 1)
      local is_skipped = skips.steps[own]
      for _, item in ipairs(skips.items) do is_skipped = is_skipped or text.starts(own, item.path .. "/") end
      if not is_skipped and not step_kind.reverts(own) then paths[#paths + 1] = path end
    end
  end
  for _, path in ipairs(paths) do
    local command = tracked.may_run_in(path)
    if command then return command end
  end
  return nil
end

--- Why something has to wait for this result of `may_run_within`.
---@param command { step: table, failure: any, is_running: boolean? }
---@return string
function tracked.reason(command)
  if command.is_running then
    return ('the command of the step "%s" is still running (%s)'):format(command.step.path, command.place)
  end
  return ('the command of the step "%s" may still be running, and its host does not answer'):format(command.step.path)
end

--- After Ctrl-C: a tracked command outlives this process. Each query takes a moment, so only a few hosts get one.
function tracked.warn_of_running()
  local MOST_ASKED = 3
  for position, path in ipairs(native.steps_with_open_commands("")) do
    if position > MOST_ASKED then return native.warn("further commands may still be running; a resume names them") end
    if not tracked.unended[path] then refresh(path, 1) end
    if tracked.unended[path] then native.warn(tracked.reason(tracked.unended[path])) end
  end
end

return tracked
