-- The last lines of a run. A failure has one form: what has failed and where, its last output, the state of the hosts,
-- and the next commands; tests/cli/failures/messages.txt has examples. It runs outside of a fiber, so it must not wait.
local native = ...

local command = native.internal("operator/command")
local failures = native.internal("operator/ending/failure")
local hosts = native.internal("operator/ending/hosts")
local messages = native.internal("operator/messages")
local next_commands = native.internal("operator/next_commands")
local Run = native.internal("journal/run")
local shortlist = native.internal("operator/ending/shortlist")
local step_kind = native.internal("step_kind")
local stored_messages = native.internal("journal/stored_messages")
local text = native.internal("front/text")

---@class ending.Facts  from host/cli/run/failure_report.cpp and ending_text in host/cli/session.cpp
---@field kind "end"|"failure"|"refusal"|"locked"  refusal: nothing was recorded; locked: by another run
---@field folder { id: string, path: string }
---@field state string
---@field ended_as string?  of an end; "settled" after `opshost cleanup`
---@field unfinished boolean
---@field has_acted boolean
---@field rolled_back boolean
---@field rolling_back boolean
---@field has_ended_rollback boolean  also with pending undos
---@field tried_rollback boolean
---@field undone string[]
---@field not_undone string[]  steps that have sent a change, and have no undo
---@field by_hand string[]
---@field commands history.Command[]
---@field error ending.Error?
---@field at string?
---@field traceback string?
---@field exit_code integer
---@field step string?  the path of the step at fault
---@field first_step string?  that of the run, if its rollback has failed, too
---@field continues_on string?  the machine that has taken the run over
---@field own_words string[]  the command line of this process
---@field own history.Command  the same as a record
---@field is_verbose boolean
---@field is_terminal boolean

local MOST_NAMED = 10
local IRREVERSIBLE, NOT_RESTORED = "Undone, but irreversible:", "Not restored:"

--- How to resume, by error code, where the declared advice is for plain scripts. false: the next commands say it all.
local ADVICE = {
  ["answer.needed"] = false, ["group.failed"] = false, ["interrupted"] = false, ["procedure.failed"] = false,
  ["procedure.goal"] = false, ["procedure.paused"] = false, ["procedure.refused"] = false,
  ["procedure.tolerated"] = false, ["ssh.host_key_unknown"] = false,
  ["ssh.lost"] = "resume when the host answers again; the resume finds out what has happened there, or asks you",
}

local EXITS = { ["docker.exit"] = true, ["k8s.exit"] = true, ["local.exit"] = true, ["ssh.exit"] = true }

--- The errors of a host on which no step can work.
local NO_ACCESS = { ["ssh.lost"] = true, ["ssh.auth"] = true, ["ssh.key"] = true, ["ssh.protocol"] = true,
  ["ssh.host_key_changed"] = true, ["ssh.host_key_unknown"] = true }

local quoted = text.quoted

