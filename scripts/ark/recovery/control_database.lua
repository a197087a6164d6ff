-- opshost run ark.recovery.control_database --inventory FILE --target HOST: recovers the sides of control databases on
-- a host. A side gets its old role back: the one that was writable is opened again, but never beside another writable
-- one.
local component = require "ark.lib.recovery.component"
local container_steps = require "ark.lib.container_steps"
local database_server = require "ark.lib.recovery.database_server"
local database_steps = require "ark.lib.database_steps"
local last_writer = require "ark.lib.recovery.last_writer"
local ops = require "ops"
local planned = require "shared.planned"
local rebuild = require "ark.lib.recovery.rebuild"
local replication = require "ark.lib.recovery.replication"
local revival = require "ark.lib.recovery.revival"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"
local volumes = require "ark.lib.recovery.volumes"
local worlds = require "ark.lib.recovery.world"

local function place(side) return side.host .. "/" .. side.container end

-- The present state of a pair, by its name.
local function survey_pair(world, name)
  local containers = survey.select(survey.containers(world.swarm), { pair = name })
  for _, pair in ipairs(survey.databases(world.swarm, containers)) do
    if pair.name == name then return pair end
  end
  return { sides = {} }
end

-- Its own side first: {name, side, other, healthy, silent, wrote}. `silent`: hosts that may have the other side;
-- `wrote`: whether its own side did, only for one that is down while the other one is read-only.
local function pair_of(ctx, world, container)
  if not container.pair then ctx:fail(container.name .. " belongs to no control database that ark.site lists") end
  local found = survey_pair(world, container.pair)
  local pair = { name = container.pair, healthy = found.healthy, silent = table.concat(world.swarm:silent(), ", ") }
  for _, side in ipairs(found.sides) do
    if side.is_unknown then ctx:fail(("%s: %s; see ark.doctor"):format(place(side), side.error)) end
    if side.container == container.name and side.host == world.machine.name then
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

-- The writable side ---------------------------------------------------------------------------------------------------

local function ask_which_writes(ctx, pair)
  local own, other = pair.side.host, pair.other.host
  if own == other then own, other = pair.side.container, pair.other.container end
  local seen = pair.side.role and "Both servers of %s are read-only, on %s and %s"
    or "The server of %s on %s is down, and the one on %s is read-only, as each server is after its start"
  local answer = ctx:choose("the writable side", {
    text = (seen .. ", so the last primary is unknown. Which one should be the primary? Both are brought in sync "
      .. "first."):format(pair.name, own, other),
    choices = { own, other, "neither" },
    assume = "neither",
  })
  return answer == own and "own" or answer == other and "other" or nil
end

local function ask_for_role(ctx, pair)
  local unknown = pair.other and place(pair.other) .. " does not answer" or pair.silent ~= ""
    and "it may be on " .. pair.silent .. ", where Docker does not answer" or "it was not found"
  local answer = ctx:choose("the role of " .. pair.side.container, {
    text = ("The role of the other server of %s is unknown: %s. Make %s the primary? Only if the other is dead or "
      .. "read-only: two primaries diverge. Its last writes may exist only there."):format(pair.name, unknown,
      place(pair.side)),
    choices = { "writable", "read-only" },
    assume = "read-only",
  })
  return answer == "writable" and "own" or nil
end

-- Which side has to be writable afterwards: "own", "other", or nil if that is left as it is. No control database is
-- ever switched over: the one that wrote does so again.
local function writer(ctx, pair)
  local own, other = pair.side.role, pair.other and pair.other.role
  if own == "RW" then return "own" end
  if other == "RW" then return "other" end
  if not other then return ask_for_role(ctx, pair) end
  return pair.wrote and "own" or ask_which_writes(ctx, pair)
end

-- `of`: the side to open first. A side that was silent when the recovery began may be back, and writable.
local function open(ctx, world, of, has_partner, is_early)
  ctx:guard("no other side of " .. of.pair.name .. " writes", function()
    for _, side in ipairs(survey_pair(world, of.pair.name).sides) do
      if side.is_unknown then return false, place(side) .. ": " .. side.error end
      if side.role == "RW" and place(side) ~= place(of.side) then return false, place(side) .. " is writable" end
    end
    return true, "none is seen writable"
  end, function()
    local levelled = has_partner and not is_early and database_steps.await_level(ctx, world, of)
    database_steps.open_for_writing(ctx, world, of, not has_partner, levelled)
  end)
end

-- Offers to open the primary before its replica is repaired. That loses nothing if the primary has all changes of the
-- replica. Returns whether it was opened. `why`: what is wrong with the replica.
local function open_early(ctx, world, of, why)
  local is_possible = ctx:fact("the primary can be opened", function()
    if database_steps.look_here(world, of).role == "RW" then return false end
    -- In a plan it is not started yet.
    return ctx.planning or database_steps.lack(world, of) == nil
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
    local lack = database_steps.lack(world, of)
    return lack == nil, lack or "it is in sync"
  end, function() open(ctx, world, of, true, true) end)
  ctx:log(("%s is writable again, and has no redundancy until %s is repaired"):format(of.pair.name, place(of.other)))
  return true
