-- Asks the operator whether a step may run again whose goal does not tell: it sent an unrepeatable change and did not
-- come to its end; it was done before a clean-up ran, which may have undone it; or it failed in a `try` before that
-- clean-up. Each kind has its own option, so that "send it again" for one kind never repeats a step of another.
local native = ...

local run = native.internal("procedure/run")
local plain_calls = native.internal("front/plain_calls")

local raw_error = error

local doubt = {}

local MOST_NAMED = 10

local CUT_OFF = {
  option = "--in-doubt",
  key = "in_doubt",
  state = "did not finish, and what it sent may have been applied",
  skip = "treat it as done",
}
local REOPENED = {
  option = "--reopened",
  key = "reopened",
  state = "was done, but a clean-up ran since and may have undone it. It sent",
  skip = "it is still done",
}
-- Its function has returned, or its command has succeeded, but its end was not recorded. --in-doubt answers too.
local ENDED = setmetatable({}, { __index = REOPENED })
local REVERTED = {
  option = REOPENED.option,
  key = REOPENED.key,
  state = "was done, but its target is back in the state before it. Somebody may have reverted it, or a later command"
    .. " in its handler's body has done that on purpose. The handler has yet to run. The step sent",
  skip = "leave the target as it is",
}
local GIVEN_UP = {
  option = "--in-try",
  key = "in_try",
  state = "did not succeed, and the run continued without it. A clean-up ran since; it or a repeated step may have"
    .. " undone what the step sent. If the step succeeds now, the run still takes the branch for its failure. It sent",
  skip = "leave it, and the steps after it in the `try`, as they are",
}
local UNREACHED = {
  option = GIVEN_UP.option,
  key = GIVEN_UP.key,
  state = "may have been undone by a clean-up. The resume cannot repeat it, because the function of its `try` ends"
    .. " before the step. It sent",
  skip = "its changes are still there, or you have made them again",
  cannot_retry = true,
}

local function text(step, kind, failure)
  local sent = plain_calls(native.attempt_text(step.path))
  return 'The step "' .. step.path .. '" ' .. kind.state .. ":\n" .. (sent == "" and "  nothing\n" or sent)
    .. (kind == REOPENED and step.later_step
      and "Running it again may delete or overwrite the work of later steps.\n" or "")
    .. (failure and "  " .. tostring(failure) .. "\n" or "")
end

