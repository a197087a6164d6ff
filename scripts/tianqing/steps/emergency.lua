-- Guide 6: changes a flag of a deployment, and waits until all its pods have it. A rollback restores the old one.
local arguments = require "tianqing.lib.arguments"
local site = require "tianqing.site"

local M = {}

--- A deployment of `site.deployments`, or of another name and namespace. Refuses if there is none.
function M.find(ctx, world, name, namespace)
  return world.cluster:find_workload("deployment/" .. name, { namespace = namespace })
    or ctx:refuse(("%s has no deployment %s in the namespace %s"):format(world.name, name, namespace))
end

--- Waits until the newest template serves in all pods, and the old ones are gone. `name`: for the step.
function M.await_rollout(ctx, workload, name)
  ctx:step(("%s is rolled out"):format(name), {
    run = function() workload:wait_rolled_out { timeout = site.times.rollout } end,
    -- Later than the wait itself, which says more.
    timeout = site.times.rollout,
  })
end

local function set(workload, flag, value)
  local fields, problem = arguments.change(workload:inspect(), flag, value)
  if not fields then error(("-%s cannot be set: %s; change the deployment by hand"):format(flag, problem), 0) end
  workload:set(fields, { lists = "merge" })
end

--- Sets a flag, such as "control.type", and waits for the new pods.
function M.set_flag(ctx, workload, name, flag, value)
  local before = ctx:fact(("-%s of %s"):format(flag, name), function()
    return arguments.get(workload:inspect(), flag) or false
  end)
  if before ~= value then
    ctx:require(("-%s of %s can be set"):format(flag, name), function()
      local fields, problem = arguments.change(workload:inspect(), flag, value)
      return fields ~= nil, fields and "it is " .. (before or "not set") or problem .. "; change the deployment by hand"
    end)
  end
  ctx:step(("set -%s of %s"):format(flag, name), {
    subject = name,
    title = ("set -%s of %s to %s"):format(flag, name, value),
    undo_title = ("set -%s of %s back to %s"):format(flag, name, before or "its default"),
    impact = ("the pods of %s are replaced"):format(name),
    trust_done = true,
    done = function()
      local now = arguments.get(workload:inspect(), flag)
      return now == value, now or "it is not set"
    end,
    run = function() set(workload, flag, value) end,
    undo = function()
      set(workload, flag, before or nil)
      workload:wait_rolled_out { timeout = site.times.rollout }
    end,
    timeout = site.times.rollout,
  })
  M.await_rollout(ctx, workload, name)
end

return M
