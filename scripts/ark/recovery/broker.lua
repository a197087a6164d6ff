-- opshost run ark.recovery.broker --inventory FILE --target HOST [--fault hardware]: recovers a message broker. One
-- whose disk is lost gets a new container with the same address, and a store from its old container or from its group.
local broker_group = require "ark.lib.recovery.broker_group"
local broker_store = require "ark.lib.recovery.broker_store"
local component = require "ark.lib.recovery.component"
local container_steps = require "ark.lib.container_steps"
local name_servers = require "ark.lib.name_servers"
local ops = require "ops"
local patience = require "ark.lib.patience"
local remake = require "ark.lib.recovery.remake"
local revival = require "ark.lib.recovery.revival"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local volumes = require "ark.lib.recovery.volumes"
local worlds = require "ark.lib.recovery.world"

-- A broker that runs and is on no name server's list serves nobody. Name servers that have just started learn the
-- brokers one by one. If none can be asked, that is no fault of the broker.
local function look(world, container)
  local state = revival.look(world, container)
  if state.is ~= "well" or not container.address then return state end
  local _, entry, is_known = patience.look(ops.seconds(settings.times.listed), function()
    local entry, is_known = name_servers.entry_of(world, container)
    return entry ~= nil or not is_known, entry, is_known
  end)
  if entry then return state end
  if not is_known then return { is = "unknown", seen = state.seen .. ", but no name server can be queried for it" } end
  local doubt = container.address == world.machine.address and name_servers.unclaimed_entry(world)
  return doubt and { is = "unknown", seen = doubt } or { is = "failing", seen = "no name server lists it" }
end

-- Lost disk -----------------------------------------------------------------------------------------------------------

-- Where the store of the new container comes from, as broker_store.loss has it, and the name of the old container that
-- has the store. `has_copy`: the container that an earlier recovery has not finished has one, too.
local function find_store(world, container, group, has_copy)
  if volumes.has_files(world.machine, container, settings.broker_store) then return "volume" end
  local old = container.is_gone and remake.find_kept(world, container) or container.name
  if old ~= "" and broker_store.is_in(world.machine, old) then return "own", old end
  return group.peer_host and "peer" or has_copy and "unfinished" or "nothing"
end

local function group_of(ctx, world, container)
  local group, problem = broker_group.find(world, container.address)
  if not group then ctx:fail(problem) end
  if not group.role then
    ctx:fail(("ZooKeeper does not show whether the broker %s is the primary of %s/%s: call MQ support"):format(
      container.address, group.cluster, group.name))
  end
  local peer = group.peer and broker_group.container_of(world, group.peer, true)
  group.is_peer_stopped = peer and peer.running == false or nil
  if group.is_peer_stopped and not broker_store.is_in(worlds.machine(world, peer.host), peer.name) then peer = nil end
  group.silent = table.concat(world.swarm:silent(), ", ")
  group.peer_host, group.peer_name = peer and peer.host, peer and peer.name
  local unfinished = remake.find_unfinished(world, container)
  group.has_copy = unfinished ~= nil and broker_store.is_in(world.machine, unfinished)
  group.source, group.old = find_store(world, container, group, group.has_copy)
  if group.source == "own" or group.source == "peer" then
    local on = group.old and world.machine or worlds.machine(world, group.peer_host)
    group.owner, problem = broker_store.owner_in(on, group.old or group.peer_name)
    if problem then ctx:fail(problem) end
  end
  return group
end

local ORIGINS = {
  volume = function() return "its volume" end,
  own = function() return "its old container" end,
  peer = function(group) return group.peer_name .. " on " .. group.peer_host end,
  unfinished = function()
    return "a copy in the new container that an earlier recovery has not finished, because no other broker of the "
      .. "group runs any more"
  end,
  nothing = function(group)
    return "nowhere, because no other broker of the group was found with a store" .. ((group.silent or "") == "" and ""
      or (" (it may be on %s: bring that back first, then resume)"):format(group.silent))
  end,
}

-- The peer may be back when a resume comes here. So each one searches again, until the new container exists.
local function find_group(ctx, world, container, is_begun)
  local is_fresh
  local function read()
    is_fresh = true
    return group_of(ctx, world, container)
  end
  local group, search = ctx:fact("group", read), 1
  while group.source == "nothing" and not is_fresh and is_begun do
    search = search + 1
    local again = ctx:fact("group, " .. search, function() return not is_begun() and read() end,
      { if_unrecorded = false })
    if not again then break end
    group = again
  end
  return group
end

-- Says what the loss means for messages before anything is touched, and fetches the copy.
local function prepare(ctx, world, container, is_begun)
  local group = find_group(ctx, world, container, is_begun)
  local answer = ctx:choose("messages", {
    text = ("The broker %s is the %s of the group %s/%s. Its store comes from %s, and so %s.%s Continue?"):format(
      container.address, group.role, group.cluster, group.name, ORIGINS[group.source](group),
      broker_store.loss(group.role, group.source), group.has_copy and group.source ~= "unfinished"
      and " What an earlier recovery had copied is kept in a container beside the new one." or ""),
    choices = { "go on", "leave it" },
    assume = "go on",
  })
  if answer == "leave it" then
    ctx:fail(container.name .. " was not changed, because you chose not to risk its messages")
  end
  if group.source == "peer" then
    ctx:section("recovery 3.2 step 4", function()
      group.copy = broker_store.fetch(ctx, worlds.also(ctx, world, group.peer_host).machine, world.machine,
        group.peer_name, group.is_peer_stopped)
    end)
  end
  return group, group.has_copy and (group.source == "unfinished" and "finish" or "keep") or nil
end

local function restore(ctx, world, container, group, kept, name)
  container.store_owner = group.owner ~= "0:0" and group.owner or nil
  ctx:section("recovery 3.2 step 7", function()
    if group.source == "own" then
      broker_store.restore(ctx, world.machine, container.name, name, { old = kept ~= "" and kept or group.old })
    elseif group.source == "peer" then
      broker_store.restore(ctx, world.machine, container.name, name, { copy = group.copy })
    end
  end)
end

-- Without a volume, only the running container can change the owner. Then the broker has to start again.
local function correct_owner(ctx, world, container)
  local on_host = volumes.on_host(world.machine, container, settings.broker_store)
  ctx:group("owner of the store", function()
    if not on_host then container_steps.start(ctx, world.machine, container) end
    broker_store.give_to(ctx, world.machine, container.name, container.store_owner, on_host)
    if not on_host then revival.restart(ctx, world, container, world.mq_grace) end
  end)
end

local function after(ctx, world, container)
  ctx:wait("the group is whole", broker_group.watch(world, container.address),
    { title = "the broker group has all members", timeout = site.times.start, recheck = false })
end

return component.define {
  name = "broker",
  summary = "Recover a message broker of an Ark site",
  source = "Ark fault recovery guide 1.2, 2.2, 3.2",
  can_be_remade = true,
  is_moved = true,
  grace = site.times.broker_grace,
  prepare = prepare,
  restore = restore,
  after = after,
  recover = function(ctx, world, container)
    if container.store_owner then
      ctx:section("recovery 3.2 step 8", {
        deviation = "The store first gets its old owner, because docker cp may have given it to root.",
      }, function() correct_owner(ctx, world, container) end)
    end
    ctx:section("recovery 1.2", function()
      if not revival.revive(ctx, world, container, { grace = world.mq_grace, look = look }) then return end
      if container.address then name_servers.await_registration(ctx, world, container) end
    end)
  end,
}
