-- opshost run ark.maintenance.start --inventory FILE --target HOST: brings a host back after ark.maintenance.stop. The
-- journal of that stop says what to restore, and which side of a database was writable. Each step first checks whether
-- it is already done, because Docker starts containers by itself, in any order.
-- The steps stand in their default order, which is `start_order` of ark.site.
local assumptions = require "ark.lib.assumptions"
local closing = require "ark.lib.checks.closing"
local comparison = require "ark.lib.maintenance.comparison"
local component = require "ark.lib.recovery.component"
local container_steps = require "ark.lib.container_steps"
local control_databases = require "ark.lib.control_databases"
local database_steps = require "ark.steps.control_database"
local docker_service = require "ark.lib.docker_service"
local docker_steps = require "ark.steps.docker"
local drained_nodes = require "ark.lib.maintenance.drained_nodes"
local drds_steps = require "ark.steps.drds"
local inventory = require "ops.inventory"
local name_servers = require "ark.lib.name_servers"
local network = require "ark.lib.network"
local part_order = require "ark.lib.maintenance.part_order"
local procedure = require "ops.procedure"
local site = require "ark.site"
local site_access = require "ark.lib.site_access"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"
local param = procedure.param

-- Before anything is started ------------------------------------------------------------------------------------------

local function stop_of(ctx, target)
  local stop = ctx:last("ark.maintenance.stop", { target = target })
  if not stop or not stop.facts.before then
    ctx:refuse("this machine has no run of ark.maintenance.stop that stopped anything on " .. target
      .. ", so its running containers and primaries are unknown; run this procedure on the machine where the stop ran "
      .. "(`opshost runs` lists them)")
  end
  return {
    run = stop.run, before = stop.facts.before, decided = stop.facts.decided or {},
    drained = drained_nodes.of_stop(stop.facts),
  }
end

-- Whether a side becomes writable: it was before, and the stop did not switch the pair over.
local function writes(world, of)
  return of.side.role == "RW" and world.decided[of.pair.name] ~= "switch"
end

-- Checks the partner of a side that is to become writable, before anything is started. If the partner is writable, it
-- stays the primary. If it does not answer, the operator decides. Only for partners on other hosts, because this host's
-- databases do not run yet.
local function check_other(ctx, world, of)
  local alone
  local name = of.pair.name
  if not of.other or of.other.host == of.side.host then return false end
  local state = ctx:fact("the other side of " .. name, function()
    local other = control_databases.look(world.swarm, of.other)
    if other.is_unknown then
      ctx:refuse(("%s may be writable: %s; see ark.doctor"):format(other.container, other.error))
    end
    local own = control_databases.look_here(world, of)
    return { role = other.role, own = own.role }
  end, { recheck = true })
  local place = of.other.host .. "/" .. of.other.container
  if state.role == "RW" and state.own == "RW" then
    ctx:refuse(("%s is writable on %s and in %s, and its data diverges. Find out which server the clients use, make "
      .. "the other read-only (SET GLOBAL read_only = 1), and run this again"):format(name, of.side.host, place))
  elseif state.role == "RW" then
    of.is_replaced = true
    ctx:log(("%s has become the primary of %s, so %s comes back as its replica"):format(place, name, of.side.container))
  elseif state.role ~= "RO" then
    alone = ctx:choose("the other side of " .. name .. " does not answer", {
      text = ("%s does not answer. What %s wrote last may be there only. Make %s writable alone, or stop here?"):format(
        place, name, of.side.host .. "/" .. of.side.container),
      choices = { "writable", "stop" },
      assume = "writable",
    })
    if alone == "stop" then ctx:refuse(place .. " does not answer, and you chose to stop") end
  end
  return alone ~= nil
end

