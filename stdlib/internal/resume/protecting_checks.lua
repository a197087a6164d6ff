-- The checks that protect a handler, a block or a step: no other change separates them from it. "It is a replica" holds
-- before the restart of a run, and has to hold before that of a rollback, too. This file finds them, and checks again.
local native = ...

-- It has to read the journal before the script passes a step.
native.internal("resume/checks")

local doubt = native.internal("operator/questions/doubt")
local frames = native.internal("process/frame")
local lanes = native.internal("process/lanes")
local notes = native.internal("journal/notes")
local probe = native.internal("engine/probe")
local text = native.internal("front/text")

local protecting = {}

--- A check that is false now.
---@class procedure.FalseCheck
---@field check procedure.Check
---@field seen any
---@field action string  what it protects: 'run the handler "restart"'
---@field process "rollback"|"resume"
---@field name string  of its question

--- The checks of this lane and of those around it that no change follows so far, those with `in_rollback = true`, and
--- the guards around the caller.
---@return procedure.Check[]
function protecting.current()
  ---@type procedure.Lane?
  local lane, list = lanes.current(), {}
  while lane do list, lane = text.append(text.append({}, lane.latest_checks), list), lane.parent end
  for _, frame in ipairs(text.chain(frames.current(), "parent")) do text.append(list, frame.lasting_checks or {}) end
  local enclosure = frames.current().enclosure
  while enclosure do list[#list + 1], enclosure = enclosure.check, enclosure.outer end
  return list
end

--- Call it when the script has passed a step with a change, or a block.
function protecting.separate()
  ---@type procedure.Lane?
  local lane = lanes.current()
  while lane do lane.latest_checks, lane = {}, lane.parent end
end

---@param check procedure.Check
---@return boolean holds  an error counts as false
---@return any seen
local function look(check)
  return probe.look(check.path, frames.inside, check.frame, frames.scoped, { uses = check.frame.uses }, check.ask)
end

--- Evaluates a check once, without waiting.
---@param check procedure.Check
---@param action string
---@param process "rollback"|"resume"
---@param name string?  default: its path
---@return procedure.FalseCheck?
function protecting.evaluate(check, action, process, name)
  local holds, seen = look(check)
  return not holds and { check = check, seen = seen, action = action, process = process, name = name or check.path }
    or nil
end

---@param found procedure.FalseCheck
---@return string
function protecting.text_of(found)
  local seen = found.seen == nil and "" or (" (seen: %s)"):format(native.seen_in_error(found.seen))
  return ('the %s "%s" does not hold%s, and the %s would %s'):format(found.check.noun, found.check.path, seen,
    found.process, found.action)
end

--- Counts the answers, because one about the role of a server must not hold for a later attempt.
---@param found procedure.FalseCheck
---@return integer  the number of the present answer
local function next_count(found)
  return ((notes.accepted_check(found.name, found.process):read() or {}).count or 0) + 1
end

--- The key that accepts a check of a rollback in advance, for all hosts.
---@param check procedure.Check
---@return string
local function general_key(check)
  return (check.frame.path == "" and check.path or check.path:sub(#check.frame.path + 2)) .. " (rollback)"
end

---@param found procedure.FalseCheck
---@return procedure.Asked
local function question_of(found)
  return doubt.about(found.process, { path = found.name, attempt = next_count(found), frame = found.check.frame,
    text = protecting.text_of(found):gsub("^t", "T") .. ".\n", choices = { "again", "continue" },
    in_tests = "continue" })
end

--- The names of the questions that the operator has answered with "continue" in this process.
---@type table<string, true?>
local is_accepted = {}
--- The length of the journal when a check has timed out. The hosts of a loop may share it.
---@type table<procedure.Check, integer?>
local timed_out_at = {}

---@param found procedure.FalseCheck
local function accept(found)
  is_accepted[found.name] = true
  notes.accepted_check(found.name, found.process):append { count = next_count(found) }
end

--- Evaluates a check with its timeout. nil: it holds, or the operator has accepted that it does not.
---@param check procedure.Check
---@param action string
---@param process "rollback"|"resume"
---@param name string?  default: its path
---@return procedure.FalseCheck?
function protecting.await(check, action, process, name)
  local found = { check = check, action = action, process = process, name = name or check.path }
  if is_accepted[found.name] then return nil end
  local general = process == "rollback" and native.internal("operator/questions/answers").given(general_key(check))
  if general == "continue" or doubt.given_for(question_of(found)) == "continue" then
    doubt.record_decision(found.name, "continue", "--answer")
    accept(found)
    return nil
  end
  local has_waited = timed_out_at[check] and not native.sent_changes(timed_out_at[check])[1]
  local holds, seen = probe.await(check, (has_waited or native.seam) and 0 or check.timeout, look)
  found.seen, timed_out_at[check] = seen, not holds and native.journal_length() or nil
  return not holds and found or nil
end

--- Asks until the check holds, or the operator accepts that it does not. Without an answer, the process ends.
---@param found procedure.FalseCheck?
function protecting.confirm(found)
  while found and not is_accepted[found.name] do
    if doubt.halt(question_of(found)) == "continue" then
      accept(found)
    else
      timed_out_at[found.check] = nil
      found = protecting.await(found.check, found.action, found.process, found.name)
    end
  end
end

local MOST_NAMED = 10

--- Ends a process without a terminal with the questions about all of these checks.
---@param list procedure.FalseCheck[]
function protecting.refuse(list)
  local questions = text.map(list, function(found)
    return text.find(list, found.name, "name") == found and question_of(found)
  end)
  local lines = text.map(text.append({}, questions, MOST_NAMED), function(question) return question.text end)
  -- The report shows the text of the first question.
  questions[1].text = table.concat(lines) .. (questions[MOST_NAMED + 1] and ("%d more checks do not hold.\n")
    :format(#questions - MOST_NAMED) or "")
  native.internal("resume/ask_first").ask(text.map(questions, function(question) return { question = question } end))
end

--- Call it in a resume before the `enter` of a block that was entered before.
---@param block procedure.Block
function protecting.before_entering_again(block)
  local action = ('enter "%s" again'):format(block.path)
  for _, check in ipairs(block.protecting_checks) do
    if not check.is_current and native.is_plan() then
      local found = protecting.evaluate(check, action, "resume")
      if found then native.plan_remark(check.path, protecting.text_of(found) .. "\nThe resume asks first") end
    elseif not check.is_current then
      protecting.confirm(protecting.await(check, action, "resume"))
    end
  end
end

return protecting