---@param lines string[]
---@param title string
---@param list string[]
---@param most integer?
local function add_list(lines, title, list, most) lines[#lines + 1] = list[1] and title .. quoted(list, most) or nil end

---@param facts ending.Facts
---@return boolean
local function is_host_down(facts)
  return text.map(next_commands.codes_of(facts.error or {}), function(code)
    return NO_ACCESS[code] or code:find("%.unreachable$")
  end)[1] ~= nil
end

--- Adds a sentence about the run, with the first command on its line.
---@param lines string[]
---@param run history.Run
---@param facts ending.Facts
---@param sentence string
---@param all history.Command[]
local function add_commands(lines, run, facts, sentence, all)
  local commands, left_out = shortlist.of(all, shortlist.MOST, facts.tried_rollback or is_host_down(facts))
  local rest = text.map(commands, command.sentence)
  local is_short = commands[1] and #command.purpose(commands[1]) <= 25 and commands[1].purpose.lead ~= "or"
  lines[#lines + 1] = text.join(" ", sentence, is_short and table.remove(rest, 1))
  text.append(lines, rest)
  lines[#lines + 1] = shortlist.hint(run, left_out)
end

--- The error of each pending clean-up that was tried.
---@param run history.Run
---@param step string?  the path of the step at fault; if it verifies a block, its error is the reason already
---@return string[]
local function owed_errors(run, step)
  local lines = {}
  for _, cleanup in ipairs(run.owed) do
    local name = step_kind.left_block(cleanup.path) or cleanup.path
    local failure = cleanup.error and step ~= step_kind.of_block(name, "verify")
      and not stored_messages.blames_body(cleanup.error)
      and { code = cleanup.error.code, message = cleanup.error.message or "", detail = cleanup.error.detail }
    if failure and (failure.detail or {}).has_ended then
      failure, lines[#lines + 1] = nil, ('"%s" is no longer in effect: somebody else has ended it'):format(name)
    end
    for i, line in ipairs(failure and messages.error_lines(failure) or {}) do
      lines[#lines + 1] = "  " .. (i == 1 and name .. ": " or "") .. line
    end
  end
  return lines
end

---@param title string
---@param entries string[]
---@return string[]  empty without entries
local function section(title, entries)
  local lines = text.map(entries, function(line) return "  " .. line end)
  return lines[1] and text.append({ title }, lines) or lines
end

--- What a person has changed at the prompt of a failed step.
---@param run history.Run
---@param facts ending.Facts
---@return string[]
local function typed_lines(run, facts)
  local records = facts.has_ended_rollback and run:records_of("shell", "intent") or {}
  return section("What was typed at the repair prompt is not rolled back; undo it by hand:",
    text.map(records, function(record)
      if record.k == "shell" then return "!" .. native.printable(record.line) end
      return run.change[record.id].sent and run.change[record.id].call
    end))
end

--- ", except for ...": refers to the lists above it that have changes which are still in place.
---@param run history.Run
---@param facts ending.Facts
---@return string
local function exceptions(run, facts)
  local all = text.join(" and ", run:not_restored()[1] and "what is listed as not restored",
    facts.not_undone[1] and "the steps without an `undo`", facts.by_hand[1] and "the manual steps",
    typed_lines(run, facts)[1] and "what was typed at the repair prompt", run.pending[1] and "the pending undos")
  return all == "" and "" or ", except for " .. all
end

---@param run history.Run
---@return string[]
local function finding_lines(run)
  return text.map(native.internal("journal/left").findings(run), function(one) return "opshost: " .. one.what end)
end

--- What is still to be done or undone, apart from the steps of the hosts.
---@param run history.Run
---@param facts ending.Facts
---@param has_hosts boolean
---@return string[]
local function state_lines(run, facts, has_hosts)
  local lines, cleanups, said_ended = {}, {}, messages.hints(facts.error or {}).ended_blocks or {}
  local lists_doubts = facts.is_terminal and facts.error and not (has_hosts or facts.rolling_back or run.rolled_back)
  add_list(lines, "Also in doubt: ", text.map(lists_doubts and run.steps or {}, function(step)
    local is_own = step.is_undo or step_kind.is_cleanup(step.path)
    return step.is_in_doubt and not is_own and step.path ~= facts.step
      and (step.given_up or step.reopened or not step.acted) and step.path
  end), MOST_NAMED)
  local undone = text.map(has_hosts and {} or facts.undone, function(path)
    local undo = run.step[step_kind.undo_of(path)] or {}
    return (undo.state ~= "skipped" or undo.changed) and path
  end)
  add_list(lines, "Undone: ", undone, not facts.is_verbose and MOST_NAMED or nil)
  add_list(lines, "No `undo` ran for: ", facts.not_undone)
  local in_effect, unchecked, ended = {}, {}, text.map(run.owed, function(cleanup)
    return ((cleanup.error or {}).detail or {}).has_ended and step_kind.left_block(cleanup.path)
  end)
  for _, cleanup in ipairs(run.owed) do
    local block = step_kind.left_block(cleanup.path)
    if not block then
      table.insert(cleanups, cleanup.path)
    elseif not text.find(ended, block) and not text.find(said_ended, block) then
      local is_in_ended_block = text.map(ended, function(outer) return text.starts(block, outer .. "/") end)[1]
      table.insert(is_in_ended_block and unchecked or in_effect, block)
    end
  end
  add_list(lines, "Still in effect: ", in_effect)
  add_list(lines, "Possibly still in effect: ", unchecked)
  add_list(lines, "Pending: the clean-up ", cleanups)
  text.append(lines, owed_errors(run, facts.step))
  add_list(lines, "Done by hand: ", facts.by_hand)
  text.append(lines, typed_lines(run, facts))
  for _, work in ipairs(run.pending) do
    lines[#lines + 1] = ('Pending: "%s", skipped by %s'):format(work.path, work.by)
  end
  text.append(lines, section(IRREVERSIBLE, run:irreversible_lines()))
  text.append(lines, finding_lines(run))
  return text.append(lines, section(NOT_RESTORED, run:not_restored_lines()))
end

---@param run history.Run
---@param failure ending.Failure
---@return string?
local function advice_line(run, failure)
  local one = failure.error.code == "group.failed" and failure.error.cause or failure.error
  local advice = ADVICE[one.code]
  if advice and run.rolled_back then return nil end
  if advice == nil then advice = one.advice end
  if not advice or one.code == "gate.not_planned" and run.unfinished then return nil end
  -- These are for plain scripts.
  if EXITS[one.code] and not messages.hints(one).has_service_log then return nil end
  if one.code == "script.error" and advice == native.advice_for(native.new_error(one.code, "")) then return nil end
  if one.message:lower():find(advice:lower(), 1, true) then return nil end
  return "What to do: " .. advice .. "."
end

--- A bug of the script stops each resume until it is corrected. An answer keeps its meaning in the text, because
--- `retry` sends a change again.
---@param commands history.Command[]
---@return history.Command[]
local function after_correction(commands)
  return text.map(commands, function(one, position)
    if one.action ~= "resume" or (position > 1 and not one.is_answer) then return one end
    local corrected = "after you have corrected the script" .. (one.is_answer and ", " .. command.purpose(one) or "")
    return command.end_with(command.but(one, { purpose = position == 1 and { text = corrected } or nil }), "--edited")
  end)
end

--- Leaves out the commands that cannot help against this failure. `show` has them all.
---@param run history.Run
---@param facts ending.Facts
---@param failure ending.Failure?
---@return history.Command[]
local function useful_commands(run, facts, failure)
  local commands = next_commands.for_people(run, facts.error)
  if not failure then return commands end
  local is_down = is_host_down(facts)
  local is_of_input = failure.is_bug or failure.error.code == "ssh.local_file" or failure.error.code:find("^template%.")
    or failure.error.code:find("^secret%.")
  local targets = run.start.targets or {}
  if failure.is_bug then commands = after_correction(commands) end
  return text.map(commands, function(one)
    if one.action ~= "skip" then return one end
    -- The host to skip is that of an earlier failure, and not that of the obstacle.
    if (facts.error.detail or {}).obstacles then return nil end
    if one.skips_step and not one.purpose.remark then return not is_down and one end
    local is_only_host = #targets == 1 and one.skipped_host == targets[1]
    -- A host that answers can be rolled back like the others.
    local is_needless = one.purpose.lead == "or" and command.has(one, "--rollback") and not is_down
      and not facts.tried_rollback
    return not (is_of_input or is_only_host or is_needless) and one
  end)
end

--- The commands that answer a question, and those that go round it. The same command without an answer would ask again.
---@param lines string[]
---@param run history.Run
---@param facts ending.Facts
---@param named string
---@param answers ending.Answers
---@param commands history.Command[]
local function add_answers(lines, run, facts, named, answers, commands)
  local asked, base = next_commands.asked(run, answers.first_path)
  local answer_lines, left_out, count = answers.lines, {}, answers.count
  if base and facts.kind ~= "refusal" and answers.is_of_engine then
    -- After `retry` and `skip`, the rollback is needed more often than a third answer.
    local most = shortlist.MOST - (asked[1].choices[1] == "retry" and asked[1].choices[2] == "skip" and 1 or 0)
    answer_lines, left_out, count = native.internal("operator/offers").lines(asked, base, most)
  end
  lines[#lines + 1] = named .. " is waiting for an answer [answer.needed]."
  text.append(lines, answer_lines)
  local kept, others = shortlist.of(text.map(commands, function(one)
    return one.purpose.lead == "or" and not one.is_answer
      and not (facts.tried_rollback and one.action == "rollback")
      and not (one.action == "cleanup" and facts.own.verb == "cleanup") and one
  end), shortlist.MOST - count)
  text.append(lines, text.map(kept, command.sentence))
  lines[#lines + 1] = shortlist.hint(run, text.append(left_out, others))
end

--- The command with the option that confirms a question; nil: there is no such option.
---@param facts ending.Facts
---@param question ending.Error
---@return string?
local function confirming_line(facts, question)
  local detail = question.detail or {}
  local purpose = detail.edited_inputs and "To continue anyway" or "To answer yes"
  return detail.option and ("%s: %s %s"):format(purpose, command.line(facts.own), detail.option)
end

--- A way out that a refusal has in `detail.offers`.
---@param base history.Command
---@param offer { purpose: string, options: string }  the options are ready for the shell
---@return history.Command
local function offered(base, offer)
  return command.but(command.with(base, offer.options, true), { action = "resume", purpose = { text = offer.purpose } })
end

--- The state of the run in one sentence, and the next commands.
---@param lines string[]
---@param run history.Run
---@param facts ending.Facts
---@param failure ending.Failure?
---@param has_hosts boolean
---@return nil
local function add_ending(lines, run, facts, failure, has_hosts)
  local targets, hints = run.start.targets or {}, messages.hints(facts.error or {})
  local named = "The run " .. run.id .. ((has_hosts or not targets[1]) and ""
    or #targets > 20 and (" on %d hosts"):format(#targets) or " on " .. table.concat(targets, ", "))
  local commands, abandon = useful_commands(run, facts, failure), command.line(command.abandon(run.id))
  local function add(line) lines[#lines + 1] = line end
  if facts.continues_on then return add(("%s continues from its journal on %s."):format(named, facts.continues_on)) end
  if facts.rolled_back then
    return add(("%s was rolled back%s.%s"):format(named, exceptions(run, facts),
      run.owed[1] and " Run its pending clean-ups: " .. command.plain("cleanup", run.id) or ""))
  end
  local is_untouched = facts.tried_rollback and not facts.rolling_back
  if is_untouched and not hints.says_nothing_done then add("Nothing was undone.") end
  if failure and failure.answers then return add_answers(lines, run, facts, named, failure.answers, commands) end
  local confirmation = failure and failure.error.code == "answer.needed" and confirming_line(facts, failure.error)
  if confirmation then return add(confirmation) end
  local offers = failure and failure.error.code == "procedure.refused" and (failure.error.detail or {}).offers
  if offers then
    local base = facts.unfinished and { verb = "resume", run = run.id } or facts.own
    local sentence = named .. (facts.unfinished and " is not finished." or " has changed nothing.")
    return add_commands(lines, run, facts, sentence, text.map(offers, function(one) return offered(base, one) end))
  end
  if facts.state == "done" then return add_commands(lines, run, facts, named .. " is still done.", commands) end
  if not facts.unfinished then
    local sentence = ("%s has changed nothing%s; fix the cause, then run it again."):format(named,
      facts.has_acted and " outside of its `begin` hooks and clean-ups" or "")
    return add_commands(lines, run, facts, sentence, commands)
  end
  if not run.owed[1] and messages.internal(facts.error or {}).needs_new_run then
    return add(named .. " is not finished. End it with: " .. abandon)
  end
  if not run.owed[1] and hints.says_to_abandon then return add(named .. " is not finished.") end
  add_commands(lines, run, facts, named .. " is not finished.", commands)
  local skipped = facts.ended_as == "partial" and text.map(run.pending, function(work) return work.host end) or {}
  if skipped[1] then add("If a skipped host is gone for good: " .. abandon) end
  local held = table.remove(text.map(run:records_of("start", "session"), function(record)
    return (record.plan or record.without_plan) and record
  end))
  if held and held.plan and not facts.rolling_back and (facts.error or {}).code ~= "gate.not_planned" then
    add(("A resume must still match the plan %s; `plan --resume` can save a new one."):format(held.plan.name))
  end
  local unknown = hints.unresolved_host and native.describe(hints.unresolved_host)
  if unknown then add(("A resume keeps the hosts. If %s is misspelt, abandon the run: %s"):format(unknown, abandon)) end
end

---@type table<string, fun(run: history.Run, facts: ending.Facts): string[]>
local LINES = {}

---@param run history.Run
---@param facts ending.Facts
---@return string[]
function LINES.failure(run, facts)
  local of_hosts = facts.state ~= "done" and hosts.lines(run, facts.error) or {}
  local failure = facts.error and facts.error.code ~= "exit" and failures.describe(run, facts, of_hosts) or nil
  local lines = text.append(failure and failure.lines or {}, of_hosts)
  text.append(lines, state_lines(run, facts, of_hosts[1] ~= nil))
  local has_answers = failure and (failure.answers or (facts.error.detail or {}).obstacles)
  lines[#lines + 1] = failure and not has_answers and advice_line(run, failure) or nil
  add_ending(lines, run, facts, failure, of_hosts[1] == "Hosts:")
  return lines
end

LINES["end"] = function(run, facts)
  if facts.ended_as == "partial" then return LINES.failure(run, facts) end
  local lines, named = native.internal("operator/ending/foreign_blocks")(run, facts), "opshost: the run " .. run.id
  -- Undone steps have no other output.
  if facts.ended_as == "rolled_back" and facts.undone[1] then
    native.log("info", ("the run %s is rolled back: %s"):format(run.id, quoted(facts.undone,
      facts.is_terminal and MOST_NAMED or nil)))
  end
  local function is_of_replaced_run(path) return (run.last_record[path] or {}).of_run ~= nil end
  add_list(lines, named .. " is rolled back. It has left out the steps without an `undo`: ",
    text.map(facts.not_undone, function(path) return not is_of_replaced_run(path) and path end))
  add_list(lines, named .. " is rolled back, except for this work of a replaced run; undo it by hand: ",
    text.map(facts.not_undone, function(path) return is_of_replaced_run(path) and path end))
  text.append(lines, section(IRREVERSIBLE, run:irreversible_lines()))
  text.append(lines, facts.ended_as ~= "settled" and finding_lines(run) or {})
  if facts.rolled_back and facts.by_hand[1] then
    lines[#lines + 1] = ("%s is rolled back, except for manual steps: %s. Undo them by hand"):format(named,
      quoted(facts.by_hand))
  end
  local left = text.append(typed_lines(run, facts), section(NOT_RESTORED, run:not_restored_lines()))
  if left[1] then text.append(text.append(lines, left), { named .. " is rolled back" .. exceptions(run, facts) }) end
  if run.owed[1] then
    local runnable = text.map(run.owed, function(one) return not ((one.error or {}).detail or {}).is_unreached end)
    lines[#lines + 1] = ("%s is %s, but has the pending clean-up %s.%s"):format(named, facts.ended_as,
      quoted(text.map(run.owed, function(cleanup) return cleanup.path end)),
      run.has_old_rules and " Do that by hand, then free its hosts: " .. command.line(command.abandon(run.id))
        or runnable[1] and " Run it with: " .. command.plain("cleanup", run.id) or "")
    text.append(lines, owed_errors(run))
    add_list(lines, "Possibly still in effect: ", text.map(run.owed, function(one)
      return not ((one.error or {}).detail or {}).has_ended and step_kind.left_block(one.path)
    end))
  elseif facts.unfinished and (facts.is_terminal or (next_commands.for_people(run)[1] or {}).is_answer) then
    -- After a clean-up the run itself may wait for a resume.
    add_commands(lines, run, facts, ("The run %s is not finished."):format(run.id), next_commands.for_people(run))
  end
  return lines
end

---@param run history.Run
---@param facts ending.Facts
---@return string[]
function LINES.refusal(run, facts)
  local detail = facts.error.detail or {}
  for _, one in ipairs(detail.later_runs and run.commands or {}) do
    local is_checked = command.has(one, "--rollback") or facts.rolling_back
      or detail.blocks_resume and one.verb == "resume"
    if is_checked then command.end_with(one, "--ignore-later-runs") end
  end
  local failure = failures.describe(run, facts, {})
  local lines = failure.lines
  if failure.answers then
    add_answers(lines, run, facts, "The run " .. run.id, failure.answers, {})
  elseif facts.error.code == "answer.needed" then
    lines[#lines + 1] = confirming_line(facts, facts.error)
  else
    lines[#lines + 1] = advice_line(run, failure)
    local later = not facts.unfinished and messages.internal(facts.error).roll_back_first
    lines[#lines + 1] = later and "To roll back the later run first: " .. command.line(command.rollback(later)) or nil
    if detail.can_keep or facts.unfinished and not detail.answers then
      local commands = next_commands.for_people(run, facts.error)
      -- The journal does not have the edited files yet.
      for _, one in ipairs((detail.needs_edited or command.has(facts.own, "--edited")) and commands or {}) do
        command.end_with(one, "--edited")
      end
      add_commands(lines, run, facts,
        ("The run %s is %s."):format(run.id, facts.unfinished and "not finished" or "still done"), commands)
    elseif detail.later_runs or detail.answers then
      local anyway = command.with(facts.own, "--ignore-later-runs", detail.later_runs and true)
      anyway = next_commands.accepting(command.with(anyway, "--edited", detail.needs_edited), facts.error)
      local purpose = command.has(anyway, "--rollback") and "roll back" or "continue"
      lines[#lines + 1] = ("To %s anyway: %s"):format(purpose, command.line(anyway))
    end
  end
  return lines
end

---@param run history.Run  the one that locks the host
---@param facts ending.Facts
---@return string[]
function LINES.locked(run, facts)
  local detail = facts.error.detail or {}
  local what = detail.summary or messages.internal(facts.error).summary
  local commands = text.map(next_commands.for_people(run), function(one) return one.action ~= "skip" and one end)
  if run.owed[1] and not run.has_old_rules and not text.find(commands, "cleanup", "action") then
    commands[#commands + 1] = { action = "cleanup", verb = "cleanup", run = run.id,
      purpose = { lead = "or", text = "only run its pending clean-ups" } }
  end
  commands[#commands + 1] = command.but(command.abandon(run.id),
    { purpose = { lead = "or", text = "keep its changes, and free its hosts" } })
  local offers = detail.offers or {}
  local likely = text.find(offers, true, "is_likely") or offers[1]
  local kept, left_out = shortlist.of(commands, shortlist.MOST - (likely and 1 or 0))
  -- An answer without a run's id may still be needed for another run.
  local own = command.but(facts.own, { options = text.map(facts.own.options, function(option)
    local is_general = option.name == "--if-locked" and not option.value:find(":")
    return (detail.has_other_holders or not is_general) and option
  end) })
  kept[#kept + 1] = likely and offered(own, likely)
  text.append(left_out, text.map(offers, function(offer) return offer ~= likely and offer.options end))
  local lines = text.append({ ("opshost: %s [%s]"):format(text.join(": ", facts.at, what), facts.error.code),
    text.join("\n", detail.reason,
      ("End that run first; `%s` shows where it stopped."):format(command.plain("show", run.id))) },
    text.map(kept, command.sentence))
  lines[#lines + 1] = left_out[1] and ("Other choices: %s. See `opshost help runs`."):format(
    table.concat(text.unique(left_out), ", "))
  return lines
end

---@param facts ending.Facts
---@return { text: string, commands: table[] }
return function(facts)
  local run = Run.read(facts.folder or native.find_run(messages.internal(facts.error).run))
  run.commands, facts.own = facts.commands or run.commands, command.of_words(facts.own_words)
  local lines = LINES[facts.kind](run, facts)
  lines[#lines + 1] = ""
  return { text = table.concat(lines, "\n"), commands = command.documents(next_commands.of(run, facts.error)) }
end
