-- The probes and decisions of ark.maintenance.stop. They change nothing.
local control_databases = require "ark.lib.control_databases"
local drained_nodes = require "ark.lib.maintenance.drained_nodes"
local ensembles = require "ark.lib.ensembles"
local guards = require "ark.lib.guards"
local ops = require "ops"
local part_order = require "ark.lib.maintenance.part_order"
local site = require "ark.site"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"

local M = {}

-- The last stop without a start after it, as far as this machine knows. Part of what ran before it may be stopped
-- already.
---@param ctx any
---@param target string
---@return table
local function last_stop(ctx, target)
  local stop = ctx:last("ark.maintenance.stop", { target = target })
  local start = ctx:last("ark.maintenance.start", { target = target })
  if not stop or start and start.run > stop.run and start.state == "done" then return {} end
  return {
    run = stop.run, done = stop.state == "done", before = stop.facts.before, decided = stop.facts.decided,
    drained = drained_nodes.of_stop(stop.facts),
  }
end

-- The records of such a stop. If it had stopped Docker and Docker runs again, only the operator knows whether the host
-- was brought back by hand or just switched on.
---@param ctx any
---@param world any
---@return table
function M.earlier_stop(ctx, world)
  local earlier = ctx:fact("earlier stop", function() return last_stop(ctx, world.machine.name) end)
  local runs = ctx:fact("Docker runs", function() return world.machine:docker_runs() end)
  if not earlier.done or not runs then return earlier end
  local answer = ctx:choose("earlier stop", {
    text = ("Run %s stopped %s, no start followed, and Docker runs there again. Is the host still out of service (the "
      .. "next start then restores the state before that run), or was it brought back by hand?"):format(earlier.run,
      world.machine.name),
    choices = { "still out", "brought back" },
    assume = "still out",
  })
  return answer == "still out" and earlier or {}
end