end

-- Restores the replication of a pair that has no writable side, and opens `of.side`. The outage does not wait for the
-- replica. `primary`, `replica`: their servers.
local function restore_and_open(ctx, world, of, primary, replica)
  replication.restore(ctx, primary, replica)
  local is_offered, is_open = false, false
  local function offer(why)
    if is_offered then return end
    is_offered, is_open = true, open_early(ctx, world, of, why)
  end
  local _, failure = ops.try(function() replication.restore(ctx, replica, primary, offer) end,
    { "procedure.goal", "procedure.failed" })
  if failure then
    offer("does not replicate")
    error(failure, 0)
  end
  if not is_open then open(ctx, world, of, true) end
end

-- Recovery ------------------------------------------------------------------------------------------------------------

-- One that comes back writable must not be written to beside the other one.
local function fence(ctx, world, of)
  ctx:step("keep " .. of.side.container .. " read-only", {
    title = "set read_only in " .. of.side.container .. ", if it is writable",
    done = function()
      local side = database_steps.look_here(world, of)
      return side.role ~= "RW" and not side.is_unknown, side.role or side.error or "it does not answer"
    end,
    run = function() database_steps.run_sql(world, of.side.container, "SET GLOBAL read_only = 1") end,
  })
end

-- The data is lost, and so what an empty server says of itself does not count.
local function rebuild_side(ctx, world, of, container)
  local other = of.other and of.other.server_runs and { host = of.other.host, container = of.other.container } or nil
  local lost = { host = world.machine.name, container = container.name, address = container.address }
  rebuild.ask(ctx, world.machine, container.name, lost, other, function()
    return database_steps.look_here(world, of)
  end)
end

local function start(ctx, world, of, container, is_lost)
  container_steps.start(ctx, world.machine, container,
    container.running and "start the container " .. container.name .. ", if it is stopped")
  if is_lost then
    rebuild_side(ctx, world, of, container)
  else
    database_steps.start_server(ctx, world, of)
  end
end

local function bring_back(ctx, world, pair, container, is_lost)
  local of = { pair = { name = pair.name }, side = pair.side, other = pair.other }
  local of_other = { pair = of.pair, side = pair.other, other = pair.side }
  local writes = writer(ctx, pair)
  local has_partner = pair.other ~= nil and pair.other.server_runs
  local world_of_other = has_partner and worlds.also(ctx, world, pair.other.host)
  local opens_other = writes == "other" and pair.other.role ~= "RW"
  if pair.side.role ~= "RW" and pair.other and pair.other.role == "RO" then
    ctx:log(("%s has no writable server: NOBODY CAN WRITE"):format(pair.name))
  end
  if is_lost then
    rebuild.begin(ctx, world.machine, container.name)
    -- A rebuild takes hours, and there is nothing to get from a side without data.
    if opens_other then open(ctx, world_of_other, of_other, false) end
  end
  start(ctx, world, of, container, is_lost)
  if writes ~= "own" then fence(ctx, world, of) end
  -- Each side is the other's partner.
  local own = database_server.in_container(world, pair.side)
  local other = has_partner and database_server.in_container(world_of_other, pair.other) or nil
  local opens_own = writes == "own" and pair.side.role ~= "RW"
  if other and opens_own then return restore_and_open(ctx, world, of, own, other) end
  if opens_other and not is_lost then return restore_and_open(ctx, world_of_other, of_other, other, own) end
  replication.restore(ctx, own, other)
  if other then replication.restore(ctx, other, own) end
  if opens_own then open(ctx, world, of, false) end
end

-- A container that is gone may have left its data in a volume.
local function prepare(ctx, world, container)
  local data = ctx:fact("its data", function()
    return { is_there = volumes.has_files(world.machine, container, settings.database_data),
      is_open = rebuild.is_open(world.machine, container.name) }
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
    return not rebuild.is_gone(world.machine, container)
  end)
end

local function recover(ctx, world, container, fault)
  local pair = ctx:fact("pair of " .. container.name, function() return pair_of(ctx, world, container) end)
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
    ctx:log(("%s is healthy: %s writes"):format(pair.name, place(pair.side.role == "RW" and pair.side or pair.other)))
  elseif pair.side.role == "RW" and pair.other and pair.other.role == "RW" then
    ctx:fail(("%s and %s are both writable, and their data diverges. Find out which one the clients use, make the "
      .. "other read-only (SET GLOBAL read_only = 1), and run this again"):format(place(pair.side), place(pair.other)))
  else
    bring_back(ctx, world, pair, container, is_lost)
  end
end

return component.define {
  name = "control_database",
  summary = "Recover the servers of control databases on a host of an Ark site",
  source = "Ark fault recovery guide 1.7-1.11, 2.8-2.12, 4.2",
  can_be_remade = true,
  assumes = { "sudo", "database tools" },
  prepare = prepare,
  recover = recover,
}
