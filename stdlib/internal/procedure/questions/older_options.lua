-- --in-doubt, --reopened and --in-try: answers to a kind of question, for all steps that have it.
local native = ...

local run = native.internal("procedure/run")

local older_options = {}

local ASKED = "asked about reopened steps"
--- With api = 1 a function has one unrepeatable change, so the answers about the whole function mean the same.
local FOR_WHOLE_FUNCTION = { restart = "retry", ["skip-rest"] = "skip", retry = "retry", skip = "skip", stop = "stop" }
older_options.FOR_WHOLE_FUNCTION = FOR_WHOLE_FUNCTION

--- `restart` and `skip-rest` repeat or drop finished work, so they hold for one step.
local has_used_single = false

--- True if an earlier process has asked about the step's last attempt.
---@param path string
---@return boolean
function older_options.was_asked(path)
  local asked = native.recorded("fact", "asked about: " .. path)
  return asked ~= nil and asked.record > ((native.step_state(path) or {}).attempted or 0)
end

---@param step table
---@param question procedure.OpenQuestion
function older_options.note_asked(step, question)
  local path = question.option ~= "reopened" and "asked about: " .. step.path
    or step.may_delete and ASKED .. ": " .. step.path or ASKED
  native.append("fact", { path = path, value = true }, true)
end

--- The word of --in-doubt, if the operator has had this step in mind: it is the only one in doubt, or was asked about.
--- After a question about several steps, nothing tells which one the operator has finished by hand.
---@param step table
---@return string?
function older_options.in_doubt_for(step)
  local word = run.options.in_doubt
  if word ~= "restart" and word ~= "skip-rest" and word ~= "continue" then return word end
  local others = native.also_in_doubt(step.path)
  if not step.is_taken_on or others[1] and not older_options.was_asked(step.path) then return nil end
  if word == "continue" then return word end
  for _, other in ipairs(word == "skip-rest" and others or {}) do
    if older_options.was_asked(other) then has_used_single = true end
  end
  if has_used_single then return nil end
  has_used_single = true
  return word
end

---@param step table
---@param question procedure.OpenQuestion
---@return string? answer
---@return string option
local function for_whole_function(step, question)
  local word = question.option ~= "in_doubt" and run.options[question.option]
  if word then
    -- An answer to the question about one step must not delete data in a step that the operator has not seen.
    local is_unseen = step.may_delete and native.recorded("fact", ASKED)
      and not native.recorded("fact", ASKED .. ": " .. step.path)
    return not (word == "retry" and is_unseen) and word or nil, "--" .. question.option:gsub("_", "-")
  end
  -- --in-doubt also answers for a reopened step whose end was not recorded.
  local applies = question.option == "in_doubt"
    or question.option == "reopened" and not native.step_state(step.path).ever_finished
  return applies and FOR_WHOLE_FUNCTION[older_options.in_doubt_for(step) or ""] or nil, "--in-doubt"
end

--- The answer may not be valid for the question.
---@param step table
---@param question procedure.Asked
---@param asked table?  the mark of an earlier process that has had this question
---@return string? answer
---@return string option
function older_options.answer(step, question, asked)
  local word = run.options.in_doubt
  if question.is_whole then return for_whole_function(step, question) end
  if question.of_reopened and run.options.reopened then
    return question.of_reopened[run.options.reopened], "--reopened"
  end
  if word == "stop" then return word, "--in-doubt" end
  local is_for_step = question.step_key and step.is_taken_on and (word == "restart" or word == "skip-rest")
  if not question.option and not is_for_step then
    -- The option was meant for a change in doubt, unless the operator has added it after seeing this question.
    return asked and asked.in_doubt ~= word and word or nil, "--in-doubt"
  end
  -- The operator has not seen a doubt that arises in a resume, and an answer must not repeat a change without end.
  local is_open = not step.has_used_option and (step.is_taken_on or not run.resuming)
    and native.internal("front/text").find(question.choices, word or "")
  word = is_open and older_options.in_doubt_for(step) or nil
  step.has_used_option = step.has_used_option or word ~= nil
  return word, "--in-doubt"
end

return older_options
