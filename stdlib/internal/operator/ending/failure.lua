-- The first part of the report of a failure: what has failed and where, its last output, and its step.
local native = ...

local last_output = native.internal("operator/last_output")
local message_words = native.internal("front/message_words")
local messages = native.internal("operator/messages")
local plain_calls = native.internal("front/plain_calls")
local stored_messages = native.internal("journal/stored_messages")
local text = native.internal("front/text")

---@class ending.Error
---@field code string
---@field message string
---@field op string?
---@field target string?
---@field maybe_applied boolean?
---@field detail table?
---@field advice string?
---@field hints history.Hints?  of a record
---@field cause ending.Error?
---@field is_question boolean?  it has no code, because that follows with the answers

--- The end of a question's message, which has its commands.
---@class ending.Answers
---@field lines string[]
---@field count integer  of the commands
---@field is_of_engine boolean?  the journal may show more such questions
---@field first_path string?  of the question, if the report begins with it

---@class ending.Failure
---@field lines string[]
---@field error ending.Error  the one that the first line has
---@field answers ending.Answers?  of a question
---@field is_bug boolean  of the script, and not of the site

local failure = {}

local MOST_NAMED, MOST_CHANGES = 20, 5
local LONGEST_CALL, KEPT_OF_CALL = 400, 80

---@param whole string
---@param part string
---@return boolean
local function has(whole, part) return whole:find(part, 1, true) ~= nil end

local error_lines, failed_items = messages.error_lines, messages.failed_items

--- The error of the step in which an item has failed. The error of a fan-out has only its first line.
---@param failed_steps table<string, table[]>  by each part of their paths
---@param item { item: string, error: string, code: string? }
---@return ending.Error
local function error_of_item(failed_steps, item)
  for _, step in ipairs(failed_steps[item.item] or {}) do
    if text.starts(step.error.message or "", item.error) then
      return { code = step.error.code, message = step.error.message, detail = step.error.detail }
    end
  end
  return { code = item.code or "script.error", message = item.error }
end

