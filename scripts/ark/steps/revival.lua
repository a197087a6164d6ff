-- Fault recovery guide, chapter 1: starts a container, or restarts it if its probe fails.
local container_control = require "ark.lib.containers.control"
local container_steps = require "ark.lib.container_steps"
local container_types = require "ark.lib.containers.types"
local planned_containers = require "ark.lib.planned_containers"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local starting = require "ark.lib.containers.starting"

local M = {}

--- What is wrong with a container: {is, seen}. `is` is "gone", "paused", "stopped", "failing", "unknown" or "well".
--- `may_be_starting`: it runs, and its probe fails.
function M.look(world, container)
  local runs, state = world.machine:runs(container.name)
  if state == "gone" or state == "paused" then return { is = state, seen = "it is " .. state } end
  -- One that Docker starts again and again has to be stopped first.
  if not runs then return { is = state == "restarting" and "failing" or "stopped", seen = "it is " .. state } end
  local well, seen, is_unknown = container_steps.is_well(world.machine, container, settings.labels.port)
  return { is = well and "well" or is_unknown and "unknown" or "failing", seen = seen,
    may_be_starting = not well and not is_unknown or nil }
end

--- Whether a `pgrep` in a container finds a process, and what was seen.
function M.has_process(world, container, command)
  local result, state = world.machine:ask(container.name, command, { accept = { 0, 1 } })
  if not result then return false, state end
  return result.exit_code == 0, result.exit_code == 0 and "process " .. result.stdout:match("%d+") or "no process"
end

-- Starts the server of a container whose start does not include it.
local function serve(ctx, world, container)
  if not container_types.start_command(container) then return end
  ctx:step("start the server in " .. container.name, {
    host = world.machine.name, subject = container.name,
    run = function()
      local command = container_types.start_command(container)
      planned_containers.handle(world.machine, container.name):run(command, { repeatable = true })
    end,
  })
end

local function start(ctx, world, container)
  container_steps.start(ctx, world.machine, container)
  serve(ctx, world, container)
end

--- Stops and starts a container: two steps, because a restart cannot be sent twice. `needed`: whether it still has to
--- be restarted, a boolean and what was seen; default is yes.
function M.restart(ctx, world, container, grace, needed)
  ctx:group("restart " .. container.name, function()
    ctx:step("stop " .. container.name, {
      host = world.machine.name, subject = container.name,
      trust_done = true,
      done = function()
        local runs, state = world.machine:runs(container.name)
        if not runs then return state ~= "restarting", state end
        if not needed then return false, state end
        local is_needed, seen = needed()
        return not is_needed, seen
      end,
      run = function()
        local timeout = container_types.prepare_stop(ctx, world.machine, container, grace, true)
        container_control.stop(world.machine, container.name, timeout)
      end,
    })
    start(ctx, world, container)
  end)
end

-- How often a container is looked at that has ended, until its start counts as failed.
local MOST_LOOKS = 3

-- Why a container does not run any more: its exit code and the engine's reason.
local function why_ended(world, container)
  local status = world.machine:container(container.name):status()
  return ("exit code %s%s"):format(status.exit_code or "unknown", status.oom_killed and ", out of memory"
    or status.error and status.error ~= "" and ", " .. status.error or "")
end

--- Waits until a container is well. Gives up early if it has ended. `look`: see M.revive.
function M.await(ctx, world, container, look)
  local looks = 0
  ctx:wait(container.name .. " is well", function()
    local state = (look or M.look)(world, container)
    looks = state.is == "stopped" and looks + 1 or 0
    if looks > MOST_LOOKS then
      ctx:fail(("%s on %s was started and has exited again; run `docker logs` there to see why"):format(container.name,
        world.machine.name), why_ended(world, container))
    end
    return state.is == "well", state.seen
  end, { title = container.name .. " is healthy", timeout = site.times.start, recheck = false,
    host = world.machine.name })
end

--- Unpauses a container, if it is paused.
function M.unpause(ctx, world, container)
  ctx:step("unpause " .. container.name, {
    host = world.machine.name, subject = container.name,
    trust_done = true,
    done = function()
      local state = world.machine:container_state(container.name)
      return state ~= "paused", state
    end,
    run = function() world.machine:container(container.name):unpause() end,
    -- A container that is not paused any more is not unpaused again.
    repeatable = true,
  })
end

--- The state on which a recovery acts. With --force restart, a running container counts as failing. Otherwise an
--- unknown state ends the recovery.
function M.judge(ctx, world, container, state)
  if world.force == "restart" and (state.is == "well" or state.is == "unknown") then
    return { is = "failing", seen = "its alarm is confirmed", is_forced = true }
  end
  return state.is ~= "unknown" and state
    or ctx:fail(("the state of %s is unknown: %s"):format(container.name, state.seen))
end

--- Reports a container that passes its checks. The alarm may know more than they do.
function M.leave_alone(ctx, world, container, state)
  ctx:log(("%s on %s was left alone, because no fault was found (%s)%s"):format(container.name, world.machine.name,
    state.seen, world.only_container and not world.force and ". If its alarm stays, add --force restart" or ""))
end

--- Brings a container back. `options`:
---   grace     time to exit; default is that of the world
---   look      says what is wrong at first, as M.look does, which is the default
---   settled   the same for one that was started; default is M.look
--- Returns false if nothing was wrong.
function M.revive(ctx, world, container, options)
  if planned_containers.find(world.machine, container.name) then
    start(ctx, world, container)
    return true
  end
  options = options or {}
  local look, settled = options.look or M.look, options.settled or M.look
  local state = ctx:fact("state of " .. container.name, function()
    return M.judge(ctx, world, container, starting.look(ctx, world, container, look))
  end)
  if state.is == "well" then
    M.leave_alone(ctx, world, container, state)
    return false
  end
  if state.is == "gone" then
    ctx:fail(("%s has no container %s any more"):format(world.machine.name, container.name))
  end
  if state.is == "paused" then
    M.unpause(ctx, world, container)
    state = ctx:fact("state of " .. container.name .. " after its pause", function()
      return world.force and M.judge(ctx, world, container, settled(world, container)) or settled(world, container)
    end)
  end
  if state.is == "stopped" then
    start(ctx, world, container)
    state = ctx:fact("state of " .. container.name .. " after its start", function()
      return starting.outlast(world, container, settled, settled(world, container), site.times.start)
    end)
  end
  if state.is == "failing" then
    -- It may have come back by itself meanwhile.
    M.restart(ctx, world, container, options.grace or world.grace, function()
      local now = look(world, container)
      return now.is ~= "well" or state.is_forced == true, now.seen
    end)
  end
  M.await(ctx, world, container, settled)
  return true
end

return M
