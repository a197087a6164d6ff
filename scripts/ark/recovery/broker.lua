-- opshost run ark.recovery.broker --inventory FILE --target HOST [--fault hardware]: recovers a message broker. One
-- whose disk is lost gets a new container with the same address, and a store from its old container or from its group.
local broker_group = require "ark.lib.recovery.broker_group"
local component = require "ark.lib.recovery.component"
local container_steps = require "ark.lib.container_steps"
local files = require "local"
local message_store = require "ark.lib.recovery.message_store"
local name_servers = require "ark.lib.name_servers"
local ops = require "ops"
local patience = require "shared.patience"
local planned_containers = require "ark.lib.planned_containers"
local recreate = require "ark.steps.recreate"
local revival = require "ark.steps.revival"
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

-- 3.2: a lost disk ----------------------------------------------------------------------------------------------------

local as_root = message_store.as_root

-- Where the store of the new container comes from, as message_store.loss has it, and the name of the old container that
-- has the store. `has_copy`: the container that an earlier recovery has not finished has one, too.
local function find_store(world, container, group, has_copy)
  if volumes.has_files(world.machine, container, settings.broker_store) then return "volume" end
  local old = container.is_gone and recreate.find_kept(world, container) or container.name
  if old ~= "" and message_store.is_in(world.machine, old) then return "own", old end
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
  if group.is_peer_stopped and not message_store.is_in(worlds.machine(world, peer.host), peer.name) then peer = nil end
  group.silent = table.concat(world.swarm:silent(), ", ")
  group.peer_host, group.peer_name = peer and peer.host, peer and peer.name
  local unfinished = recreate.find_unfinished(world, container)
  group.has_copy = unfinished ~= nil and message_store.is_in(world.machine, unfinished)
  group.source, group.old = find_store(world, container, group, group.has_copy)
  if group.source == "own" or group.source == "peer" then
    local on = group.old and world.machine or worlds.machine(world, group.peer_host)
    group.owner, problem = message_store.owner_in(on, group.old or group.peer_name)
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

-- Everything but the lock; the log of messages last, because the rest must not be ahead of it. tar ends with 1 if a
-- file changed meanwhile.
local PACK = 'cd "$0/.." && name=$(basename "$0") && { tar -c $(ls -d $name/* | grep -v -e "/lock$" -e "/commitlog$") '
  .. '$(ls -d $name/commitlog 2>/dev/null) || test $? = 1; }'

-- Complete under its name, or not there.
local PACK_HERE = [[
umask 077; mkdir -p "$(dirname "$0")" && docker exec "$1" sh -c "$2" "$3" >"$0.part" && mv "$0.part" "$0"]]

-- The same for a container that did not run, and may have been started since. `docker cp` would copy the files of a
-- running broker in the wrong order.
local COPY_HERE = [[
set -e; umask 077; mkdir -p "$(dirname "$0")"
state() { docker inspect -f '{{.State.Status}} {{.State.StartedAt}}' "$1"; }
before=$(state "$1")
if [ "${before%% *}" = running ]; then
  docker exec "$1" sh -c "$2" "$3" >"$0.part"
else
  docker cp "$1:$3" - >"$0.part"
  [ "$(state "$1")" = "$before" ] || { echo "$1 was started during the copy; repeat the recovery" >&2; exit 1; }
fi
mv "$0.part" "$0"]]