local function others_text(step)
  local others = step.also_unreached or native.also_in_doubt(step.path)
  -- The journal alone does not show which repeatable steps need an answer.
  local further = step.later_step and "An option also answers for every further step in this situation.\n" or ""
  if #others == 0 then return further end
  local names = {}
  for i = 1, math.min(#others, MOST_NAMED) do names[i] = '"' .. others[i] .. '"' end
  local unless = step.also_unreached and "" or ", if their `done` cannot decide"
  return "The answer also applies to these steps" .. unless .. ": " .. table.concat(names, ", ")
    .. (#others > MOST_NAMED and " and " .. #others - MOST_NAMED .. " more" or "") .. ".\n" .. further
end

local ASKED = "asked about reopened steps"

-- An answer to the question about one step must not delete data in a step that the operator has not seen.
local function is_meant_for_other_step(step)
  return step.may_delete and native.recorded("fact", ASKED) and not native.recorded("fact", ASKED .. ": " .. step.path)
end

local function asked_fact(step) return "asked about: " .. step.path end

--- The command that continues the run with this answer, on a line of its own.
local function command_line(option, answer)
  local command = native.internal("procedure/questions/answers").resume_command()
    .. (run.is_edited and " --edited" or "")
  for _, other in ipairs { CUT_OFF, REOPENED, GIVEN_UP } do
    local given = other.option ~= option and run.options[other.key]
    if given then command = ("%s %s %s"):format(command, other.option, given) end
  end
  return ("%s %s %s\n"):format(command, option, answer)
end

--- A line for each answer. With `option`, its command follows; ending/failure.lua looks for the first line.
local function answers_text(choices, meanings, option)
  local answers = not option and "Valid answers:\n"
    or "There is no terminal to ask what to do. Check the state, then run one of these commands:\n"
  for _, choice in ipairs(choices) do
    answers = answers .. ("  %-10s %s\n"):format(choice, meanings[choice])
      .. (option and choice ~= "stop" and (" "):rep(13) .. command_line(option, choice) or "")
  end
  return answers:sub(1, -2)
end

local function refuse_without_terminal(step, kind, failure)
  if kind.key == REOPENED.key then run.awaits_reopened = true end
  if kind.key == CUT_OFF.key then native.append("fact", { path = asked_fact(step), value = true }, true) end
  if kind == REOPENED then
    native.append("fact", { path = step.may_delete and ASKED .. ": " .. step.path or ASKED, value = true }, true)
  end
  raw_error(native.new_error("answer.needed", text(step, kind, failure) .. others_text(step)
    .. answers_text(kind.cannot_retry and { "skip", "stop" } or { "retry", "skip", "stop" },
      { retry = "send it again", skip = kind.skip, stop = "change nothing" }, kind.option), { cause = failure }), 0)
end

function doubt.refuse(step)
  raw_error(native.new_error("procedure.refused", 'the step "' .. step.path
    .. '" is in doubt, and the answer was to stop; check what it changed, then resume',
    { detail = { is_in_doubt = true } }), 0)
end

--- Decides whether the step runs again, about which a person was asked already. Holds until its next attempt.
function doubt.answer_next(step, answer)
  step.decided = answer
end

--- Who decided to skip the step: a person, or the option that said so.
function doubt.by(step)
  return step.decided_by == "terminal" and native.person() or step.decided_by
end

-- The answers of --in-doubt that repeat or drop finished work hold for one step. This is its path.
local single_step
-- Open while that step runs; nil: it has ended.
local single_step_ends

--- True if the operator has had this step in mind: it is from an earlier process, which has asked about it, or has left
--- no other step in doubt.
local function is_meant_for(step)
  local asked, record = native.recorded("fact", asked_fact(step)), native.step_state(step.path)
  if not step.is_taken_on then return false end
  return asked and asked.record > (record and record.attempted or 0) or native.also_in_doubt(step.path)[1] == nil
end

--- The answer of --in-doubt for this step; nil: it has none.
local function given_answer(step)
  local answer = run.options.in_doubt
  if answer ~= "restart" and answer ~= "skip-rest" and answer ~= "continue" then return answer end
  if not is_meant_for(step) then return nil end
  if answer == "continue" then return answer end
  if single_step then return nil end
  single_step, single_step_ends = step.path, native.latch()
  return answer
end

--- Call it when a step or an undo has ended or failed.
function doubt.end_step(step)
  if single_step ~= step.path or not single_step_ends then return end
  native.open_latch(single_step_ends)
  single_step_ends = nil
end

--- The error of a question would stop a parallel step in the middle of its restart.
local function await_single_step(step)
  if single_step_ends and single_step ~= step.path then
    native.wait_latch(single_step_ends, ('the end of the step "%s"'):format(single_step), true)
  end
end

local function record_answer(step, answer, by)
  step.decided_by = by
  native.record("decided", { path = step.path, answer = answer, by = by })
  return answer
end

--- With api = 1 a function has one unrepeatable change, so the answers about the whole function mean the same.
local FOR_WHOLE_FUNCTION = { restart = "retry", ["skip-rest"] = "skip", retry = "retry", skip = "skip", stop = "stop" }

local function ask(step, kind, failure)
  local answer, by = run.options[kind.key], kind.option
  if kind.key == CUT_OFF.key then answer = FOR_WHOLE_FUNCTION[given_answer(step)] end
  if not answer and kind == ENDED then answer, by = FOR_WHOLE_FUNCTION[given_answer(step)], CUT_OFF.option end
  if not answer or answer == "retry" and (kind.cannot_retry or kind == REOPENED and is_meant_for_other_step(step)) then
    await_single_step(step)
    if not native.has_terminal() then refuse_without_terminal(step, kind, failure) end
    answer = native.internal("procedure/questions/question").choose_at_terminal(text(step, kind, failure),
      kind.cannot_retry and { "skip", "stop" } or { "retry", "skip", "stop" })
    by = "terminal"
  end
  return record_answer(step, answer, by)
end

--- "retry": run it again; "skip": take it as done; "stop". `failure`: of the attempt that has just lost a reply.
function doubt.decide(step, failure)
  if failure then return ask(step, CUT_OFF, failure) end
  local record = native.step_state(step.path)
  local has_ended = record.acted and record.reopened and not step.options.done and not step.options.verify
  return step.decided
    or ask(step, record.given_up and GIVEN_UP or record.was_done and REOPENED or has_ended and ENDED or CUT_OFF)
end

--- The same for an attempt that cannot continue, for this reason.
function doubt.decide_whole(step, reason)
  local kind = setmetatable({ state = ("cannot continue, because %s. It sent"):format(reason) }, { __index = CUT_OFF })
  local answer = step.decided or ask(step, kind)
  if answer == "stop" then doubt.refuse(step) end
  return answer
end

--- The answer of --in-doubt, if it is this one and is for this step. It needs no question.
function doubt.takes(step, answer)
  if run.options.in_doubt ~= answer or step.has_used_option or not given_answer(step) then return nil end
  step.has_used_option = true
  return record_answer(step, answer, CUT_OFF.option)
end

--- An option for a kind of question answers this one only if the operator has added it after seeing the question.
local function answer_of_option(step, question, asked)
  local option = run.options.in_doubt
  if question.of_reopened and run.options.reopened then return question.of_reopened[run.options.reopened] end
  if step.options and (option == "restart" or option == "skip-rest") then return given_answer(step) end
  return (option == "stop" or asked and asked.in_doubt ~= option) and option
end

--- A question with a `key`, which --answer takes. Its answer is recorded, and holds in later processes.
local function choose_by_key(step, question, is_valid)
  local answers, mark = native.internal("procedure/questions/answers"), "question " .. question.key
  local asked = native.recorded("mark", mark)
  if asked and is_valid(asked.answer) and not (step.used_keys or {})[question.key] then
    step.used_keys = step.used_keys or {}
    step.used_keys[question.key] = true
    return asked.answer
  end
  local answer, by = answers.given(question.key), "--answer"
  if not is_valid(answer) then answer, by = answer_of_option(step, question, asked), CUT_OFF.option end
  if asked and asked.answer == answer then answer = nil end
  local shown = question.text:gsub("\n.*", plain_calls)
  if not is_valid(answer) and native.has_terminal() then
    answer, by = native.internal("procedure/questions/question").choose_at_terminal(
      shown .. answers_text(question.choices, question.meanings), question.choices), "terminal"
  end
  if is_valid(answer) then
    native.append("mark", { path = mark, answer = answer ~= "stop" and answer or nil })
    return record_answer(step, answer, by)
  end
  native.append("mark", { path = mark, in_doubt = run.options.in_doubt }, true)
  local lines = { shown .. "There is no terminal to ask what to do. Check the state, then run one of these commands:" }
  local function add(word, meaning, command)
    lines[#lines + 1] = ("  %-10s %s\n%s%s"):format(word, meaning, (" "):rep(13), (command:gsub("%s+$", "")))
  end
  if question.without_answer then add("", question.without_answer, command_line("", "")) end
  for _, word in ipairs(question.choices) do
    if word ~= "stop" then
      add(word, question.meanings[word], command_line("--answer", native.shell_word(question.key .. "=" .. word)))
    end
  end
  raw_error(native.new_error("answer.needed", table.concat(lines, "\n")), 0)
end

--- Asks a question about the whole run. Without an answer it ends the run, and starts no rollback: an error would count
--- as the failure of one host, or be caught by the script.
function doubt.halt(question)
  if run.aborted then raw_error(run.aborted, 0) end
  question.meanings.stop = "change nothing"
  local ok, answer = native.pcall(doubt.choose, { path = question.path }, question)
  if ok and answer ~= "stop" then return answer end
  if native.is_stop(answer) then raw_error(answer, 0) end
  run.aborted = native.new_stop("procedure.aborted", "the run needs a decision")
  run.aborted.is_refusal, run.aborted.is_question = true, true
  run.aborted.failure = not ok and answer
    or native.new_error("procedure.refused", ('the answer about "%s" was to stop'):format(question.path))
  raw_error(run.aborted, 0)
end

--- Asks a question that --in-doubt answers. `question` has text, choices, meanings (by choice), and maybe failure.
function doubt.choose(step, question)
  local function is_valid(answer) return native.internal("front/text").find(question.choices, answer) ~= nil end
  if question.key then return choose_by_key(step, question, is_valid) end
  local decided = step.decided
  step.decided = nil
  if decided and is_valid(decided) then return decided end
  -- The operator has not seen a doubt that arises in a resume, and an answer must not repeat a change without end.
  local is_open = not step.has_used_option and (step.is_taken_on or not run.resuming or run.options.in_doubt == "stop")
  local given = is_open and is_valid(run.options.in_doubt or "") and given_answer(step)
  if given then
    step.has_used_option = true
    return record_answer(step, given, CUT_OFF.option)
  end
  await_single_step(step)
  -- The first line may compare two calls that differ only in their options.
  local shown = question.text:gsub("\n.*", plain_calls)
    .. (question.failure and "  " .. tostring(question.failure) .. "\n" or "")
  if run.options.in_doubt then
    shown = shown .. ("--in-doubt %s does not answer this question%s.\n"):format(run.options.in_doubt,
      is_valid(run.options.in_doubt) and ": it was given for another doubt" or "")
  end
  if native.has_terminal() then
    return record_answer(step, native.internal("procedure/questions/question").choose_at_terminal(
      shown .. answers_text(question.choices, question.meanings), question.choices), "terminal")
  end
  native.append("fact", { path = asked_fact(step), value = true }, true)
  local others = (is_valid("retry") or is_valid("skip")) and others_text(step) or ""
  raw_error(native.new_error("answer.needed", shown
    .. others:gsub("^The answer also applies", "retry and skip also apply")
    .. answers_text(question.choices, question.meanings, CUT_OFF.option), { cause = question.failure }), 0)
end

--- Asks whether a finished ready step runs again whose target is back in the state before it.
---@param path string
---@return boolean
function doubt.repeats_reverted(path)
  local step, fact = { path = path }, "stays reverted: " .. path
  if native.recorded("fact", fact) then return false end
  local answer = ask(step, REVERTED)
  if answer == "stop" then doubt.refuse(step) end
  if answer == "skip" then native.append("fact", { path = fact, value = true }) end
  return answer == "retry"
end

--- Raises unless the operator accepts that the resume does not reach these reopened steps. `failure`: the error that
--- has ended the function of their `try`, if any.
function doubt.confirm_unreached(paths, failure)
  while #paths > 0 do
    local step = { path = table.remove(paths, 1), also_unreached = paths }
    if ask(step, UNREACHED, failure) == "stop" then doubt.refuse(step) end
  end
end

return doubt
