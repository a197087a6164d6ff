-- A command that opshost offers, as a record. Only this module turns one into text, so that no other code has to look
-- into a command line. `tools/lint wording` checks that.
local native = ...

local text = native.internal("front/text")

---@class history.Option
---@field name string?  nil: `value` is an argument
---@field value string?
---@field answer string?  of --answer, whose `value` is then the key of the question
---@field is_joined boolean?  it is written --name=value

--- "or" "roll back" "with"
---@class history.Purpose
---@field lead "to"|"or"|nil
---@field text string
---@field connective string?  leads to the command, unless a remark does
---@field remark string?

---@class history.Command
---@field program string?  default: this one, with its state directory
---@field verb string
---@field run string?
---@field options history.Option[]?  in the order in which they are printed
---@field action string?  resume, rollback, cleanup, skip or abandon; keep, restore and revert answer obstacles
---@field purpose history.Purpose?
---@field skips_step boolean?  of the action `skip`
---@field skipped_host string?  of the action `skip`, if it leaves out one more host
---@field is_answer boolean?  it is one of several that answer a question
---@field is_by_hand boolean?  it says that the operator has made a failed change

local command = {}

--- The options of a process that a printed command keeps: the field of `run.options`, and the option. `only`: just the
--- command that continues the "process" has it, or the one that follows its "plan".
local KEPT = {
  { "edited", "--edited", only = "plan" },
  { "inventory", "--inventory", only = "plan" },
  { "skip_hosts", "--skip-host" },
  { "skip_steps", "--skip-step", only = "process" },
  { "obstacles", "--obstacles", only = "process" },
  { "in_doubt", "--in-doubt", only = "plan" },
  { "ignore_later_runs", "--ignore-later-runs" },
  { "until", "--until", only = "process" },
  -- It would also answer questions that nobody has seen.
  { "yes", "--yes", only = "plan" },
  { "answers_file", "--answers" },
}

--- The options whose values somebody asks for. `of_words` takes the values of the others as arguments.
local HAS_VALUE = { ["--answer"] = true, ["--if-locked"] = true, ["--skip-host"] = true, ["--skip-step"] = true }

---@param name string
---@param value string|boolean|string[]|nil  true: the option has no value; a list repeats it; nil or false omits it
---@return history.Option[]
function command.options(name, value)
  return text.map(type(value) == "table" and value or { value or nil }, function(one)
    return { name = name, value = one ~= true and one or nil }
  end)
end

---@param key string
---@param answer string
---@return history.Option
function command.answer(key, answer) return { name = "--answer", value = key, answer = answer } end

---@param given table  `run.options`
---@param use "process"|"plan"
---@param instead table  values that replace those of `given`
---@return history.Option[]
function command.kept_options(given, use, instead)
  local options = {}
  for _, kept in ipairs(KEPT) do
    local value = instead[kept[1]]
    if value == nil then value = given[kept[1]] end
    if (kept.only or use) == use then text.append(options, command.options(kept[2], value)) end
  end
  return options
end

--- A copy with these fields.
---@param one history.Command
---@param fields table
---@return history.Command
function command.but(one, fields)
  local copy = {}
  for name, value in pairs(one) do copy[name] = value end
  for name, value in pairs(fields) do copy[name] = value end
  return copy
end

--- A copy with more options.
---@param one history.Command
---@param options history.Option[]
---@return history.Command
function command.plus(one, options)
  return command.but(one, { options = text.append(text.append({}, one.options or {}), options) })
end

--- A copy with one more option; see command.options.
---@param one history.Command
---@param name string
---@param value string|boolean|string[]|nil
---@return history.Command
function command.with(one, name, value) return command.plus(one, command.options(name, value)) end

---@param one history.Command
---@param name string
---@param value string?  nil: any
---@return boolean
function command.has(one, name, value)
  return text.map(one.options or {}, function(option)
    return option.name == name and (value == nil or option.value == value)
  end)[1] ~= nil
