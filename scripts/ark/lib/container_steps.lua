-- Steps for a container: stop it, start it, prevent it from starting with Docker. `machine` comes from ark.lib.machine,
-- `container` from a snapshot. This file is not in steps/, because the manual shows how to copy it under this name.
local container_control = require "ark.lib.containers.control"
local container_types = require "ark.lib.containers.types"
local health = require "ark.lib.health"
local patience = require "shared.patience"
local planned_containers = require "ark.lib.planned_containers"
local site = require "ark.site"
local snapshot = require "ark.lib.snapshot"
local starting = require "ark.lib.containers.starting"

local M = {}

--- Stops the container. `grace`: time to exit. `verify`: optional check afterwards.
function M.stop(ctx, machine, container, grace, verify)
  ctx:step("stop " .. container.name, {
    host = machine.name, subject = container.name,
    trust_done = true,
    done = function()
      local runs, state = machine:runs(container.name)
      return not runs and state ~= "restarting" and state ~= "paused", state
    end,
    run = function()
      container_control.stop(machine, container.name, container_types.prepare_stop(ctx, machine, container, grace))
    end,
    verify = verify,
  })
end

--- Sets the restart policy to "no", so that the container does not start with Docker. ark.maintenance.start restores
--- it.
function M.hold_back(ctx, machine, container)
  if not site.held_back[container.class] then return end
  M.set_policy(ctx, machine, container.name, "hold back " .. container.name, "no")
end

--- Sets the container's restart policy.
function M.set_policy(ctx, machine, name, step, policy)
  ctx:step(step, {
    host = machine.name, subject = name,
    title = ("set the restart policy of %s to %s"):format(name, policy),
    trust_done = true,
    done = function()
      local state = machine:container_state(name)
      if state == "gone" then return true, state end
      if state == "stopped with Docker" then return policy == "no", state end
      local seen = snapshot.policy(machine:container(name):inspect())
      return seen == policy, "restart policy " .. seen
    end,
    run = function()
      local container = planned_containers.handle(machine, name)
      container:update({ restart = policy })
    end,
  })
end

-- The result of its probe. Waits as long as the platform allows after a start.
local function probed(machine, container, port_label)
  local check = health.check(machine.engine, {
    -- Another container may have got its name.
    id = machine:container(container.name):id(), name = container.name, host = machine.name,
    labels = container.labels, component = container.component, product = container.product, running = true,
  }, port_label)
  local seen = check.state .. (check.says and ": " .. check.says or "")
  if check.state == "unknown" then return false, seen, true end
  return check.state ~= "failing", seen
end

--- Whether it runs and its probe does not fail. Without a probe it only has to run. `port_label`: see ark.lib.health.
--- The third result is true if its state is unknown.
function M.is_well(machine, container, port_label)
  local runs, state = machine:runs(container.name)
  if not runs then return false, state end
  return probed(machine, container, port_label)
end

--- Starts or unpauses the container, if it does not run. Its probe is checked later, when the containers that it may
--- need run too. `title`: optional, for the plan page.
function M.start(ctx, machine, container, title)
  local runs, state
  ctx:step("start " .. container.name, {
    host = machine.name, subject = container.name,
    title = planned_containers.find(machine, container.name) and "start the new container " .. container.name
      or title or nil,
    trust_done = true,
    done = function()
      runs, state = machine:runs(container.name)
      return runs, state
    end,
    run = function()
      if state ~= "paused" then return container_control.start(machine, container.name) end
      planned_containers.handle(machine, container.name):unpause()
    end,
  })
end

local function start_again(ctx, machine, container, grace)
  if not machine:runs(container.name) then
    -- In a plan the container is not started yet. A run may have been interrupted between the site's stop and start.
    if container_control.has_commands() and not ctx.planning then container_control.start(machine, container.name) end
    return
  end
  local handle = machine:container(container.name)
  local command = container_types.start_command(container)
  if command then
    handle:run(command, { repeatable = true })
  elseif container_control.has_commands() then
    container_control.stop(machine, container.name, container_types.prepare_stop(ctx, machine, container, grace, true))
    container_control.start(machine, container.name)
  else
    handle:restart({ grace = container_types.prepare_stop(ctx, machine, container, grace, true) })
  end
end

--- Waits until it runs and its probe does not fail. A failing probe means that the container started before its network
--- or a server that it needs, or that its server needs a command to start. So this runs that command, or restarts the
--- container, once. A server that is still starting gets `times.start` before the restart.
function M.await_well(ctx, machine, container, grace)
  local may_wait = not ctx.planning and not container_types.start_command(container)
  local function is_well()
    local well, seen, is_unknown = M.is_well(machine, container)
    if may_wait and not well and not is_unknown and machine:runs(container.name) then
      patience.look(starting.time_left(machine:container(container.name), site.times.start), function()
        well, seen = M.is_well(machine, container)
        return well or not machine:runs(container.name)
      end)
    end
    may_wait = false
    return well, seen
  end
  ctx:step("probe of " .. container.name, {
    host = machine.name, subject = container.name,
    trust_done = true,
    done = is_well,
    run = function() start_again(ctx, machine, container, grace) end,
    timeout = site.times.start,
  })
end

return M
