-- Reads from the history of a stopped run what procedure/decision.lua needs.
local native = ...

local call_log = native.internal("procedure/records/call_log")
local decision = native.internal("procedure/decision")
local text = native.internal("front/text")

local open_questions = {}

local MOST_NAMED = 3

---@param step table
---@return string?  the path of the block that it leaves
local function left_block(step)
  return step.is_of_block and step.path:gsub("^undo: ", ""):match("^(.*) %(leave%)[ (%d)]*$") or nil
end

---@class history.Notes
---@field calls table<string, table[]?>  the `call` and `return` records of each step's current attempt
---@field last table<string, table?>  the last fact or mark of each path
---@field leaves table<string, table?>  by the path of a block: its last `leave` that has sent a change

---@param run history.Run
---@return history.Notes
local function notes_of(run)
  local notes = { calls = {}, last = {}, leaves = {} }
  for _, record in ipairs(run.records) do
    if record.k == "attempt" and not record.continues then notes.calls[record.path] = {} end
    if record.k == "fact" or record.k == "mark" then notes.last[record.path] = record end
    if (record.k == "call" or record.k == "return") and notes.calls[record.path] then
      record.kind, record.record = record.k, record.n
      table.insert(notes.calls[record.path], record)
    end
  end
  for _, step in ipairs(run.steps) do
    local block = step.changed and left_block(step)
    if block and step.attempted > (notes.leaves[block] or { attempted = 0 }).attempted then
      notes.leaves[block] = step
    end
  end
  return notes
end

---@param step table
---@param notes history.Notes
---@return string?
local function reverter_of(step, notes)
  if step.reopened_at > step.attempted then return "a clean-up" end
  local path = step.path:gsub("^undo: ", "")
  for slash in path:gmatch("()/") do
    local block = path:sub(1, slash - 1)
    local is_left = notes.leaves[block] and notes.leaves[block].attempted > step.attempted
    if is_left and (notes.last["block " .. block] or {}).recheck ~= false then
      return ('`leave` of "%s"'):format(block)
    end
  end
  return nil
end

---@param run history.Run
---@param step table
---@param notes history.Notes
---@return procedure.StepFacts
local function facts_of(run, step, notes)
  local facts, changes = setmetatable({ script_api = step.api, sent = 0 }, { __index = step }), {}
  for position, id in ipairs(step.changes) do
    local change = run.change[id]
    change.is_current, change.done = position > step.earlier_changes, change.answered and not change.error
    changes[position], facts.sent = change, facts.sent + (change.sent and 1 or 0)
  end
  facts.is_leave, facts.reverter, facts.has_reads = left_block(step) ~= nil, reverter_of(step, notes), true
  facts.log = call_log.of(notes.calls[step.path] or {}, changes)
  for position = 1, facts.log.finished do
    local call = facts.log.calls[position]
    facts.has_reads = facts.has_reads and call.read_count ~= nil and call.inputs ~= false
  end
  facts.last_result = call_log.last_result(changes, step.error)
  facts.ends_with_command = step.state == "begun" and ((changes[#changes] or {}).note or {}).kind == "run"
  return facts
end

---@param run history.Run
---@param notes history.Notes
---@return { path: string, attempted: integer }[]
local function unverified_blocks(run, notes)
  return text.map(run.owed, function(cleanup)
    local path = cleanup.path:match("^(.*) %(leave%)$") or ""
    local has_failed = (notes.last[path .. " (phase)"] or {}).value == "working"
    local is_half_left = notes.leaves[path] and not notes.leaves[path].finished
    if not has_failed or is_half_left or not (notes.last["block " .. path] or {}).asks then return nil end
    local block = { path = path, attempted = 0 }
    for _, step in ipairs(run.steps) do
      if text.starts(step.path, path .. "/") then block.attempted = math.max(block.attempted, step.attempted) end
    end
    return block
  end)
end

--- Those that have no recorded answer, for each command.
---@param run history.Run
---@return table<"resume"|"rollback"|"cleanup", procedure.OpenQuestion[]>
function open_questions.of(run)
  local notes, by_action = notes_of(run), {}
  local facts = { unverified = unverified_blocks(run, notes), steps = text.map(run.steps, function(step)
    -- Only its function knows whether it has a question.
    if step.may_continue and not step.was_done and not step.given_up then return nil end
    return step.is_in_doubt and not text.starts(step.path, "clean-up: ") and facts_of(run, step, notes)
  end) }
  for _, action in ipairs { "resume", "rollback", "cleanup" } do
    by_action[action] = text.map(decision.open_questions(facts, action), function(question)
      local recorded = notes.last[open_questions.answer_mark(question.key)] or {}
      return not text.find(question.choices, recorded.answer or "") and question
    end)
  end
  return by_action
end

--- The journal would mask a key that looks like a password.
---@param key string
---@return string
function open_questions.answer_mark(key) return "answer " .. native.sha256(key):sub(1, 16) end

--- What the last process has asked without a terminal. Each question also has the `command` that continues the run.
---@param run history.Run
---@return (procedure.OpenQuestion|{ command: string })[]
function open_questions.asked(run)
  local began = run.sessions[#run.sessions].first
  return text.map(run:records_of("mark"), function(mark)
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
  for _, cleanup in ipairs(run.owed) do is_open[cleanup.path:gsub("%(leave%)$", "(enter)")] = true end
  local steps = text.map(run.steps, function(step)
    local is_of_engine = step.is_of_block or step.is_coordinator or text.starts(step.path, "clean-up: ")
    return step.changed and { path = step.path, order = step.changes[1],
      is_undone = step.has_undo or is_open[step.path],
      stays = step.finished and not (step.has_undo or step.is_harmless or is_of_engine) }
  end)
  table.sort(steps, function(one, other) return one.order < other.order end)
  local paths = decision.crossed_steps(steps)
  if not paths[1] then return nil end
  return native.printable(('"%s"%s %s'):format(table.concat(paths, '", "', 1, math.min(#paths, MOST_NAMED)),
    #paths > MOST_NAMED and (" and %d more"):format(#paths - MOST_NAMED) or "",
    paths[2] and "have no undo, and stay" or "has no undo, and stays"))
end

return open_questions
