-- Completes the commands that the state of a run allows (host/cli/history/run_words.cpp) with the options that its last
-- failure makes necessary.
local native = ...

local offers = native.internal("history/offers")
local open_questions = native.internal("history/open_questions")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@class history.NextCommand
---@field action string  resume, rollback, cleanup or skip; keep, restore and revert answer obstacles
---@field purpose string  "to continue", "or roll back with"
---@field command string
---@field is_answer boolean?  it is one of several that answer a question
---@field is_by_hand boolean?  it says that the operator has made a failed change

local next_commands = {}

--- The errors that another login in the inventory cures.
local OF_LOGIN = { ["ssh.key"] = true, ["ssh.auth"] = true, ["ssh.as_user"] = true, ["mysql.auth"] = true }

--- The error that has ended the last process.
---@param run history.Run
---@return table
local function last_failure(run)
  local session = run.sessions[#run.sessions]
  return session and session.result and session.result.error or {}
end

--- The codes of an error, or of the failed items in it.
---@param failure table
---@return string[]
function next_commands.codes_of(failure)
  local items = failure.code == "group.failed" and type(failure.detail) == "table" and failure.detail.items
  return type(items) == "table" and text.map(items, function(item) return item.code end) or { failure.code }
end

--- The options of the last process that hold for one process only.
---@param run history.Run
---@return string
local function options_again(run)
  local first, words = run.sessions[#run.sessions].first, {}
  local is_edited = first.edited or first.accepts_edits or first.k == "session" and first.hosts
  words[#words + 1] = is_edited and " --edited" or nil
  words[#words + 1] = first.ignored_runs and " --ignore-later-runs" or nil
  for _, host in ipairs(first.skip_hosts or {}) do words[#words + 1] = " --skip-host " .. native.shell_word(host) end
  for _, path in ipairs(first.skip_steps or {}) do words[#words + 1] = " --skip-step " .. native.shell_word(path) end
  return table.concat(words)
end

---@param one history.NextCommand
---@return history.NextCommand
local function as_alternative(one)
  return { action = one.action, purpose = (one.purpose:gsub("^to ", "or ")), command = one.command }
end

---@param run history.Run
---@param one history.NextCommand
---@return "resume"|"rollback"|"cleanup"
local function direction_of(run, one)
  if one.action == "cleanup" then return "cleanup" end
  return (run.is_bound_to_rollback or one.command:find(" --rollback", 1, true)) and "rollback" or "resume"
end

--- A rollback that has failed for another reason needs its --obstacles and its --edited again.
---@param run history.Run
---@return history.NextCommand[]
local function with_last_answer(run)
  local first = run.sessions[1] and run.sessions[#run.sessions].first or {}
  local answer = text.find({ "keep", "restore", "revert" }, first.obstacles)
  local options = (first.accepts_edits and " --edited" or "") .. (answer and " --obstacles " .. answer or "")
  if options == "" then return run.commands end
  return text.map(run.commands, function(one)
    if direction_of(run, one) ~= "rollback" then return one end
    return { action = one.action, purpose = one.purpose, command = one.command .. options }
  end)
end

--- The commands for programs, too. After a rollback that has listed its obstacles, the answers come first.
---@param run history.Run
---@param failure table?  default: that of the last process
---@return history.NextCommand[]
function next_commands.of(run, failure)
  local detail = (failure or last_failure(run)).detail
  if run.rolled_back or run.abandoned then return run.commands end
  if type(detail) ~= "table" or not detail.obstacles then return with_last_answer(run) end
  local rollback = ("%s resume %s --rollback%s --obstacles "):format(native.program_for_runs(), run.id,
    detail.later_runs and " --ignore-later-runs" or options_again(run))
  local commands = {}
  if detail.can_keep == true then
    commands[1] = { action = "keep", purpose = "to keep these as they are, and roll back the rest",
      command = rollback .. "keep" }
  end
  if detail.can_restore == true then
    commands[#commands + 1] = { action = "restore", command = rollback .. "restore",
      purpose = (commands[1] and "or" or "to") .. " save what is there now, and restore the previous state" }
  end
  if detail.can_revert == true then
    commands[#commands + 1] = { action = "revert", command = rollback .. "revert",
      purpose = (commands[1] and "or" or "to") .. " take back only this run's keys and lines" }
  end
  if not commands[1] then return run.commands end
  return text.append(commands, text.map(run.commands, function(one)
    return one.purpose ~= "or roll back without this step" and as_alternative(one)
  end))
end

---@param run history.Run
---@param one history.Offer
---@param has_others boolean
---@return string?  nil: the answer is rarely right, and only the question offers it
local function purpose_of(run, one, has_others)
  local question = one.questions[1]
  if question.option ~= "in_doubt" or question.choices[1] ~= "retry" then
    return offers.meaning(one, true):gsub('^"', 'for "'):gsub(": ", ", ") .. (" (%s)"):format(one.word)
  end
  local step = run.step[question.path]
  local noun = run.change[step.changes[#step.changes]].call:find("^[%w_]+[:.]run%(") and "command" or "change"
  local where = one.questions[2] and " of each step" or has_others and (' of "%s"'):format(question.path) or ""
  if one.word == "retry" and question.has_failed then
    return ("to retry the failed %s%s and continue%s"):format(noun, has_others and "s" or "",
      run.is_bound_to_rollback and " the rollback" or "")
  end
  if one.word == "retry" then return ("if the %s%s has not taken effect, send it again"):format(noun, where) end
  if one.word ~= "skip" then return nil end
  if not question.has_failed then return "if it has, continue after it" end
  return ("or, if you have done %s by hand"):format(has_others and "the " .. noun .. where or "its work")
end

---@param command string
---@param option string
---@param value string
---@return boolean
local function has_option(command, option, value)
  return (command .. " "):find((" %s %s "):format(option, native.shell_word(value)), 1, true) ~= nil
end

---@param command string
---@param parts string[]  of a path
---@return boolean
local function skips_host_in(command, parts)
  return text.map(parts, function(part) return has_option(command, "--skip-host", part) end)[1] ~= nil
end

---@param run history.Run
---@param command string
---@return boolean
local function skips_changed_host(run, command)
  return text.map(run.steps, function(step)
    return step.changed and skips_host_in(command, step.own_parts)
  end)[1] ~= nil
end

--- The questions that a command will certainly have.
---@param run history.Run
---@param open table<string, procedure.OpenQuestion[]>
---@param command string
---@param direction string
---@return procedure.OpenQuestion[]
local function questions_of(run, open, command, direction)
  return text.map(open[direction], function(question)
    local path = step_kind.forward(question.path)
    local is_skipped = has_option(command, "--skip-step", path)
      or has_option(command, "--skip-step", step_kind.of_block(path, "leave"))
      or skips_host_in(command, (run.step[question.path] or {}).own_parts or text.words(path, "[^/]+"))
    return not question.may_vanish and not is_skipped and question
  end)
end

--- In place of a command that would only ask.
---@param run history.Run
---@param open table<string, procedure.OpenQuestion[]>
---@param plain history.NextCommand
---@param is_first boolean  an alternative gets only its first answers
---@return history.NextCommand[]
local function with_answers(run, open, plain, is_first)
  local direction = direction_of(run, plain)
  local questions, command, purpose = questions_of(run, open, plain.command, direction), plain.command, plain.purpose
  local caution = direction == "rollback" and open_questions.rollback_caution(run)
  if caution then purpose = ("%s (%s)"):format((purpose:gsub(" with$", "")), caution) end
  if plain.action == "skip" and direction == "resume" and skips_changed_host(run, command) then
    command, purpose = command .. offers.option("half changed", "yes"), purpose .. ", which may stay half changed"
  end
  local list = offers.of(questions)
  if list[1] and is_first and run.step[list[1].questions[1].path] then
    return text.map(list, function(one)
      local own = purpose_of(run, one, questions[2] ~= nil)
      return own and { action = plain.action, purpose = own, command = command .. one.options, is_answer = true,
        is_by_hand = one.word == "skip" and one.questions[1].has_failed }
    end)
  end
  local question = list[1] and list[1].questions[1]
  if question and not run.step[question.path] then
    purpose = ('%s, once it is safe to leave "%s"%s'):format((purpose:gsub(" with$", "")), question.path,
      list[1].questions[2] and " and the other blocks" or "")
  elseif question and not question.has_failed then
    list = {}
  end
  return { { action = plain.action, purpose = purpose, command = command .. (list[1] and list[1].options or "") } }
end

--- The questions of the last process, and the others that the journal shows.
---@param run history.Run
---@param shown string  the question in the report, which comes first
---@return procedure.OpenQuestion[]
---@return string?  the command that takes the answers; nil: the engine has asked nothing
function next_commands.asked(run, shown)
  local asked, is_listed, questions = open_questions.asked(run), {}, {}
  if not asked[1] then return {}, nil end
  local command = asked[#asked].command
  local direction = direction_of(run, { action = command:match("opshost (%a+)"), command = command, purpose = "" })
  for _, question in ipairs(text.append(asked, questions_of(run, open_questions.of(run), command, direction))) do
    if not is_listed[question.key] and not is_listed[question.path]
      and not command:find(question.key .. "=", 1, true) then
      table.insert(questions, shown:match('"([^"]*)"') == question.path and 1 or #questions + 1, question)
    end
    is_listed[question.key], is_listed[question.option and question.path or question.step_key or false] = true, true
  end
  return questions, questions[1] and command
end

--- A plain resume would miss the same finished steps again (procedure/present/unvisited.lua).
---@param run history.Run
---@param resume history.NextCommand
---@return history.NextCommand[]
local function after_unvisited_steps(run, resume)
  local session = run.sessions[#run.sessions]
  local options = text.map(run:records_of("mark"), function(mark)
    local is_open = mark.session == session and text.starts(mark.path, "unvisited: ")
    return is_open and offers.option(mark.question, "continue")
  end)
  local commands = { { action = resume.action, command = resume.command:gsub(" %-%-edited", "") .. " --edited",
    purpose = (options[1] and "or" or "to") .. " continue after you have corrected the script" } }
  if options[1] then
    table.insert(commands, 1, { action = resume.action, command = resume.command .. table.concat(options),
      purpose = "to continue without that step, if its work is complete", is_answer = true })
  end
  return commands
end

--- The commands for a person. Programs do not get the answers, because they would run them unchecked.
---@param run history.Run
---@param failure table?  default: that of the last process
---@return history.NextCommand[]
function next_commands.for_people(run, failure)
  failure = failure or last_failure(run)
  -- After a point of no return, only a rollback without the hosts that have passed it may work.
  local commands = text.map(next_commands.of(run, failure), function(one)
    local is_refused = failure.code == "procedure.no_return" and one.action == "rollback"
    return not is_refused and one
  end)
  local first = commands[1]
  if not first then return commands end
  -- Only the process could see these runs, so the stored run's commands lack the option.
  if type(failure.detail) == "table" and failure.detail.are_foreign then
    commands = text.map(commands, function(one)
      local is_checked = one.command:find(" resume ", 1, true) and not one.command:find(" --ignore-later-runs", 1, true)
      return is_checked and { action = one.action, purpose = one.purpose:gsub(" with$", "") .. " anyway",
        command = one.command .. " --ignore-later-runs" } or one
    end)
    return commands
  end
  -- The resume has stopped before a subject of a later run (ensure/resume/later_work.lua).
  if type(failure.detail) == "table" and failure.detail.blocks_resume and first.action == "resume"
    and not first.command:find(" --ignore-later-runs", 1, true) then
    first.command = first.command .. " --ignore-later-runs"
  end
  -- A resume would stop at the same change. The plan prints the resume that follows it.
  if failure.code == "gate.not_planned" and first.action == "resume" and not run.start.fleet then
    commands[1] = { action = first.action, purpose = "to continue, first save a plan of what is left",
      command = ("%s plan --resume %s%s --save %s.json"):format(native.program_for_runs(), run.id, options_again(run),
        run.id) }
    table.insert(commands, 2, { action = first.action, purpose = "or continue without a plan, and without a review",
      command = ("%s resume %s%s --without-plan"):format(native.program_for_runs(), run.id, options_again(run)) })
    return commands
  end
  local open, asked, command = open_questions.of(run), next_commands.asked(run, "")
  local leading = command and text.map(offers.of(asked), function(one)
    return { action = first.action, purpose = ("%s (%s)"):format(offers.meaning(one, true), one.word),
      command = command .. one.options, is_answer = true }
  end) or with_answers(run, open, first, first.action == "resume" or first.action == "rollback")
  if first.action == "resume" and text.find(next_commands.codes_of(failure), "procedure.unvisited") then
    -- These commands do not name their answers, so they must not decide about a change whose result is unknown.
    local has_doubt = text.map(command and asked or open.resume, function(one) return not one.has_failed end)[1]
    leading = after_unvisited_steps(run, has_doubt and first or leading[1])
  end
  local inventory = run.start.inventory and run.start.inventory.file
  if inventory and text.map(next_commands.codes_of(failure), function(code) return OF_LOGIN[code] end)[1] then
    table.insert(leading, { action = first.action, purpose = "or, after you have corrected the login in the inventory",
      command = leading[1].command .. " --edited --inventory " .. native.shell_word(inventory) })
  end
  for i = 2, #commands do text.append(leading, with_answers(run, open, commands[i], false)) end
  return leading
end

return next_commands