---@param world any
---@return string[]
local function addresses_of_machine(world)
  local list = { world.machine.address, world.machine.name }
  for _, container in ipairs(world.before.containers) do list[#list + 1] = container.address end
  return list
end

-- `judge`: guards.managers or guards.all_managers.
---@param world any
---@param judge function
---@return boolean, string
function M.managers_hold(world, judge)
  local here = survey.have_manager(world.before.containers)
  return judge(survey.managers(world.swarm, survey.containers(world.swarm)), world.before.node, here)
end

-- `judge`: a function of ark.lib.guards. `name`: "swarm", or "middleware" for that one and the host's others.
---@param world any
---@param name string
---@param judge function
---@return boolean, string
function M.ensemble_holds(world, name, judge)
  local found = name == "swarm" and { managers = world.before.managers, containers = {} }
    or { managers = {}, containers = survey.containers(world.swarm) }
  local texts = {}
  for _, ensemble in ipairs(ensembles.read(world.swarm, found)) do
    if ensemble.name == name or ensemble.hosts[world.before.node] then
      local holds, seen = judge(ensemble, addresses_of_machine(world))
      texts[#texts + 1] = (ensemble.name ~= name and ensemble.name .. ": " or "") .. seen
      if not holds then return false, texts[#texts] end
    end
  end
  return true, #texts > 0 and table.concat(texts, "; ") or "the site has no such ensemble"
end

-- A host can have servers of several ensembles. If the one that was stopped last was a leader, its ensemble serves
-- again only after an election. That must not stop the run halfway.
---@param world any
---@return boolean, string
function M.keeps_quorum(world)
  local holds, seen = M.ensemble_holds(world, "middleware", guards.quorum)
  if holds then return true, seen end
  ops.try(function()
    ops.wait_until(function() return M.ensemble_holds(world, "middleware", guards.no_election) end,
      { timeout = site.times.election, every = "500ms", what = "the election of a ZooKeeper leader" })
  end, { "wait.timeout" })
  return M.ensemble_holds(world, "middleware", guards.quorum)
end

local CHOICES = { "outage", "switch", "stop" }

-- Only the writable side is on the host. No console can switch a control database, so the operator has to choose.
---@param ctx any
---@param of table
---@param given string
---@return string
local function choose_for(ctx, of, given)
  local choice = given
  if given == "ask" then
    choice = ctx:choose(of.pair.name .. " writes on the host", {
      text = ("The primary of %s is on %s, its replica on %s. Accept that it cannot be written to until "
        .. "the host is back (outage), have it switched over first (switch), or stop here (stop)?"):format(
        of.pair.name, of.side.host, of.other.host),
      choices = CHOICES,
      assume = "outage",
    })
  end
  if choice == "stop" then
    ctx:refuse(of.pair.name .. " writes on " .. of.side.host .. ", and you chose to stop")
  end
  return choice
end

---@param ctx any
---@param pair table
---@param host string
---@return string
local function choose_for_both(ctx, pair, host)
  local answer = ctx:choose("both sides of " .. pair.name .. " are on the host", {
    text = ("Primary and replica of %s are on %s: the database is down until the host is back. Stop them?"):format(
      pair.name, host),
    choices = { "yes", "no" },
    assume = "yes",
  })
  if answer == "no" then
    ctx:refuse("both sides of " .. pair.name .. " are on " .. host .. ", and the answer was no")
  end
  return "both"
end

-- Returns a decision for each pair: "outage", "switch", "both", or "replica" if the writable side is on another host.
---@param ctx any
---@param world any
---@param given string
---@param earlier table
---@return table<string, string>
function M.decide(ctx, world, given, earlier)
  local decided = {}
  for _, pair in ipairs(world.before.databases) do
    local sides = snapshot.sides(world.before, pair.name)
    local of = sides[1]
    if of and #pair.sides > 2 then
      ctx:refuse(("%s has %d containers, so its partner is unknown; correct that with `classes` of ark.site"):format(
        pair.name, #pair.sides))
    end
    for _, one in ipairs(sides) do
      ctx:require("the role of " .. one.side.container .. " is known", function()
        return control_databases.role_is_known(world, one)
      end)
    end
    if of and earlier[pair.name] and not of.side.server_runs then
      decided[pair.name] = earlier[pair.name]
    elseif #sides == 2 then
      decided[pair.name] = choose_for_both(ctx, pair, world.machine.name)
    elseif of and of.other and of.side.role == "RW" then
      decided[pair.name] = choose_for(ctx, of, given)
    elseif of then
      decided[pair.name] = "replica"
    end
    if of and #sides == 1 then
      ctx:require("the other side of " .. pair.name .. " is well", function()
        return control_databases.survivor(world, of)
      end, { recheck = false })
    end
  end
  return decided
end

local CLASS_WORDS = {
  base = "part of the base", database = "a control database", broker = "a broker", drds_server = "a DRDS node",
  unknown = "of no known class",
}

-- The containers that are left for Docker's own stop. Refuses those that have to stop before it or in a certain order.
---@param ctx any
---@param before table
---@param list string[]
---@return table<string, boolean>
function M.excluded_names(ctx, before, list)
  local names = {}
  for _, name in ipairs(list) do
    local container = snapshot.container(before, name)
    if not container then ctx:refuse("--exclude names a container the host does not have: " .. name) end
    if container.class ~= "middleware" then
      ctx:refuse(("--exclude is for middleware, and %s is %s (%s): it must stop in a fixed order"):format(name,
        CLASS_WORDS[container.class], container.why))
    end
    names[name] = true
  end
  return names
end

-- What is on the host, in words.
---@param before table
---@return string
function M.describe(before)
  local counts, words = {}, {}
  for _, container in ipairs(before.containers) do counts[container.class] = (counts[container.class] or 0) + 1 end
  for class, count in pairs(counts) do words[#words + 1] = count .. " " .. class end
  table.sort(words)
  if before.machine.client_node then words[#words + 1] = "it is a client node" end
  for _, container in ipairs(before.containers) do
    if container.component == site.components.drds_manager then words[#words + 1] = "the DRDS-Manager runs on it" end
  end
  return table.concat(words, ", ")
end

-- The middleware to stop: containers that others need come last, the reverse of the start.
---@param world any
---@param part string
---@return table[], table[]
function M.middleware(world, part)
  local first, last, places = {}, {}, { [site.components.zookeeper] = 0 }
  for index, component in ipairs(site.middleware_first) do places[component] = index end
  for _, container in ipairs(snapshot.of_class(world.before, "middleware")) do
    local is_in_part = part_order.part_of(world.order, container) == part
    if is_in_part and not world.excluded[container.name] and container.running then
      table.insert(places[container.component] and last or first, container)
    end
  end
  table.sort(last, function(one, other)
    if one.component ~= other.component then return places[one.component] > places[other.component] end
    return one.name < other.name
  end)
  return first, last
end

return M
