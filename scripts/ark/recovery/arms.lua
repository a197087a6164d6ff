-- opshost run ark.recovery.arms --inventory FILE --target HOST: recovers the containers of ARMS. With --fault hardware
-- it shows which of them overloads the host: the guide has no repair for that.
local component = require "ark.lib.recovery.component"
local library = require "ark.library"
local lists = require "ark.lib.lists"
local overload = require "ark.lib.recovery.overload"
local revival = require "ark.steps.revival"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local starting = require "ark.lib.containers.starting"

-- Consoles ------------------------------------------------------------------------------------------------------------

local function runs(world, container, console)
  return revival.has_process(world, container, lists.with(settings.commands.console_process, console))
end

-- The old process has to be gone before the new one starts: it has the port. Returns the error if it stays.
local function end_console(ctx, world, container, console, state)
  local function send_signal()
    ctx:step("end " .. console, {
      host = world.machine.name, subject = container.name,
      trust_done = true,
      done = function(s)
        local running, seen = runs(world, container, console)
        if not running or s.attempt > 0 or state.is_forced then return not running, seen end
        -- Somebody may have repaired it while the run was stopped. After the signal, only its end counts.
        local now = revival.look(world, container)
        return now.is == "well", now.seen
      end,
      run = function()
        local command = lists.with(library:command "recovery.commands.console_stop", console)
        world.machine:container(container.name):run(command, { repeatable = true })
      end,
      timeout = site.times.grace,
    })
  end
  return select(2, ctx:try("SIGTERM", send_signal, { "procedure.goal" }))
end

local function restart_console(ctx, world, container, console, state)
  if end_console(ctx, world, container, console, state) then
    ctx:log(("%s does not end on SIGTERM, so its container is restarted"):format(console))
    revival.restart(ctx, world, container, world.grace)
    return revival.await(ctx, world, container)
  end
  ctx:step("start " .. console, {
    host = world.machine.name, subject = container.name,
    trust_done = true,
    done = function() return runs(world, container, console) end,
    run = function()
      local command = lists.with(library:command "recovery.commands.console_start", console)
      world.machine:container(container.name):run(command, { repeatable = true })
    end,
  })
  revival.await(ctx, world, container)
end

-- Overload ------------------------------------------------------------------------------------------------------------

local function show_overload(ctx, world, fault)
  if fault ~= "hardware" then return end
  ctx:section("recovery 3.4", function()
    ctx:log(ctx:fact("load", function() return (overload.describe(world, world.machine)) end))
  end)
end

return component.define {
  name = "arms",
  summary = "Recover the containers of ARMS on a host of an Ark site",
  source = "Ark fault recovery guide 1.4, 2.4, 3.4",
  can_be_remade = true,
  of_host = show_overload,
  recover = function(ctx, world, container)
    local console = settings.consoles[container.component]
    local state = console and ctx:fact("state of " .. console, function()
      local now = starting.look(ctx, world, container, revival.look)
      return world.force == "restart" and revival.judge(ctx, world, container, now) or now
    end)
    ctx:section("recovery 1.4", function()
      if state and state.is == "failing" then
        restart_console(ctx, world, container, console, state)
      else
        revival.revive(ctx, world, container)
      end
    end)
  end,
}
