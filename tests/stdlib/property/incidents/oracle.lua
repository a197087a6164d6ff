-- Judges each command of an incident by the files and the effect log. The output of opshost is only a claim to check.
local ledger = require "stdlib.property.incidents.ledger"
local model = require "stdlib.property.incidents.model"

local violation = ledger.violation

local oracle = {}

oracle.RULES = {
  "success means that the goal or the first state is there, apart from what the output names",
  "no data is lost, and no change is sent or repeated unasked",
  "a refusal changes nothing",
  "without a fault, the commands that opshost prints lead to an end",
}

local QUESTION, REFUSED, CLEANUP_PENDING, PARTIAL = 3, 5, 6, 7

local function names(result, text) return result.text:find(text, 1, true) ~= nil end

function oracle.has_ended(run) return run.state == "done" or run.state == "rolled_back" end

--- Does the command wait for an option? max_fail also tolerates the question of a host.
function oracle.asks(result)
  return result.exit_code == QUESTION
    or result.code == "procedure.tolerated" and (names(result, "answer.needed") or names(result, "=retry"))
end

--- The obstacles that a rollback has listed.
function oracle.obstacles(report)
  local detail = type(report.error) == "table" and report.error.detail
  -- An error without details has JSON's null there, which is a userdata value and not nil.
  return type(detail) == "table" and detail.obstacles or {}
end

local function first_change(result)
  for _, call in ipairs(result.calls) do
    if call.verb == "apply" or call.verb == "undo" then return call end
  end
end

-- Rule 1 --------------------------------------------------------------------------------------------------------------

-- The steps that the report lists as pending or as not undone.
local function excused_steps(run, report)
  local excused = {}
  for _, name in ipairs(report.not_undone or {}) do
    local step = run.steps[name]
    if step and (step.kind ~= "own" or step.undo) and report.state == "rolled_back" then
      violation(1, "the rollback has ended without the undo of %s", name)
    end
    if step then excused[step] = true end
  end
  for _, kept in ipairs(report.not_restored or {}) do
    if not run.has_answered then violation(1, "%s is not restored, but the operator was not asked", kept.what) end
    excused[run.steps[kept.step]] = true
  end
  for _, pending in ipairs(report.pending or {}) do
    if not run.has_skipped then violation(1, "%s is pending, but nothing was skipped", pending.path) end
    for _, step in ipairs(run.steps) do
      if model.is_within(step.name, (pending.path:gsub("^undo: ", ""))) then
        excused[step] = true
        -- A service that has seen neither the change nor an undo needs no restart yet.
        for _, handler in ipairs(run.rolls_back and step.handlers or {}) do
          excused[handler] = excused[handler] or not handler.follows_undo
        end
      end
    end
  end
  return excused
end

local function without_foreign_lines(content) return content and (content:gsub("foreign %d+\n", "")) end

-- The ledger has already checked the lines that others have added.
local function check_files(run, excused)
  local expected = run.rolls_back and run.first or run:goal()
  local difference = model.difference(expected, run.files, function(path)
    if without_foreign_lines(expected[path]) == without_foreign_lines(run.files[path]) then return true end
    return run:find(function(step)
      local has_no_goal = (step.hook_of or step.is_retried or step.is_named_as_overtaken) and not run.rolls_back
      if has_no_goal and model.is_within(path, step.file) then return true end
      return excused[step] and step.file and model.overlap(path, step.file)
    end)
  end)
  if difference then
    violation(1, run.rolls_back and "after the rollback, %s" or "after the run, %s", difference)
  end
end

local function check_step(run, step, result, site)
  if step.is_due then violation(1, "the handler %s has not run after the last change of its body", step.name) end
  if step.cleanup and step.apply.applied and site:has_flag(step.host, step.id)
    and not table.concat(result.report.owed, "\n"):find(step.cleanup, 1, true) then
    violation(1, "the clean-up %s has not run, and is not listed as pending", step.cleanup)
  end
  if run.rolls_back then return end
  local hooked = step.hook_of
  if hooked and hooked.apply.applied and not step.apply.applied and not run.edited[hooked.file] then
    violation(1, "the hook %s has not run", step.name)
  end
  local version = step.kind == "template" and (run.files[step.file] or ""):match("template (%d+) for " .. step.id)
  if version and tonumber(version) ~= run.version and not names(result, step.name) then
    violation(1, "%s keeps the old template, and the output does not name it", step.name)
  end
  if step.was_due and not step.apply.applied and result.exit_code == 0 then
    violation(1, "the next run has neither run nor named the due handler %s", step.name)
  end