-- Copies the store of a broker to the machine of the new container, and returns the path of the copy. `from`, `to`:
-- their machines; `peer`: the name of that broker. The copies are deleted at the end, whatever happens.
local function fetch_store(ctx, from, to, peer, is_stopped)
  -- Another run may have left an older copy.
  local file = ctx:fact("file for the copy", function()
    return ("%s/%s-%d.tar"):format(settings.work_folder, peer, os.time())
  end)
  message_store.require_room(ctx, from, to, peer, is_stopped)
  ctx:cleanup("delete the copies of the store", function()
    for _, on in ipairs { from, to } do
      on.ssh:run({ "rm", "-f", file, file .. ".part" }, { as_user = site.docker.as_user, repeatable = true })
    end
  end, { title = "delete the archive of the message store" })
  ctx:step("copy the store of " .. peer, {
    host = from.name,
    title = "archive the message store of " .. peer,
    trust_done = true,
    done = function()
      return from.ssh:exists(file, { as_user = site.docker.as_user }) ~= nil, file
    end,
    run = function()
      from.ssh:run({ "sh", "-c", is_stopped and COPY_HERE or PACK_HERE, file, peer, PACK, settings.broker_store },
        as_root({ repeatable = true }))
    end,
    timeout = settings.times.store,
  })
  if from.name == to.name then return file end
  ctx:step(("bring the copy from %s to %s"):format(from.name, to.name), {
    host = to.name,
    title = ("copy the archive from %s to %s"):format(from.name, to.name),
    trust_done = true,
    done = function()
      local there = to.ssh:exists(file, { as_user = site.docker.as_user })
      if not there then return false, "it is not there" end
      local same = to.ssh:checksum(file, as_root()) == from.ssh:checksum(file, as_root())
      return same, same and "it is there" or "it is incomplete"
    end,
    run = function()
      local passing = files.temp({ type = "directory" }) .. "/store.tar"
      -- A plan has not made the archive. A saved plan accepts any content for a file that does not exist yet.
      if not ctx.planning then from.ssh:get(file, passing, as_root()) end
      to.ssh:mkdir(settings.work_folder, { mode = "0700", parents = true, as_user = site.docker.as_user })
      to.ssh:put(passing, file, as_root({ mode = "0600" }))
    end,
    timeout = settings.times.store,
  })
  return file
end

-- Says what the loss means for messages before anything is touched, and fetches the copy.
local function prepare(ctx, world, container, is_begun)
  local group = find_group(ctx, world, container, is_begun)
  local answer = ctx:choose("messages", {
    text = ("The broker %s is the %s of the group %s/%s. Its store comes from %s, and so %s.%s Continue?"):format(
      container.address, group.role, group.cluster, group.name, ORIGINS[group.source](group),
      message_store.loss(group.role, group.source), group.has_copy and group.source ~= "unfinished"
      and " What an earlier recovery had copied is kept in a container beside the new one." or ""),
    choices = { "go on", "leave it" },
    assume = "go on",
  })
  if answer == "leave it" then
    ctx:fail(container.name .. " was not changed, because you chose not to risk its messages")
  end
  if group.source == "peer" then
    ctx:section("recovery 3.2 step 4", function()
      group.copy = fetch_store(ctx, worlds.also(ctx, world, group.peer_host).machine, world.machine,
        group.peer_name, group.is_peer_stopped)
    end)
  end
  return group, group.has_copy and (group.source == "unfinished" and "finish" or "keep") or nil
end

-- Puts a store into the new container, which has not started yet. `name()` is its present name.
local function restore(ctx, world, container, group, kept, name)
  container.store_owner = group.owner ~= "0:0" and group.owner or nil
  ctx:section("recovery 3.2 step 7", function()
    local has_store = group.source == "own" or group.source == "peer"
    if not has_store then return end
    ctx:step("restore the store in " .. container.name, {
      host = world.machine.name, subject = container.name,
      title = "restore the message store in " .. container.name,
      impact = "messages that only the lost broker had are missing",
      run = function()
        local old, into = kept ~= "" and kept or group.old, settings.broker_store:match("^(.*)/")
        local command = group.source == "own"
          and { "bash", "-c", 'set -o pipefail; docker cp "$0:$1" - | docker cp - "$2:$3"', old, settings.broker_store,
            name(), into }
          or { "sh", "-c", 'docker cp - "$1:$2" <"$0"', group.copy, name(), into }
        world.machine.ssh:run(command, as_root({ repeatable = true }))
      end,
      repeatable = true,
      timeout = settings.times.store,
    })
  end)
end

-- Without a volume, only the running container can change the owner. Then the broker has to start again.
local function correct_owner(ctx, world, container)
  local on_host = volumes.on_host(world.machine, container, settings.broker_store)
  ctx:group("owner of the store", function()
    if not on_host then container_steps.start(ctx, world.machine, container) end
    ctx:step("set the owner of the store in " .. container.name, {
      host = world.machine.name, subject = container.name,
      title = "set the owner of the message store in " .. container.name,
      run = function()
        local command = { "chown", "-R", container.store_owner, on_host or settings.broker_store }
        if on_host then
          world.machine.ssh:run(command, as_root({ repeatable = true }))
        else
          planned_containers.handle(world.machine, container.name):run(command,
            { as_user = "0", repeatable = true, timeout = settings.times.store })
        end
      end,
      repeatable = true,
      timeout = settings.times.store,
    })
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
      if not container.address then return end
      ctx:wait("registration of " .. container.name, function() return name_servers.is_registered(world, container) end,
        { timeout = site.times.start, recheck = false })
    end)
  end,
}
