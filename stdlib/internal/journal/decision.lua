-- What a stopped run has to ask, and which answers are valid. These functions only compute. The resume, the failure
-- report and `show` all use them, so a printed command fits the question that the resume will have.
local native = ...

local kinds = native.internal("journal/question_kinds")

local decision = {}

--- A step or an undo, as the journal shows it.
---@class procedure.StepFacts
---@field path string
---@field sent integer  the number of its changes that were or may have been sent, in all attempts
---@field is_whole boolean?  its last attempt has recorded no calls, as with a ready step or with `whole`
---@field is_whole_now boolean?  the same for the step that the script has now
---@field acted boolean?  its function has returned
---@field has_goal boolean?  it has `done` or `verify`
---@field trusts_goal boolean?  it has `trust_done`
---@field given_up boolean?  a ctx:try has continued without it
---@field reopened boolean?  a clean-up may have undone it
---@field was_done boolean?  it was finished then
---@field has_lost_reply boolean?  just now, in this process
---@field last_result "succeeded"|"failed"|"rejected"|"unknown"|"on its host"|nil  of its last unrepeatable change
---@field ends_with_command boolean?  it was interrupted after a tracked command, which finishes a whole step
---@field log procedure.CallLog?
---@field reverter string?  what has run since the attempt, and may have reverted its finished changes
---@field has_reads boolean?  the reads before its finished changes are stored

---@class procedure.OpenQuestion
---@field path string
---@field key string  for --answer. It has the attempt, so a line from the shell's history answers no later question
---@field step_key string?  the key of `restart` and `skip-rest`, if that is another one
---@field option "in_doubt"|"reopened"|"in_try"|nil  its kind; --in-doubt answers those of the first
---@field is_whole boolean?  `retry` and `skip` mean the whole function
---@field state string?  follows 'The step "NAME"'
---@field choices string[]  without those that leave the step alone, such as `stop`
---@field meanings table<string, string>
---@field has_one_change boolean?  so far; `retry` and `skip` then do what `restart` and `skip-rest` would
---@field has_failed boolean?  its change is known to have failed, so `retry` does not make it twice
---@field may_vanish boolean?  the resume first checks the server, and may then need no answer

local MEANINGS = {
  retry = "send the unfinished change again, and continue",
  skip = "the unfinished change is done: continue after it",
  continue = "the finished changes still hold: send the rest, including an unfinished change",
  restart = "run the whole step again, including its finished changes",
  ["skip-rest"] = "you have done the rest by hand: treat the whole step as done",
}
decision.MEANINGS = MEANINGS

local CUT_OFF = "did not finish, and what it sent may have been applied"
local UNFINISHED = "has a change that is not repeatable, and that has failed or may have been applied"

--- True if the question says no more than the error of its change.
---@param question procedure.OpenQuestion
---@return boolean
function decision.is_plain(question) return question.state == CUT_OFF or question.state == UNFINISHED end

--- The questions about a whole function. --in-doubt answers only the first, so that "send it again" for a change
--- in doubt never repeats a finished step.
local WHOLE = {
  ["cut off"] = { option = "in_doubt", skip = "treat it as done", state = CUT_OFF },
  reopened = { option = "reopened", skip = "it is still done",
    state = "was done, but a clean-up ran since and may have undone it. It sent" },
  reverted = { option = "reopened", skip = "leave the target as it is",
    state = "was done, but its target is back in the state before it. Somebody may have reverted it, or a later"
      .. " command in its handler's body has done that on purpose. The handler has yet to run. The step sent" },
  ["given up"] = { option = "in_try", skip = "leave it, and the steps after it in the `try`, as they are",
    state = "did not succeed, and the run continued without it. A clean-up ran since; it or a repeated step may have"
      .. " undone what the step sent. If the step succeeds now, the run still takes the branch for its failure."
      .. " It sent" },
  ["not repeated"] = { option = "in_try", skip = "its changes are still there, or you have made them again",
    state = "may have been undone by a clean-up. The resume cannot repeat it, because the function of its `try` ends"
      .. " before the step. It sent" },
}

