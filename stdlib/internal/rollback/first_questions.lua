-- The questions that a rollback asks before its first change, so that none of them waits for a person during an outage.
local native = ...

local ask_first = native.internal("resume/ask_first")
local block_undos = native.internal("rollback/block_undos")
local doubt = native.internal("operator/questions/doubt")
local found_state = native.internal("rollback/found_state")
local irreversible = native.internal("rollback/irreversible")
local no_return = native.internal("engine/no_return")
local planned = native.internal("engine/plans/planned")
local run = native.internal("process/run")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local first_questions = {
  --- The questions whether it may begin that a planned rollback would have.
  ---@type procedure.Asked[]
  planned = {},
}

--- The questions about the undos and the steps of blocks that an earlier process has left unfinished.
---@param entries procedure.Undo[]
---@param blocks procedure.Block[]
---@return procedure.EarlyQuestion[]
local function about_unfinished_steps(entries, blocks)
  local is_wanted = {}
  for position, entry in ipairs(entries) do
    -- The first undo asks by itself before it sends anything.
    is_wanted[entry.path] = position > 1 and not entry.block_action and not entry.options.is_ready_step
    local rounds = position > 1 and entry.enters and entry.enters:rounds() or {}
    local last = rounds[#rounds]
    if last and not last.leave then is_wanted[last.enter_prefix .. entry.enters:step_path("enter", #rounds)] = true end
  end
  for _, block in ipairs(blocks) do
    local round = block:round_to_finish()
    if round then is_wanted[round.leave_prefix .. block:step_path("leave", round.number)] = true end
  end
  return ask_first.about_steps(function(recorded) return is_wanted[recorded.path] == true end)
end

---@param block procedure.Block
---@return procedure.Asked?
local function question_of(block)
  local question = block:is_pending() and block:question_before_leaving(block:phase() == "working")
  if not question then return nil end
  -- A service that was started by hand has worked with the changes, also before a point of no return.
  if no_return.has_ended_by_hand(block) then
    question.text = ('%sSomebody has ended "%s". The undos may discard what has happened since.\n')
      :format(question.text, block.path)
    question.hints = { ended_blocks = { block.path } }
  end
  return question
end

---@param block procedure.Block
---@return procedure.EarlyQuestion?
local function about_leaving(block)
  local question = question_of(block)
  if not question then return nil end
  question.meanings = { continue = "you have checked it: run the undos, then `leave`" }
  if not block.frame.forbid_skips then
    question.text = ("%sTo run the undos and keep the state, add --skip-step %s\n"):format(question.text,
      native.shell_word(step_kind.of_block(block.path, "leave")))
  end
  return { step = { path = block.leave_path, is_taken_on = run.resuming, frame = block.frame }, question = question }
end

---@param entries procedure.Undo[]
---@return procedure.Block[]  those that the rollback leaves
local function blocks_of(entries)
  return text.map(entries, function(entry)
    return entry.leaves and not block_undos.is_skipped(entry.leaves) and entry.leaves
  end)
end

--- The questions whether the rollback may begin at all.
---@param entries procedure.Undo[]
---@return procedure.Asked[]
local function about_passing(entries)
  local questions = { irreversible.question(entries) }
  return text.append(questions, { native.internal("operator/questions/skipped_loops").rollback_question(entries) })
end

---@param entries procedure.Undo[]
---@return procedure.Asked[]
local function open_about_passing(entries)
  return text.map(about_passing(entries), function(question) return not doubt.given_for(question) and question end)
end

--- A refusal with these questions as further reasons. The commands that accept it then answer them, too.
---@param code string
---@param message string
---@param fields { detail: table, target: string? }
---@param questions procedure.Asked[]
---@return table
function first_questions.refusal(code, message, fields, questions)
  local reasons = text.map(questions, function(question) return (question.text:gsub("^T", "t"):gsub("\n$", "")) end)
  fields.detail.answers = questions[1] and text.map(questions, function(question)
    return { key = question.key, answer = question.choices[1] }
  end)
  return native.new_error(code, table.concat(text.append({ message }, reasons), "\nBesides, "), fields)
end

--- So that a rollback asks once.
---@param failure any  of the look at the undos
---@param entries procedure.Undo[]
---@return any
function first_questions.add_to_obstacles(failure, entries)
  local has_obstacles = native.is_error(failure) and not native.is_stop(failure) and (failure.detail or {}).obstacles
  local questions = has_obstacles and open_about_passing(entries) or {}
  if not questions[1] then return failure end
  return first_questions.refusal(failure.code, failure.message, { detail = failure.detail, target = failure.target },
    questions)
end

--- An automatic rollback first restores what it can. It asks only about a point of no return or an irreversible step.
---@param entries procedure.Undo[]
---@param is_automatic boolean
function first_questions.ask(entries, is_automatic)
  local blocks = blocks_of(entries)
  local list = text.map(about_passing(entries), function(question) return { question = question } end)
  if not is_automatic then
    text.append(list, about_unfinished_steps(entries, blocks))
    text.append(list, text.map(blocks, about_leaving))
    text.append(list, text.map(blocks, function(block)
      return not found_state.may_be_own(block) and found_state.early_question(block)
    end))
  end
  ask_first.ask(list)
  block_undos.postpones = is_automatic or not native.has_terminal()
end

--- Lists those questions, and the ones about failed blocks.
---@param entries procedure.Undo[]
function first_questions.plan(entries)
  first_questions.planned = open_about_passing(entries)
  for _, question in ipairs(text.append(about_passing(entries), text.map(blocks_of(entries), question_of))) do
    if not doubt.given_for(question) then
      planned.describe_step(question.path, question.path, nil, false)
      native.plan_remark(question.path, "the rollback asks first\n" .. question.text:gsub("\n$", ""))
    end
  end
end

return first_questions