--- Each different error once, after the names of its items.
---@param run history.Run
---@param items table[]
---@return { names: string[], lines: string[] }[]
local function folded(run, items)
  local failed_steps, groups, known = {}, {}, {}
  for _, step in ipairs(run.steps) do
    for _, part in ipairs(step.error and not step.finished and step.own_parts or {}) do
      failed_steps[part] = text.append(failed_steps[part] or {}, { step })
    end
  end
  for _, item in ipairs(items) do
    local own = table.concat(error_lines(error_of_item(failed_steps, item)), "\n"):gsub("^[^ @]+@%S+: ", "")
    local general = (" " .. own .. " "):gsub("(%W)" .. item.item:gsub("%p", "%%%0") .. "%f[%W]", "%1<name>"):sub(2, -2)
    local group = known[own] or known[general]
    if not group then
      group = { names = {}, text = own }
      known[own], known[general], groups[#groups + 1] = group, group, group
    end
    if group.text ~= own then group.text = general end
    table.insert(group.names, item.item)
  end
  for _, group in ipairs(groups) do group.lines = text.lines(group.text) end
  return groups
end

---@param groups { names: string[], lines: string[] }[]
---@param indent string
---@return string[]
local function group_lines(groups, indent)
  local lines = {}
  for _, group in ipairs(text.append({}, groups, MOST_NAMED)) do
    local names = text.named(group.names, ", ", MOST_NAMED)
    for i, line in ipairs(group.lines) do lines[#lines + 1] = indent .. (i == 1 and names .. ": " or "") .. line end
  end
  lines[#lines + 1] = #groups > MOST_NAMED and ("%sand %d more errors"):format(indent, #groups - MOST_NAMED) or nil
  return lines
end

--- The error of procedure/failed_hosts.lua, with the hosts that have failed alike in one line.
---@param run history.Run
---@param one ending.Error
---@return string[]
local function tolerated_lines(run, one)
  local lines = error_lines(one)
  local items = text.map(messages.internal(one).hosts or {}, function(host)
    return not host.name:find("%s") and { item = host.name, error = native.redact(host.message) }
  end)
  if #items ~= #lines - 2 then return lines end
  return text.append(text.append({ lines[1] }, group_lines(folded(run, items), "  ")), { lines[#lines] })
end

---@param change table
---@return string
local function state_of(change)
  if not change.sent then return "not applied" end
  if not change.answered or change.error and change.error.maybe_applied then return "result unknown" end
  return change.error and "failed" or "done"
end

--- A call with a whole script would push the error off the screen. Its arguments are at its end.
---@param call string
---@return string
local function shortened(call)
  if #call <= LONGEST_CALL then return call end
  -- Neither end keeps a part of a UTF-8 character.
  local head = call:sub(1, KEPT_OF_CALL):gsub("[\194-\244][\128-\191]*$", "")
  local tail = call:sub(-KEPT_OF_CALL):gsub("^[\128-\191]+", "")
  return ("%s <%d more bytes> %s"):format(head, #call - #head - #tail, tail)
end

--- The step, and those of its changes and their output that `said` lacks.
---@param run history.Run
---@param step table
---@param said string
---@param facts ending.Facts
---@return string[]
local function step_lines(run, step, said, facts)
  local at = step.at and not has(said, step.at .. ": ") and "  (" .. step.at .. ")" or ""
  local lines, last = { "Step: " .. step.path .. at }, run.change[step.changes[#step.changes]]
  if not last then return text.append(lines, { "  this step has changed nothing" }) end
  local first = facts.is_verbose and 1 or math.max(step.earlier_changes, #step.changes - MOST_CHANGES) + 1
  lines[2] = first - 1 > step.earlier_changes and "  ..." or nil
  for i = first, #step.changes do
    local change = run.change[step.changes[i]]
    local call = facts.is_verbose and change.call or plain_calls(change.call)
    local is_said = change == last and change.error and not change.description and not facts.is_verbose
      and (has(said, call) or has(said, "[" .. change.error.code .. "]")
        and (messages.is_of_command(change.error.code) or messages.is_of_statement(change.error)))
    if not facts.is_verbose then call = shortened(call) end
    lines[#lines + 1] = not is_said and ("  %s: %s%s"):format(state_of(change), call,
      i <= step.earlier_changes and " (in an earlier attempt)" or "") or nil
  end
  return lines
end

--- The output of the step's last command, unless `said` has it.
---@param run history.Run
---@param step table
---@param said string
---@return string[]
local function further_output(run, step, said)
  local last = run.change[step.changes[#step.changes]]
  if not last or stored_messages.has_output(said) then return {} end
  local source = { error = last.error or { detail = last.result }, description = last.description }
  -- A question quotes the command, which may have the words of its output.
  local lines = last_output(source, (said:gsub("`.-`", "")))
  return text.map(lines, function(line, i)
    return "  " .. (line:sub(1, 8) == (lines[i - 1] or ""):sub(1, 8) and (" "):rep(8) .. line:sub(9) or line)
  end)
end

---@param lines string[]
---@param run history.Run
---@param step table
---@param facts ending.Facts
---@param of_hosts string[]?  nil: a question has named the step and its changes
local function add_step(lines, run, step, facts, of_hosts)
  local said = table.concat(lines, "\n")
  local own, output = of_hosts and step_lines(run, step, said, facts) or {}, further_output(run, step, said)
  local says_more = output[1] or step.changes[1] and own[2] or own[1] ~= "Step: " .. step.path
  if says_more or not has(table.concat(of_hosts or {}), step.own_parts[#step.own_parts] .. '"') then
    text.append(lines, own)
  end
  text.append(lines, output)
end

--- Splits a question before the line that says how to answer it.
---@param one ending.Error
---@return ending.Error  what is asked; the error of the change, if the question adds nothing to it
---@return ending.Answers?
local function split_question(one)
  local question = one.code == "answer.needed" and messages.internal(one).question
  if not question then return one end
  local lines = text.lines(one.message)
  local last = #lines - question.answer_lines
  local answers = { lines = { unpack(lines, last + 1) }, count = question.commands,
    is_of_engine = question.is_of_engine }
  if one.cause and question.only_repeats_cause then return one.cause, answers end
  answers.first_path = not messages.internal(one).both and question.path or nil
  return { code = "script.error", message = table.concat(lines, "\n", 1, last), is_question = true }, answers
end

---@param one ending.Error
---@param exit_code integer
---@return boolean
local function is_bug(one, exit_code)
  if one.code ~= "script.error" then return exit_code == 1 and one.code ~= "usage.option" end
  return message_words.is_of_lua(one.message)
end

--- The error without the fan-outs around it, if only one item has failed, or all have the same question.
---@param one ending.Error
---@return ending.Error
---@return string[]  the names of these items
local function unwrapped(one)
  local names, items = {}, failed_items(one)
  while items and one.cause and (#items == 1 or one.cause.code == "answer.needed") do
    names[#names + 1] = items[1].item
    one = one.cause --[[@as ending.Error]]
    items = failed_items(one)
  end
  return one, names
end

---@param run history.Run
---@param one ending.Error
---@param facts ending.Facts
---@return string[]
local function head_lines(run, one, facts)
  local items = failed_items(one)
  if one.code == "procedure.tolerated" then return tolerated_lines(run, one) end
  if items and items[1] then
    local groups = folded(run, items)
    if not groups[2] then return group_lines(groups, "") end
    return text.append({ ("%d of %d failed:"):format(#items, #one.detail.items) }, group_lines(groups, "  "))
  end
  local lines, cause = error_lines(one), one.cause
  while cause do
    if facts.is_verbose or not has(one.message, cause.message) then
      local more = error_lines(cause)
      more[1] = "because: " .. more[1]
      for _, line in ipairs(more) do lines[#lines + 1] = "  " .. line end
    end
    cause = cause.cause
  end
  return lines
end

--- The failure of a run, and then that of its rollback (messages.both).
---@param run history.Run
---@param facts ending.Facts
---@return ending.Failure?  nil: the error is only one of them
local function describe_both(run, facts)
  local both = facts.error --[[@as ending.Error]]
  local parts = messages.internal(both).both
  if not parts then return nil end
  local code, first = parts.code, native.redact(parts.first)
  local undo = run.step[facts.step] and run.step[facts.step].is_undo and run.step[facts.step]
  local step, one = run.step[facts.first_step or not undo and facts.step], { code = code, message = first }
  if parts.is_single and step and step.error and has(first, step.error.message) then
    one = step.error
    one.hints = stored_messages.hints(one.code, one.message)
  end
  local lines = error_lines(one)
  lines[1] = "opshost: " .. text.join(": ", facts.at, lines[1])
  if step then add_step(lines, run, step, facts, {}) end
  local last, answers = split_question { code = both.code, detail = both.detail, maybe_applied = both.maybe_applied,
    advice = both.advice, message = native.redact(parts.second) }
  local of_rollback = error_lines(last)
  if undo then add_step(of_rollback, run, undo, facts, {}) end
  return { lines = text.append(lines, of_rollback), error = last, answers = answers, is_bug = false }
end

---@param run history.Run
---@param facts ending.Facts
---@param of_hosts string[]  the lines that follow
---@return ending.Failure
function failure.describe(run, facts, of_hosts)
  local has_hosts, both = of_hosts[1] ~= nil, describe_both(run, facts)
  if both then return both end
  local inner, names = unwrapped(facts.error --[[@as ending.Error]])
  local one, answers = split_question(inner)
  -- The fan-out of one batch knows less than the lines about all hosts.
  local progress = has_hosts and messages.internal(one).progress
  if progress then one.message = one.message:gsub(native.redact(progress):gsub("%p", "%%%0"), "") end
  local lines = head_lines(run, one, facts)
  local where = table.concat(text.map(names, function(name) return not has(lines[1], name) and name end), "/")
  local at = not message_words.has_position(one.message or "") and facts.at
  lines[1] = "opshost: " .. text.join(": ", at, where, lines[1] or "")
  local is_of_script = not one.is_question and is_bug(failed_items(one) and one.cause or one, facts.exit_code)
  -- The traceback of a fan-out's error has only the line of the fan-out.
  if facts.traceback and facts.traceback ~= ("  %s\n"):format(facts.at)
    and (facts.is_verbose or is_of_script and facts.error.code ~= "group.failed") then
    text.append(lines, text.lines(facts.traceback))
  end
  local step = run.step[facts.step]
  if step and not (has_hosts and #(failed_items(one) or {}) > 1) then
    local is_named = one.is_question and has(one.message, '"' .. step.path .. '"')
    add_step(lines, run, step, facts, not is_named and of_hosts or nil)
  end
  return { lines = lines, error = one, answers = answers, is_bug = is_of_script }
end

return failure
