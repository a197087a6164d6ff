-- If a block was left and is entered again, time has passed without its state: the service has run, and the copy that
-- a finished step has made is outdated. But after later steps, the copy may overwrite newer data.
local native = ...

local cleanup = native.internal("engine/cleanup")
local doubt = native.internal("operator/questions/doubt")
local expiry = native.internal("engine/expiry")
local notes = native.internal("journal/notes")
local points = native.internal("process/points")
local probe = native.internal("engine/probe")
local step_kind = native.internal("step_kind")
local frames = native.internal("process/frame")
local run = native.internal("process/run")
local step_options = native.internal("engine/step_options")
local text = native.internal("front/text")
local undo_order = native.internal("journal/undo_order")

local outdated_step = {}

--- The first later step or manual task that has sent a change. Those of other hosts outside the block do not count.
---@param record table  native.step_state
---@param block procedure.Block
---@return string? path
---@return boolean has_effect  one of them has succeeded
local function later_work(record, block)
  local frame = block.frame
  while frame.parent and not frame.is_item do frame = frame.parent end
  local prefix = frame.path == "" and "" or frame.path .. "/"
  local later = text.map(native.recorded_steps(prefix), function(other)
    return other.first_begun > record.first_begun and other.changed and not other.is_of_block
      and not step_kind.is_cleanup(other.path) and other
  end)
  for _, path in ipairs(native.manual_tasks()) do
    local confirmed = native.answer(path).record
    if text.starts(path, prefix) and confirmed > record.first_begun then
      table.insert(later, { path = path, first_begun = confirmed, has_effect = true })
    end
  end
  table.sort(later, function(one, other) return one.first_begun < other.first_begun end)
  return later[1] and later[1].path, text.find(later, true, "has_effect") ~= nil
end

--- The question whether a step runs again; nil: it does so without one.
---@param path string
---@param record table
---@param block procedure.Block
---@param has_goal boolean?  it has a `done`, which is false
---@return procedure.Asked?
local function question_about(path, record, block, has_goal)
  local later, has_effect = later_work(record, block)
  if record.may_repeat and (not later or expiry.repeated_at(block) > record.attempted) then return nil end
  local risk = later and ('The later step "%s" has sent a change, so running it again may overwrite newer data')
    :format(later) or has_goal and "Its `done` is false now, but it is not repeatable" or "It is not repeatable"
  return doubt.about("outdated", { path = path, record = record.ended,
    text = ('The step "%s" had finished before "%s" was left, so its result may be outdated. %s. It sent:\n%s')
      :format(path, block.path, risk, native.attempt_text(path)),
    choices = (has_effect or not record.may_repeat and not has_goal) and { "keep", "repeat" } or { "repeat", "keep" },
    in_tests = "keep",
    meanings = { ["repeat"] = record.may_repeat
      and "run it again: its source has changed, and nothing has used its result"
      or "send its changes a second time: their effect is lost",
      keep = "keep its result, without what has changed at its source since" } })
end

--- The questions that entering this block again will raise. A step with `done` needs the state of the block for it.
---@param block procedure.Block
---@param stand_in fun(path: string): table?  for a step of the script's own without `done`
---@return procedure.EarlyQuestion[]
function outdated_step.questions_within(block, stand_in)
  local applies = block.options.recheck and frames.rechecks(block.frame)
  return text.map(applies and native.recorded_steps(block.path .. "/") or {}, function(recorded)
    local is_candidate = recorded.ever_finished and recorded.changed and not recorded.is_whole
    local step = is_candidate and not run.claimed["step:" .. recorded.path] and stand_in(recorded.path)
    local record = step and native.step_state(recorded.path)
    if not record or record.reopened or record.state == "skipped" then return nil end
    local question = question_about(recorded.path, record, block)
    return question and { step = step, question = question }
  end)
end

--- Makes the step unfinished, unless the operator keeps its result.
---@param step table
---@param record table  native.step_state
---@param block procedure.Block
---@return boolean  it runs again
local function reopen(step, record, block)
  local question = question_about(step.path, record, block, step.options.done ~= nil)
  if step.frame.settled then
    question = assert(question_about(step.path, setmetatable({ may_repeat = false }, { __index = record }), block))
    question.choices = { "keep" }
    question.text = ('The step "%s" had finished before "%s" was left, so its result may be outdated. It cannot run'
      .. " again, because the ctx:try around it has ended.\n"):format(step.path, block.path)
  end
  if question and doubt.halt(question) ~= "repeat" then
    if not record.finished then native.append("end", { path = step.path, state = "done" }) end
    return false
  end
  native.log("info", ('the step "%s" runs again, because "%s" was left since'):format(step.path, block.path))
  undo_order.keep(step.path, record)
  native.append("attempt", { path = step.path, api = 2 })
  step.runs_again = true
  return true
end

--- For an interrupted step inside a block that a resume has finished. Its last command may have ended long ago.
---@param step table
---@return boolean  it has to run again
local function after_continuing(step)
  local record, gap, block = native.step_state(step.path), step.frame.block:last_gap()
  local is_unchecked = step_options.is_own(step.options) and not step.options.done and record.state ~= "skipped"
  local is_old = block and is_unchecked and record.changed and record.last_change < gap
  -- If its second run has found nothing to change, its last change is still the old one.
  if not is_old or step.runs_again or doubt.is_decided(step.path) then return false end
  notes.finished_late(step.path):set()
  return reopen(step, record, block)
end

--- For a step inside a block that has once been finished.
---@param step table
---@param record table  native.step_state
---@return table  its state now: unfinished, if it has to run again
local function check(step, record)
  local options, gap, block = step.options, step.frame.block:last_gap()
  local last = record.finished and record.ended or record.attempted
  local late_end = notes.finished_late(step.path):read()
  if late_end and late_end.record > last then last = record.last_change end
  -- A state that has expired may have reverted what the handler has loaded.
  local counts = step_options.is_own(options) or options.is_handler and expiry.repeated_at(step.frame.block) > last
  if not block or gap < last or not counts or record.reopened or record.state == "skipped" then return record end
  if not record.changed and not options.done then return record end
  local has_goal = options.done and not options.is_handler
  if has_goal and probe.look(step.path, step_options.ask, step, "done") then return record end
  reopen(step, record, block)
  return native.step_state(step.path)
end

points.plug("resume/outdated_step", {
  step_reached = function(step, record)
    if not (record and record.ever_finished and step.frame.block) or step.frame.is_left_out then return nil end
    record = check(step, record)
    if not record.finished then cleanup.renew(step.frame) end
    return record
  end,
  after_step = function(step, record, ok)
    return ok and record and step.frame.block and frames.rechecks(step.frame) and not native.is_plan()
      and after_continuing(step)
  end,
})

return outdated_step