end

-- A path differs from what its step has left only if somebody has edited it, or a skip has changed the order of steps.
local function check_differences(run, report)
  for _, difference in ipairs(report.differences or {}) do
    local step = run.steps[(difference.path:gsub("^undo: ", ""))]
    local has_cause = run.has_skipped or run:find(function(other)
      return other.file and step and step.file and model.overlap(other.file, step.file)
        and (run.edited[other.file] or other.is_retried or other.kind == "own")
    end)
    if not has_cause then violation(1, "%s is reported as different without a cause", difference.path) end
  end
end

local function check_success(run, command, result, site)
  local report = result.report
  if report.state == "rolled_back" and not command.may_roll_back then
    violation(3, "a resume has ended as rolled_back, although no rollback had sent a change")
  end
  run.rolls_back = run.rolls_back or command.rolls_back or report.state == "rolled_back"
  local state = (report.pending or {})[1] and "partial" or run.rolls_back and "rolled_back" or "done"
  if report.state ~= state or result.exit_code == 0 and (state == "partial" or report.owed[1]
    or (report.not_restored or {})[1]) then
    violation(1, "exit code %s with the state %s; expected %s", result.exit_code, report.state, state)
  end
  local excused = excused_steps(run, report)
  check_files(run, excused)
  check_differences(run, report)
  for _, step in ipairs(run.steps) do
    if not excused[step] then check_step(run, step, result, site) end
  end
end

--- `abandon` names the handlers that are due.
function oracle.check_abandon(run, result)
  -- A run that has failed before its first change holds no locks, and needs no end.
  if names(result, "nothing to abandon") and not run:find(function(step) return step.apply.sent end) then return end
  if result.exit_code ~= 0 then violation(4, "an unfinished run cannot be abandoned") end
  local step = run:find(function(step) return step.is_due and not run.rolls_back and not names(result, step.name) end)
  if step then violation(1, "abandon does not name the due handler %s", step.name) end
end

-- Rules 2 and 3 -------------------------------------------------------------------------------------------------------

-- Why the command must not change anything; nil: it may.
local function obstacle(run, command, case)
  if run.state == "rolled_back" or run.state == "done" and not command.rolls_back then return "the end of the run" end
  if case.forbid_skips and (command.skip_host or command.skip_step) then return "forbid_skips" end
  -- A clean-up at the normal end of its group passes the point, also if no step behind the point had anything to do.
  local is_final = run.is_final or run.state == "done" and run:find(function(step) return step.encloses_point end)
  if command.rolls_back and is_final then return "the point of no return" end
  if command.rolls_back and not command.ignores_later_runs and (not run.rolls_back or run.state == "partial")
    and (run.later.procedure or run.later.script and run.state == "done") then
    return "a later run"
  end
  if not command.rolls_back and not command.ignores_later_runs and not run.has_skipped and run.later.procedure then
    return "a later run"
  end
  local half_done = command.skip_host and not command.rolls_back and not command.yes and not run.has_skipped
    and run:find(function(step)
      return step.host == command.skip_host and step.apply.sent and not step.apply.applied
    end)
  return half_done and "a half-done host" or nil
end

-- A guard or a question about one step stops a run that is under way. A refusal rejects the command.
local function is_refusal(result)
  if names(result, "would overwrite a change of the later run") then return false end
  return result.code == "procedure.nothing_to_do" or result.exit_code == REFUSED and result.code ~= "procedure.guard"
    and result.code ~= "procedure.paused" and result.code ~= "group.failed" and result.code ~= "procedure.tolerated"
    or result.exit_code == QUESTION and names(result, "resume with --edited")
end

