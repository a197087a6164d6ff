-- Builds the input of journal/decision.lua. A resume gets it from the history in memory, and the failure report and
-- `show` from the file. Both use these functions, so a printed command fits the question that the resume will have.
local native = ...

local call_log = native.internal("journal/call_log")
local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")

local decision_facts = {}

--- The parts of a journal that the facts come from.
---@class procedure.JournalView
---@field step fun(path: string): table?  nil: it has never begun
---@field changes fun(path: string): table[]  of a step
---@field calls fun(path: string): table[]  the `call` and `return` records of its current attempt
---@field note fun(note: notes.Entry): notes.Record?  its last record
---@field has_inputs fun(path: string, call: procedure.Call): boolean  the reads before that call are stored
---@field rechecks (fun(block: string): boolean?)?  the block's option in the script; nil: the journal has to tell

--- The last `leave` of a block that has sent a change, unless its round was unused.
---@param journal procedure.JournalView
---@param block string
---@return table?
local function last_leave(journal, block)
  local function find(part, round)
    local path = step_kind.of_block(block, part, round)
    return journal.step(path) or journal.step(step_kind.undo_of(path))
  end
  local last, round = nil, 1
  while find("enter", round) do
    local leave = find("leave", round)
    local counts = leave and leave.changed and not journal.note(notes.unused_round(step_kind.round_of(block, round)))
    if leave and counts and (not last or leave.attempted > last.attempted) then last = leave end
    round = round + 1
  end
  return last
end

---@param journal procedure.JournalView
---@param block string
---@return boolean
local function rechecks(journal, block)
  local of_script = journal.rechecks and journal.rechecks(block)
  if of_script ~= nil then return of_script end
  return (journal.note(notes.block(block)) or {}).recheck ~= false
end

--- What has run since the step's last attempt, and may have reverted its finished changes.
---@param journal procedure.JournalView
---@param path string
---@return string?
function decision_facts.reverter(journal, path)
  local step, forward_path = assert(journal.step(path)), step_kind.forward(path)
  if step.reopened_at > step.attempted then return "a clean-up" end
  local innermost
  for slash in forward_path:gmatch("()/") do
    local block = forward_path:sub(1, slash - 1)
    local leave = last_leave(journal, block)
    if leave and leave.attempted > step.attempted and rechecks(journal, block) then innermost = block end
  end
  return innermost and ('`leave` of "%s"'):format(innermost)
end

--- True if the function can get the recorded results of its reads up to the call `last`.
---@param journal procedure.JournalView
---@param path string
---@param log procedure.CallLog
---@param last integer
---@return boolean
function decision_facts.has_reads(journal, path, log, last)
  if log.is_parallel then return false end
  for position = 1, last do
    if not journal.has_inputs(path, log.calls[position]) then return false end
  end
  return true
end

---@param journal procedure.JournalView
---@param path string  of a step or an undo that has begun
---@param of_script { is_whole_now: boolean, has_goal: any, has_lost_reply: boolean? }?  nil: the script is not loaded
---@return procedure.StepFacts
function decision_facts.of_step(journal, path, of_script)
  local step, changes = assert(journal.step(path)), journal.changes(path)
  local facts = { is_whole_now = step.is_whole, sent = 0 }
  for _, change in ipairs(changes) do facts.sent = facts.sent + (change.sent and 1 or 0) end
  for _, fields in ipairs { step, of_script } do
    for name, value in pairs(fields) do facts[name] = value end
  end
  facts.path = path
  facts.is_leave = step.is_of_block and step_kind.block_of(path, "leave") ~= nil
  facts.reverter = decision_facts.reverter(journal, path)
  facts.log = call_log.of(journal.calls(path), changes)
  facts.has_reads = decision_facts.has_reads(journal, path, facts.log, facts.log.finished)
  facts.last_result = call_log.last_result(changes, step.error)
  facts.ends_with_command = step.state == "begun" and ((changes[#changes] or {}).note or {}).kind == "run"
  return facts
end

--- A block that is in effect after a failure, and that only a person can declare safe to leave.
---@param journal procedure.JournalView
---@param block string  whose `leave` is pending
---@param steps { path: string, attempted: integer }[]  at least those of its body
---@return procedure.UnverifiedBlock?  nil: it can be left without a question
function decision_facts.of_unverified_block(journal, block, steps)
  local mark, leave = journal.note(notes.block(block)) or {}, last_leave(journal, block)
  local has_failed = (journal.note(notes.phase(block)) or {}).value == "working"
  -- A `leave` that has begun had this answer, and has a question of its own.
  if not mark.asks or not has_failed or leave and not leave.finished then return nil end
  return { path = block, attempted = decision_facts.last_attempt_in(block, steps, false),
    attempted_with_undos = decision_facts.last_attempt_in(block, steps, true),
    is_verified_in_rollback = mark.is_verified_in_rollback, numbered = journal.note(notes.numbered_keys()) }
end

--- The record of the last attempt in the body of a block. It is part of the key of the block's question, so the end of
--- an inner block must not change it.
---@param block string
---@param steps { path: string, attempted: integer, is_of_block: boolean? }[]
---@param with_undos boolean  an answer that was given for a rollback does not hold once one of its undos has failed
---@return integer
function decision_facts.last_attempt_in(block, steps, with_undos)
  local attempted = 0
  for _, step in ipairs(steps) do
    local path = with_undos and step_kind.forward(step.path) or step.path
    local is_work = not step.is_of_block or step_kind.block_of(path, "enter")
    if is_work and path:sub(1, #block + 1) == block .. "/" then attempted = math.max(attempted, step.attempted) end
  end
  return attempted
end

return decision_facts
