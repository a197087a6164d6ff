-- The commands that answer the open questions of a run. Each also retries the other changes that are known to have
-- failed, so that it is not refused because of them. Every other answer in a command is explained above it.
local native = ...

local command = native.internal("operator/command")
local text = native.internal("front/text")

local offers = {}

--- Questions that get commands of their own, and failed changes that a command names one by one.
local MOST_LISTED, MOST_NAMED = 3, 20

---@class history.Offer
---@field word string
---@field questions procedure.OpenQuestion[]  that get this answer
---@field options history.Option[]  to add to the command
---@field other history.Offer?  the command also answers these questions of another kind

---@param all procedure.OpenQuestion[]
---@param chosen procedure.OpenQuestion[]
---@param word string
---@return history.Offer
local function offer(all, chosen, word)
  local words, retries, is_chosen = {}, {}, {}
  for _, question in ipairs(chosen) do is_chosen[question] = true end
  for _, question in ipairs(all) do
    if question.has_failed and (word == "retry" or not is_chosen[question]) then
      retries[#retries + 1] = command.answer(question.key, "retry")
    elseif is_chosen[question] and word ~= "again" then
      local is_for_step = word == "restart" or word == "skip-rest"
      words[#words + 1] = command.answer(is_for_step and question.step_key or question.key, word)
    end
  end
  if #retries > MOST_NAMED and #retries + #words == #all then retries = command.options("--in-doubt", "retry") end
  return { word = word, questions = chosen, options = text.append(retries, words) }
end

--- The questions with the same first two answers as the first one, and the others.
---@param questions procedure.OpenQuestion[]
---@return procedure.OpenQuestion[] alike
---@return procedure.OpenQuestion[] others
local function split_by_kind(questions)
  local alike, others = {}, {}
  for _, question in ipairs(questions) do
    local first, second = unpack(questions[1].choices)
    local is_swapped = question.choices[1] == second and question.choices[2] == first
    local has_same_choices = question.choices[1] == first and question.choices[2] == second or is_swapped
    table.insert(question.option == questions[1].option and has_same_choices and alike or others, question)
  end
  return alike, others
end

---@param questions procedure.OpenQuestion[]
---@return procedure.OpenQuestion[]
local function undecided_of(questions)
  return text.map(questions, function(question) return not question.has_failed and question end)
end

--- For questions of two kinds, each pair of their usual answers. A command with one answer would only ask again.
---@param questions procedure.OpenQuestion[]
---@return history.Offer[]?  nil: there is one kind, or more than two
local function pairs_of(questions)
  local first_kind, rest = split_by_kind(undecided_of(questions))
  local second_kind, further = split_by_kind(rest)
  if not second_kind[1] or further[1] then return nil end
  local list = {}
  for _, word in ipairs(text.append({}, first_kind[1].choices, 2)) do
    for _, other_word in ipairs(text.append({}, second_kind[1].choices, 2)) do
      local one = offer(questions, first_kind, word)
      one.other = offer(second_kind, second_kind, other_word)
      text.append(one.options, one.other.options)
      table.insert(list, one)
    end
  end
  return list
end

--- First the answers for all questions of a kind, then those for single ones.
---@param questions procedure.OpenQuestion[]
---@return history.Offer[]
function offers.of(questions)
  local undecided = undecided_of(questions)
  local listed, list = undecided[1] and undecided or questions, {}
  local alike = split_by_kind(listed)
  -- Changes that are known to have failed get only `retry` together.
  local most_shared = undecided[1] and 2 or 1
  local shared_answers = alike[2] and math.min(most_shared, #listed[1].choices) or 0
  local is_offered = {}
  for position = 1, shared_answers do
    list[position] = offer(questions, alike, listed[1].choices[position])
    is_offered[command.options_text(list[position].options)] = true
  end
  for _, question in ipairs(text.append({}, listed, MOST_LISTED)) do
    for _, word in ipairs(question.choices) do
      local one = offer(questions, { question }, word)
      local options = command.options_text(one.options)
      list[#list + 1], is_offered[options] = not is_offered[options] and one or nil, true
    end
  end
  return list
end

---@param one history.Offer
---@return string
local function steps_of(one)
  return one.questions[2] and ("in all %d steps"):format(#one.questions) or '"' .. one.questions[1].path .. '"'
end

--- What an offer does, and where, if that is not the only question.
---@param one history.Offer
---@param has_others boolean
---@return string
function offers.meaning(one, has_others)
  return text.join(": ", (has_others or one.questions[2]) and steps_of(one), one.questions[1].meanings[one.word])
end

--- The same as the purpose of a command, which has a colon only in a step's path and before that command.
---@param one history.Offer
---@return string
function offers.clause(one)
  local meaning = (one.questions[1].meanings[one.word] or ""):gsub(": ", ", ")
  return ("%s%s (%s)"):format(one.questions[2] and "" or "for ", text.join(", ", steps_of(one), meaning), one.word)
end

--- The end of a question without a terminal.
---@param questions procedure.OpenQuestion[]
---@param base history.Command  that continues the run
---@param most integer?  commands; default: all
---@return string[] lines
---@return string[] left_out  the answers that get no command
---@return integer count  of the commands
function offers.lines(questions, base, most)
  local lines = { "There is no terminal to ask what to do. Check the state, then run one of these commands:" }
  local all, left_out, count = pairs_of(questions) or offers.of(questions), {}, 0
  for _, one in ipairs(all) do
    -- `skip-rest` is rarely right, so it makes room for a later answer.
    if most and (count == most or one.word == "skip-rest" and #all > most) then
      left_out[#left_out + 1] = questions[2] and "answers for single steps" or one.word
    else
      count = count + 1
      lines[#lines + 1] = ("  %-10s %s"):format(one.word, offers.meaning(one, questions[2] ~= nil))
      lines[#lines + 1] = one.other and ("  %-10s and %s"):format(one.other.word, offers.meaning(one.other, true))
      lines[#lines + 1] = (" "):rep(13) .. command.line(command.plus(base, one.options))
    end
  end
  local first = questions[1]
  local has_option = first.option == "in_doubt"
    and (text.find(first.choices, "retry") or text.find(first.choices, "skip"))
  lines[#lines + 1] = text.join("; ", "--answer may be repeated",
    has_option and "--in-doubt retry or skip answers for all changes in doubt")
  return lines, left_out, count
end

return offers
