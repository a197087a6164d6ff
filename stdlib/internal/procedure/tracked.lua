-- Queries the tracked commands of an interrupted step where their pid, output and exit code are stored. So the operator
-- is asked only if the result cannot be found.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")

local raw_pcall, raw_error = native.pcall, error

local tracked = {}

--- module -> { ask(note, timeout), forget(note), records_before_sending }, for its journal notes "tracked".
---   ask          waits for a running command and returns { state, reason, result }, state being "never_began",
---                "running", "ended" or "unknown"; does not wait for jobs. Raises `*.exit` or `*.signal` for an
---                end that was not accepted, `wait.timeout` for a command that does not end
---   forget       deletes the stored data; the outcome is in the journal
---   records_before_sending  functions that write their note ("tracked" or "untracked") before they send anything
tracked.command_stores = {}

--- By the path of their step: commands that were not seen to end. No rollback begins beside them, and no clean-up
--- around one that is known to run.
---@type table<string, { step: table, failure: any, is_running: boolean? }?>
tracked.unended = {}

--- The error with which the wait for a running command of this group has ended; nil: none runs.
---@param group string
---@return any
function tracked.running_within(group)
  for path, command in pairs(tracked.unended) do
    if command.is_running and (group == "" or path:sub(1, #group + 1) == group .. "/") then return command.failure end
  end
end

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
  local ok, failure = raw_pcall(tracked.command_stores[change.note.module].forget, change.note)
  if not ok and native.is_stop(failure) then raw_error(failure, 0) end
end

local function is_failed_command(code)
  return code:find("%.exit$") ~= nil or code:find("%.signal$") ~= nil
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

-- Handles a command. True: it was the step's last change, and it is done.
local function take_command(change, answer)
  if answer.state == "never_began" then
    not_sent(change, "procedure.never_began", "the command never began")
  elseif answer.state == "ended" then
    outcome(change, { result = answer.result })
    forget(change)
    return not change.repeatable
  else
    stays_open(change, answer.reason or "its state is unknown")
  end
  return false
end

-- Handles an error of `ask`: the command failed, or its result cannot be found.
local function take_failure(change, failure, step)
  local object = not native.is_stop(failure) and native.to_error(failure)
  if not object or object.code == "wait.timeout" then
    tracked.unended[step.path] = { step = step, failure = failure, is_running = true }
    raw_error(failure, 0)
  end
  if object.code:find("%.unreachable$") or object.code == "ssh.lost" then
    tracked.unended[step.path] = { step = step, failure = failure }
  end
  if not is_failed_command(object.code) then return stays_open(change, object.message) end
  outcome(change, { error = object })
  forget(change)
  if not change.repeatable then return failure end
end

local function keeper_of(change)
  for _, keeper in pairs(tracked.command_stores) do
    if keeper.records_before_sending[change.called] then return keeper end
  end
  return nil
end

-- Seconds after which a wait is announced.
local QUIET_WAIT = 3

local function await(keeper, note, step)
  local timeout = step.options.timeout
  if timeout > QUIET_WAIT then
    local ok, answer = raw_pcall(keeper.ask, note, QUIET_WAIT)
    if ok then return answer end
    if native.is_stop(answer) or not native.to_error(answer).code:find("%.timeout$") then raw_error(answer, 0) end
    native.warn(('the command of the step "%s" has not ended yet; waiting up to %s for it'):format(step.path,
      native.duration_text(timeout)))
  end
  return keeper.ask(note, timeout)
end

local function ask(change, step)
  local keeper = tracked.command_stores[change.note.module]
  if not keeper then
    stays_open(change, "the script has not loaded " .. change.note.module .. ", which could ask")
    return false, nil
  end
  local ok, answer = raw_pcall(frames.reading, await, keeper, change.note, step)
  if not ok then return false, take_failure(change, answer, step) end
  if change.note.kind == "job" then
    take_job(change, answer, step)
    return false, nil
  end
  return take_command(change, answer), nil
end

--- Queries all tracked commands and waits for running ones, within the step's timeout. Raises the error of a failed
--- command, as the step's own run would have. True: the step's work is done, and only its goal must be verified.
--- `cut_off`: nothing is known after the step's last change.
function tracked.settle(step, cut_off)
  local acted, failed = false, nil
  tracked.unended[step.path] = nil
  for _, change in ipairs(native.tracked_changes(step.path)) do
    local done, failure = false, nil
    if change.open then
      done, failure = ask(change, step)
    elseif change.note then
      done = cut_off and change.done and change.note.kind == "run" and not change.repeatable
    elseif not change.answered and not change.untracked and keeper_of(change) then
      not_sent(change, "procedure.never_began", "nothing was sent yet")
    end
    acted, failed = acted or done, failed or failure
  end
  if acted then native.record("acted", { path = step.path }) end
  if failed then raw_error(failed, 0) end
  return acted
end

return tracked
