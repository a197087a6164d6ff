-- What `run --as-planned` does about the earlier runs of its plan. It continues an unfinished one, and it repeats no
-- unrepeatable change.
local native = ...

local command = native.internal("operator/command")
local held = native.internal("process/held_locks")
local machine = native.internal("team/machine")
local plan_runs = native.internal("team/plan_runs")
local text = native.internal("front/text")

---@param run history.PlanRun
---@return string
local function reason_against(run)
  if run.is_running then return ("is in use by the run %s; wait until that has ended"):format(run.id) end
  if run.is_rolling_back then
    return ("has already run, and the run %s is rolling back. Nothing was sent. To finish the rollback: %s")
      :format(run.id, command.plain("resume", run.id))
  end
  if not run.is_used then return ("has just got another run, %s; give the command again"):format(run.id) end
  return ("has already run: the run %s (%s) has sent an unrepeatable change%s. Nothing was sent. %s"):format(run.id,
    run.state, run.later_run and (", and the run %s has changed the same since"):format(run.later_run) or "",
    run.is_open and ("`%s` prints the commands that continue that run"):format(command.plain("show", run.id))
    or "To make the changes again, save a new plan")
end

---@param plan team.PlanQuery
---@param run history.PlanRun
local function refuse(plan, run)
  error(native.new_error("gate.not_planned", ("the plan %s %s"):format(plan.name, reason_against(run))), 0)
end

---@param plan team.PlanQuery
---@param failure table  of the machine with the copies
local function refuse_unknown(plan, failure)
  error(native.new_error("gate.not_planned", ("it is unknown what the team has done with the plan %s: %s. Nothing was"
    .. " sent. If you are sure that nobody has run it, add --journal-copy none"):format(plan.name, failure.message)), 0)
end

--- Two jobs may start together. Each looks again once its own run is visible, so at least one sees the other.
---@param plan team.PlanQuery
---@param before history.PlanRun[]
---@param id string  of the new run
local function check_again(plan, before, id)
  local found, failure = plan_runs(plan, id)
  if failure then refuse_unknown(plan, failure) end
  for _, run in ipairs(found) do
    local is_new = run.is_open and not text.find(before, run.id, "id")
    if run.is_running or run.is_used or is_new then refuse(plan, run) end
  end
end

--- Returns the run that takes the place of a new one; nil: there is none.
---@param plan team.PlanQuery
---@return { id: string, is_open: true?, message: string }?
return function(plan)
  local target = not plan.without_copy and (plan.target or (native.project or {}).journal_copy)
  if target then machine.use(target, native.project, native.chosen_inventory()) end
  local found, failure = plan_runs(plan, nil)
  local run = text.find(found, true, "is_running") or text.find(found, true, "is_used")
    or text.find(found, true, "is_rolling_back") or plan.may_continue and text.find(found, true, "is_open")
  if not run then
    -- Only a procedure with changes needs the machine.
    function held.check_plan(id)
      if failure then refuse_unknown(plan, failure) end
      check_again(plan, found, id)
    end
    return nil
  end
  if plan.may_continue and run.is_open and not run.is_running then
    return { id = run.id, is_open = true,
      message = ("the plan %s has the unfinished run %s (%s); resuming it"):format(plan.name, run.id, run.state) }
  end
  if not run.has_succeeded or run.later_run or not plan.may_continue then refuse(plan, run) end
  -- A colleague may have rolled it back.
  if failure and not run.is_script then refuse_unknown(plan, failure) end
  return { id = run.id,
    message = ("the run %s has already done the plan %s; nothing was sent"):format(run.id, plan.name) }
end
