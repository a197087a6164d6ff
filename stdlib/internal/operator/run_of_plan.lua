-- Finds the run for `resume --as-planned FILE` without RUN. A CI job has the plan, but not the id of its run.
local native = ...

local text = native.internal("front/text")

---@param plan team.PlanQuery
---@return string id
return function(plan)
  native.internal("team/machine").use_of_team(plan)
  local found, failure = native.internal("team/plan_runs")(plan, nil)
  if failure then error(failure, 0) end
  local ids = text.map(found, function(run) return run.has_changes and run.id end)
  if ids[2] then
    error(native.new_error("usage.run", ("the plan %s has several runs with changes; name one. A rollback needs all of"
      .. " them, in this order: %s"):format(plan.name, table.concat(ids, ", "))), 0)
  end
  local run = text.find(found, true, "has_changes") or found[1]
  if run then return run.id end
  local where = native.copy_target() and " or on " .. native.copy_target()
    or "; the run of another machine needs a journal copy"
  error(native.new_error("usage.run",
    ("the plan %s has no run with changes in this state directory%s"):format(plan.name, where)), 0)
end
