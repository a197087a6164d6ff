-- opshost run ark.recovery.zookeeper --inventory FILE --target HOST: recovers the ZooKeeper servers of a host: Swarm's,
-- a service of the host, and those in containers.
local component = require "ark.lib.recovery.component"
local container_types = require "ark.lib.containers.types"
local revival = require "ark.steps.revival"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local zookeepers = require "ark.lib.recovery.zookeepers"

-- Whether Swarm's server on this machine serves, or would with others. Returns a boolean and what was seen.
local function is_well(world, servers)
  for _, one in ipairs(zookeepers.look(world, servers)) do
    if one.host == world.machine.name then return not one.is_out, ("%s: %s"):format(one.server, one.mode) end
  end
  return false, world.machine.name .. " does not answer"
end

local function start_by_hand(ctx, world, servers)
  ctx:manual("start Swarm's ZooKeeper", {
    text = ("Swarm's ZooKeeper on %s is not a service called %s: start it by hand, so that it serves at %s."):format(
      world.machine.name, settings.swarm_zookeeper, world.machine.address),
    answer = "started",
    hook = "ark.swarm.start_zookeeper",
    args = { host = world.machine.name, address = world.machine.address },
    done = function() return is_well(world, servers) end,
    timeout = site.times.start,
  })
end

local function recover_service(ctx, world)
  local servers = ctx:fact("Swarm's servers", function()
    return zookeepers.of_swarm(world, survey.containers(world.swarm))
  end)
  if not zookeepers.has_server(world, servers) then return end
  local is_service = ctx:fact("is a service", function()
    return world.machine:unit(settings.swarm_zookeeper) ~= nil
  end)
  if not is_service then return start_by_hand(ctx, world, servers) end
  ctx:step("start Swarm's ZooKeeper on " .. world.machine.name, {
    host = world.machine.name,
    trust_done = true,
    done = function() return is_well(world, servers) end,
    run = function()
      -- systemd takes a server that hangs for one that runs.
      if world.machine:unit(settings.swarm_zookeeper) == "running" then
        world.machine:stop_unit(settings.swarm_zookeeper)
      end
      world.machine:start_unit(settings.swarm_zookeeper)
    end,
    timeout = site.times.start,
  })
end

-- A server that only waits for a quorum is well: a restart would not help it.
local function look(world, container)
  local state = revival.look(world, container)
  if state.is == "well" and not container_types.probe(container) then
    state = zookeepers.settled_state(world, container)
    return { is = state.waits and "well" or state.is, seen = state.seen }
  end
  if state.is ~= "failing" then return state end
  local waits, seen = zookeepers.waits_for_others(world, container)
  return waits and { is = "well", seen = seen } or state
end

return component.define {
  name = "zookeeper",
  summary = "Recover the ZooKeeper servers on a host of an Ark site",
  source = "Ark fault recovery guide 1.4, 2.4, 4.3.1",
  can_be_remade = true,
  of_host = recover_service,
  recover = function(ctx, world, container)
    local was_broken = ctx:section("recovery 4.3.1", {
      deviation = "A server that only waits for its quorum is not restarted.",
    }, function() return revival.revive(ctx, world, container, { look = look, settled = look }) end)
    if not was_broken then return end
    ctx:log(("the top nodes of %s: %s"):format(container.name, ctx:fact("top nodes of " .. container.name, function()
      return zookeepers.top_nodes(world, container)
    end, { if_unrecorded = "not listed" })))
  end,
}
