-- What this run holds against other runs: its locks, and what it has inherited from the runs that it has replaced.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")

local held = {
  ---@type table<string, any>?  the first record of the run, if this process has begun it
  start = nil,
  --- True if it locks hosts: those of its parameters, or of a loop.
  locks_hosts = false,
  --- True if it keeps records on its ssh hosts (locks/other_runs/host_records.lua).
  has_host_records = false,
  --- True if it has replaced a run of its state directory; see has_replaced_runs.
  has_replaced = false,
  --- True if it has blocks of a replaced run.
  has_inherited = false,
  ---@type fun(id: string)?  raises if another run has begun with the same saved plan (operator/plan_use.lua)
  check_plan = nil,
}

--- True for a run or a plan that may make changes, and has no host in its parameters.
---@return boolean
function held.is_unlocked() return run.definition.makes_changes == true and next(run.targets) == nil end

--- True if this process or an earlier one has replaced a run.
---@return boolean
function held.has_replaced_runs()
  if held.has_replaced or not run.resuming or run.fleet or run.shard then return held.has_replaced and not run.fleet end
  held.has_replaced = notes.replaces:keys_in(native.internal("journal/run").read(native.run_folder(), 0))[1] ~= nil
  return held.has_replaced
end

--- The blocks of replaced runs that are still in effect, as inherited.lua has recorded them.
---@return { block: string, from: string, steps: string[], is_left_on_failure: boolean? }[]
function held.inherited()
  local marks = {}
  for _, path in ipairs(native.owed_cleanups()) do marks[#marks + 1] = notes.inherited_block(path):read() end
  return marks
end

--- The paths of the handlers that were due in replaced runs. Each has `notes.inherited_handler`.
---@return string[]
function held.inherited_handlers() return (notes.inherited_handlers():read() or { paths = {} }).paths end

--- A resume need not reach the steps of an inherited block.
function held.visit_inherited()
  for _, mark in ipairs(held.inherited()) do
    held.has_inherited = true
    for _, path in ipairs(mark.steps) do native.step_state(path) end
  end
end

return held
