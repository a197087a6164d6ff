-- opshost run ark.maintenance.stop --inventory FILE --target HOST: takes one host out of an Ark site for maintenance.
-- Stops nothing on any other host. The run's journal records what ran; ark.maintenance.start reads it.
-- The steps stand in their default order, which is `stop_order` of ark.site.
local assumptions = require "ark.lib.assumptions"
local business_host = require "ark.lib.maintenance.business_host"
local checks = require "ark.lib.maintenance.stop_checks"
local container_steps = require "ark.lib.container_steps"
local control_databases = require "ark.lib.control_databases"
local docker_service = require "ark.lib.docker_service"
local drds_steps = require "ark.steps.drds"
local guards = require "ark.lib.guards"
local inventory = require "ops.inventory"
local library = require "ark.library"
local name_servers = require "ark.lib.name_servers"
local part_order = require "ark.lib.maintenance.part_order"
local procedure = require "ops.procedure"
local site = require "ark.site"
local site_access = require "ark.lib.site_access"
local snapshot = require "ark.lib.snapshot"
local param = procedure.param

-- 2.1, 2.2: checks ----------------------------------------------------------------------------------------------------

local function check_site(ctx, world)
  ctx:section("maintenance 2.2.2", function()
    local containers = world.before.containers
    ctx:require("every container of the host has a class", function() return guards.classed(containers) end)
    ctx:require("Docker's own stop ends what is excluded", function()
      return docker_service.ends_what_is_left(world.machine, world.excluded)
    end)
    ctx:require("no container of the host is paused", function() return guards.none_paused(containers) end)
  end)
  ctx:section("maintenance 2.1.1", function()
    ctx:require("Swarm's managers run without the host", function()
      return checks.managers_hold(world, guards.all_managers)
    end, { recheck = false })
  end)
  ctx:section("maintenance 2.1.2", {
    deviation = "The guide checks only Swarm's ZooKeeper; this also checks the other ensembles and the brokers.",
  }, function()
    ctx:require("Swarm's ZooKeeper is whole without the host", function()
      return checks.ensemble_holds(world, "swarm", guards.whole)
    end)
    ctx:require("the middleware's ZooKeeper is whole without the host", function()
      return checks.ensemble_holds(world, "middleware", guards.whole)
    end, { recheck = false })
    for _, broker in ipairs(snapshot.of_class(world.before, "broker")) do
      ctx:require("another broker of the group of " .. broker.name .. " is listed", function()
        return name_servers.other_is_listed(world, broker)
      end, { recheck = false })
    end
  end)
end

local function identify_host(ctx, world)
  local before, name = world.before, world.machine.name
  for _, pair in ipairs(before.databases) do
    if not pair.healthy and not pair.partly_stopped then
      ctx:log(pair.name .. " is not healthy: " .. table.concat(pair.problems, "; "))
    end
  end
  ctx:confirm("what the host is", {
    text = ("%s is to be stopped. What is on it: %s.%s Is that right?"):format(name, checks.describe(before),
      business_host.survey(ctx, world)),
  })
  if not before.machine.client_node then return end
  ctx:manual("back up the client node", {
    text = ("%s is a client node (%s is there). If its disk may be lost, save installer and image registry.")
      :format(name, before.machine.client_node),
    answer = "saved", recheck = false,
    hook = "ark.client_node.back_up",
    args = { host = name },
  })
end

-- 2.3.3: brokers ------------------------------------------------------------------------------------------------------

local function stop_broker(ctx, world, broker)
  ctx:guard("another broker of the group of " .. broker.name .. " stays", function()
    return name_servers.other_is_listed(world, broker)
  end, function()
    container_steps.hold_back(ctx, world.machine, broker)
    container_steps.stop(ctx, world.machine, broker, world.mq_grace, function()
      local entry, is_known = name_servers.entry_of(world, broker)
      return is_known and not entry, is_known and "the brokers the name servers list" or "no name server can be queried"
    end)
  end, { in_rollback = false })
end

-- 2.3.1: other middleware ---------------------------------------------------------------------------------------------

