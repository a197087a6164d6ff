-- opshost run hotdb.upgrade.rooms --inventory FILE --package FILE --sql FILE,... [--downtime]: upgrades a site with two
-- rooms. First the center, which serves the clients, in the form that fits its nodes; then the recovery room, whose
-- nodes have only their manager port open, or are switched off and stay so. Its config database gets the changes by
-- replication.
local build = require "hotdb.lib.build"
local health = require "hotdb.lib.checks.health"
local node_upgrade = require "hotdb.lib.node_upgrade"
local patience = require "hotdb.lib.patience"
local precondition = require "hotdb.lib.precondition"
local preflight = require "hotdb.lib.preflight"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.lib.program_steps"
local recovery_room = require "hotdb.lib.recovery_room"
local rooms = require "hotdb.lib.rooms"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local snapshot = require "hotdb.lib.snapshot"
local switched_off = require "hotdb.lib.switched_off"
local param = procedure.param

-- Before ------------------------------------------------------------------------------------------------------------

local function sources_are_available(world)
  for _, node in ipairs(world.center) do
    for _, source in ipairs(node:manager(world.before[node.name].ports.manager):datasources()) do
      if not source.available then
        return false, ("%s:%d/%s is not available"):format(source.host, source.port, source.schema)
      end
    end
  end
  return true, "all data sources are available"
end

-- The form of the recovery room's upgrade, a name in `hotdb.lib.package.forms`.
local function form_of(world)
  if #world.recovery == 1 then return "single node" end
  return world.before[world.recovery[1].name].ha_mode .. " with downtime"
end

-- Adds to the states of nodes that are switched off what the upgrade has to know of them, or refuses them.
local function read_switched_off(ctx, world, package, p)
  for _, node in ipairs(world.recovery) do
    local state = world.before[node.name]
    if not state.running then
      precondition.check(ctx, node.name .. " can be upgraded while it is switched off",
        switched_off.read(node, state, package, p.from))
    end
  end
end

-- Refuses a site that cannot be upgraded. What keeps the recovery room from it is found before the center is touched.
local function check_site(ctx, world, package, p)
  local states = {}
  for i, node in ipairs(world.nodes) do states[i] = world.before[node.name] end
  precondition.check(ctx, "nodes of both rooms are given", rooms.are_both(states))
  precondition.check(ctx, "the center serves, and the recovery room does not", rooms.has_service_in_center(states))
  precondition.check(ctx, "all data sources are available", sources_are_available(world))
  precondition.check(ctx, "the config database of the recovery room is that of the center",
    patience.look(site.times.lag, function() return recovery_room.has_tables(world) end))
  read_switched_off(ctx, world, package, p)
  for _, node in ipairs(world.center) do build.identify(node, world.before[node.name], package, p) end
  node_upgrade.check(ctx, world.recovery, world.before, form_of(world), package, p)
end

