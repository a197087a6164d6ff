-- opshost run hotdb.upgrade.rooms --inventory FILE --package FILE --sql FILE,... [--downtime]: upgrades a site with two
-- rooms. First the center, which serves the clients, in the form that fits its nodes; then the recovery room, whose
-- nodes have only their manager port open, or are switched off and stay so. Its config database gets the changes by
-- replication.
local build = require "hotdb.lib.build"
local health = require "hotdb.lib.checks.health"
local node_upgrade = require "hotdb.lib.node_upgrade"
local procedure = require "ops.procedure"
local recovery_room = require "hotdb.steps.recovery_room"
local room_checks = require "hotdb.lib.checks.rooms"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local switched_off = require "hotdb.lib.switched_off"
local param = procedure.param

-- What no command tells, and what the pages of the two upgrades do not say.
local function confirm(ctx, world, package)
  local differs = false
  for _, state in pairs(world.before) do differs = differs or not build.matches(state, package) end
  if not differs then return end
  ctx:confirm("rooms", {
    text = "From the first change of the center's config database until the recovery room has the new version, too, "
      .. "that room may not be able to take over. Once the center serves with the new version, it is not rolled back. "
      .. "Does the page of the management platform show that the clients' data replicates between the rooms, and can "
      .. "the upgrade begin?",
  })
end

local function upgrade_center(ctx, world, p)
  local names = site_access.names(world.center)
  local params = { package = p.package, old_package = p.old_package, sql = p.sql, licence = p.licence, from = p.from }
  if #names == 1 then
    params.target = names[1]
    return ctx:call("hotdb.upgrade.node", params)
  end
  params.nodes, params.downtime, params.allow = names, p.downtime, p.allow
  if world.before[names[1]].ha_mode == "cluster" then return ctx:call("hotdb.upgrade.cluster", params) end
  ctx:call("hotdb.upgrade.pair", params)
end

local function run(ctx, p)
  local package = node_upgrade.open_package(ctx, p, "node")
  local world = room_checks.open_site(ctx, package, p)
  local upgrade = node_upgrade.open(ctx, world.recovery, package, world.before)
  node_upgrade.compare_settings(ctx, upgrade, p)
  -- The page of the recovery room comes after the center's changes, which is too late for the warning.
  for _, node in ipairs(upgrade.pending) do
    upgrade.settings[node.name].review_files(world.before[node.name].log_sizes)
  end
  confirm(ctx, world, package)
  world.keeps_center = true
  for _, node in ipairs(world.center) do
    world.keeps_center = world.keeps_center and build.matches(world.before[node.name], package)
  end
  ctx:section("2.7.1", function() upgrade_center(ctx, world, p) end)
  -- The recovery room is undone first. A refusal only at the center would leave a run that cannot go forward any more.
  if not world.keeps_center then
    room_checks.end_way_back(ctx, world.nodes, world, package, #p.sql > 0, "The recovery room may not be able to take "
      .. "over. Fix the cause of that room's failure, then resume without --rollback")
  end
  local off = switched_off.names(world.recovery, world.before)
  local note = off and "; these are switched off: " .. off or ""
  if #upgrade.pending == 0 then
    return ctx:log(("all nodes of the recovery room have version %s already%s"):format(upgrade.to, note))
  end
  if not world.keeps_center then
    ctx:point_of_no_return("center upgraded", ("the center serves clients with version %s, and the recovery room needs "
      .. "the same version. Resume the run to finish it, or abandon it"):format(upgrade.to))
  end
  ctx:section("2.7.2", { deviation = "Always stops all nodes of this room at once, because they serve no clients." },
    function() ctx:group("recovery room", function() recovery_room.upgrade(ctx, upgrade, world) end) end)
  room_checks.end_way_back(ctx, world.recovery, world, package, #p.sql > 0,
    "The recovery room needs the same version. Abandon this run to leave both rooms as they are")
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
  optional = true, doc = "the old version with its build date; needed only if its package is not beside the new one",
}
params.allow = node_upgrade.allow_param("without downtime")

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
