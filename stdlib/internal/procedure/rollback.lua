-- Rolling back: the undo of every step that sent a change, latest first, each a journaled step of its own.
local native = ...

local run = native.internal("procedure/run")
local frames = native.internal("procedure/frame")
local steps = native.internal("procedure/step")
local doubt = native.internal("procedure/doubt")
local tracked = native.internal("procedure/tracked")

local raw_pcall, raw_error = native.pcall, error

local rollback = {}

local function undoable()
  local list = {}
  for path, step in pairs(run.undos) do
    local record = native.step_state(path)
    if record and record.changed then
      list[#list + 1] = { step = step, path = path, order = record.last_change, value = record.value }
    end
  end
  table.sort(list, function(one, other) return one.order > other.order end)
  return list
end

-- True if the step's `done` is false again, so the undo worked.
local function taken_back(undo)
  if not undo.options.done then return false end
  local reached = steps.ask(undo, "done")
  return not reached
end

local function finish(undo, state)
  native.record("end", { path = undo.path, state = state }, true)
end

local function act(undo, entry)
  native.append("attempt", { path = undo.path })
  frames.scoped({ step = { path = undo.path, repeatable = undo.options.repeatable, sensitive = undo.options.sensitive },
    unguarded = true }, undo.options.undo, entry.value, undo.s)
  native.record("acted", { path = undo.path }, true)
end

local function await(undo)
  if undo.options.done then steps.await(undo, "done", false, native.now() + undo.options.timeout) end
end

-- Waits for the undo; false: timeout.
local function is_awaited(undo)
  local reached, failure = raw_pcall(await, undo)
  if reached then return true end
  if native.is_stop(failure) or native.to_error(failure).code ~= "procedure.goal" then raw_error(failure, 0) end
  return false
end

-- Runs one undo, with the same rules as an unfinished step in a resume: it runs again or the operator decides.
local function undo_one(undo, entry, record)
  local cut_off = record and record.state == "begun"
  if record and record.verdict ~= "verify" then
    tracked.settle(undo, cut_off)
    record = native.step_state(undo.path)
  end
  local acted = record and record.verdict == "verify"
  if acted and (not undo.options.done or taken_back(undo)) then return finish(undo, "done") end
  if record and not record.may_repeat then
    -- That the goal does not hold tells nothing here: an undo that was cut off may have taken back only a part.
    if acted and cut_off and not run.options.in_doubt and is_awaited(undo) then return finish(undo, "done") end
    local answer = doubt.decide(undo)
    if answer == "skip" then return finish(undo, "skipped") end
    if answer == "stop" then doubt.refuse(undo) end
  end
  act(undo, entry)
  await(undo)
  finish(undo, "done")
end

local function run_one(entry)
  local path = "undo: " .. entry.path
  local record = native.step_state(path)
  if record and record.finished then return end
  local undo = { path = path, options = entry.step.options, s = entry.step.s }
  native.append("step", { path = path })
  local ok, failure = raw_pcall(undo_one, undo, entry, record)
  if ok then return end
  if not native.is_stop(failure) then
    native.record("end", { path = path, state = "failed", error = native.to_error(failure) }, true)
  end
  raw_error(failure, 0)
end

--- Rolls back in the run's root frame. A failed undo ends the rollback; a resume continues with it.
function rollback.run()
  if not native.rolling_back() then native.record("rollback", { state = "begun" }, true) end
  for _, entry in ipairs(undoable()) do run_one(entry) end
  native.record("rollback", { state = "done" }, true)
end

return rollback