function oracle.check_unchanged(run, result, site)
  local change = first_change(result)
  if change then violation(3, "a refused command has sent %s to %s", change.id, change.host) end
  local state = site:opshost("opshost show $run --json").report.state
  -- "killed" only means that the last process has recorded no result. The refused one records "interrupted" for it.
  if state == run.state or state == "interrupted" and run.state:find("^killed while ") then return end
  violation(3, "a refused command has changed the state from %s to %s", run.state, state)
end

-- Rule 4 --------------------------------------------------------------------------------------------------------------

local function has_cause(run, command, result)
  for _, call in ipairs(result.calls) do
    if call.fault or call.flags:find("unhealthy") then return true end
  end
  -- The rollback itself has run the pending clean-up that passes the point.
  if result.code == "procedure.no_return" then return run.is_final end
  if result.code == "ensure.no_backup" then
    -- A change that never arrived has no backup. After an edit by hand, that looks like a change whose backup is lost.
    return command.lacks_backups or run:find(function(step)
      for path in pairs(step.file and step.apply.sent and not step.apply.applied and run.edited or {}) do
        if model.is_within(path, step.file) then return true end
      end
    end)
  end
  if result.code == "ensure.changed" then
    return next(run.edited) or run.has_skipped_step
      or run:find(function(step)
        return step.is_retried or step.kind == "own" and not step.undo and step.path:find("/")
      end)
  end
  if names(result, "--ignore-later-runs") and result.exit_code == REFUSED then
    return (run.may_be_blocked or run.has_later_script and run.state == "done") and not command.ignores_later_runs
  end
  if names(result, "--edited") and is_refusal(result) then
    return not command.rolls_back and run:find(function(step) return run:has_new_source(step) end)
  end
  return oracle.asks(result)
end

--- Judges a run, resume, rollback or cleanup. Returns what the command had to be refused for, if anything.
function oracle.judge(run, command, result, site, case)
  local is_cleanup, was_final = command.verb == "cleanup", run.is_final
  local reason = not is_cleanup and obstacle(run, command, case) or nil
  local succeeded = result.exit_code == 0 or result.exit_code == CLEANUP_PENDING or result.exit_code == PARTIAL
    or result.code == "procedure.differs"
  if reason and (succeeded or first_change(result)) then violation(2, "the command ran in spite of " .. reason) end
  if is_cleanup and first_change(result) then violation(2, "cleanup has sent the change of a step") end
  -- A resume that fails, even at a read, ends with the exit code of its automatic rollback if that is refused.
  local has_run = case.auto_rollback and (first_change(result) or names(result, "The rollback was refused: "))
  if command.verb ~= "run" and is_refusal(result) and not has_run then oracle.check_unchanged(run, result, site) end
  run.has_answered = run.has_answered or command.obstacles
  run:follow(command, result, site:files())
  for _, content in ipairs(run.replaced) do
    if not site:has_saved(content) then violation(2, "--obstacles restore has not saved what it has replaced") end
  end
  if not reason then
    run.has_skipped = run.has_skipped or command.skip_host or command.skip_step
    run.has_skipped_step = run.has_skipped_step or command.skip_step
  end
  local is_unasked = command.skip_host and not command.passes_without_hosts
  if run.is_final and not was_final and is_unasked and run:find(function(step)
    return step.host == command.skip_host and step.kind == "own"
      and not (step.is_final or step.hook_of or step.apply.sent)
  end) then
    violation(2, "a run with a skipped host has passed the point of no return without a question")
  end
  for _, step in ipairs(run.steps) do
    if names(result, step.name) then step.was_due, step.is_named_as_overtaken = false, step.is_overtaken end
  end
  local state = result.report.state or site:opshost("opshost show $run --json").report.state
  local has_new_end = state ~= run.state and (state == "done" or state == "rolled_back")
  if not is_cleanup and (succeeded or has_new_end) then
    check_success(run, command, result, site)
  elseif has_new_end then
    violation(1, "cleanup has changed the state from %s to %s", run.state, state)
  end
  local is_idle = is_cleanup and result.code == "procedure.nothing_to_do"
  if not (succeeded or reason or is_idle or has_cause(run, command, result)) then
    violation(4, "the command has failed without a cause: " .. (result.code or "exit code %s"), result.exit_code)
  end
  run.state = state
  return reason
end

return oracle
