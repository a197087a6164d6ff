-- Questions: ctx:confirm, ctx:choose, ctx:input. Answers come from the journal, the command line or a terminal.
local native = ...

local answers = native.internal("operator/questions/answers")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local pause = native.internal("operator/questions/pause")
local person = native.internal("operator/questions/person")
local replay = native.internal("process/replay")

local raw_pcall, raw_error = native.pcall, error
local fail = frames.fail

---@class procedure.Question
---@field path string
---@field kind "confirm"|"choose"|"input"|"manual"
---@field text string  for the journal and the plan
---@field shown string?  what the person reads instead
---@field prompt string
---@field read fun(line: string): string?  the value of an answer; nil: it is not valid
---@field choices string[]?  nil: any text
---@field lists_choices boolean?  `text` says which answers are valid
---@field default string?
---@field assumed string?  the answer in the plan of a resume
---@field is_perishable boolean?  a resume asks again if nothing was done since the answer
---@field is_danger boolean?  --yes does not answer it
---@field is_undo boolean?  the rollback has already decided about a pause
---@field before fun(outdated: table?)?  called unless the journal answers; `outdated` is the earlier answer

local question = {}

-- Deadlines do not count the time for the answer.
local function at_terminal(ask)
  person.take("the answer to another question")
  local began = native.now()
  local ok, answer = raw_pcall(function()
    -- A colleague may take the run over meanwhile (team/answers.lua).
    if not native.keeps_copy() then return ask() end
    notes.at_question():record({ is_open = true }, true)
    local given = ask()
    notes.at_question():record({ is_open = false }, true)
    return given
  end)
  person.give_back()
  native.move_deadlines(native.now() - began)
  if not ok then raw_error(answer, 0) end
  return answer
end

local MOST_TRIES = 3

local function ask_until(asked)
  if run.resume_plan then return run.resume_plan.ask(asked) end
  return at_terminal(function()
    native.show((asked.shown or asked.text) .. "\n")
    for _ = 1, MOST_TRIES do
      native.show(asked.prompt)
      local line = native.read_line()
      if line == nil then break end
      local answer = asked.read(line)
      if answer ~= nil then return answer end
      native.show("That is not a valid answer. " .. answers.valid_text(asked) .. ".\n")
    end
    fail("procedure.refused", 'the question "' .. asked.path
      .. '" was not answered; nothing that depends on it was started')
  end)
end

---@param path string
---@param text string
---@param choices string[]
---@return procedure.Question
function question.with_choices(path, text, choices)
  local function read(line) return native.internal("front/text").find(choices, line) end
  return { path = path, kind = "choose", text = text, prompt = table.concat(choices, "/") .. "? ", read = read,
    choices = choices }
end

--- `lists_choices`: the text says which answers are valid.
function question.choose_at_terminal(text, choices, lists_choices)
  local asked = question.with_choices("what to do", text, choices)
  asked.lists_choices = lists_choices
  return ask_until(asked)
end

local function yes_or_no(line)
  line = line:lower()
  if line == "y" or line == "yes" then return "yes" end
  if line == "n" or line == "no" or line == "" then return "no" end
end

-- The outermost group that cannot continue if the script rejects the answer. Its later steps depend on the answer.
local function scope_of_answer()
  local frame = frames.current()
  while frame.parent and not (frame.is_item or frame.caught or frame.collects or frame.parent.collects) do
    frame = frame.parent
  end
  return frame.path
end

-- An answer from before a resume without a past holds while its question is the same, unless another one is given.
local function kept_answer(asked, record)
  local is_same = record.text == native.redact_as_stored(asked.text) and asked.read(record.value)
  if not is_same or answers.given(asked.path) then return nil end
  -- A change may follow, after which the usual rule applies.
  native.append("answer", { path = asked.path, kind = asked.kind, text = asked.text, by = "an earlier answer",
    value = record.value })
  return record
end

-- The recorded answer. If nothing was done since a perishable one, a resume asks again: nil, and that record.
local function recorded_answer(asked)
  local record = native.answer(asked.path)
  if not record then return nil end
  local forgotten = run.mode == "run" and not frames.current().is_past and notes.without_past():read()
  if forgotten and record.record < forgotten.record and (asked.kind == "choose" or asked.kind == "input") then
    return kept_answer(asked, record)
  end
  if asked.kind ~= "confirm" or record.value == "yes" then record = native.answer(asked.path, scope_of_answer()) end
  if frames.current().is_past or not asked.is_perishable then return record end
  if record.acted_upon or not run.resuming or frames.replaying_for_cleanup() then return record end
  return nil, record
end

--- JSON's words for the answers of a confirmation.
local BOOLEANS = { ["true"] = "yes", ["false"] = "no" }

local function given_answer(asked)
  local text, by = answers.given(asked.path)
  if text == nil then
    if asked.kind == "confirm" and run.options.yes and not asked.is_danger then return "yes", "--yes" end
    return nil
  end
  local answer = asked.read(text)
  if answer == nil and BOOLEANS[text] then answer = asked.read(BOOLEANS[text]) end
  if answer ~= nil then return answer, by end
  fail("procedure.refused", ('the answer "%s" given for "%s" is not valid; nothing that depends on it was started. %s')
    :format(text, asked.path, answers.valid_text(asked)))
end

--- path -> what the person has answered before the script reached the question
---@type table<string, { text: string, answer: string }?>
local early_answers = {}

