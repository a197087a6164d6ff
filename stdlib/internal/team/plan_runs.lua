-- The runs of a saved plan, here and on the machine with the team's copies.
local native = ...

local machine = native.internal("team/machine")
local runs = native.internal("team/runs")
local runs_here = native.internal("journal/plan_runs")
local text = native.internal("front/text")

--- What the command line says about a plan.
---@class team.PlanQuery : team.Given
---@field name string  of its file
---@field checksum string
---@field saved string?
---@field may_continue boolean?  an unfinished run of the plan may take the place of a new one

---@param plan team.PlanQuery
---@param except string?
---@return history.PlanRun[]
local function runs_there(plan, except)
  if not except and native.is_copy_machine_here() then return {} end
  -- A colleague may have continued a run of this machine, or its copy may lack the last records.
  for _, run in ipairs(runs_here(plan.checksum, plan.saved, except)) do
    if runs.has_copy(native.find_run(run.id)) then runs.refresh(run.id) end
  end
  local found = machine.ask("plan_runs", { checksum = plan.checksum, saved = plan.saved, except = except })
  return text.map(found, function(run) return tostring(run.id):find("^[%d-]+$") and run end)
end

--- Latest first. The second result is the error of a machine that does not answer.
---@param plan team.PlanQuery
---@param except string?  the id of the caller's own run
---@return history.PlanRun[]
---@return table?
return function(plan, except)
  local found, failure = {}, nil
  if native.copy_target() then found, failure = machine.try_any_version(runs_there, plan, except) end
  found = found or {}
  for _, run in ipairs(runs_here(plan.checksum, plan.saved, except)) do
    if not text.find(found, run.id, "id") then table.insert(found, run) end
  end
  table.sort(found, function(one, other) return one.id > other.id end)
  return found, failure
end
