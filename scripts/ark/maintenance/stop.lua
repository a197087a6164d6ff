-- opshost run ark.maintenance.stop --inventory FILE --target HOST: takes one host out of an Ark site for maintenance.
-- Stops nothing on any other host. The run's journal records what ran; ark.maintenance.start reads it.
local assumptions = require "ark.lib.assumptions"
local broker_steps = require "ark.lib.broker_steps"
local business_host = require "ark.lib.maintenance.business_host"
local container_steps = require "ark.lib.container_steps"
local database_steps = require "ark.lib.database_steps"
local docker_steps = require "ark.lib.docker_steps"
local drained_nodes = require "ark.lib.maintenance.drained_nodes"
local drds_steps = require "ark.lib.drds_steps"
local ensembles = require "ark.lib.ensembles"
local guards = require "ark.lib.guards"
local inventory = require "ops.inventory"
local ops = require "ops"
local part_order = require "ark.lib.maintenance.part_order"
local procedure = require "ops.procedure"
local site = require "ark.site"
local site_access = require "ark.lib.site_access"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"
local param = procedure.param

-- The last stop without a start after it, as far as this machine knows. Part of what ran before it may be stopped
-- already.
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
local function earlier_stop(ctx, world)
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

-- Checks ------------------------------------------------------------------------------------------------------------

