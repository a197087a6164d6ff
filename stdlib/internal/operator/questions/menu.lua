-- A question of the engine at a terminal. Besides its own answers, the menu has the other ways out of the stopped run.
-- Those need the run from its start again, so this process ends, and `opshost resume` takes its place.
local native = ...

local next_commands = native.internal("operator/next_commands")
local notes = native.internal("journal/notes")
local open_questions = native.internal("operator/open_questions")
local questions = native.internal("operator/questions/question")
local run = native.internal("process/run")
local text = native.internal("front/text")

local menu = {}

--- The answers about a whole step, and their counterparts about one change.
local FOR_ONE_CHANGE = { restart = "retry", ["skip-rest"] = "skip" }

--- The error with which host/cli/run/procedure_run.cpp starts a resume with these options.
---@param options string[]
---@return table
local function continue_with(options)
  local message = "the operator has chosen to continue with: resume " .. table.concat(options, " ")
  -- A resume keeps its own command line.
  if not run.resuming then
    options[#options + 1] = run.options.yes and "--yes" or nil
    options[#options + 1] = run.options["until"] and "--until=" .. run.options["until"]
    options[#options + 1] = run.options.answers_file and "--answers=" .. run.options.answers_file
  end
  return native.new_error("procedure.refused", message, { detail = { continues_with = options } })
end

---@return history.Run
local function read_history()
  native.internal("operator/rollback_offer").update()
  -- The history is read from the file, which this record brings up to date.
  notes.menu():record(nil, true)
  return native.internal("journal/run").read(native.run_folder())
end

---@param frame table?
---@return { word: string, meaning: string, options: string[]? }[]
local function other_ways(frame)
  local ways, host = {}, frame and frame.item_host
  if run.resume_plan or run.fleet or run.mode == "settle" and not run.rolls_back then return ways end
  local is_forward = run.mode == "run"
  if host and native.internal("operator/questions/skips").may_skip(frame) then
    ways[1] = { word = "skip-host", meaning = ("leave %s as it is, and finish the others"):format(host),
      options = { "--skip-host", host, is_forward and "--answer=half changed=yes" or "--rollback" } }
  end
  local history = is_forward and read_history()
  if history and text.find(history.commands, "rollback", "action")
    and not next_commands.withholds_rollback(history) then
    ways[#ways + 1] = { word = "rollback", options = { "--rollback", "--answer=no undo=yes" },
      meaning = text.join("; ", "undo the run", open_questions.rollback_caution(history)) }
  end
  ways[#ways + 1] = native.open_repair_prompt and { word = "repl", meaning = "look around first" }
  return ways
end

---@param step table
---@param question procedure.Asked
---@param shown string  the text of the question
---@return string  one of its choices, or "stop"
function menu.ask(step, question, shown)
  local frame = step.frame or native.internal("process/frame").current()
  local entries = text.map(question.choices, function(word)
    if question.has_one_change and text.find(question.choices, FOR_ONE_CHANGE[word] or "") then return nil end
    -- A plan continues with the first choice, and nothing would differ the next time.
    return not (word == "again" and run.resume_plan) and { word = word, meaning = question.meanings[word] }
  end)
  text.append(text.append(entries, other_ways(frame)), { { word = "stop", meaning = "change nothing" } })
  local block, lines = frame.block, {}
  while block do
    lines[#lines + 1] = block:is_pending() and ('  still in effect: "%s"'):format(block.path) or nil
    block = block.outer
  end
  lines[#lines + 1] = "Valid answers:"
  for _, entry in ipairs(entries) do lines[#lines + 1] = ("  %-10s %s"):format(entry.word, entry.meaning) end
  while true do
    local word = questions.choose_at_terminal(shown .. table.concat(lines, "\n"),
      text.map(entries, function(entry) return entry.word end), true)
    local options = text.find(entries, word, "word").options
    if options then
      native.record("decided", { path = step.path, answer = word, by = "terminal" })
      run.abort(continue_with(options))
    end
    if word ~= "repl" then return word end
    native.internal("operator/questions/repair").look_around(step)
  end
end

--- For on_failure = "ask". True: the run rolls back in this process.
---@param failure any
---@return boolean
function menu.after_failure(failure)
  local history = read_history()
  local prompt = text.join(" ", "Stop here (it can be resumed), roll back, or retry?",
    open_questions.rollback_caution(history))
  local choices = { "stop", "rollback", "retry" }
  if next_commands.withholds_rollback(history) then
    prompt, choices = "Stop here (it can be resumed), or retry?", { "stop", "retry" }
  end
  local answer = questions.choose_at_terminal(("The run failed: %s\n%s"):format(tostring(failure), prompt), choices)
  if answer ~= "retry" then return answer == "rollback" end
  error(continue_with(text.append({ "--on-failure=ask" }, text.map(open_questions.of(history).resume, function(question)
    return question.has_failed and ("--answer=%s=retry"):format(question.key)
  end))), 0)
end

return menu
