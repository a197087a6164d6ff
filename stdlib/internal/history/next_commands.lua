-- Completes the commands that the state of a run allows (host/cli/history/run_words.cpp) with the options that its last
-- failure makes necessary.
local native = ...

local text = native.internal("front/text")

---@class history.NextCommand
---@field action string  resume, rollback, cleanup or skip; keep and restore answer the obstacles of a rollback
---@field purpose string  "to continue", "or roll back with"
---@field command string

local next_commands = {}

--- The errors that another login in the inventory cures.
local OF_LOGIN = { ["ssh.key"] = true, ["ssh.auth"] = true, ["ssh.as_user"] = true, ["mysql.auth"] = true }

--- The error that has ended the last process.
---@param run history.Run
---@return table
local function last_failure(run)
  local session = run.sessions[#run.sessions]
  return session and session.result and session.result.error or {}
end

--- The codes of an error, or of the failed items in it.
---@param failure table
---@return string[]
function next_commands.codes_of(failure)
  local items = failure.code == "group.failed" and type(failure.detail) == "table" and failure.detail.items
  return type(items) == "table" and text.map(items, function(item) return item.code end) or { failure.code }
end

--- The options of the last process that hold for one process only.
---@param run history.Run
---@return string
local function options_again(run)
  local first, words = run.sessions[#run.sessions].first, {}
  words[#words + 1] = (first.edited or first.k == "session" and first.hosts) and " --edited" or nil
  words[#words + 1] = first.ignored_runs and " --ignore-later-runs" or nil
  for _, host in ipairs(first.skip_hosts or {}) do words[#words + 1] = " --skip-host " .. native.shell_word(host) end
  for _, path in ipairs(first.skip_steps or {}) do words[#words + 1] = " --skip-step " .. native.shell_word(path) end
  return table.concat(words)
end

---@param one history.NextCommand
---@return history.NextCommand
local function as_alternative(one)
  return { action = one.action, purpose = (one.purpose:gsub("^to ", "or ")), command = one.command }
end

--- A rollback that has failed for another reason needs its answer to --obstacles again.
---@param run history.Run
---@return history.NextCommand[]
local function with_last_answer(run)
  local answer = run.sessions[1] and run.sessions[#run.sessions].first.obstacles
  if answer ~= "keep" and answer ~= "restore" then return run.commands end
  return text.map(run.commands, function(one)
    local rolls_back = one.command:find(" --rollback", 1, true) or one.action == "resume" and run.is_bound_to_rollback
    if not rolls_back then return one end
    return { action = one.action, purpose = one.purpose, command = one.command .. " --obstacles " .. answer }
  end)
end

--- The commands for programs, too. After a rollback that has listed its obstacles, the answers come first.
---@param run history.Run
---@param failure table?  default: that of the last process
---@return history.NextCommand[]
function next_commands.of(run, failure)
  local detail = (failure or last_failure(run)).detail
  if run.rolled_back or run.abandoned then return run.commands end
  if type(detail) ~= "table" or not detail.obstacles then return with_last_answer(run) end
  local rollback = ("%s resume %s --rollback%s --obstacles "):format(native.program_for_runs(), run.id,
    options_again(run))
  local commands = {}
  if detail.can_keep == true then
    commands[1] = { action = "keep", purpose = "to keep these as they are, and roll back the rest",
      command = rollback .. "keep" }
  end
  if detail.can_restore == true then
    commands[#commands + 1] = { action = "restore", command = rollback .. "restore",
      purpose = (commands[1] and "or" or "to") .. " save what is there now, and restore the previous state" }
  end
  if not commands[1] then return run.commands end
  return text.append(commands, text.map(run.commands, function(one)
    return one.purpose ~= "or roll back without this step" and as_alternative(one)
  end))
end

--- The changes about which a resume will ask. Empty unless one answer is known to be right for all of them: an option
--- answers for every step in doubt, also for one that the operator has not seen.
---@param run history.Run
---@param of_undos boolean
---@return table[]
local function changes_in_doubt(run, of_undos)
  local changes, is_any_unknown = {}, false
  for _, step in ipairs(run.steps) do
    if step.is_in_doubt and step.is_undo == of_undos and not step.given_up and not step.finished then
      local count = #step.changes - step.earlier_changes
      local last = run.change[step.changes[#step.changes]]
      local is_open = last.sent and not last.repeatable and (last.error or not last.answered) and not step.acted
      -- The resume fetches the result of a tracked command. After a clean-up it asks another question.
      if last.can_be_asked or step.is_reverted and count > 1 or not is_open and step.api == 1 then return {} end
      changes[#changes + 1] = is_open and last or nil
      is_any_unknown = is_any_unknown or is_open and (not last.error or last.error.maybe_applied)
    end
  end
  return is_any_unknown and changes[2] and {} or changes
end

--- In place of a command that would only ask.
---@param run history.Run
---@param plain history.NextCommand
---@return history.NextCommand[]
local function with_answers(run, plain)
  local changes = changes_in_doubt(run, run.is_bound_to_rollback or plain.action == "rollback")
  local first = changes[1]
  if not first then return { plain } end
  local function answer(word, purpose)
    return { action = plain.action, purpose = purpose, command = plain.command .. " --in-doubt " .. word }
  end
  local noun = first.call:find("^[%w_]+[:.]run%(") and "command" or "change"
  local retry = ("to retry the failed %s%s and continue%s"):format(noun, changes[2] and "s" or "",
    run.is_bound_to_rollback and " the rollback" or "")
  if changes[2] then return { answer("retry", retry) } end
  if first.error and not first.error.maybe_applied then
    return { answer("retry", retry), answer("skip", "or, if you have done its work by hand") }
  end
  return { answer("retry", ("if the %s has not taken effect, send it again"):format(noun)),
    answer("skip", "if it has, continue after it") }
end

--- The commands for a person. Programs do not get the answers to --in-doubt, because they would run them unchecked.
---@param run history.Run
---@param failure table?  default: that of the last process
---@return history.NextCommand[]
function next_commands.for_people(run, failure)
  failure = failure or last_failure(run)
  local commands = text.append({}, next_commands.of(run, failure))
  local first = commands[1]
  if not first or first.action ~= "resume" and first.action ~= "rollback" then return commands end
  -- The resume has stopped before a subject of a later run (ensure/resume/later_work.lua).
  if type(failure.detail) == "table" and failure.detail.blocks_resume and first.action == "resume"
    and not first.command:find(" --ignore-later-runs", 1, true) then
    first.command = first.command .. " --ignore-later-runs"
  end
  -- A resume would stop at the same change. The plan prints the resume that follows it.
  if failure.code == "gate.not_planned" and first.action == "resume" and not run.start.fleet then
    commands[1] = { action = first.action, purpose = "to continue, first save a plan of what is left",
      command = ("%s plan --resume %s%s --save %s.json"):format(native.program_for_runs(), run.id, options_again(run),
        run.id) }
    return commands
  end
  local leading = with_answers(run, table.remove(commands, 1))
  local inventory = run.start.inventory and run.start.inventory.file
  if inventory and text.map(next_commands.codes_of(failure), function(code) return OF_LOGIN[code] end)[1] then
    table.insert(leading, { action = first.action, purpose = "or, after you have corrected the login in the inventory",
      command = leading[1].command .. " --edited --inventory " .. native.shell_word(inventory) })
  end
  return text.append(leading, commands)
end

return next_commands
