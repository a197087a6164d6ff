-- Conditions for taking a machine out of the site. They work on data that was read before, so they can be tested
-- without servers. Each returns a boolean and what was seen.
local lists = require "ark.lib.lists"
local pairs_of_databases = require "ark.lib.pairs"
local site = require "ark.site"

local M = {}

local function majority(count) return math.floor(count / 2) + 1 end

local function named(list) return #list > 0 and table.concat(list, ", ") or "none" end

local function managers_elsewhere(managers, node)
  local running, down = {}, {}
  for _, manager in ipairs(managers) do
    if manager.host ~= node then
      local list = manager.running and running or down
      list[#list + 1] = manager.host
    end
  end
  return running, down
end

local function enough_managers(node, needed, running, down)
  return #running >= needed, ("without %s Swarm managers run on %s (down: %s); %d are needed"):format(node,
    named(running), named(down), needed)
end

-- The list lacks managers whose machine is down, so the site's configured number counts too.
local function managers_in_all(managers) return math.max(#managers, site.swarm_manager.count) end

--- Whether a majority of the Swarm managers runs on other machines than `node`. `here`: `node` has a manager itself.
function M.managers(managers, node, here)
  if not here then return true, node .. " has no Swarm manager" end
  local running, down = managers_elsewhere(managers, node)
  return enough_managers(node, majority(managers_in_all(managers)), running, down)
end

--- Whether all Swarm managers run, except the one that `node` may have.
function M.all_managers(managers, node, here)
  local running, down = managers_elsewhere(managers, node)
  return enough_managers(node, managers_in_all(managers) - (here and 1 or 0), running, down)
end

local SERVES = { leader = true, follower = true }

-- The voters of an ensemble, except those at the given addresses: the number that serve, a list of those that do not,
-- and the number at these addresses.
local function voters_elsewhere(ensemble, addresses)
  local away = {}
  for _, address in ipairs(addresses) do away[address] = true end
  local serving, not_serving, here = 0, {}, 0
  for _, server in ipairs(ensemble.health.servers) do
    if away[server.server:match("^(.*):%d+$")] then
      here = here + 1
    elseif SERVES[server.mode] then
      serving = serving + 1
    elseif server.mode ~= "observer" then
      not_serving[#not_serving + 1] = server.server .. " (" .. server.mode .. ")"
    end
  end
  return serving, not_serving, here
end

local function enough_servers(needed, voters, serving, not_serving)
  return serving >= needed, ("without it %d of %d servers serve (not: %s); %d are needed"):format(serving, voters,
    named(not_serving), needed)
end

--- Whether an ensemble keeps its quorum without the servers at the given addresses ("10.0.0.1").
function M.quorum(ensemble, addresses)
  if ensemble.problem then return false, ensemble.problem end
  local serving, not_serving, here = voters_elsewhere(ensemble, addresses)
  if here == 0 then return true, "none of its servers is there" end
  local voters = here + serving + #not_serving
  return enough_servers(majority(voters), voters, serving, not_serving)
end

--- False while an ensemble elects a leader: a majority of its voters answers, but no majority serves.
---@param ensemble table  from ark.lib.ensembles
---@return boolean
---@return string
function M.no_election(ensemble)
  local voters, answering = 0, 0
  for _, server in ipairs(ensemble.health.servers) do
    if server.mode ~= "observer" then voters = voters + 1 end
    if SERVES[server.mode] or server.mode == "not_serving" then answering = answering + 1 end
  end
  local serving = voters_elsewhere(ensemble, {})
  return serving >= majority(voters) or answering < majority(voters),
    ("%d of %d servers answer, and %d serve"):format(answering, voters, serving)
end

-- Whether there is exactly one leader, and all followers are in sync with it.
local function led(health)
  local leaders, followers, in_step = {}, 0, nil
  for _, server in ipairs(health.servers) do
    if server.mode == "leader" then
      leaders[#leaders + 1], in_step = server.server, server.followers
    elseif server.mode == "follower" then
      followers = followers + 1
    end
  end
  if #leaders ~= 1 then return false, "leaders: " .. named(leaders) .. "; there has to be one" end
  if in_step and in_step < followers then
    return false, ("%d of %d followers are in sync with the leader %s"):format(in_step, followers, leaders[1])
  end
  return true, leaders[1] .. " leads"
end

--- Whether all voters of an ensemble serve, except those at the given addresses. The rest has to be a quorum, with one
--- leader and followers in sync with it.
function M.whole(ensemble, addresses)
  if ensemble.problem then return false, ensemble.problem end
  local only = ensemble.health.servers[1]
  local serving, not_serving, here = voters_elsewhere(ensemble, addresses)
  local voters = here + serving + #not_serving
  if voters == 1 and here == 0 and only.mode == "standalone" then return true, only.server .. " stands alone" end
  local enough, seen = enough_servers(math.max(majority(voters), voters - here), voters, serving, not_serving)
  if not enough then return false, seen end
  local is_led, by = led(ensemble.health)
  return is_led, is_led and seen .. "; " .. by or by
end

--- A paused container cannot shut down properly, so stopping it would kill its processes.
function M.none_paused(containers)
  local paused = lists.collect(containers, function(one) return one.status == "paused" and one.name end)
  return #paused == 0, #paused == 0 and "none is" or "paused: " .. table.concat(paused, ", ")
    .. "; their processes cannot shut down cleanly, so unpause them first"
end

local function place(side) return side.host .. "/" .. side.container end

--- Whether the remaining side can serve a control database alone: it answers, and replication has not failed. While the
--- other side still runs, it also has to be up to date and connected. Afterwards a missing connection is no error.
--- `goes`: the other side, which has to be its source.
function M.survivor(side, goes_runs, goes)
  if not side then return false, "the database has no second server" end
  if side.is_unknown or side.error and not side.container_runs then return false, place(side) .. ": " .. side.error end
  if not side.container_runs then return false, place(side) .. ": its container does not run" end
  if not side.server_runs then return false, place(side) .. ": " .. (side.error or "its server does not run") end
  local problem = pairs_of_databases.source_problem(side, goes)
  if problem then return false, place(side) .. ": it " .. problem end
  if goes_runs or side.role == "RO" then problem = pairs_of_databases.side_problem(side) end
  local replication = side.replication
  local only_unreached = not goes_runs and replication and replication.connecting
    and (replication.sql or not replication.errno)
  if problem and not only_unreached then return false, place(side) .. ": it " .. problem end
  return true, place(side) .. " is " .. (side.role or "there")
end

--- Whether another broker of the same group as the one at `address` ("10.0.0.1") is listed now. `known`: the brokers
--- before anything was stopped; they show its group. On a host's network, several brokers may have this address.
function M.other_broker(known, now, address)
  local function is_own(broker) return broker.address:match("^(.*):%d+$") == address end
  local seen
  for _, list in ipairs { known, now } do
    for _, own in ipairs(list) do
      local others = lists.collect(now, function(broker)
        return broker.cluster == own.cluster and broker.name == own.name and not is_own(broker) and broker.address
      end)
      if is_own(own) then
        seen = ("other brokers of %s/%s: %s"):format(own.cluster, own.name, named(others))
        if #others == 0 then return false, seen end
      end
    end
  end
  return seen ~= nil, seen or ("no name server lists %s, so its group is unknown; repair that with ark.recover, or "
    .. "stop this broker by hand"):format(address or "a broker without an address")
end

--- Whether all containers have a known class.
function M.classed(containers)
  local unknown = lists.collect(containers, function(container)
    return container.class == "unknown" and container.name .. " (" .. container.why .. ")"
  end)
  return #unknown == 0, #unknown == 0 and #containers .. " containers" or table.concat(unknown, "; ")
end

return M
