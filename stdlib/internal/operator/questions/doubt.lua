-- Gets the answer to a question of the engine: from the command line, the journal or the terminal. An answer belongs to
-- the key of its question, so it never reaches another step or a later attempt.
local native = ...

local Turns = native.internal("turns")
local decision = native.internal("journal/decision")
local kinds = native.internal("journal/question_kinds")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local text = native.internal("front/text")

local raw_error = error

local doubt = {
  --- True if the process has stopped to ask about a finished step. That is no reason to roll back.
  awaits_reopened = false,
}

---@class procedure.Asked : procedure.OpenQuestion
---@field text string?  default: its state, and what the step has sent
---@field remarks (fun(): string)?  lines that follow it. They may need a read, so only a shown question has them
---@field failure any  of the attempt that has just lost a reply
---@field frame table?  of a question that belongs to no step: that of its host
---@field hints history.Hints?  about its text
---@field in_tests string?  the answer in an offline test, which may be older than the question

-- Most runs ask nothing.
local function answers() return native.internal("operator/questions/answers") end

local WORDS = { retry = true, skip = true, continue = true, restart = true, ["skip-rest"] = true, resend = true,
  keep = true, ["end"] = true, start = true, ["repeat"] = true, follow = true, overwrite = true, same = true }

--- The keys whose answer this process has acted on. It does not hold if the same step then has that question again.
---@type table<string, true?>
local is_used = {}
--- The answers of --in-doubt, which hold for one process. A printed command repeats them for their steps.
---@type { key: string, answer: string, path: string, sent: integer? }[]
local of_options = {}

--- key -> what the person has answered before the script reached the question (ask_first.lua)
---@type table<string, string?>
local early_answers = {}
--- By the key of a question.
local turns = Turns.new(true)
--- The paths of the steps about which this process has decided.
---@type table<string, true?>
local is_decided = {}

--- The keys of the answers about what a clean-up has undone.
---@type string[]
local about_cleanups = {}

--- Call it before a function runs. The next clean-up may undo more, so those answers end here.
function doubt.forget_about_cleanups()
  while about_cleanups[1] do notes.answer(table.remove(about_cleanups)):set() end
end

---@param label string  see journal/question_kinds.lua
---@param fields procedure.QuestionFields
---@return procedure.Asked
function doubt.about(label, fields) return kinds.question(label, fields, notes.numbered_keys():read()) end

local function number_later_keys()
  if not native.is_plan() and not notes.numbered_keys():read() then notes.numbered_keys():set() end
end

--- Call it when the journal is open. Another step may end the process before these answers are needed.
function doubt.record_given()
  if run.resuming then number_later_keys() end
  for _, word in ipairs(run.options.answer_words or {}) do
    local key, answer = word:match("^(.+)=([%l-]+)$")
    if WORDS[answer or ""] and kinds.is_key(key) then
      notes.answer(key):append { answer = answer }
      answers().note_recorded(word)
    end
  end
end

local function recorded_answer(key) return (notes.answer(key):read() or {}).answer end

-- The path alone answers for the attempt that an earlier process has left. It does not in a shard, which may be started
-- again with the same answers, or if a question of the procedure has that path, too.
local function given_answer(step, key)
  local is_of_step = step.is_taken_on and key == decision.key(step.path, step.sent_before or 0)
    and not run.shard and not run.claimed["question:" .. step.path]
  local word = answers().given(key)
  if word or not is_of_step then return word end
  word = answers().given(step.path)
  return (WORDS[word or ""] or word == "stop") and word or nil
end

--- Records the answer to a question of the engine. The plan of a resume lists it.
---@param path string
---@param answer string
---@param by string  "terminal", or an option
function doubt.record_decision(path, answer, by)
  if run.resume_plan and by ~= "terminal" then
    native.plan_remark(path, ("needs a decision; %s answers %s"):format(by, answer))
  end
  number_later_keys()
  native.record("decided", { path = path, answer = answer, by = by })
end

local function record_answer(step, answer, by)
  step.decided_by, is_decided[step.path] = by, true
  doubt.record_decision(step.path, answer, by)
  return answer
end

--- Who decided to skip the step: a person, or the option that said so.
function doubt.by(step) return step.decided_by == "terminal" and native.person() or step.decided_by end

--- Decides whether the step runs again, about which a person was asked already. Holds until its next attempt.
function doubt.answer_next(step, answer) step.decided = answer end

function doubt.refuse(step)
  raw_error(native.new_error("procedure.refused", 'the step "' .. step.path
    .. '" is in doubt, and the answer was to stop; check what it changed, then resume',
    { detail = { is_in_doubt = true } }), 0)
end

-- The command that continues the run without the answers that it still needs.
local function next_command()
  local command = native.internal("operator/command")
  return command.plus(command.with(answers().resume_command(), "--edited", run.is_edited and true),
    text.map(of_options, function(one)
      local record = native.step_state(one.path) or {}
      return not record.settled and record.sent == one.sent and command.answer(one.key, one.answer)
    end))