end

--- Changes the command, so that it ends with this option, which has no value.
---@param one history.Command
---@param name string
---@return history.Command
function command.end_with(one, name)
  one.options = text.map(one.options or {}, function(option) return option.name ~= name and option end)
  table.insert(one.options, { name = name })
  return one
end

--- A copy whose purpose ends with this remark.
---@param one history.Command
---@param remark string
---@return history.Command
function command.remarked(one, remark)
  local purpose = assert(one.purpose)
  return command.but(one,
    { purpose = { lead = purpose.lead, text = purpose.text, remark = (purpose.remark or "") .. remark } })
end

--- Output masks what follows "password=". A backslash before the "=" keeps the command whole.
---@param option history.Option
---@return string
local function option_text(option)
  local word = native.shell_word
  if option.is_joined then return word(option.name .. "=" .. option.value) end
  if not option.answer then return text.join(" ", option.name, option.value and word(option.value)) end
  local whole = word(option.value .. "=" .. option.answer)
  return "--answer " .. (native.redact(whole) == whole and whole or word(option.value) .. "\\=" .. word(option.answer))
end

---@param options history.Option[]
---@return string
function command.options_text(options) return table.concat(text.map(options, option_text), " ") end

--- For the shell.
---@param one history.Command
---@return string
function command.line(one)
  return text.join(" ", one.program or native.program_for_runs(), one.verb, one.run,
    command.options_text(one.options or {}))
end

--- The line of a command that has no options.
---@param verb string
---@param run string
---@return string
function command.plain(verb, run) return command.line { verb = verb, run = run } end

---@param run string
---@param reason string?
---@return history.Command
function command.abandon(run, reason)
  return command.with({ action = "abandon", verb = "abandon", run = run }, "--reason", reason or "TEXT")
end

---@param run string
---@return history.Command
function command.rollback(run) return command.with({ verb = "resume", run = run }, "--rollback", true) end

---@param one history.Command
---@return string
function command.purpose(one)
  local purpose = assert(one.purpose)
  return text.join(" ", purpose.lead, purpose.text, not purpose.remark and purpose.connective) .. (purpose.remark or "")
end

--- "To continue: opshost resume RUN"
---@param one history.Command
---@return string
function command.sentence(one) return text.capitalized(command.purpose(one)) .. ": " .. command.line(one) end

--- What --json has of each command.
---@param commands history.Command[]
---@return { action: string, purpose: string, command: string }[]
function command.documents(commands)
  return text.map(commands, function(one)
    return { action = one.action, purpose = command.purpose(one), command = command.line(one) }
  end)
end

---@param words string[]  of a command line, without the program
---@return history.Command
function command.of_words(words)
  local options = {}
  for i = 2, #words do
    local last, word = options[#options] or {}, words[i]
    local name, value = word:match("^(%-%-[%l-]+)=(.*)$")
    if HAS_VALUE[last.name or ""] and not last.value then
      last.value = word
    elseif name then
      table.insert(options, { name = name, value = value, is_joined = true })
    else
      table.insert(options, word:find("^%-%-[%l-]+$") and { name = word } or { value = word })
    end
  end
  return { verb = words[1], options = options }
end

--- A journal has the command of an open question as a line.
---@param line string
---@return history.Command
function command.of_stored(line)
  local words = native.internal("shell_words").of_line(line) or text.words(line)
  local state = words[1]:match("^OPSHOST_STATE=(.*)")
  local one = command.of_words(table.move(words, state and 3 or 2, #words, 1, {}))
  one.program = state and "OPSHOST_STATE=" .. native.shell_word(state) .. " opshost" or "opshost"
  for _, option in ipairs(one.options) do
    local key, answer = (option.name == "--answer" and option.value or ""):match("^(.*)=(.*)$")
    option.value, option.answer = key or option.value, answer
  end
  return one
end

return command
