-- Finds the run that `resume`, `cleanup` or `abandon` names, and fetches its journal if another machine had it last.
local native = ...

local machine = native.internal("team/machine")
local runs = native.internal("team/runs")
local text = native.internal("front/text")

local POLL_SECONDS = 0.3
--- A live run reports every 2 s, and the machine drops one that has been silent for 20 s.
local USUAL_SILENCE_MS, LONGEST_WAIT = 4000, 30

--- Waits until a silent connection has ended, or one that only waits at a question. Raises as soon as the run reports.
---@param id string
---@param state team.CopyState
---@param takes_over boolean?  the operator has given --take-over
---@return team.CopyState
local function await_disconnection(id, state, takes_over)
  local began, has_warned = native.now(), false
  local is_revoked = state.word == "busy" and takes_over and machine.try_any_version(machine.ask, "revoke", { id = id })
  while state.word == "busy" do
    if state.silent_ms > USUAL_SILENCE_MS and not has_warned then
      has_warned = true
      native.warn(("the run %s is connected to %s, but silent; waiting up to 20s"):format(id, native.copy_target()))
    end
    native.sleep(POLL_SECONDS)
    local before = state
    state = native.state_of_copy(id) or state
    local has_reported, is_overdue = state.silent_ms <= before.silent_ms, native.now() - began > LONGEST_WAIT
    if state.word == "busy" and (has_reported and not is_revoked or is_overdue) then
      text.fail("procedure.run_busy", "%s is working on the run %s, which is connected to %s; `opshost watch %s`"
        .. " follows it%s", state.who, id, native.copy_target(), id,
        takes_over and "" or ". If it only waits at a question, --take-over takes it")
    end
  end
  return state
end

---@param name string
---@param given team.Given
---@return string id
return function(name, given)
  -- It may be the machine for a new copy.
  if given.target then machine.use_of_team(given) end
  local id, folder, has_copy = runs.find(name, given)
  if has_copy and not (folder and native.is_run_busy(folder)) then
    -- Whether an own run can continue without an answer is decided when it connects its copy.
    local state, failure = machine.try(native.state_of_copy, id)
    if not folder and not state then
      error(failure or native.new_error("usage.run", ("the run %s has no record yet"):format(id)), 0)
    end
    if state and not state.is_own then state = await_disconnection(id, state, given.takes_over) end
    if state and state.word == "taken" and not folder then
      text.fail("journal.copy_taken", "the run %s has its only journal on %s: it was begun or resumed there", id,
        native.copy_target())
    end
    if state and not state.is_own and state.word == "free" then runs.fetch(id, state) end
  end
  return id
end