end

--- True if an earlier process has asked about the step's last attempt.
---@param path string
---@return boolean
function doubt.was_asked(path)
  local asked = notes.asked_about(path):read()
  return asked ~= nil and asked.record > ((native.step_state(path) or {}).attempted or 0)
end

local function refuse_without_terminal(step, question, shown, has_unused_answer)
  if question.option == "reopened" then doubt.awaits_reopened = true else notes.asked_about(step.path):set(true) end
  local base = next_command()
  local stored = { command = native.internal("operator/command").line(base) }
  for _, name in ipairs { "path", "key", "step_key", "option", "choices", "meanings", "has_failed" } do
    stored[name] = question[name]
  end
  notes.unanswered(question.key):append({ question = stored, in_doubt = run.options.in_doubt }, true)
  -- The error stops the parallel hosts, whose questions belong in the same report.
  if run.resuming then native.internal("process/lanes").await_questions() end
  local lines, _, count = native.internal("operator/offers").lines({ question }, base)
  local ending = table.concat(lines, "\n")
  local internal = { question = { answer_lines = #text.lines(ending), commands = count, is_of_engine = true,
    path = question.path, only_repeats_cause = decision.is_plain(question) and not has_unused_answer },
    hints = question.hints }
  raw_error(native.new_error("answer.needed", shown .. ending,
    { cause = question.failure, detail = { internal = internal } }), 0)
end

local function text_of(step, question, unused)
  local plain_calls = native.internal("front/plain_calls")
  local shown = question.text
  if not shown then
    local sent = native.attempt_text(step.path)
    shown = ('The step "%s" %s:\n%s'):format(step.path, question.state, sent == "" and "  nothing\n" or sent)
  end
  -- The first line may compare two calls that differ only in their options.
  return shown:gsub("\n.*", plain_calls)
    .. (question.remarks and question.remarks() or "")
    .. (step.later_step and "Running it again may delete or overwrite the work of later steps.\n" or "")
    .. (question.failure and "  " .. tostring(question.failure) .. "\n" or "")
    .. (unused and unused .. ".\n" or "")
end

--- A whole function has one unrepeatable change, so these answers mean the same as those about that change.
local FOR_WHOLE_FUNCTION = { restart = "retry", ["skip-rest"] = "skip" }

---@param question procedure.Asked
---@param word string?
---@return string?  nil: the word does not answer the question
local function valid_for(question, word)
  word = question.is_whole and FOR_WHOLE_FUNCTION[word or ""] or word
  return (word == "stop" or word ~= "again" and text.find(question.choices, word or "")) and word or nil
end

--- The word of --in-doubt, if it is meant for this question. It may not be one of its choices.
---@param step table
---@param question procedure.Asked
---@return string?
local function answer_of_option(step, question)
  local word = run.options.in_doubt
  if question.is_whole then
    -- A reopened step whose end was not recorded is in doubt, too.
    local applies = question.option == "in_doubt"
      or question.option == "reopened" and not native.step_state(step.path).ever_finished
    return applies and word or nil
  end
  if word == "stop" then return word end
  if not question.option then
    -- The option was meant for a change in doubt, unless the operator has added it after seeing this question.
    local asked = notes.unanswered(question.key):read()
    return asked and asked.in_doubt ~= word and word or nil
  end
  -- The operator has not seen a doubt that arises in a resume, and an answer must not repeat a change without end.
  local is_open = not step.has_used_option and (step.is_taken_on or not run.resuming)
  if not is_open or not text.find(question.choices, word or "") then return nil end
  step.has_used_option = true
  return word
end