--- The answer from the journal, the command line or the terminal. nil: a replay skips the question; it cannot skip one
--- whose answer the script uses.
---@param asked procedure.Question
---@return string?
function question.answer_of(asked)
  local path, kind = asked.path, asked.kind
  local record, outdated = recorded_answer(asked)
  if record then return record.value end
  if (kind == "confirm" or kind == "manual") and replay.skips(path) then return nil end
  if frames.replaying_for_cleanup() then frames.unwind(path) end
  if not asked.is_undo then pause.check(path) end
  if run.resume_plan then return question.plan(asked, outdated and outdated.value or asked.assumed) end
  if asked.before then asked.before(outdated) end
  -- The person needs the state of the blocks for the task, also after this process has ended.
  local block = kind == "manual" and frames.current().block
  while block do block.awaits_task, block = true, block.outer end
  local answer, by = given_answer(asked)
  if answer == nil and asked.default and (run.options.yes or not native.has_terminal()) then
    -- The default must not replace what a person chose before the resume.
    if outdated then return outdated.value end
    answer, by = asked.default, "default"
  end
  local early = early_answers[path]
  if answer == nil and early and early.text == asked.text then answer, by = early.answer, "terminal" end
  early_answers[path] = nil
  if answer == nil then
    if frames.current().block and kind ~= "manual" and not asked.default then
      notes.asked_in_block(path):append { question = path, kind = kind, text = asked.text,
        choices = asked.choices }
    end
    if not native.has_terminal() then answers.refuse(asked) end
    answer, by = ask_until(asked), "terminal"
  end
  answers.note_used(asked, answer, by, scope_of_answer())
  return native.record_value("answer", { path = path, kind = kind, text = asked.text, by = by,
    no_return = kind == "manual" and frames.no_return() or nil }, answer)
end

--- Reports the question and its answer: the given one, else `assumed`.
---@param asked procedure.Question
---@param assumed string?
---@return any
function question.plan(asked, assumed)
  local answer, by = given_answer(asked)
  local taken = by == "--answers" and "; answered " or "; assumed answer: "
  if answer == nil then answer = assumed end
  native.plan_question({ path = asked.path, kind = asked.kind, text = asked.text, answer = answer, by = by },
    "question (" .. asked.kind .. "): " .. asked.text .. (answer == nil and "" or taken .. native.describe(answer)))
  if answer ~= nil then return answer end
  return native.unknown('answer to "' .. asked.path .. '"')
end

--- Raises if no question is allowed here.
---@param name string
---@return string
function question.path_of(name)
  local path = frames.path(name)
  frames.refuse_in_read_only("the question", path)
  return path
end

local function ask(asked, assumed)
  if run.mode == "plan" then return question.plan(asked, assumed) end
  frames.claim("question", asked.path)
  asked.assumed = assumed
  return question.answer_of(asked)
end

local function refuse_after_no(path)
  fail("procedure.refused", 'the answer to "' .. path .. '" was no; nothing that depends on it was started')
end

function question.confirm(name, options)
  local path = question.path_of(name)
  local answer = ask({ path = path, kind = "confirm", text = options.text, prompt = "[y/N] ", read = yes_or_no,
    choices = { "yes", "no" }, is_perishable = true, is_danger = options.is_danger }, "yes") or "yes"
  if answer ~= "yes" then refuse_after_no(path) end
  return true
end

function question.choose(name, options)
  local asked = question.with_choices(question.path_of(name), options.text, options.choices)
  asked.default, asked.is_perishable = options.default, true
  if asked.default and not asked.read(asked.default) then
    fail("procedure.definition", ('the default "%s" of "%s" is not one of its choices'):format(asked.default,
      asked.path))
  end
  return ask(asked, asked.default or options.assume)
end

local function any_line(line) return line ~= "" and line or nil end

function question.input(name, options)
  local path = question.path_of(name)
  if native.is_secret_name((name:gsub("%s+$", ""):gsub("%s+", "_"))) then
    fail("procedure.not_data", 'the answer to "' .. path .. '" is a secret, and the journal stores no secrets;'
      .. " ask for it with ops.secret.input")
  end
  return ask { path = path, kind = "input", text = options.text, prompt = "> ", read = any_line }
end

--- Asks again what an earlier process has asked inside a block without success, before that block is entered.
---@param mark { question: string, kind: "confirm"|"choose"|"input", text: string, choices: string[]? }
function question.ask_early(mark)
  local asked = question.with_choices(mark.question, mark.text, mark.choices or {})
  asked.kind, asked.choices = mark.kind, mark.choices
  if mark.kind == "confirm" then asked.prompt, asked.read = "[y/N] ", yes_or_no end
  if mark.kind == "input" then asked.prompt, asked.read = "> ", any_line end
  local record = native.answer(asked.path)
  if record and not (mark.kind == "confirm" and record.value == "no") or early_answers[asked.path] then return end
  local answer = question.decide(asked)
  early_answers[asked.path] = { text = asked.text, answer = answer }
  if mark.kind == "confirm" and answer == "no" then refuse_after_no(asked.path) end
end

--- Asks a question of opshost itself, and records no answer. Returns the answer, and where it came from.
---@param asked procedure.Question
---@return string
---@return string
function question.decide(asked)
  local answer, by = given_answer(asked)
  if answer then return answer, by end
  if not native.has_terminal() then answers.refuse(asked) end
  return ask_until(asked), "terminal"
end

return question