-- {hosts, nodes, center, recovery, before}: the inventory's hosts, all nodes, those of each room, and their states
-- by name.
local function open_site(ctx, package, p)
  local hosts, records = preflight.hosts(ctx, { node = p.nodes }, preflight.NODES), {}
  for i, name in ipairs(p.nodes) do records[i] = site_access.host(hosts, "nodes", name) end
  local nodes = site_access.programs(records, "node")
  local function sort(before)
    local world = { hosts = hosts, nodes = nodes, before = before, center = {}, recovery = {} }
    for _, node in ipairs(nodes) do
      local room = world[before[node.name].room]
      if room then room[#room + 1] = node end
    end
    return world
  end
  return sort(snapshot.take(ctx, nodes, function(before) check_site(ctx, sort(before), package, p) end))
end

-- What no command tells, and what the pages of the two upgrades do not say.
local function confirm(ctx, world, package)
  local differs = false
  for _, state in pairs(world.before) do
    differs = differs or not build.matches(state, package)
  end
  if not differs then return end
  ctx:confirm("rooms", {
    text = "From the first change of the center's config database until the recovery room has the new version, too, "
      .. "that room may not be able to take over. Once the center serves with the new version, it is not rolled back. "
      .. "Does the page of the management platform show that the clients' data replicates between the rooms, and can "
      .. "the upgrade begin?",
  })
end

-- The center ----------------------------------------------------------------------------------------------------------

local function upgrade_center(ctx, world, p)
  local names = {}
  for i, node in ipairs(world.center) do names[i] = node.name end
  local params = { package = p.package, old_package = p.old_package, sql = p.sql, licence = p.licence, from = p.from }
  if #names == 1 then
    params.target = names[1]
    return ctx:call("hotdb.upgrade.node", params)
  end
  params.nodes, params.downtime, params.allow = names, p.downtime, p.allow
  ctx:call(world.before[names[1]].ha_mode == "cluster" and "hotdb.upgrade.cluster" or "hotdb.upgrade.pair", params)
end

-- Ends the way back of these nodes, as long as clients are served with the new version: the config database of before
-- lacks what they define from now on. `way_on`: what to do instead.
local function end_way_back(ctx, nodes, world, package, has_sql, way_on)
  for _, node in ipairs(nodes) do
    program_steps.protect(node, function()
      -- If the rooms were switched since, the recovery room works with that database, whatever its version.
      local idle, seen = recovery_room.serves_nobody(world)
      if not idle then ctx:refuse("the recovery room serves clients, so the center is not rolled back", seen) end
      local serving = node_upgrade.serving(world.center, world.before, package.version, package)
      if not serving then return end
      ctx:refuse(("clients are served with version %s, and %s; so nothing is rolled back. %s"):format(
        package.version, has_sql and "the backup of the config database lacks their later changes"
        or "it would end their sessions", way_on), serving)
    end)
  end
end

-- All of it -----------------------------------------------------------------------------------------------------------

local function run(ctx, p)
  local package = node_upgrade.open_package(ctx, p, "node")
  local world = open_site(ctx, package, p)
  local upgrade = node_upgrade.open(ctx, world.recovery, package, world.before)
  node_upgrade.compare_settings(ctx, upgrade, p)
  -- The page of the recovery room comes after the center's changes, which is too late for the warning.
  for _, node in ipairs(upgrade.pending) do
    local review_files = upgrade.settings[node.name].review_files
    if review_files then review_files(world.before[node.name].log_sizes) end
  end
  confirm(ctx, world, package)
  world.keeps_center = true
  for _, node in ipairs(world.center) do
    world.keeps_center = world.keeps_center and build.matches(world.before[node.name], package)
  end
  upgrade_center(ctx, world, p)
  -- The recovery room is undone first. A refusal only at the center would leave a run that cannot go forward any more.
  end_way_back(ctx, world.keeps_center and world.center or world.nodes, world, package, #p.sql > 0,
    "The recovery room may not be able to take over. Fix the cause of that room's failure, then resume without "
    .. "--rollback")
  local off = switched_off.names(world.recovery, world.before)
  local note = off and "; these are switched off: " .. off or ""
  if #upgrade.pending == 0 then
    ctx:log(("all nodes of the recovery room have version %s already%s"):format(upgrade.to, note))
    return
  end
  if not world.keeps_center then
    ctx:point_of_no_return("center upgraded", ("the center serves clients with version %s, and the recovery room needs "
      .. "the same version. Resume the run to finish it, or abandon it"):format(upgrade.to))
  end
  ctx:group("recovery room", function() recovery_room.upgrade(ctx, upgrade, world) end)
  end_way_back(ctx, world.recovery, world, package, #p.sql > 0, "The recovery room needs the same version. Abandon "
    .. "this run to leave both rooms as they are")
  ctx:log(("both rooms have version %s%s"):format(upgrade.to, note))
  local stopped = {}
  for name, state in pairs(world.before) do stopped[name] = not state.running end
  health.close(ctx, { hosts = world.hosts, programs = world.nodes, before = world.before, version = upgrade.to,
    switched_off = stopped })
end

local params = node_upgrade.params()
params.nodes = param.hosts { default = { "@" .. site.groups.nodes }, doc = "all compute nodes of both rooms" }
params.downtime = param.boolean { default = false, doc = "stop all nodes of the center at once" }
params.from = param.string {
  optional = true,
  doc = "the old version with its build date; needed only if its package is not beside the new one",
}
params.allow = param.strings {
  default = {}, doc = "without downtime: statements to accept although the compatibility check refuses them, as "
    .. "FILE:LINE",
}

return procedure.define {
  summary = "Upgrade the compute nodes of a HotDB site with two rooms",
  source = "HotDB Server upgrade handbook, disaster recovery mode",
  command_timeout = "60s",
  forbid_skips = "two compute nodes could serve as the primary",
  params = params,
  -- http is for the site's own functions.
  uses = { ssh = "change", mysql = "change", ["local"] = "observe", http = "change" },
  run = run,
}
