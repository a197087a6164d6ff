-- Finds databases that are broken: a side that does not serve or replicate, and pairs with no writable side or two.
local instances = require "ark.lib.recovery.instances"
local kinds = require "ark.lib.recovery.kinds"
local lists = require "ark.lib.lists"
local lost_data = require "ark.lib.recovery.lost_data"
local ops = require "ops"
local pair_evidence = require "ark.lib.pair_evidence"
local pairs_of_databases = require "ark.lib.pairs"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"

local M = {}

local BUSINESS = { class = "business_database" }

-- What a recovery can repair of one side of a database; nil: nothing. That does not make it healthy: it may wait for
-- its partner, be behind, or have another source.
local function side_problem(side, partner)
  local replication = side.replication
  if pairs_of_databases.source_problem(side, partner) then return nil end
  if side.server_runs and replication and replication.sql then
    if replication.io or replication.connecting and not (partner and partner.server_runs) then return nil end
  end
  return pairs_of_databases.side_problem(side)
end

-- Whether a host is out for maintenance, and so a pair may lack its side there. nil: any host.
local function is_out(world, host)
  for name in pairs(world.away or {}) do
    if (host or name) == name and not world.swarm.answered[name] then return true end
  end
  return false
end

-- Reports a side that fails the definition of ark.lib.pairs. `name`, `key`: of its pair, for people and for findings.
local function distrust(found, side, partner, name, key)
  local problem = pairs_of_databases.side_problem(side, partner)
  if not problem then return end
  local text = ("%s is not healthy: %s on %s: %s"):format(name, side.container, side.host, problem)
  if pairs_of_databases.source_problem(side, partner) then
    found:leave(text .. ". It may have rows of another database: have database support rebuild it", side.host, key)
  elseif side.server_runs and pairs_of_databases.filter_problem(side) then
    found:leave(text .. ". It may lack rows: have database support rebuild it. If the filter is intended, add it to "
      .. "`replication_filters` of ark.site", side.host, key)
  elseif side.server_runs and side.replication then
    found:distrust(text .. ". Check its SHOW PROCESSLIST for locks, and the network between both servers",
      side.host, key)
  else
    found:distrust(text, side.host, key)
  end
end

-- Control databases ---------------------------------------------------------------------------------------------------

-- Like a failing probe, a database that is not well is asked twice.
local function judge(world, containers)
  local databases, odd = survey.databases(world.swarm, containers, instances.MORE), {}
  for _, pair in ipairs(databases) do odd[pair.name] = not pair.healthy end
  local again = ops.list.filter(containers, function(container) return odd[container.pair] end)
  if #again == 0 then return databases end
  for index, pair in ipairs(survey.databases(world.swarm, again)) do
    if odd[pair.name] then databases[index] = pair end
  end
  return databases
end

local function role_problem(sides)
  if #sides ~= 2 or not sides[1].role or sides[1].role ~= sides[2].role then return nil end
  return sides[1].role == "RW" and "both servers are writable" or "no server is writable"
end

-- Whether the data of a side is gone. A server that replicates has it.
local function lacks_data(world, side, container)
  return not side.replication
    and lost_data.is_gone(worlds.machine(world, side.host), snapshot.describe(world.swarm, container))
end

