-- opshost run ark.recovery.control_database --inventory FILE --target HOST: recovers the sides of control databases on
-- a host. A side gets its old role back: the one that was writable is opened again, but never beside another writable
-- one.
local component = require "ark.lib.recovery.component"
local container_steps = require "ark.lib.container_steps"
local control_databases = require "ark.lib.control_databases"
local database_server = require "ark.lib.recovery.database_server"
local database_steps = require "ark.steps.control_database"
local last_writer = require "ark.lib.recovery.last_writer"
local lost_data = require "ark.lib.recovery.lost_data"
local ops = require "ops"
local pair_recovery = require "ark.steps.database_pair"
local planned = require "shared.planned"
local rebuild = require "ark.steps.rebuild"
local revival = require "ark.steps.revival"
local run_scripts = require "ark.lib.run_scripts"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"
local volumes = require "ark.lib.recovery.volumes"
local worlds = require "ark.lib.recovery.world"

local function place(side) return side.host .. "/" .. side.container end

-- The present state of a pair, by its name.
local function survey_pair(world, name)
  local containers = survey.select(survey.containers(world.swarm), { pair = name })
  return survey.select(survey.databases(world.swarm, containers), { name = name })[1] or { sides = {} }
end

-- Its own side first: {name, side, other, healthy, silent, wrote}. `silent`: hosts that may have the other side;
-- `wrote`: whether its own side did, only for one that is down while the other one is read-only.
local function pair_of(ctx, world, container)
  if not container.pair then ctx:fail(container.name .. " belongs to no control database that ark.site lists") end
  local found = survey_pair(world, container.pair)
  local pair = { name = container.pair, healthy = found.healthy, silent = table.concat(world.swarm:silent(), ", ") }
  for _, side in ipairs(found.sides) do
    local is_own = side.container == container.name and side.host == world.machine.name
    if side.is_unknown and not (is_own and side.hangs and world.force == "restart") then
      ctx:fail(("%s: %s; %s"):format(place(side), side.error,
        side.hangs and "if its server hangs, recover it with --force restart" or "see ark.doctor"))
    end
    if is_own then
      pair.side = side
    elseif pair.other then
      ctx:fail(("%s has %d servers, so its partner is unknown"):format(pair.name, #found.sides))
    else
      pair.other = side
    end
  end
  -- In a plan a lost container is not made yet.
  pair.side = pair.side or { container = container.name, host = world.machine.name, id = container.name,
    container_runs = false, server_runs = false }
  -- A stopped container has its fixed address again after its start.
  if not (pair.side.addresses or {})[1] then pair.side.addresses = { container.address } end
  if not pair.side.role and pair.other and pair.other.role == "RO" then
    pair.wrote = last_writer.is(world, container, pair.other)
  end
  return pair
end

-- What can be started of a pair without a primary: {own, other, other_wrote, why_not}. `why_not`: why the other server
-- stays down.
local function find_copies(ctx, world, found, is_lost)
  local containers = survey.containers(world.swarm)
  local copies = { own = not is_lost and not found.side.role }
  -- Somebody may have opened a server since the run recorded the pair.
  if survey.select(survey_pair(world, found.name).sides, { role = "RW" })[1] then return {} end
  for _, gone in ipairs(not found.other and run_scripts.lost(world, containers) or {}) do
    if gone.pair == found.name and gone.name ~= found.side.container and world.swarm.answered[gone.host or ""]
      and volumes.has_files(worlds.machine(world, gone.host), gone, settings.database_data) then
      ctx:fail(("%s on %s is gone, but its data is there and may have the last writes: recover it first, with "
        .. "ark.recover --target %s"):format(gone.name, gone.host, gone.name))
    end
  end
  local other = found.other and not found.other.role and survey.select(containers, { id = found.other.id })[1]
  if not other then return copies end
  local there = setmetatable({ machine = worlds.machine(world, other.host) }, { __index = world })
  other = snapshot.describe(world.swarm, other)
  copies.why_not = not other.running and other.policy == "no" and 'it is stopped with the restart policy "no"'
    or (lost_data.is_gone(there.machine, other) or lost_data.is_open(there.machine, other.name)) and "it lacks its data"
  copies.other, copies.address = not copies.why_not, other.address
  copies.other_wrote = copies.other and found.side.role == "RO" and last_writer.is(there, other, found.side)
  return copies
end

-- Roles ---------------------------------------------------------------------------------------------------------------

local function ask_which_writes(ctx, pair)
  local own, other = pair.own.side.host, pair.other.side.host
  if own == other then own, other = pair.own.name, pair.other.name end
  local seen = pair.own.role and "Both servers of %s are read-only, on %s and %s"
    or "The server of %s on %s is down, and the one on %s is read-only, as each server is after its start"
  local answer = ctx:choose("the writable side", {
    text = (seen .. ", so the last primary is unknown. Which one should be the primary? Both are brought in sync "
      .. "first."):format(pair.name, own, other),
    choices = { own, other, "neither" },
    assume = "neither",
  })
  return answer == own and pair.own or answer == other and pair.other or nil
end

-- `absent`: the partner of `member`, which could not be read.
local function ask_for_role(ctx, pair, member, absent)
  local why = absent.failure and (", and was not started (%s)"):format(absent.failure) or ""
  local unknown = absent.side and place(absent.side) .. " does not answer" .. why or pair.silent ~= ""
    and "it may be on " .. pair.silent .. ", where Docker does not answer" or "it was not found"
  local answer = ctx:choose("the role of " .. member.name, {
    text = ("The role of the other server of %s is unknown: %s. Make %s the primary? Only if the other is dead or "
      .. "read-only: two primaries diverge. Its last writes may exist only there, and are then lost. If it can be "
      .. "brought back, answer read-only and do that first."):format(pair.name, unknown, place(member.side)),
    choices = { "writable", "read-only" },
    assume = "read-only",
  })
  return answer == "writable" and member or nil
end

-- The member that has to be writable afterwards; nil: none. No control database is ever switched over: the one that
-- wrote does so again.
local function choose_primary(ctx, pair)
  local own, other = pair.own, pair.other
  if own.role == "RW" or other.role == "RW" then return own.role == "RW" and own or other end
  if own.failure and not other.role then ctx:fail(own.failure) end
  if own.failure then return ask_for_role(ctx, pair, other, own) end
  if not other.role then return ask_for_role(ctx, pair, own, other) end
  if own.wrote or other.wrote then return own.wrote and own or other end
  local ahead = own.role and (own.is_started or other.is_started) and not ctx.planning
    and ctx:fact("the last writer", function()
      return (last_writer.ahead(own.server(), other.server()) or {}).name or false
    end, { recheck = true })
  return ahead == own.name and own or ahead == other.name and other or ask_which_writes(ctx, pair)
end

-- `of`: the side to open first. A side that was silent when the recovery began may be back. `is_early`: the replication
-- of the pair is not restored yet.
local function open(ctx, world, of, has_partner, is_early)
  ctx:guard("no other side of " .. of.pair.name .. " writes", function()
    for _, side in ipairs(survey_pair(world, of.pair.name).sides) do
      if side.is_unknown then return false, place(side) .. ": " .. side.error end
      local is_other = place(side) ~= place(of.side)
      if is_other and side.role == "RW" then return false, place(side) .. " is writable" end
      if is_other and side.replication and not has_partner then
        return false, place(side) .. " is back, and may have later writes; a new attempt brings both in sync first"
      end
    end
    return true, "none is seen writable"
  end, function()
    if not has_partner then database_steps.await_relay_log(ctx, world, of, is_early) end
    local levelled = has_partner and not is_early and database_steps.await_level(ctx, world, of)
    database_steps.open_for_writing(ctx, world, of, not has_partner, levelled)
  end, { in_rollback = false })
end

-- Offers to open the primary before its replica is repaired. That loses nothing if the primary has all changes of the
-- replica. Returns whether it was opened. `why`: what is wrong with the replica.
local function open_early(ctx, world, of, why)
  local is_possible = ctx:fact("the primary can be opened", function()
    if control_databases.look_here(world, of).role == "RW" then return false end
    -- In a plan it is not started yet.
    return ctx.planning or control_databases.lack(world, of) == nil
  end, { if_unrecorded = false })
  if not is_possible then return false end
  local answer = ctx:choose("the primary first", {
    text = ("Nobody can write to %s: its primary %s is read-only, and its replica %s %s. The primary has all changes "
      .. "of the replica. Make it writable now, without redundancy (open it), or only after the repair (wait)?"):format(
      of.pair.name, place(of.side), place(of.other), why),
    choices = { "open it", "wait" },
    default = "open it",
  })
  if answer == "wait" then return false end
  ctx:guard("the primary has all changes", function()
    local lack = control_databases.lack(world, of)
    return lack == nil, lack or "it is in sync"
  end, function() open(ctx, world, of, true, true) end, { in_rollback = false })
  ctx:log(("%s is writable again, and has no redundancy until %s is repaired"):format(of.pair.name, place(of.other)))
  return true
end

-- Opens the primary, once it has all changes of the replica. The outage waits neither for the repair of the replica,
-- nor for its rebuild.
local function open_primary(ctx, pair, primary)
  local replica = primary == pair.own and pair.other or pair.own
  local world, of = primary.world(), { pair = { name = pair.name }, side = primary.side, other = replica.side }
  if replica == pair.own and (pair.is_lost or replica.failure) then return open(ctx, world, of, false, true) end
  pair_recovery.bring_back(ctx, pair, true)
  pair_recovery.replicate(ctx, pair, primary)
  if not pair.other.role then return open(ctx, world, of, false) end
  local is_offered, is_open = false, false
  local function offer(why)
    if is_offered then return end
    is_offered, is_open = true, open_early(ctx, world, of, why)
  end
  local _, failure = ops.try(function() pair_recovery.replicate(ctx, pair, replica, offer) end,
    { "procedure.goal", "procedure.failed" })
  if failure then
    offer("does not replicate")
    error(failure, 0)
  end
  if not is_open then open(ctx, world, of, true) end
end

-- Recovery ------------------------------------------------------------------------------------------------------------

-- A side as ark.steps.database_pair needs it. open_world() returns the world whose steps change its host.
local function member_of(ctx, side, open_world)
  local member, of, world = { name = side.container, side = side, role = side.role }, { side = side }, nil
  function member.world()
    world = world or open_world()
    return world
  end
  function member.server() return database_server.in_container(member.world(), side) end
  function member.start(without_server)
    container_steps.start(ctx, member.world().machine, { name = member.name },
      side.container_runs and "start the container " .. member.name .. ", if it is stopped")
    if not without_server then database_steps.start_server(ctx, world, of) end
  end
  function member.fence() database_steps.keep_read_only(ctx, member.world(), of) end
  return member
end

-- `found`: from pair_of.
local function recover_pair(ctx, world, found, container, is_lost)
  local own = member_of(ctx, found.side, function() return world end)
  local other = found.other and member_of(ctx, found.other, function()
    return worlds.also(ctx, world, found.other.host)
  end) or {}
  local has_primary = own.role == "RW" or other.role == "RW"
  local copies = has_primary and {} or ctx:fact("copies of " .. found.name, function()
    return find_copies(ctx, world, found, is_lost)
  end, { if_unrecorded = {} })
  if not has_primary and found.other then ctx:log(found.name .. " has no writable server: NOBODY CAN WRITE") end
  own.wrote, other.wrote, other.failure = found.wrote, copies.other_wrote, copies.why_not or nil
  if copies.other and not found.other.addresses[1] then found.other.addresses = { copies.address } end
  -- That locks its host, outside of any step or fact.
  if other.role or copies.other then other.world() end
  local pair = { name = found.name, silent = found.silent, own = own, other = other, is_lost = is_lost, starts = {},
    names = { place(found.side), found.other and place(found.other) } }
  pair.starts[#pair.starts + 1] = copies.own and own or nil
  pair.starts[#pair.starts + 1] = copies.other and other or nil
  function pair.bring_back()
    own.start(is_lost)
    if not is_lost then return end
    local lost = { host = world.machine.name, container = container.name, address = container.address }
    rebuild.ask(ctx, world.machine, container.name, lost,
      other.role and { host = other.side.host, container = other.name },
      function() return control_databases.look_here(world, own) end)
  end
  function pair.decide_roles()
    pair.primary = choose_primary(ctx, pair)
    if is_lost then rebuild.begin(ctx, world.machine, container.name) end
    if pair.primary and pair.primary.role ~= "RW" then open_primary(ctx, pair, pair.primary) end
  end
  pair_recovery.serve(ctx, pair)
  pair_recovery.complete(ctx, pair)
  if not has_primary and pair.primary and not ctx.planning then
    ctx:log(("%s is writable again: %s is its primary"):format(found.name, place(pair.primary.side)))
  end
end

-- A container that is gone may have left its data in a volume.
local function prepare(ctx, world, container)
  local data = ctx:fact("its data", function()
    return { is_there = volumes.has_files(world.machine, container, settings.database_data),
      is_open = lost_data.is_open(world.machine, container.name) }
  end)
  if data.is_there and not data.is_open then
    ctx:log(("the data of %s is still on %s, and is used again"):format(container.name, world.machine.name))
  elseif not data.is_there then
    -- The new container exists before its rebuild begins, and may have no volume that shows that it is empty.
    rebuild.begin(ctx, world.machine, container.name)
  end
  container.lacks_data = not data.is_there
end

-- A server that replicates has its data, whatever the alarm says. One that does not run may have lost it all the same:
-- its disk was replaced, or a rebuild was broken off.
local function lacks_data(ctx, world, pair, container, fault)
  if pair.side.replication then
    rebuild.close(ctx, world.machine, container.name)
    return false
  end
  if container.lacks_data then return true end
  -- What was found in a volume of a container that was gone is asked about only if a rebuild had begun there.
  local is_reported = fault == "hardware" and container.lacks_data == nil
  return rebuild.is_needed(ctx, world.machine, container.name, is_reported, function()
    return not lost_data.is_gone(world.machine, container)
  end)
end

local function recover(ctx, world, container, fault)
  local pair = ctx:fact("pair of " .. container.name, function() return pair_of(ctx, world, container) end)
  if world.force == "restart" and container.running then
    if pair.side.role then
      ctx:refuse(("%s answers as %s, and the guide restarts no such database; leave out --force"):format(container.name,
        pair.side.role))
    end
    container_steps.stop(ctx, world.machine, container, site.times.database_stop)
    pair.side.container_runs = false
  end
  -- A paused server keeps its role. Beside a writable one it is unpaused later, and made read-only at once.
  if container.status == "paused" and not (pair.other and pair.other.role == "RW") then
    revival.unpause(ctx, world, container)
    if planned.is_plan(ctx, "look at " .. pair.name .. " again") then return end
    pair = ctx:fact(("pair of %s after its pause"):format(container.name), function()
      return pair_of(ctx, world, container)
    end)
  end
  local is_lost = lacks_data(ctx, world, pair, container, fault)
  if is_lost then pair.side.role, pair.healthy = nil, false end
  if pair.healthy then
    ctx:log(("%s was left alone, because no fault was found: %s writes"):format(pair.name,
      place(pair.side.role == "RW" and pair.side or pair.other)))
  else
    recover_pair(ctx, world, pair, container, is_lost)
  end
end

return component.define {
  name = "control_database",
  summary = "Recover the servers of control databases on a host of an Ark site",
  source = "Ark fault recovery guide 1.7-1.11, 2.8-2.12, 3.9-3.13, 4.2",
  can_be_remade = true,
  assumes = { "sudo", "database tools" },
  prepare = prepare,
  recover = function(ctx, world, container, fault)
    ctx:section("recovery 4.2", {
      deviation = "Both servers start read-only. The last primary is opened once it has all changes of the other.",
    }, function() recover(ctx, world, container, fault) end)
  end,
}