local function stop_middleware(ctx, world, part)
  local first, last = checks.middleware(world, part)
  ctx:each(first, { parallel = site.parallel }, function(container)
    container_steps.stop(ctx, world.machine, container, world.grace)
  end)
  local function stop_last()
    for _, container in ipairs(last) do container_steps.stop(ctx, world.machine, container, world.grace) end
  end
  if part ~= "middleware" then return stop_last() end
  ctx:guard("the middleware's ZooKeeper keeps its quorum", function() return checks.keeps_quorum(world) end,
    stop_last, { in_rollback = false })
end

-- 2.3.2: control databases --------------------------------------------------------------------------------------------

local function switch(ctx, world, of)
  local from, to = of.side.host .. "/" .. of.side.container, of.other.host .. "/" .. of.other.container
  ctx:manual("switch " .. of.pair.name, {
    text = ("Switch %s over: on %s set read_only = 1, wait until %s has applied all of it, set read_only = 0 there, "
      .. "and check that its clients follow."):format(of.pair.name, from, to),
    answer = "switched",
    hook = "ark.database.switch",
    args = { pair = of.pair.name, from = of.side, to = of.other },
    done = function()
      local own = control_databases.look_here(world, of)
      local other = control_databases.look(world.swarm, of.other)
      return own.role ~= "RW" and other.role == "RW", ("%s is %s, %s is %s"):format(from, own.role or "stopped", to,
        tostring(other.role))
    end,
    timeout = site.times.start,
  })
end

local function stop_server(ctx, world, name, impact)
  local container = snapshot.container(world.before, name)
  ctx:step("stop the server in " .. name, {
    host = world.machine.name, subject = name,
    title = "stop MySQL in " .. name,
    impact = impact,
    trust_done = true,
    done = function()
      local runs, seen = control_databases.server_runs(world.machine, name)
      return not runs, seen
    end,
    run = function()
      world.machine:container(name):run(library:command "commands.database_stop",
        { timeout = site.times.database_stop, repeatable = true })
    end,
    timeout = site.times.database_stop,
  })
  container_steps.hold_back(ctx, world.machine, container)
  container_steps.stop(ctx, world.machine, container, world.grace)
end

-- Stops the server, then the container, while the other side serves the database. `alone`: do not check the other
-- side. `is_switched`: the other server has become the primary before.
local function stop_side(ctx, world, of, alone, is_switched)
  local name = of.side.container
  if alone then return stop_server(ctx, world, name, of.pair.name .. " is down until the host is back") end
  local impact = of.side.role == "RW" and not is_switched and of.pair.name .. " is read-only until the host is back"
  ctx:guard("the other side of " .. of.pair.name .. " carries it", function()
    return control_databases.survivor(world, of)
  end, function() stop_server(ctx, world, name, impact or nil) end, { in_rollback = false })
end

local function stop_databases(ctx, world)
  for _, name in ipairs(site.database_stop_order) do
    local sides = snapshot.sides(world.before, name)
    ctx:group(name, function()
      for _, of in ipairs(sides) do
        if world.decided[name] == "switch" then switch(ctx, world, of) end
        stop_side(ctx, world, of, world.decided[name] == "both", world.decided[name] == "switch")
      end
    end)
  end
end

-- 2.4, 2.5: the base and Docker ---------------------------------------------------------------------------------------

local function stop_base(ctx, world)
  local function holds() return checks.managers_hold(world, guards.managers) end
  ctx:guard("a majority of Swarm's managers stays", holds, function()
    for _, container in ipairs(docker_service.base_in_stop_order(world.before)) do
      if container.running then container_steps.stop(ctx, world.machine, container, world.grace) end
    end
  end, { in_rollback = false })
end

local function await_last_container(ctx, world)
  -- With live-restore a container survives the daemon.
  ctx:wait("wait until no container runs", function()
    return docker_service.nothing_runs(world.machine, world.excluded)
  end, { title = "no container runs" })
  for _, user in ipairs(site.docker_users) do
    if world.machine:unit(user) == "running" then
      ctx:log(user .. " runs on " .. world.machine.name .. " and may start Docker again: stop it before power-off")
    end
  end
end