decision.key = kinds.key

---@param kind string  a key of WHOLE
---@param step { path: string, sent: integer }
---@return procedure.OpenQuestion
function decision.about_whole(kind, step)
  local whole = WHOLE[kind]
  return { path = step.path, key = decision.key(step.path, step.sent, kind ~= "cut off" and "reopened" or nil),
    option = whole.option, is_whole = true, state = whole.state,
    choices = kind == "not repeated" and { "skip" } or { "retry", "skip" },
    meanings = { retry = "send it again", skip = whole.skip } }
end

--- Why the function cannot continue, whatever the operator has checked.
---@param log procedure.CallLog
---@return string?
local function barrier_of(log)
  if log.is_parallel then
    return log.has_unrepeatable_success and "it makes changes inside a fan-out or a lock, whose order is not known"
      or nil
  end
  local session, is_in_transaction
  for position = 1, log.finished do
    session = log.calls[position].session or session
    is_in_transaction = session == "begin" or is_in_transaction and session ~= "commit"
    if session == "other" or is_in_transaction and position == log.finished then
      return "a finished change was part of a session, which has ended with its settings, locks and temporary data"
    end
  end
  return nil
end

--- Why the finished changes may no longer be a base for the rest. The operator can judge that.
---@param step procedure.StepFacts
---@param log procedure.CallLog
---@return string?
local function risks_of(step, log)
  if log.finished == 0 or log.is_parallel then return nil end
  local has_later_change, has_session, impure_call
  for position, call in ipairs(log.calls) do
    if position > log.expected and call.changes[1] and call.changes[1].sent and not call.session then
      has_later_change = true
    elseif position <= log.finished then
      has_session = has_session or call.session
      impure_call = impure_call or call.has_callback and not call.ending.is_pure and call.called
    end
  end
  local risks = {}
  local function add(value, format) risks[#risks + 1] = value and format:format(value) or nil end
  add(step.reverter, "%s has run since, and may have reverted the finished changes")
  add(has_later_change, "it has made further changes after the failure, which may have reverted the finished ones")
  add(has_session, "a finished change was made in a session, which has ended with its variables")
  add(not step.has_reads and log.calls[log.finished].after_read,
    "it calls %s before a finished change, and that may now return what the change has made")
  add(impure_call, "a callback of %s may have set variables, and is not called again")
  return risks[1] and table.concat(risks, "; and ")
end

---@param reason string
---@return string
function decision.cannot_continue(reason)
  return ("cannot continue by itself, because %s. Its changes"):format(reason)
end

---@param step procedure.StepFacts
---@param other_rules string?
---@return string? state  nil: it continues without a question
---@return string[] choices  besides `restart` and `skip-rest`
local function state_of_function(step, other_rules)
  local log = assert(step.log)
  local skip = log.unfinished and not log.is_parallel and "skip" or nil
  if step.acted then
    local has_one_change = #log.calls == 1 and not log.is_parallel
    return "has made all its changes, but its goal is not reached", has_one_change and { "retry", "skip" } or { "skip" }
  end
  local barrier, risks = other_rules or barrier_of(log), risks_of(step, log)
  if barrier then return decision.cannot_continue(barrier), {} end
  if risks then return decision.cannot_continue(risks), { "continue", skip } end
  if log.unfinished then return UNFINISHED, { "retry", skip } end
  if step.last_result == "rejected" then return "has rejected the exit code of its last command", { "retry" } end
  return nil, {}
end

--- The question about a step that has sent an unrepeatable change, or that a clean-up has reopened.
---@param step procedure.StepFacts
---@return procedure.OpenQuestion?  nil: its function continues after its finished changes
function decision.about(step)
  -- Without recorded calls, a function that continues would send its finished changes again.
  local other_rules = not step.acted and (step.is_whole and not step.is_whole_now and "its calls were not recorded"
    or step.is_whole_now and not step.is_whole and "it began without whole = true") or nil
  local has_ended = step.was_done or step.acted and step.reopened and not step.has_goal
  local question
  if (step.given_up or has_ended) and not step.has_lost_reply then
    question = decision.about_whole(step.given_up and "given up" or "reopened", step)
  elseif step.is_whole or step.acted and (step.reopened or step.has_lost_reply) then
    question = decision.about_whole("cut off", step)
    question.state = other_rules and ("cannot continue, because %s. It sent"):format(other_rules) or question.state
  else
    local state, choices = state_of_function(step, other_rules)
    table.move({ "restart", "skip-rest" }, 1, 2, #choices + 1, choices)
    if not state then return nil end
    question = { path = step.path, key = decision.key(step.path, step.sent), option = "in_doubt", state = state,
      choices = choices, meanings = MEANINGS, has_one_change = #step.log.calls == 1 }
  end
  question.has_failed = question.option == "in_doubt" and question.choices[1] == "retry" and not step.acted
    and (step.last_result == "failed" or step.last_result == "rejected")
  question.may_vanish = step.last_result == "on its host" or step.acted and not step.reopened
    or step.is_whole and step.ends_with_command and step.last_result == "succeeded" and not step.reopened
    or question.is_whole and step.has_goal and (step.was_done or step.last_result == "succeeded")
    or step.trusts_goal and step.last_result == "succeeded"
  return question
end

--- The question before a rollback or `opshost cleanup` leaves a failed block that has no `verify`.
---@param path string  of the block
---@param attempted integer  the record of the last attempt in its body
---@param numbered notes.Record?  the mark `numbered_keys`
---@return procedure.OpenQuestion
function decision.about_block(path, attempted, numbered)
  return kinds.question("unverified", { path = path, record = attempted, option = "in_doubt",
    choices = { "continue" } }, numbered)
end

--- A failed block that has no `verify` before its `leave`.
---@class procedure.UnverifiedBlock
---@field path string
---@field attempted integer  the record of the last attempt in its body
---@field attempted_with_undos integer
---@field numbered notes.Record?  the mark `numbered_keys`
---@field is_verified_in_rollback boolean?  it has a `verify` after its `leave`, which is enough once the undos have run

--- A stopped run.
---@class procedure.RunFacts
---@field steps (procedure.StepFacts|{ is_undo: boolean?, is_leave: boolean? })[]  those that are in doubt
---@field unverified procedure.UnverifiedBlock[]

--- The questions that this command will have.
---@param run procedure.RunFacts
---@param action "resume"|"rollback"|"cleanup"
---@return procedure.OpenQuestion[]
function decision.open_questions(run, action)
  local questions = {}
  for _, step in ipairs(run.steps) do
    local is_reached = step.is_leave or action == (step.is_undo and "rollback" or "resume")
    questions[#questions + 1] = is_reached and decision.about(step) or nil
  end
  for _, block in ipairs(action ~= "resume" and run.unverified or {}) do
    local is_asked = action == "cleanup" or not block.is_verified_in_rollback
    local attempted = action == "cleanup" and block.attempted_with_undos or block.attempted
    questions[#questions + 1] = is_asked and decision.about_block(block.path, attempted, block.numbered) or nil
  end
  return questions
end

--- The finished steps without an undo that a rollback would go past: it would start the old primary again, although
--- the other server stays promoted.
---@param steps { path: string, is_undone: boolean?, stays: boolean? }[]  in the order of their changes
---@return string[]
function decision.crossed_steps(steps)
  local paths, follows_undo = {}, false
  for _, step in ipairs(steps) do
    paths[#paths + 1] = follows_undo and step.stays and step.path or nil
    follows_undo = follows_undo or step.is_undone == true
  end
  return paths
end

return decision
