-- Reads from the history of a stopped run what journal/decision.lua needs.
local native = ...

local decision = native.internal("journal/decision")
local decision_facts = native.internal("journal/decision_facts")
local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local open_questions = {}

local MOST_NAMED = 3

---@param run history.Run
---@return procedure.JournalView
local function view_of(run)
  local calls = {}
  for _, record in ipairs(run.records) do
    if record.k == "attempt" and not record.continues then calls[record.path] = {} end
    if (record.k == "call" or record.k == "return") and calls[record.path] then
      record.kind, record.record = record.k, record.n
      table.insert(calls[record.path], record)
    end
  end
  local function changes_of(path)
    local step = run.step[path]
    return text.map(step.changes, function(id, position)
      local change = run.change[id]
      change.is_current, change.done = position > step.earlier_changes, change.answered and not change.error
      return change
    end)
  end
  return {
    step = function(path) return run.step[path] end,
    changes = changes_of,
    calls = function(path) return calls[path] or {} end,
    note = function(note) return note:last_in(run) end,
    has_inputs = function(_, call) return call.read_count ~= nil and call.inputs ~= false end,
  }
end

--- Those that have no recorded answer, for each command.
---@param run history.Run
---@return table<"resume"|"rollback"|"cleanup", procedure.OpenQuestion[]>
function open_questions.of(run)
  -- The rollback of such a run asks only about its obstacles.
  if run.has_old_rules then return { resume = {}, rollback = {}, cleanup = {} } end
  local journal, by_action = view_of(run), {}
  local facts = {}
  facts.steps = text.map(run.steps, function(step)
    -- Only its function knows whether it has a question.
    if step.may_continue and not step.was_done and not step.given_up then return nil end
    return step.is_in_doubt and not step_kind.is_cleanup(step.path) and decision_facts.of_step(journal, step.path)
  end)
  facts.unverified = text.map(run.owed, function(cleanup)
    local block = step_kind.left_block(cleanup.path)
    return block and decision_facts.of_unverified_block(journal, block, run.steps)
  end)
  for _, action in ipairs { "resume", "rollback", "cleanup" } do
    by_action[action] = text.map(decision.open_questions(facts, action), function(question)
      local recorded = journal.note(notes.answer(question.key)) or {}
      return not text.find(question.choices, recorded.answer or "") and question
    end)
  end
  return by_action
end

--- What the last process has asked without a terminal. Each question also has the `command` that continues the run.
---@param run history.Run
---@return (procedure.OpenQuestion|{ command: string })[]
function open_questions.asked(run)
  local began = run.sessions[#run.sessions].first
  return notes.unanswered:map(run, function(_, mark)
    local is_of_last_process = mark.n > began.n and mark.t >= began.t
    return is_of_last_process and mark.question and mark.question.key and mark.question
  end)
end

--- '"promote" has no undo, and stays'; nil: a rollback goes past no such step.
---@param run history.Run
---@return string?
function open_questions.rollback_caution(run)
  if run.is_bound_to_rollback then return nil end
  local is_open = {}
  for _, cleanup in ipairs(run.owed) do
    local block = step_kind.left_block(cleanup.path)
    if block then is_open[step_kind.of_block(block, "enter")] = true end
  end
  local steps = text.map(run.steps, function(step)
    local is_of_engine = step.is_of_block or step.is_coordinator or step_kind.is_cleanup(step.path)
    return step.changed and { path = step.path, order = step.changes[1] or 0,
      is_undone = step.has_undo or is_open[step.path],
      stays = step.finished and not (step.has_undo or step.is_harmless or is_of_engine) }
  end)
  table.sort(steps, function(one, other) return one.order < other.order end)
  local paths = decision.crossed_steps(steps)
  if not paths[1] then return nil end
  return native.printable(text.quoted(paths, MOST_NAMED)
    .. (paths[2] and " have no undo, and stay" or " has no undo, and stays"))
end

return open_questions