local function stop_docker(ctx, world)
  local machine = world.machine
  ctx:step("stop " .. site.docker.socket, {
    trust_done = true,
    done = function()
      local state = machine:unit(site.docker.socket)
      return state == nil or state == "stopped", state or "there is no such unit"
    end,
    run = function() machine:stop_unit(site.docker.socket) end,
  })
  ctx:step("stop " .. site.docker.service, {
    trust_done = true,
    -- Checks the unit and the processes. A docker client would connect to the socket and start the daemon.
    done = function()
      local state, processes = machine:unit(site.docker.service), machine:daemons()
      return state ~= "running" and state ~= "changing" and #processes == 0,
        ("the service is %s, daemons: %d"):format(state or "not there", #processes)
    end,
    run = function() machine:stop_unit(site.docker.service) end,
    timeout = site.times.docker,
  })
  ctx:wait("no container outlives " .. site.docker.service, function()
    return docker_service.no_process_is_left(world)
  end, { timeout = site.times.grace })
end

-- The procedure -------------------------------------------------------------------------------------------------------

local function stop_part(ctx, world, part, earlier)
  if part == "DRDS" then
    ctx:section("maintenance 2.3.4", {
      deviation = "The guide takes the DRDS nodes last. They come first, while their console and its database run.",
    }, function() drds_steps.drain(ctx, world, earlier.drained) end)
  elseif part == "brokers" then
    ctx:section("maintenance 2.3.3", {
      deviation = "The brokers come before the other middleware, while the name servers can show that they have left.",
    }, function()
      for _, broker in ipairs(snapshot.of_class(world.before, "broker")) do stop_broker(ctx, world, broker) end
    end)
  elseif part == "middleware" or part == "DRDS-Manager" or part == "name servers" then
    ctx:section("maintenance 2.3.1", {
      deviation = "The guide's command would also kill the databases and brokers; this leaves them out.",
    }, function() stop_middleware(ctx, world, part) end)
  elseif part == "databases" then
    ctx:section("maintenance 2.3.2", {
      deviation = "The guide stops both servers of each pair. This stops those on the host, and keeps them from "
        .. "starting with Docker.",
    }, function() stop_databases(ctx, world) end)
  elseif part == "base" then
    ctx:section("maintenance 2.4", function() stop_base(ctx, world) end)
  else
    ctx:section("maintenance 2.5", {
      deviation = "The socket stops first, because the next docker command would start the daemon again.",
    }, function()
      await_last_container(ctx, world)
      stop_docker(ctx, world)
    end)
    world.last_line = business_host.last_line(world)
  end
end

local function run(ctx, p)
  local hosts = ctx:fact("hosts", inventory.hosts)
  local world = site_access.open(ctx, hosts, p.target, p.swarm)
  world.hosts = hosts
  assumptions:require(ctx, world,
    { "settings", "sudo", "host tools", "Swarm", "database tools", "DRDS ports", "gateway" })
  local earlier = checks.earlier_stop(ctx, world)
  world.before = ctx:fact("before", function()
    return snapshot.merge(earlier.before, snapshot.take(world.swarm, world.machine))
  end)
  snapshot.complete(world.before, world.machine)
  world.grace, world.mq_grace = p.grace, p.mq_grace
  world.excluded = checks.excluded_names(ctx, world.before, p.exclude)
  world.machine:know(snapshot.names(world.before))

  check_site(ctx, world)
  ctx:section("maintenance 2.2.1", function() identify_host(ctx, world) end)
  ctx:section("maintenance 2.2.3", function()
    world.decided = checks.decide(ctx, world, p.writable_side, earlier.decided or {})
  end)
  ctx:fact("decided", function() return world.decided end)

  world.order = part_order.of_run(ctx, "stop_order")
  -- The start needs these nodes even if this run ends before its part "DRDS".
  ctx:fact("drained earlier", function() return earlier.drained or {} end)

  ctx:point_of_no_return("stop " .. world.machine.name, ("no rollback starts the containers again. Bring the host back "
    .. "with ark.maintenance.start --target %s; abandon an unfinished stop first"):format(world.machine.name))
  for _, part in ipairs(world.order) do ctx:group(part, function() stop_part(ctx, world, part, earlier) end) end
  ctx:log(world.last_line)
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