---@param step table
---@param question procedure.Asked
---@return string
local function choose(step, question)
  local function valid(word) return valid_for(question, word) end
  local decided, key = valid(step.decided), question.key
  step.decided = question.is_whole and step.decided or nil
  if decided then return decided end
  local early = valid(early_answers[key])
  if early then
    early_answers[key], is_used[key], step.decided_by = nil, step.options and true, "terminal"
    return early
  end
  local given = not is_used[key] and given_answer(step, key)
  local answer, by = valid(given), "--answer"
  if not given then
    answer, by = valid(answer_of_option(step, question)), "--in-doubt"
    of_options[#of_options + 1] = answer
      and { key = key, answer = answer, path = step.path, sent = (native.step_state(step.path) or {}).sent }
  end
  if not answer and not given and not is_used[key] then answer, by = valid(recorded_answer(key)), "--answer" end
  if not answer then
    local word = question.option == "in_doubt" and not question.is_whole and run.options.in_doubt
    local shown = text_of(step, question, given and ('"%s" does not answer this question'):format(given)
      or word and ("--in-doubt %s does not answer this question%s"):format(word,
        valid(word) and ": it was given for another doubt" or ""))
    if not native.has_terminal() then refuse_without_terminal(step, question, shown, given or word) end
    answer, by = native.internal("operator/questions/menu").ask(step, question, shown), "terminal"
  end
  is_used[key] = step.options and true
  if question.is_whole and question.option ~= "in_doubt" then table.insert(about_cleanups, key) end
  if WORDS[answer] and (by == "terminal" or not question.option) then
    notes.answer(key):append { answer = answer }
  end
  return record_answer(step, answer, by)
end

--- One of the question's choices, or "stop". Without a terminal, it raises answer.needed if there is no answer.
---@param step table
---@param question procedure.Asked
---@return string
function doubt.choose(step, question)
  local answer = turns:take(question.key, "the answer to another question", choose, step, question)
  if step.is_stand_in then early_answers[question.key] = answer end
  return answer
end

--- The answer from the command line or the journal, for a question that need not be asked.
---@param question procedure.Asked
---@return string?
function doubt.given_for(question)
  local word = answers().given(question.key) or recorded_answer(question.key)
  return text.find(question.choices, word or "") and word or nil
end

---@param path string  of a step
---@return boolean
function doubt.is_decided(path) return is_decided[path] == true end

--- The answers that a step may take without this question.
local OF_ANY_QUESTION = { restart = true, ["skip-rest"] = true, continue = true }

--- Asks a question before the script has reached it. An answer that is given in advance is left for the step.
---@param step table  stands in for that step
---@param question procedure.Asked
---@return string?
function doubt.ask_early(step, question)
  local key = question.key
  turns:await(key, "the answer to another question")
  local of_option = question.option == "in_doubt" and run.options.in_doubt or nil
  local word = early_answers[key] or given_answer(step, key) or of_option or recorded_answer(key)
  local is_answered = valid_for(question, word) or question.option and OF_ANY_QUESTION[word or ""]
  if is_used[key] or is_answered then return nil end
  step.is_stand_in = true
  return doubt.choose(step, question)
end

--- Ends the run after the answer "stop".
---@param question procedure.Asked
function doubt.end_run(question)
  run.abort(native.new_error("procedure.refused", ('the answer about "%s" was to stop'):format(question.path),
    { detail = question.option == "in_doubt" and { is_in_doubt = true } or nil }))
end

--- What the operator has said about the attempt that an earlier process has left; nil: nothing.
---@param step table
---@return string? word
---@return boolean? is_for_step  false: it is the word of --in-doubt
function doubt.word_for(step)
  local key = step.is_taken_on and decision.key(step.path, step.sent_before or 0)
  local word = key and not is_used[key]
    and (given_answer(step, key) or not run.options.in_doubt and recorded_answer(key))
  return word or run.options.in_doubt, word and true
end

--- That word, if it is this one. It needs no question.
function doubt.takes(step, answer)
  local word, is_for_step = doubt.word_for(step)
  if word ~= answer or step.has_used_option then return nil end
  step.has_used_option, is_used[decision.key(step.path, step.sent_before or 0)] = true, true
  return record_answer(step, answer, is_for_step and "--answer" or "--in-doubt")
end

--- Raises if the operator has done work of this step by hand, but the step has found no question for that answer.
function doubt.check_unused_skip(step)
  for _, word in ipairs(step.is_taken_on and not step.decided_by and run.options.answer_words or {}) do
    local key, answer = word:match("^(.*)=([%l-]+)$")
    local is_skip = (answer == "skip" or answer == "skip-rest") and not run.claimed["question:" .. key]
    if is_skip and key:gsub("@%d+$", "") == step.path then
      notes.answer(key):set()
      run.abort(native.new_error("procedure.refused", ('the step "%s" has no open question that "%s" answers, so it has'
        .. " sent nothing. Without that answer, it continues by itself"):format(step.path, word)))
    end
  end
end

--- Asks a question about the whole run, which ends if there is no answer.
---@param question procedure.Asked
---@return string
function doubt.halt(question)
  local ok, answer = native.pcall(doubt.choose, { path = question.path, frame = question.frame }, question)
  if native.is_stop(answer) then raw_error(answer, 0) end
  if not ok then run.abort(answer) end
  if answer == "stop" then doubt.end_run(question) end
  return answer
end

--- Asks a question of a kind about the whole run.
---@param label string
---@param fields procedure.QuestionFields
---@return string
function doubt.ask(label, fields) return doubt.halt(doubt.about(label, fields)) end

--- Asks whether to repeat the work of a step, and raises for "stop". `kind`: see decision.about_whole.
function doubt.repeats_finished(path, kind, failure)
  local question = decision.about_whole(kind, { path = path, sent = native.step_state(path).sent })
  question.failure = failure
  local answer = doubt.choose({ path = path }, question)
  if answer == "stop" then doubt.refuse(question) end
  return answer == "retry"
end

return doubt