-- Reports what keeps a pair from being healthy, whether a repair is known or not. A site may lack a whole pair.
local function distrust_pair(world, found, pair)
  if #pair.sides == 0 or #pair.sides == 1 and is_out(world) then return end
  if pair.layout and not (#pair.sides == 2 and #world.machines == 1) then
    found:distrust(("%s is not healthy: %s"):format(pair.name, pair.layout), pair.sides[1].host, pair.name)
  end
  for index, side in ipairs(pair.sides) do
    distrust(found, side, #pair.sides == 2 and pair.sides[3 - index] or nil, pair.name, pair.name)
  end
end

-- Returns all pairs, as ark.lib.survey has them.
local function control(world, containers, found)
  local databases = judge(world, containers)
  for _, pair in ipairs(databases) do
    if #pair.sides == 1 and pair.sides[1].role == "RO" then
      found:miss(("the primary of %s, which is on no host that answers"):format(pair.name), pair.sides[1].host,
        pair.name)
    end
    distrust_pair(world, found, pair)
    for index, side in ipairs(pair.sides) do
      local partner = pair.sides[3 - index]
      local problem = side_problem(side, partner) or index == 1 and role_problem(pair.sides)
      if problem and not side.server_runs and partner and partner.role == "RO" then
        problem = problem .. "; no server is writable"
      end
      local container = survey.select(containers, { host = side.host, name = side.container })[1]
      if side.is_unknown then
        found:miss(("%s on %s: %s"):format(side.container, side.host, side.error), side.host, pair.name)
      elseif problem and container.running then  -- containers that do not run are found by their state
        local is_lost = lacks_data(world, side, container)
        found:add_container(container, ("%s: %s"):format(pair.name, is_lost and lost_data.GONE or problem),
          { is_down = not side.server_runs, fault = is_lost and "hardware" or nil })
      end
    end
  end
  return databases
end

-- Rebuilds ------------------------------------------------------------------------------------------------------------

local UNFINISHED = "a rebuild of its data was started, and is not confirmed as complete"

--- Databases with a rebuild that no run has seen end, whatever they look like: its mark would make good data doubtful
--- later. `states`: of the hosts, from ark.lib.recovery.container_faults.
function M.rebuilds(world, containers, found, states)
  ops.each(world.machines, {}, function(machine)
    for _, name in ipairs(states[machine.name] == "up" and lost_data.open_on(machine) or {}) do
      local container = survey.select(containers, { host = machine.name, name = name })[1]
      local port = name:match("^" .. machine.name:gsub("%p", "%%%0") .. ":(%d+)$")
      if container then
        found:add_container(container, UNFINISHED, { fault = "hardware" })
      elseif port then
        found:add({ host = machine.name, port = tonumber(port), procedure = "business_database", fault = "hardware",
          seen = ("business database %s: %s"):format(port, UNFINISHED), place = select(2, kinds.of(BUSINESS)) })
      end
    end
  end)
end

-- Business databases --------------------------------------------------------------------------------------------------

-- Whether the data of a server that does not answer is gone.
local function is_lost(world, one)
  return one.side.error ~= nil and not one.side.is_unknown and not instances.has_data(world, one.instance)
end

-- `more`: further fields of the finding.
local function add_instance(found, one, seen, more)
  local instance = one.instance
  local finding = {
    host = instance.host, port = instance.port, pair = "instance " .. instance.pair, procedure = "business_database",
    fault = one.is_lost and "hardware" or "software", is_down = not one.side.server_runs,
    seen = ("business database %d: %s"):format(instance.port, seen), place = select(2, kinds.of(BUSINESS)),
  }
  for field, value in pairs(more or {}) do finding[field] = value end
  found:add(finding)
end

-- The sides of each pair: {{instance, side}, ...} by pair, `side` being nil if its host is down or not known.
local function look_at_pairs(world, list, states)
  local looks = ops.each(list, {}, function(instance)
    local server = states[instance.host or ""] == "up" and instances.server(world, instance) or nil
    return { instance = instance, server = server, side = server and server.look() }
  end)
  local sides = ops.list.map(looks, function(look) return look.value end)
  local order = lists.groups(sides, function(one) return one.instance.pair end)
  ops.each(order, {}, function(pair)
    if #pair ~= 2 or not (pair[1].side and pair[2].side) then return end
    pair_evidence.complete({ pair[1].side, pair[2].side }, { pair[1].server, pair[2].server })
  end)
  return order
end

local NO_WRITER = "no server is writable"

-- What is wrong with the roles of a pair; nil: nothing, or nobody knows. A host that is down has no writable side.
local function role_of_pair(pair, states)
  local writable = 0
  for _, one in ipairs(pair) do
    local is_known = one.side and not one.side.is_unknown or states[one.instance.host or ""] == "down"
    if one.side and one.side.role == "RW" then writable = writable + 1 end
    if not is_known then return nil end
  end
  return writable > 1 and "both servers are writable" or writable == 0 and NO_WRITER or nil
end

-- How soon a side can be made writable without a loss; nil: never. One that answers and replicates from nobody may lack
-- its data, and a dead primary may have rows that a dead replica lacks.
local function rank(one)
  if not one.side or one.is_lost then return nil end
  if one.side.role then return one.side.replication and 1 or 4 end
  return one.instance.role == "master" and 2 or 3
end

local function successor(pair)
  local found
  for _, one in ipairs(pair) do
    if rank(one) and (not found or rank(one) < rank(found)) then found = one end
  end
  return found
end

-- Clients find the primary in the platform's list. ADHA may have switched since that was read, so it is read again.
local function check_listing(world, found, pair, platform)
  local writers = {}
  for _, one in ipairs(pair) do writers[#writers + 1] = one.side and one.side.role == "RW" and one.instance or nil end
  if #writers ~= 1 then return end
  local listed = ops.list.map(pair, function(one) return one.instance end)
  if not instances.listing_problem(listed, writers[1]) then return end
  platform.listed = nil
  local problem = instances.listing_problem(instances.list(world, platform), writers[1])
  if problem then found:leave(problem, writers[1].host, "instance " .. writers[1].pair) end
end

local function judge_pair(world, found, pair, states)
  for _, one in ipairs(pair) do one.is_lost = one.side ~= nil and is_lost(world, one) end
  local role = role_of_pair(pair, states)
  local speaker = role and successor(pair)
  for index, one in ipairs(pair) do
    local side, partner = one.side, pair[3 - index]
    local problem = side and not side.is_unknown and (one.is_lost and lost_data.GONE
      or side_problem(side, partner and partner.side)) or nil
    if side and side.is_unknown then
      found:miss(("business database %d on %s: %s"):format(one.instance.port, one.instance.host, side.error),
        one.instance.host, "instance " .. one.instance.pair)
    elseif one == speaker then
      add_instance(found, one, problem and problem .. "; " .. role or role, role == NO_WRITER
        and { partner = partner and partner.instance.host, is_decided_once = true } or nil)
    elseif problem then
      add_instance(found, one, problem)
    elseif side and not (partner and not partner.side and is_out(world, partner.instance.host or "")) then
      distrust(found, side, partner and partner.side, "the business database " .. one.instance.port,
        "instance " .. one.instance.pair)
    end
  end
end

-- Returns whether somebody could be asked which ones there are.
local function business(world, databases, found, states)
  if not world.hosts[1] or not instances.has_account(world.hosts[1]) then
    found:note("the business databases were not checked: the inventory names no account for them (dbnode_user, "
      .. "dbnode_password)")
    found:skip("the business databases")
    return true
  end
  local platform, problem = instances.platform(world, databases)
  if not platform then
    found:miss("the business databases: " .. problem)
    return false
  end
  local list, unknown = instances.list(world, platform)
  if unknown then found:miss(unknown) end
  for _, instance in ipairs(list) do
    if not instance.host then
      found:miss(("the business database %s:%d: the inventory has no such host"):format(instance.address,
        instance.port), instance.address, "instance " .. instance.pair)
    end
  end
  for _, pair in ipairs(look_at_pairs(world, list, states)) do
    judge_pair(world, found, pair, states)
    check_listing(world, found, pair, platform)
  end
  return true
end

--- Looks at all databases. Returns {pairs, lacks_platform}: the control databases, as ark.lib.survey has them, and
--- whether nobody could be asked for the business databases. `states`: of the hosts, from
--- ark.lib.recovery.container_faults.
function M.all(world, containers, found, states)
  local databases = control(world, containers, found)
  return { pairs = databases, lacks_platform = not business(world, databases, found, states) }
end

return M
