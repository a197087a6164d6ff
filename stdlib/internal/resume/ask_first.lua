-- A process asks the questions that the journal already shows before its first change. Otherwise it would stop a
-- service, and then wait for a person. The step later finds the answer under the key of its question.
local native = ...

local Turns = native.internal("turns")
local continuation = native.internal("engine/replay/continuation")
local doubt = native.internal("operator/questions/doubt")
local dropped = native.internal("resume/dropped_steps")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local tracked = native.internal("engine/replay/tracked")

local ask_first = {}

---@class procedure.EarlyQuestion
---@field step table?  that will have the question; nil: it is about no step
---@field question procedure.Asked

---@type history.Run?
local history

---@return history.Run
local function earlier_processes()
  history = history or native.internal("journal/run").read(native.run_folder())
  return history
end

--- What earlier processes have recorded about a step's options. The script may not have reached the step yet.
---@param path string
---@return table
local function described(path) return earlier_processes().step[path] or { own_parts = {} } end

--- Stands in for a step that the script has yet to reach. nil: the operator has skipped it, or an edit has removed it.
---@param path string
---@return table?
local function stand_in(path)
  local frame = { forbid_skips = frames.current().forbid_skips }
  for _, part in ipairs(described(path).own_parts) do
    if skips.hosts[part] then return nil end
    frame.item_host = frame.item_host or run.targets[part] and part or nil
  end
  local forward_path = step_kind.forward(path)
  local block = described(path).is_of_block and step_kind.block_of(path, "leave")
  if skips.steps[block and step_kind.of_block(block, "leave") or forward_path] then return nil end
  -- No script has the name of a block's step, and a rollback wants only blocks that it has reached.
  local is_reached = run.rolls_back and described(path).is_of_block
  local recorded = not is_reached and dropped.recorded(forward_path)
  if recorded and native.internal("resume/lost_name")(recorded) then return nil end
  local record = native.step_state(path)
  return { path = path, is_whole = record.is_whole, frame = frame, is_taken_on = true, sent_before = record.sent }
end

--- False if the step may finish without a question: by its `done`, its `may_continue`, or the result of a command.
---@param recorded table  of native.recorded_steps
---@return boolean
local function is_sure_to_ask(recorded)
  local record, options = native.step_state(recorded.path), described(recorded.path)
  if not record.in_doubt or record.acted or options.may_continue then return false end
  for _, change in ipairs(native.attempt_changes(recorded.path)) do
    -- Nothing keeps the result of a command of this machine.
    local is_local = (change.note or {}).module == "local"
    if not is_local and (change.open or change.may_be_running) then return false end
  end
  return not tracked.may_run_in(recorded.path) and not record.is_whole and not options.trusts_goal
end

--- The questions about unfinished steps.
---@param is_wanted fun(recorded: table): boolean  gets an entry of native.recorded_steps
---@return procedure.EarlyQuestion[]
function ask_first.about_steps(is_wanted)
  return text.map(native.recorded_steps(""), function(recorded)
    local is_open = recorded.changed and not recorded.finished and not recorded.given_up
      and not step_kind.is_cleanup(recorded.path) and not doubt.is_decided(recorded.path)
    local step = is_open and is_wanted(recorded) and is_sure_to_ask(recorded) and stand_in(recorded.path)
    local question = step and continuation.question_of(step)
    return question and question.option == "in_doubt" and { step = step, question = question }
  end)
end

--- Ends the run unless each question gets an answer. Without a terminal, the report then has all of them.
---@param list procedure.EarlyQuestion[]
function ask_first.ask(list)
  local missing
  for _, one in ipairs(list) do
    local step = one.step or { path = one.question.path, frame = one.question.frame }
    local ok, answer = frames.catch(doubt.ask_early, step, one.question)
    if ok and answer == "stop" then doubt.end_run(one.question) end
    if not ok and native.to_error(answer).code ~= "answer.needed" then run.abort(answer) end
    missing = missing or not ok and answer
  end
  if missing then run.abort(missing) end
end

local records_at_start = native.journal_length()

--- A change of this process is no question: a parallel host is waiting for it, or has dealt with its failure.
---@param current string?  the path of the step that is about to run, and has had its question
---@return procedure.EarlyQuestion[]
local function about_forward_steps(current)
  return ask_first.about_steps(function(recorded)
    return recorded.path ~= current and not step_kind.is_undo(recorded.path) and not recorded.ever_finished
      and native.step_state(recorded.path).last_change <= records_at_start
  end)
end

local has_asked = false
local turns = Turns.new(true)

--- Parallel hosts wait, so that none of them makes a change while a question is open.
---@param find fun(): procedure.EarlyQuestion[]
local function ask_alone(find)
  turns:take("", "the answer to another question", function()
    if run.aborted then error(run.aborted, 0) end
    ask_first.ask(find())
  end)
end

---@param step table
local function before_function(step)
  if has_asked or step.options.is_wait or step.is_unguarded then return end
  ask_alone(function() return has_asked and {} or about_forward_steps(step.path) end)
  has_asked = true
end

---@param block procedure.Block
---@param round integer
local function before_enter(block, round)
  if round == 1 then return end
  -- The result of a command that a kill has left behind may raise a question, and needs no state of the block.
  tracked.may_run_within(block.path)
  ask_alone(function()
    local outdated = native.internal("resume/outdated_step").questions_within(block, function(path)
      return described(path).is_own and not described(path).has_goal and stand_in(path) or nil
    end)
    return text.append(outdated, about_forward_steps(nil))
  end)
  -- The script's own questions. An edit may have removed them.
  for _, path in ipairs(dropped.is_active and {} or notes.asked_in_block:keys_in(earlier_processes())) do
    local is_inside = text.starts(path, block.path .. "/")
    if is_inside then native.internal("operator/questions/question").ask_early(notes.asked_in_block(path):read()) end
  end
end

points.plug("resume/ask_first", { before_function = before_function, before_enter = before_enter })

return ask_first