local function addresses_of_machine(world)
  local list = { world.machine.address, world.machine.name }
  for _, container in ipairs(world.before.containers) do list[#list + 1] = container.address end
  return list
end

-- `judge`: guards.managers or guards.all_managers.
local function managers_hold(world, judge)
  local here = survey.have_manager(world.before.containers)
  return judge(survey.managers(world.swarm, survey.containers(world.swarm)), world.before.node, here)
end

-- `judge`: a function of ark.lib.guards. `name`: "swarm", or "middleware" for that one and the host's others.
local function ensemble_holds(world, name, judge)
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

local function check_site(ctx, world)
  ctx:require("every container of the host has a class", function() return guards.classed(world.before.containers) end)
  ctx:require("Docker's own stop ends what is excluded", function()
    return docker_steps.ends_what_is_left(world.machine, world.excluded)
  end)
  ctx:require("no container of the host is paused", function() return guards.none_paused(world.before.containers) end)
  ctx:require("Swarm's managers run without the host", function() return managers_hold(world, guards.all_managers) end,
    { recheck = false })
  ctx:require("Swarm's ZooKeeper is whole without the host", function()
    return ensemble_holds(world, "swarm", guards.whole)
  end)
  ctx:require("the middleware's ZooKeeper is whole without the host", function()
    return ensemble_holds(world, "middleware", guards.whole)
  end, { recheck = false })
  for _, broker in ipairs(snapshot.of_class(world.before, "broker")) do
    ctx:require("another broker of the group of " .. broker.name .. " is listed", function()
      return broker_steps.other_is_listed(world, broker)
    end, { recheck = false })
  end
end

local function say_what_it_is(ctx, world)
  local before = world.before
  local counts = {}
  for _, container in ipairs(before.containers) do counts[container.class] = (counts[container.class] or 0) + 1 end
  local words = {}
  for class, count in pairs(counts) do words[#words + 1] = count .. " " .. class end
  table.sort(words)
  local manager = before.primary_manager
  if manager and manager:find(world.machine.address .. ":", 1, true) then
    ctx:log("the Swarm manager on " .. world.machine.name .. " leads; another one will take over")
  end
  for _, pair in ipairs(before.databases) do
    if not pair.healthy and not pair.partly_stopped then
      ctx:log(pair.name .. " is not healthy: " .. table.concat(pair.problems, "; "))
    end
  end
  if before.machine.client_node then words[#words + 1] = "it is a client node" end
  for _, container in ipairs(before.containers) do
    if container.component == site.components.drds_manager then words[#words + 1] = "the DRDS-Manager runs on it" end
  end
  ctx:confirm("what the host is", {
    text = ("%s is to be stopped. What is on it: %s.%s Is that right?"):format(world.machine.name,
      table.concat(words, ", "), business_host.survey(ctx, world)),
  })
  if before.machine.client_node then
    ctx:manual("back up the client node", {
      text = ("%s is a client node (%s is there). If its disk may be lost, save installer and image registry.")
        :format(world.machine.name, before.machine.client_node),
      answer = "saved", recheck = false,
      hook = "ark.client_node.back_up",
      args = { host = world.machine.name },
    })
  end
end

-- Control databases ---------------------------------------------------------------------------------------------------

local CHOICES = { "outage", "switch", "stop" }

-- Only the writable side is on the host. No console can switch a control database, so the operator has to choose.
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
local function decide(ctx, world, given, earlier)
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
        return database_steps.role_is_known(world, one)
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
        return database_steps.survivor(world, of)
      end, { recheck = false })
    end
  end
  return decided
end

local function switch(ctx, world, of)
  local from, to = of.side.host .. "/" .. of.side.container, of.other.host .. "/" .. of.other.container
  ctx:manual("switch " .. of.pair.name, {
    text = ("Switch %s over: on %s set read_only = 1, wait until %s has applied all of it, set read_only = 0 there, "
      .. "and check that its clients follow."):format(of.pair.name, from, to),
    answer = "switched",
    hook = "ark.database.switch",
    args = { pair = of.pair.name, from = of.side, to = of.other },
    done = function()
      local own = database_steps.look_here(world, of)
      local other = database_steps.look(world.swarm, of.other)
      return own.role ~= "RW" and other.role == "RW", ("%s is %s, %s is %s"):format(from, own.role or "stopped", to,
        tostring(other.role))
    end,
    timeout = site.times.start,
  })
end

local function stop_databases(ctx, world)
  for _, name in ipairs(site.database_stop_order) do
    local sides = snapshot.sides(world.before, name)
    ctx:group(name, function()
      for _, of in ipairs(sides) do
        if world.decided[name] == "switch" then switch(ctx, world, of) end
        database_steps.stop(ctx, world, of, world.decided[name] == "both", world.decided[name] == "switch")
      end
    end)
  end
end

-- Everything else -----------------------------------------------------------------------------------------------------

local CLASS_WORDS = {
  base = "part of the base", database = "a control database", broker = "a broker", drds_server = "a DRDS node",
  unknown = "of no known class",
}

-- The containers that are left for Docker's own stop. Refuses those that have to stop before it or in a certain order.
local function excluded_names(ctx, before, list)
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

-- The middleware to stop: containers that others need come last, the reverse of the start.
local function middleware(world, part)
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

-- A host can have servers of several ensembles. If the one that was stopped last was a leader, its ensemble serves
-- again only after an election. That must not stop the run halfway.
local function keeps_quorum(world)
  local holds, seen = ensemble_holds(world, "middleware", guards.quorum)
  if holds then return true, seen end
  ops.try(function()
    ops.wait_until(function() return ensemble_holds(world, "middleware", guards.no_election) end,
      { timeout = site.times.election, every = "500ms", what = "the election of a ZooKeeper leader" })
  end, { "wait.timeout" })
  return ensemble_holds(world, "middleware", guards.quorum)
end

local function stop_middleware(ctx, world, part)
  local first, last = middleware(world, part)
  ctx:each(first, { parallel = site.parallel }, function(container)
    container_steps.stop(ctx, world.machine, container, world.grace)
  end)
  local function stop_last()
    for _, container in ipairs(last) do container_steps.stop(ctx, world.machine, container, world.grace) end
  end
  if part ~= "middleware" then return stop_last() end
  ctx:guard("the middleware's ZooKeeper keeps its quorum", function() return keeps_quorum(world) end, stop_last)
end

local function stop_base(ctx, world)
  local function holds() return managers_hold(world, guards.managers) end
  ctx:guard("a majority of Swarm's managers stays", holds, function()
    for _, container in ipairs(docker_steps.base_in_stop_order(world.before)) do
      if container.running then container_steps.stop(ctx, world.machine, container, world.grace) end
    end
  end)
end

local function stop_docker(ctx, world)
  -- With live-restore a container survives the daemon.
  ctx:wait("wait until no container runs", function()
    return docker_steps.nothing_runs(world.machine, world.excluded)
  end, { title = "no container runs" })
  for _, user in ipairs(docker_steps.users_of_docker(world.machine)) do
    ctx:log(user .. " runs on " .. world.machine.name .. " and may start Docker again: stop it before power-off")
  end
  docker_steps.stop(ctx, world)
end

local function run(ctx, p)
  local hosts = ctx:fact("hosts", inventory.hosts)
  local world = site_access.open(ctx, hosts, p.target, p.swarm)
  world.hosts = hosts
  assumptions:require(ctx, world,
    { "settings", "sudo", "host tools", "Swarm", "database tools", "DRDS ports", "gateway" })
  local earlier = earlier_stop(ctx, world)
  world.before = ctx:fact("before", function()
    return snapshot.merge(earlier.before, snapshot.take(world.swarm, world.machine))
  end)
  snapshot.complete(world.before, world.machine)
  world.grace, world.mq_grace = p.grace, p.mq_grace
  world.excluded = excluded_names(ctx, world.before, p.exclude)
  world.machine:know(snapshot.names(world.before))

  check_site(ctx, world)
  say_what_it_is(ctx, world)
  world.decided = decide(ctx, world, p.writable_side, earlier.decided or {})
  ctx:fact("decided", function() return world.decided end)

  world.order = part_order.of_run(ctx, "stop_order")
  -- The start needs these nodes even if this run ends before its part "DRDS".
  ctx:fact("drained earlier", function() return earlier.drained or {} end)

  ctx:point_of_no_return("stop " .. world.machine.name, ("no rollback starts the containers again. Bring the host back "
    .. "with ark.maintenance.start --target %s; abandon an unfinished stop first"):format(world.machine.name))
  local last_line
  local parts = {
    DRDS = function() drds_steps.drain(ctx, world, earlier.drained) end,
    brokers = function()
      for _, broker in ipairs(snapshot.of_class(world.before, "broker")) do broker_steps.stop(ctx, world, broker) end
    end,
    middleware = function() stop_middleware(ctx, world, "middleware") end,
    ["DRDS-Manager"] = function() stop_middleware(ctx, world, "DRDS-Manager") end,
    ["name servers"] = function() stop_middleware(ctx, world, "name servers") end,
    databases = function() stop_databases(ctx, world) end,
    base = function() stop_base(ctx, world) end,
    Docker = function()
      stop_docker(ctx, world)
      last_line = business_host.last_line(world)
    end,
  }
  for _, part in ipairs(world.order) do ctx:group(part, parts[part]) end
  ctx:log(last_line)
end

return procedure.define {
  summary = "Stop one host of an Ark site for maintenance",
  source = "Ark maintenance guide 2.1-2.5",
  command_timeout = "60s",
  forbid_skips = "a database pair could get two primaries, or ZooKeeper could lose its quorum",
  params = {
    target = param.host { doc = "host of the inventory to stop" },
    swarm = param.string { optional = true, doc = "HOST:PORT of a Swarm manager on another host; found by default" },
    grace = param.duration { default = site.times.grace, doc = "stop timeout of a container" },
    mq_grace = param.duration { default = site.times.broker_grace, doc = "stop timeout of a message broker" },
    exclude = param.strings { default = {}, doc = "middleware containers to leave for Docker's own stop" },
    writable_side = param.choice {
      choices = { "ask", "outage", "switch", "stop" }, default = "ask",
      doc = "what to do if only the primary of a control database is on the host",
    },
  },
  -- http is for the site's own functions.
  uses = { docker = "change", ssh = "change", zk = "observe", http = "change" },
  run = run,
}
