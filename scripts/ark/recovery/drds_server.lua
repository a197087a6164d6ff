-- opshost run ark.recovery.drds_server --inventory FILE --target HOST: recovers a node of a DRDS instance. By the guide
-- another node takes its place first, because that is fastest.
local component = require "ark.lib.recovery.component"
local drds_ports = require "ark.lib.drds_ports"
local drds_steps = require "ark.steps.drds"
local menus = require "ark.lib.recovery.drds_menus"
local revival = require "ark.steps.revival"
local run_scripts = require "ark.lib.run_scripts"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local site_hooks = require "shared.site_hooks"
local starting = require "ark.lib.containers.starting"
local worlds = require "ark.lib.recovery.world"

-- What the console's inventory shows of a node that is in no instance, and of one that it lacks.
local IN_STOCK, NOWHERE = "UNUSED", "none"

-- Its variables have passwords.
local PUT_AWAY = 'umask 077 && mkdir -p "$1" && mv --backup=numbered -- "$0" "$1"'

-- The console shows the instance first. A dead node is silent anyway, so only the console tells that it has left;
-- without the site's function a person does.
local function has_left(world, node)
  local show = site_hooks.find("ark.drds.node")
  if not show then return nil end
  local instance = node.node:match("^[^,]*")
  return function()
    local shown = tostring(show(drds_steps.arguments(world, node)))
    return shown:match("^[^,]*") ~= instance, shown
  end
end

local function scale_down(ctx, world, node)
  ctx:manual("scale down", {
    text = ("In the DRDS-Manager take the node %s (%s) out of its instance: %s."):format(node.address, node.node,
      menus.scale_down(node.address)),
    answer = "scaled down",
    hook = "ark.drds.scale_down",
    args = drds_steps.arguments(world, node),
    done = has_left(world, node),
    timeout = site.times.start,
  })
end

-- `is_gone`: its container was lost before, so that only the console tells whether it is released.
local function release(ctx, world, node, is_gone)
  ctx:manual("release", {
    text = ("In the DRDS-Manager release the node: %s."):format(menus.release(node.address)),
    answer = "released",
    hook = "ark.drds.release",
    args = drds_steps.arguments(world, node),
    done = not is_gone and function()
      local state = world.machine:container_state(node.container)
      return state == "gone", node.container .. ": " .. state
    end or nil,
    timeout = site.times.start,
  })
end

-- A run script without a container means that the container is lost. This one is not to come back.
local function retire_scripts(ctx, world, container)
  local control = run_scripts.control(world)
  local paths = ctx:fact("run scripts", function()
    local found, shared = run_scripts.paths(world, container)
    if shared then
      ctx:fail(("%s also makes other containers; delete the command for %s from it, then resume"):format(shared,
        container.name))
    end
    return found
  end)
  if #paths == 0 then return end
  local machine = worlds.also(ctx, world, control.name).machine
  for index, path in ipairs(paths) do
    ctx:step(("put away run script %d"):format(index), {
      host = machine.name, subject = path,
      trust_done = true,
      done = function() return machine.ssh:exists(path, { as_user = site.docker.as_user }) == nil, path end,
      run = function()
        machine.ssh:run({ "sh", "-c", PUT_AWAY, path, settings.work_folder .. "/released" },
          { as_user = site.docker.as_user, repeatable = true })
      end,
    })
  end
end

-- Another node takes its place first, if it has one.
local function take_out(ctx, world, node)
  ctx:log("if no node is UNUSED, add one under " .. menus.ADD_NODE .. ": machine type ECS, number 1, service port "
    .. "3306, manager port 3406, specification, region, room and version as the node has them")
  local stand_in = drds_steps.bring_stand_in(ctx, world, node)
  scale_down(ctx, world, node)
  ctx:log(("%s serves in the place of %s"):format(stand_in, node.address))
end

local function replace(ctx, world, container, is_gone)
  local node = { name = container.name, container = container.name, address = container.address }
  node.node = drds_steps.kind_of(ctx, world, node, is_gone and (" If it is not there, type: " .. NOWHERE) or nil)
  -- Somebody may have replaced it already.
  local instance = is_gone and (node.node or NOWHERE):match("^[^,]*") or nil
  if instance ~= NOWHERE and instance ~= IN_STOCK then take_out(ctx, world, node) end
  if instance ~= NOWHERE then release(ctx, world, node, is_gone) end
  retire_scripts(ctx, world, container)
end

local function look(world, container)
  local state = revival.look(world, container)
  if state.is ~= "well" then return state end
  local open, seen, is_unknown = drds_ports.open(world, container.address, state.seen)
  return { is = open and "well" or is_unknown and "unknown" or "failing", seen = seen }
end

-- Without the hook this is advice and no question, so that a run without an operator can finish.
local function check_anomalies(ctx, world, container)
  local text = ("In the DRDS-Manager's monitoring, check that %s no longer lists %s."):format(menus.ANOMALIES,
    container.address)
  if not site_hooks.find("ark.drds.no_anomalies") then return ctx:log(text) end
  ctx:manual("no anomalies", { text = text, hook = "ark.drds.no_anomalies",
    args = { host = world.machine.name, container = container.name, address = container.address } })
end

local function recover(ctx, world, container, fault)
  world.before = { node = world.machine.name }
  local state = ctx:fact("state of the node", function()
    return revival.judge(ctx, world, container, starting.look(ctx, world, container, look))
  end)
  if state.is == "well" and world.force ~= "recreate" then return revival.leave_alone(ctx, world, container, state) end
  -- After a crash the node comes back with its host, and a lost one has nothing to start.
  local way = (fault == "hardware" or state.is == "gone") and "replace"
    or (fault == "crash" or world.force == "restart") and "start"
    or ctx:choose("the way back", {
      text = ("The DRDS node %s on %s is not healthy: %s. Replace it by another node, as the guide says, or start its "
        .. "container again?"):format(container.address, world.machine.name, state.seen),
      choices = { "replace", "start" },
      assume = "replace",
    })
  if way == "start" then
    revival.revive(ctx, world, container)
  else
    replace(ctx, world, container, state.is == "gone")
  end
  check_anomalies(ctx, world, container)
end

return component.define {
  name = "drds_server",
  summary = "Recover a node of a DRDS instance of an Ark site",
  source = "Ark fault recovery guide 1.3, 2.3, 3.3",
  takes_lost = true,
  recover = function(ctx, world, container, fault)
    ctx:section("recovery 1.3", {
      deviation = "After a crash, or if you choose so, the node's container is started instead of being replaced.",
    }, function() recover(ctx, world, container, fault) end)
  end,
}
