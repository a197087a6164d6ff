-- Answers on the command line: reads --answer and --answers, and prints the command that gives a missing one.
local native = ...

local command = native.internal("operator/command")
local run = native.internal("process/run")
local text = native.internal("front/text")

local fail = native.internal("process/frame").fail

local answers = {}

local MOST_COMMANDS = 10

--- The perishable answers of this process, which the next resume may ask for again.
---@type { path: string, answer: string, scope: string }[]
local perishable = {}
--- The words of --answer that the journal now has.
---@type table<string, true?>
local is_used = {}

--- Reads the file of --answers. A null is no answer.
---@param json string
---@return table<string, any>
function answers.parse(json)
  local usage = '--answers takes a JSON file such as {"path": answer}'
  local decoded = native.decode_text(json)
  if decoded.problem then fail("usage.option", usage .. "; " .. decoded.problem) end
  local parsed = native.parse_json(decoded.text)
  if parsed == nil then
    -- This reader names the place of a mistake.
    local ok, failure = native.pcall(native.globals.require("data").from_json, json, { file = "the file" })
    if not ok then fail("usage.option", usage .. "; " .. native.to_error(failure).message) end
  end
  if type(parsed) ~= "table" or parsed[1] ~= nil then fail("usage.option", usage) end
  for path, answer in pairs(parsed) do
    if rawequal(answer, native.null) then parsed[path] = nil end
  end
  return parsed
end

--- A path may contain "=", so the word is not split in advance. The last word for a path counts.
---@param path string
---@return string?
local function word_for(path)
  local words = run.options.answer_words or {}
  for i = #words, 1, -1 do
    if text.starts(words[i], path .. "=") then return words[i] end
  end
end

--- Journals and saved plans call both options "--answers".
---@param path string
---@return string? answer
---@return string? by
function answers.given(path)
  local word, from_file = word_for(path), (run.options.answers or {})[path]
  if word then return word:sub(#path + 2), "--answers" end
  if from_file == nil then return nil end
  if type(from_file) == "table" then
    fail("usage.option", ('--answers has a list or an object for "%s"; give a text'):format(path))
  end
  return tostring(from_file), "--answers"
end

--- Call it for each answer that is recorded.
---@param asked procedure.Question
---@param answer string
---@param by string
---@param scope string  see native.answer
function answers.note_used(asked, answer, by, scope)
  local word = word_for(asked.path)
  if word then is_used[word] = true end
  local is_repeated = by == "--yes" or by == "--answers" and (word or not run.options.answers_file)
  if asked.is_perishable and is_repeated then
    table.insert(perishable, { path = asked.path, answer = answer, scope = scope })
  end
end

--- "Valid answers: yes, no"
---@param asked procedure.Question
---@return string
function answers.valid_text(asked)
  if not asked.choices then return "Valid answers: any text that is not empty" end
  return (asked.choices[2] and "Valid answers: " or "Valid answer: ") .. text.quoted(asked.choices)
end

---@param word string  of --answer
function answers.note_recorded(word) is_used[word] = true end

--- The command that continues this process, with all of its options that the next one needs again.
---@param except string?  the path of a question whose answer is left out
---@return history.Command
---@return string[]  the paths of the questions that are answered a second time
function answers.resume_command(except)
  local options, repeated = command.options("--rollback", run.rolls_back or run.mode == "rollback"), {}
  local obstacles = run.options.obstacles ~= "postpone" and run.options.obstacles
  text.append(options, command.kept_options(run.options, "process", { obstacles = obstacles }))
  for _, given in ipairs(run.mode == "run" and perishable or {}) do
    if not native.answer(given.path, given.scope).acted_upon then
      options[#options + 1], repeated[#repeated + 1] = command.answer(given.path, given.answer), given.path
    end
  end
  for _, word in ipairs(run.options.answer_words or {}) do
    local is_needed = not is_used[word] and not (except and text.starts(word, except .. "="))
    options[#options + 1] = is_needed and command.answer(word:match("^(.-)=(.*)$")) or nil
  end
  local base = run.options.resume_command or { verb = "resume", run = native.run_folder().id }
  return command.plus(base, options), repeated
end

--- The line that continues this process without these hosts.
---@param hosts string[]
---@return string
function answers.line_without(hosts)
  return command.line(command.with(answers.resume_command(), "--skip-host", hosts))
end

--- One line for each of these answers: the command that gives it.
---@param path string
---@param choices string[]
---@return string
function answers.commands(path, choices)
  local base, repeated = answers.resume_command(path)
  return table.concat(text.map(choices, function(choice)
    return "  " .. command.line(command.plus(base, { command.answer(path, choice) })) .. "\n"
  end)) .. (repeated[1] and ("A resume asks %s again, so the command repeats what you answered. Check that it still"
    .. " holds.\n"):format(text.quoted(repeated)) or "")
end

--- Raises the error of a question without a terminal. Its last line is no command, because the error code follows it.
---@param asked procedure.Question
function answers.refuse(asked)
  local choices = asked.kind == "confirm" and { "yes" } or asked.choices or {}
  local has_placeholder = not choices[1] or #choices > MOST_COMMANDS
  if has_placeholder then choices = { "ANSWER" } end
  local ending = ("There is no terminal. %s. %s:\n%s`opshost run` takes --answer, too, or a JSON file with --answers")
    :format(answers.valid_text(asked), has_placeholder and "Put yours in place of ANSWER" or "Answer with",
      answers.commands(asked.path, choices))
  local message = ('the question "%s" needs an answer: %s\n%s'):format(asked.path, asked.shown or asked.text, ending)
  local internal = { names_question = true, question = { answer_lines = #text.lines(ending), commands = #choices } }
  error(native.new_error("answer.needed", message, { detail = { internal = internal } }), 0)
end

return answers
