-- Completes the commands that the state of a run allows (host/cli/history/run_words.cpp) with the options that its last
-- failure makes necessary.
local native = ...

local command = native.internal("operator/command")
local decision = native.internal("journal/decision")
local notes = native.internal("journal/notes")
local offers = native.internal("operator/offers")
local open_questions = native.internal("operator/open_questions")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local next_commands = {}

--- The errors that another login in the inventory cures.
local OF_LOGIN = { ["ssh.key"] = true, ["ssh.auth"] = true, ["ssh.as_user"] = true, ["mysql.auth"] = true }

--- The values of --obstacles that let a rollback continue.
local OBSTACLE_ANSWERS = {
  { word = "keep", purpose = "keep these as they are, and roll back the rest" },
  { word = "restore", purpose = "save what is there now, and restore the previous state" },
  { word = "revert", purpose = "take back only this run's keys and lines" },
}

local IGNORE = "--ignore-later-runs"

--- The error that has ended the last process.
---@param run history.Run
---@return table
local function last_failure(run)
  local session = run.sessions[#run.sessions]
  return session and session.result and session.result.error or {}
end

---@param failure table
---@return table
local function detail_of(failure) return type(failure.detail) == "table" and failure.detail or {} end

--- The codes of an error, or of the failed items in it.
---@param failure table
---@return string[]
function next_commands.codes_of(failure)
  local items = failure.code == "group.failed" and detail_of(failure).items
  return type(items) == "table" and text.map(items, function(item) return item.code end) or { failure.code }
end

--- Adds the options of the last process that hold for one process only.
---@param run history.Run
---@param one history.Command
---@return history.Command
local function with_options_again(run, one)
  local first = run.sessions[#run.sessions].first
  local is_edited = first.edited or first.accepts_edits or first.k == "session" and first.hosts
  one = command.with(command.with(one, "--edited", is_edited and true), IGNORE, first.ignored_runs and true)
  return command.with(command.with(one, "--skip-host", first.skip_hosts), "--skip-step", first.skip_steps)
end

--- The same line for another purpose.
---@param one history.Command
---@param lead "to"|"or"|nil
---@param purpose string
---@param is_answer boolean?
---@return history.Command
local function meant(one, lead, purpose, is_answer)
  return command.but(one, { purpose = { lead = lead, text = purpose }, is_answer = is_answer or false,
    is_by_hand = false })
end

---@param run history.Run
---@param one history.Command
---@return "resume"|"rollback"|"cleanup"
function next_commands.direction_of(run, one)
  if one.verb == "cleanup" then return "cleanup" end
  return (run.is_bound_to_rollback or command.has(one, "--rollback")) and "rollback" or "resume"
end

local direction_of = next_commands.direction_of

--- A rollback that has failed for another reason needs its --obstacles and its --edited again.
---@param run history.Run
---@return history.Command[]
local function with_last_answer(run)
  local first = run.sessions[1] and run.sessions[#run.sessions].first or {}
  local answer = text.find(OBSTACLE_ANSWERS, first.obstacles, "word") and first.obstacles
  if not answer and not first.accepts_edits then return run.commands end
  return text.map(run.commands, function(one)
    if direction_of(run, one) ~= "rollback" then return one end
    return command.with(command.with(one, "--edited", first.accepts_edits and true), "--obstacles", answer)
  end)
end

--- True if the procedure has said that its undos may refuse now (operator/rollback_offer.lua).
---@param run history.Run
---@return boolean
function next_commands.withholds_rollback(run)
  return not run.is_bound_to_rollback and (notes.rollback_offer():last_in(run) or {}).is_offered == false
end

---@param commands history.Command[]
---@return history.Command[]
local function without_rollback(commands)
  return text.map(commands, function(one)
    if command.has(one, "--rollback") then return nil end
    return one.action == "resume" and meant(one, "to", "continue") or one
  end)
end

--- Adds the answers to the questions that a refused rollback has listed (rollback/first_questions.lua).
---@param one history.Command
---@param failure table
---@return history.Command
function next_commands.accepting(one, failure)
  return command.plus(one, text.map(detail_of(failure).answers or {}, function(given)
    return command.answer(given.key, given.answer)
  end))
end

--- The commands for programs, too. After a rollback that has listed its obstacles, the answers come first.
---@param run history.Run
---@param failure table?  default: that of the last process
---@return history.Command[]
function next_commands.of(run, failure)
  failure = failure or last_failure(run)
  local detail = detail_of(failure)
  if run.rolled_back or run.abandoned then return run.commands end
  if not detail.obstacles then
    return next_commands.withholds_rollback(run) and without_rollback(run.commands) or with_last_answer(run)
  end
  local rollback, commands = command.rollback(run.id), {}
  rollback = detail.later_runs and command.with(rollback, IGNORE, true) or with_options_again(run, rollback)
  rollback = next_commands.accepting(rollback, failure)
  for _, answer in ipairs(OBSTACLE_ANSWERS) do
    local one = meant(command.with(rollback, "--obstacles", answer.word), commands[1] and "or" or "to", answer.purpose)
    one.action = answer.word
    commands[#commands + 1] = detail["can_" .. answer.word] == true and one or nil
  end
  if not commands[1] then return run.commands end
  return text.append(commands, text.map(run.commands, function(one)
    if one.purpose.lead == "to" then return meant(one, "or", one.purpose.text) end
    return not one.skips_step and command.but(one, {})
  end))
end

---@param run history.Run
---@param one history.Offer
---@param has_others boolean
---@return history.Purpose?  nil: the answer is rarely right, and only the question offers it
local function purpose_of(run, one, has_others)
  local question = one.questions[1]
  if question.option ~= "in_doubt" or question.choices[1] ~= "retry" then return { text = offers.clause(one) } end
  local step = run.step[question.path]
  local noun = run.change[step.changes[#step.changes]].call:find("^[%w_]+[:.]run%(") and "command" or "change"
  local where = one.questions[2] and " of each step" or has_others and (' of "%s"'):format(question.path) or ""
  if one.word == "retry" and question.has_failed then
    return { lead = "to", text = ("retry the failed %s%s and continue%s"):format(noun, has_others and "s" or "",
      run.is_bound_to_rollback and " the rollback" or "") }
  end
  if one.word == "retry" then
    return { text = ("if the %s%s has not taken effect, send it again"):format(noun, where) }
  end
  if one.word ~= "skip" then return nil end
  if not question.has_failed then return { text = "if it has, continue after it" } end
  return { text = ("or, if you have done %s by hand"):format(has_others and "the " .. noun .. where or "its work") }
end

---@param one history.Command
---@param parts string[]  of a path
---@return boolean
local function skips_host_in(one, parts)
  return text.map(parts, function(part) return command.has(one, "--skip-host", part) end)[1] ~= nil
end

--- The questions that a command will certainly have.
---@param run history.Run
---@param open table<string, procedure.OpenQuestion[]>
---@param one history.Command
---@return procedure.OpenQuestion[]
local function questions_of(run, open, one)
  return text.map(open[direction_of(run, one)], function(question)
    local path = step_kind.forward(question.path)
    local is_skipped = command.has(one, "--skip-step", path)
      or command.has(one, "--skip-step", step_kind.of_block(path, "leave"))
      or skips_host_in(one, (run.step[question.path] or {}).own_parts or text.words(path, "[^/]+"))
    return not question.may_vanish and not is_skipped and question
  end)
end

--- In place of a command that would only ask.
---@param run history.Run
---@param open table<string, procedure.OpenQuestion[]>
---@param one history.Command
---@param is_first boolean  an alternative gets only its first answers
---@return history.Command[]
local function with_answers(run, open, one, is_first)
  local direction, questions = direction_of(run, one), questions_of(run, open, one)
  local caution = direction == "rollback" and open_questions.rollback_caution(run)
  if caution then one = command.remarked(one, (" (%s)"):format(caution)) end
  local skips_changed_host = one.action == "skip" and direction == "resume"
    and text.map(run.steps, function(step) return step.changed and skips_host_in(one, step.own_parts) end)[1]
  if skips_changed_host then
    one = command.plus(one, { command.answer("half changed", "yes") })
    one = command.remarked(one, ", which may stay half changed")
  end
  local list = offers.of(questions)
  local question = list[1] and list[1].questions[1]
  if question and is_first and run.step[question.path] then
    return text.map(list, function(offer)
      local purpose = purpose_of(run, offer, questions[2] ~= nil)
      return purpose and command.but(command.plus(one, offer.options), { purpose = purpose, is_answer = true,
        is_by_hand = offer.word == "skip" and offer.questions[1].has_failed })
    end)
  end
  local is_about_block = question and not run.step[question.path]
  if is_about_block then
    one = command.remarked(one, (', once it is safe to leave "%s"%s'):format(question.path,
      list[1].questions[2] and " and the other blocks" or ""))
  end
  return { command.plus(one, question and (is_about_block or question.has_failed) and list[1].options or {}) }
end

--- The questions of the last process, and the others that the journal shows.
---@param run history.Run
---@param first_path string?  of the question that comes first
---@return procedure.OpenQuestion[]
---@return history.Command?  takes the answers; nil: the engine has asked nothing
function next_commands.asked(run, first_path)
  local asked, is_listed, questions = open_questions.asked(run), {}, {}
  if not asked[1] then return {}, nil end
  local base = command.of_stored(asked[#asked].command)
  for _, question in ipairs(text.append(asked, questions_of(run, open_questions.of(run), base))) do
    if not is_listed[question.key] and not is_listed[question.path]
      and not command.has(base, "--answer", question.key) then
      table.insert(questions, question.path == first_path and 1 or #questions + 1, question)
    end
    is_listed[question.key], is_listed[question.option and question.path or question.step_key or false] = true, true
  end
  return questions, questions[1] and base
end

--- A plain resume would miss the same finished steps again (resume/unvisited.lua).
---@param run history.Run
---@param resume history.Command
---@return history.Command[]
local function after_unvisited_steps(run, resume)
  local session = run.sessions[#run.sessions]
  local answers = notes.unvisited:map(run, function(_, mark)
    return mark.session == session and command.answer(mark.question, "continue")
  end)
  local corrected = meant(resume, answers[1] and "or" or "to", "continue after you have corrected the script")
  command.end_with(corrected, "--edited")
  if not answers[1] then return { corrected } end
  return { meant(command.plus(resume, answers), "to", "continue without that step, if its work is complete", true),
    corrected }
end

--- A resume would stop at the same change. The plan prints the resume that follows it.
---@param run history.Run
---@return history.Command[]
local function after_unplanned_change(run)
  local plan = with_options_again(run, command.with({ action = "resume", verb = "plan" }, "--resume", run.id))
  local resume = with_options_again(run, { action = "resume", verb = "resume", run = run.id })
  return { meant(command.with(plan, "--save", run.id .. ".json"), "to", "continue, first save a plan of what is left"),
    meant(command.with(resume, "--without-plan", true), "or", "continue without a plan, and without a review") }
end

--- The way past one of the script's own steps that has failed in two processes in a row, and asks nothing. The
--- operator may have done its work by hand, so that it can no longer succeed.
---@param run history.Run
---@param resume history.Command
---@return history.Command?
local function past_stuck_step(run, resume)
  local last, before = run.sessions[#run.sessions], run.sessions[#run.sessions - 1]
  local has_failed_in = { [last] = {}, [before or false] = {} }
  for _, record in ipairs(run:records_of("end")) do
    local paths = record.state == "failed" and has_failed_in[record.session]
    if paths then paths[record.path] = true end
  end
  local stuck = text.map(run.steps, function(step)
    local is_stuck = has_failed_in[last][step.path] and has_failed_in[before or false][step.path]
    local record = is_stuck and step_kind.is_of_script(step) and run.last_record[step.path]
    -- A ready step and the steps of a built-in library see by themselves that their work is done.
    local is_own = record and not record.subjects and not text.starts(record.at or "", "scripts/")
    return is_own and not step.finished and step.changes[1] and step
  end)
  if not stuck[1] or stuck[2] then return nil end
  local sent = text.map(stuck[1].changes, function(id) return run.change[id].sent and id end)
  -- As `sent` of native.step_state.
  local number = native.internal("journal/notes").batch_cursor(stuck[1].path):last_in(run) and sent[#sent] or #sent
  local answer = command.answer(decision.key(stuck[1].path, number), "skip-rest")
  return command.but(command.plus(resume, { answer }), { is_answer = true, is_by_hand = true,
    purpose = { text = ('or, if you have done all of "%s" by hand'):format(stuck[1].path) } })
end

--- The commands for a person. Programs do not get the answers, because they would run them unchecked.
---@param run history.Run
---@param failure table?  default: that of the last process
---@return history.Command[]
function next_commands.for_people(run, failure)
  failure = failure or last_failure(run)
  local detail, codes = detail_of(failure), next_commands.codes_of(failure)
  -- After a point of no return, only a rollback without the hosts that have passed it may work.
  local commands = text.map(next_commands.of(run, failure), function(one)
    local is_refused = failure.code == "procedure.no_return" and one.action == "rollback"
    return not is_refused and one
  end)
  local first = commands[1]
  if not first then return commands end
  -- Only the process could see these runs, so the stored run's commands lack the option.
  if detail.are_foreign then
    return text.map(commands, function(one)
      local is_checked = one.verb == "resume" and not command.has(one, IGNORE)
      return is_checked and command.remarked(command.with(one, IGNORE, true), " anyway") or one
    end)
  end
  -- The resume has stopped before a subject of a later run (locks/subject_gate.lua).
  if detail.blocks_resume and first.action == "resume" and not command.has(first, IGNORE) then
    command.end_with(first, IGNORE)
  end
  if failure.code == "gate.not_planned" and first.action == "resume" and not run.start.fleet then
    return text.append(after_unplanned_change(run), { unpack(commands, 2) })
  end
  local open, asked, base = open_questions.of(run), next_commands.asked(run)
  local leading = base and text.map(offers.of(asked), function(offer)
    local one = command.but(command.plus(base, offer.options), { action = first.action })
    return meant(one, nil, ("%s (%s)"):format(offers.meaning(offer, true), offer.word), true)
  end) or with_answers(run, open, first, first.action == "resume" or first.action == "rollback")
  if first.action == "resume" and text.find(codes, "procedure.unvisited") then
    -- These commands do not name their answers, so they must not decide about a change whose result is unknown.
    local has_doubt = text.map(base and asked or open.resume, function(one) return not one.has_failed end)[1]
    leading = after_unvisited_steps(run, has_doubt and first or leading[1])
  end
  if first.action == "resume" and not leading[1].is_answer then
    leading[#leading + 1] = past_stuck_step(run, leading[1])
  end
  local inventory = run.start.inventory and run.start.inventory.file
  if inventory and text.map(codes, function(code) return OF_LOGIN[code] end)[1] then
    local corrected = command.with(command.with(leading[1], "--edited", true), "--inventory", inventory)
    table.insert(leading, meant(corrected, nil, "or, after you have corrected the login in the inventory"))
  end
  for i = 2, #commands do text.append(leading, with_answers(run, open, commands[i], false)) end
  return leading
end

return next_commands
