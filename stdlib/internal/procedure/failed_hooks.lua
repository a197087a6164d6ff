-- The errors of hooks that are still caught when the procedure returns. The run is done, but its exit code is 2.
local native = ...

local hook_errors = native.internal("engine/hook_errors")
local points = native.internal("process/points")
local run = native.internal("process/run")

points.plug("procedure/failed_hooks", {
  run_done = function()
    for _, one in ipairs(hook_errors.open()) do
      run.add_finding("procedure.found", ('the hook "%s" has failed: %s'):format(one.path, one.message))
    end
  end,
})

return {}