-- In the order of their start.
local function sides_in_order(world)
  local list = {}
  for _, name in ipairs(site.database_start_order) do
    for _, of in ipairs(snapshot.sides(world.before, name)) do list[#list + 1] = of end
  end
  return list
end

-- In the order of their start: containers that others need first.
local function middleware(world)
  local list = survey.select(world.before.containers, { class = "middleware", running = true })
  for _, container in ipairs(list) do
    container.place = #site.middleware_first + 1
    for index, name in ipairs(site.middleware_first) do
      if container.component == name then container.place = index end
    end
  end
  table.sort(list, function(one, other)
    if one.place ~= other.place then return one.place < other.place end
    return one.name < other.name
  end)
  return list
end

-- Chooses the test container for the network: the first in the order of the start that has an address of its own.
local function choose_witness(world)
  local order, by_part = {}, { middleware = middleware(world), databases = {} }
  by_part.brokers = survey.select(world.before.containers, { class = "broker", running = true })
  for _, of in ipairs(world.sides) do
    local container = snapshot.container(world.before, of.side.container)
    if of.side.role or container.running then table.insert(by_part.databases, container) end
  end
  for _, part in ipairs(world.order) do
    for _, container in ipairs(by_part[part] or {}) do order[#order + 1] = container end
  end
  world.witness = network.witness(order)
end

-- 3.2, 3.3: the base, the middleware and the brokers ------------------------------------------------------------------

-- In the reverse order of their stop.
local function start_base(ctx, world)
  local base = docker_service.base_in_stop_order(world.before)
  for index = #base, 1, -1 do
    if base[index].running then container_steps.start(ctx, world.machine, base[index]) end
  end
end

-- Starts one after the other: the test container for the network, and those that others need. Then the rest at once.
local function start_middleware(ctx, world)
  local rest = {}
  for _, container in ipairs(middleware(world)) do
    if container.place <= #site.middleware_first or container == world.witness then
      docker_steps.start(ctx, world, container)
    else
      rest[#rest + 1] = container
    end
  end
  ctx:each(rest, { parallel = site.parallel }, function(container)
    container_steps.start(ctx, world.machine, container)
  end)
end

local function start_broker(ctx, world, broker)
  docker_steps.start(ctx, world, broker)
  container_steps.await_well(ctx, world.machine, broker, world.mq_grace)
  ctx:wait("registration of " .. broker.name, function() return name_servers.is_registered(world, broker) end,
    { timeout = site.times.start, recheck = false })
end

-- 3.4: control databases ----------------------------------------------------------------------------------------------

-- `is_primary`: make it writable. `partner_dead`: the operator continues although the other side does not answer.
local function start_side(ctx, world, of, is_primary, partner_dead)
  -- If both sides are on this machine, the replica starts first, without its partner.
  local comes_first = of.other ~= nil and of.other.host == of.side.host and not is_primary
  docker_steps.start(ctx, world, snapshot.container(world.before, of.side.container))
  database_steps.start_server(ctx, world, of)
  if of.is_replaced then database_steps.keep_read_only(ctx, world, of) end
  database_steps.replicate(ctx, world, of, partner_dead or comes_first)
  -- Not recorded: the operator may also open the partner while the run is stopped.
  if not is_primary or of.is_replaced or not ctx.planning and control_databases.is_replaced(world, of) then return end
  if partner_dead then database_steps.await_relay_log(ctx, world, of) end
  local levelled = of.other and not partner_dead and database_steps.await_level(ctx, world, of) or false
  database_steps.open_for_writing(ctx, world, of, partner_dead, levelled)
end

-- A side without a role had no running server: start only its container, if that ran.
local function start_database(ctx, world, of)
  local container = snapshot.container(world.before, of.side.container)
  if of.side.role then
    ctx:group(of.pair.name .. " " .. of.side.role, function()
      start_side(ctx, world, of, writes(world, of), of.partner_dead)
    end)
    return
  end
  ctx:log("the server in " .. container.name .. " did not run before the stop and is not started")
  if container.running then docker_steps.start(ctx, world, container) end
end

-- 3.5: checks ---------------------------------------------------------------------------------------------------------

local function put_policies_back(ctx, world)
  for _, container in ipairs(world.before.containers) do
    if site.held_back[container.class] then
      container_steps.set_policy(ctx, world.machine, container.name, "restart policy of " .. container.name,
        container.policy)
    end
  end
end

local function await(ctx, name, done) ctx:wait(name, done, { timeout = site.times.start, every = "2s" }) end

-- The control databases were compared with their state before the stop, which may have had faults.
local function is_due(world, fault)
  if fault.port or (fault.pair or ""):find("^instance ") then return true end
  local before = fault.container and snapshot.container(world.before, fault.container)
  return before ~= nil and before.running and before.class ~= "database"
end

-- They run outside of Docker, and do not come back by themselves after a power cycle.
local function recover_business_databases(ctx, world)
  closing.is_deferred = true
  local _, failure = ctx:try("business databases", function()
    ctx:call("ark.recovery.business_database", { target = world.machine.name, fault = "crash" })
  end, { "procedure.goal", "procedure.failed", "procedure.require", "procedure.refused", "ssh.*", "mysql.*" })
  closing.is_deferred = false
  if failure then ctx:log("not recovered: " .. failure.message) end
end

-- Returns the last line of the run; nil: something is broken.
local function compare(ctx, world)
  put_policies_back(ctx, world)
  await(ctx, "every container that ran runs", function() return comparison.containers(world) end)
  ctx:each(middleware(world), { parallel = site.parallel }, function(container)
    container_steps.await_well(ctx, world.machine, container, world.grace)
  end)
  await(ctx, "no probe fails", function() return comparison.probes(world) end)
  await(ctx, "the databases are as before", function() return comparison.databases(world) end)
  await(ctx, "the brokers are as before", function() return comparison.brokers(world) end)
  await(ctx, "the DRDS nodes are as before", function() return comparison.drds(world) end)
  local state, coverage = closing.check(ctx, world, { owns = function(fault) return is_due(world, fault) end,
    lacks_mysql = true, recover_business = function() recover_business_databases(ctx, world) end })
  -- Butler would show that alarm until ark.recover has run, which this run would block.
  if state == "broken" then return nil end
  ctx:manual("Butler", {
    text = "In Butler's console check every product: all rows are green, no alarm is open.",
    answer = "green",
    hook = "ark.butler.green",
    args = { host = world.machine.name },
  })
  return world.machine.name .. " is back" .. (coverage and ": " .. coverage or "")
end

-- The procedure -------------------------------------------------------------------------------------------------------

local function start_part(ctx, world, part, drained)
  if part == "Docker" then
    ctx:section("maintenance 3.1", {
      deviation = "The kernel module is loaded first, because Docker starts containers that need the network.",
    }, function()
      docker_steps.load_module(ctx, world.machine, world.before.machine.module)
      docker_steps.start_docker(ctx, world.machine, world.before.machine.socket)
    end)
  elseif part == "base" then
    ctx:section("maintenance 3.2", function() start_base(ctx, world) end)
  elseif part == "middleware" then
    ctx:section("maintenance 3.3.1", {
      deviation = "The guide starts all containers. This starts those that ran, and first those that others need.",
    }, function() start_middleware(ctx, world) end)
  elseif part == "brokers" then
    ctx:section("maintenance 3.3.2", {
      deviation = "The guide restarts the broker. It has not started with Docker, so a start is enough.",
    }, function()
      for _, broker in ipairs(snapshot.of_class(world.before, "broker")) do
        if broker.running then start_broker(ctx, world, broker) end
      end
    end)
  elseif part == "DRDS" then
    ctx:section("maintenance 3.3.3", function() drds_steps.bring_back(ctx, world, drained) end)
  else
    ctx:section("maintenance 3.4", {
      deviation = "A primary becomes writable only when both servers are in sync, and not if its partner is writable.",
    }, function()
      for _, of in ipairs(world.sides) do start_database(ctx, world, of) end
    end)
  end
end

local function run(ctx, p)
  local hosts = ctx:fact("hosts", inventory.hosts)
  local world = site_access.open(ctx, hosts, p.target, p.swarm)
  world.hosts = hosts
  local stop = ctx:fact("the stop", function() return stop_of(ctx, p.target) end)
  assumptions:require(ctx, world, { "settings", "sudo", "host tools" })
  world.before, world.decided = stop.before, stop.decided
  snapshot.complete(world.before, world.machine, stop.drained)
  world.grace, world.mq_grace = p.grace, p.mq_grace
  world.sides = sides_in_order(world)
  ctx:log("back to what run " .. stop.run .. " found before it stopped " .. p.target)
  for _, of in ipairs(world.sides) do
    if writes(world, of) then of.partner_dead = check_other(ctx, world, of) end
  end
  world.machine:know(snapshot.names(world.before))

  world.order = part_order.of_run(ctx, "start_order")
  choose_witness(world)

  for _, part in ipairs(world.order) do ctx:group(part, function() start_part(ctx, world, part, stop.drained) end) end
  local last_line = ctx:section("maintenance 3.5", {
    deviation = "The guide only looks at Butler. This first compares the site with its state before the stop, and "
      .. "recovers the host's business databases.",
  }, function() return ctx:group("as before", function() return compare(ctx, world) end) end)
  if last_line then ctx:log(last_line) end
end

return procedure.define {
  summary = "Bring one host of an Ark site back after maintenance",
  source = "Ark maintenance guide 3.1-3.5",
  command_timeout = "60s",
  forbid_skips = "a database pair could get two primaries, or ZooKeeper could lose its quorum",
  params = {
    target = param.host { doc = "host of the inventory to bring back" },
    swarm = param.string { optional = true, doc = "HOST:PORT of a Swarm manager on another host; found by default" },
    grace = param.duration { default = site.times.grace, doc = "stop timeout of a container that is restarted" },
    mq_grace = param.duration { default = site.times.broker_grace, doc = "stop timeout of a message broker" },
  },
  uses = component.USES,
  run = run,
}
