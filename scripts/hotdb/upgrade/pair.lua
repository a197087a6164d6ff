-- opshost run hotdb.upgrade.pair --inventory FILE --nodes HOST,HOST --package FILE --sql FILE,... [--downtime]:
-- upgrades both compute nodes of a pair. Without --downtime clients lose their connections once, and the roles are
-- swapped after it.
local config_checks = require "hotdb.lib.checks.config_db"
local config_steps = require "hotdb.steps.config_db"
local folder_steps = require "hotdb.steps.folder"
local health = require "hotdb.lib.checks.health"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local pair_checks = require "hotdb.lib.checks.pair"
local pair_steps = require "hotdb.steps.pair"
local probes = require "hotdb.lib.program.probes"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.steps.program"
local switch_steps = require "hotdb.steps.switch"
local way_back = require "hotdb.lib.program.way_back"
local param = procedure.param

local SERVING, WAITING = probes.SERVING, probes.WAITING
local NO_FAILOVER = " serves, but the pair has no failover"

local function is_pending(upgrade, node) return ops.list.contains(upgrade.pending, node) end

-- A primary with VIP in its server.xml goes offline without that address, so it serves only after keepalived's start.
local function before_keepalived(world)
  return (world.before[world.primary.name].vip or "") ~= "" and probes.STARTED or SERVING
end

local function with_downtime(ctx, world, upgrade)
  local pair, primary, backup = world.pair, world.primary, world.backup
  local function serves() return pair:serves(primary, world.address, world.ports[primary.name].service) end
  local function is_backup_stopped() return node_upgrade.are_stopped(upgrade, { backup }) end
  ctx:require("clients reach " .. primary.name, serves, { recheck = false })
  world.problems = ctx:fact("problems before", function() return pair:problems(primary, world.ports) end)
  ctx:require("the nodes keep their roles", function() return pair:has_roles(primary, world.ports) end)
  node_upgrade.require_alone(ctx, upgrade, world.hosts, "stop it first")
  node_upgrade.confirm(ctx, upgrade, node_upgrade.downtime(upgrade, { primary }))

  ctx:section("2.3.2", function()
    ctx:group("stop", function()
      -- The primary may have failed since the checks, and then the backup serves.
      ctx:guard("clients reach " .. primary.name, serves, function()
        pair_steps.stop_keepalived(ctx, pair, backup)
        program_steps.stop(ctx, backup, node_upgrade.goal_before(upgrade, backup, WAITING))
      end, { in_rollback = false })
      pair_steps.stop_keepalived(ctx, pair, primary, { serves = serves })
      program_steps.stop(ctx, primary, node_upgrade.goal_before(upgrade, primary, before_keepalived(world)))
    end)
  end)
  ctx:guard("no node runs", function() return node_upgrade.nothing_runs(upgrade) end, function()
    ctx:section("2.3.1", { deviation = "Runs after the stop, so that no node works with a half-changed database." },
      function() config_steps.upgrade(ctx, upgrade) end)
    ctx:section("2.3.3", function()
      ctx:each(upgrade.pending, {}, function(node) folder_steps.replace_node(ctx, upgrade, node) end)
    end)
  end, { in_rollback = false })
  node_upgrade.end_way_back(ctx, upgrade, (", remove what keeps %s from starting, and use hotdb.pair.rebuild"):format(
    backup.name))
  ctx:section("2.3.5", function()
    ctx:group("start", function()
      ctx:guard(backup.name .. " is stopped", is_backup_stopped, function()
        program_steps.start(ctx, primary,
          node_upgrade.goal_after(upgrade, primary, before_keepalived(world), "No node serves clients"))
        node_upgrade.require_licence(ctx, upgrade, primary)
        pair_steps.start_keepalived(ctx, pair, primary)
      end, { in_rollback = false })
      pair_steps.await_service(ctx, pair, primary, world.address, world.ports[primary.name].service)
      program_steps.start(ctx, backup, node_upgrade.goal_after(upgrade, backup, WAITING, primary.name .. NO_FAILOVER))
      node_upgrade.require_licence(ctx, upgrade, backup)
      pair_steps.start_keepalived(ctx, pair, backup)
      pair_steps.await_well(ctx, pair, primary, world.ports, world.problems)
    end)
  end)
end

local function upgrade_backup(ctx, world, upgrade)
  local primary, backup, settings = world.primary, world.backup, upgrade.settings[world.backup.name]
  local before = node_upgrade.goal_before(upgrade, backup, WAITING)
  local after = node_upgrade.goal_after(upgrade, backup, WAITING, primary.name .. NO_FAILOVER)
  -- The primary may have failed since the checks, and then the backup serves.
  local function while_primary_serves(stop)
    ctx:guard("clients reach " .. primary.name, function()
      return world.pair:serves(primary, world.address, world.ports[primary.name].service)
    end, stop, { in_rollback = false })
  end
  way_back.protect_from_fault(ctx, backup, pair_checks.only_before_switch(ctx, world.pair, primary))
  -- The old version starts only with config databases that are in sync.
  function after.around_undo(stop)
    while_primary_serves(function() config_checks.while_level(ctx, upgrade.config, stop) end)
  end
  before.impact = "no failover while this node is stopped"

  ctx:section("2.4.4.1", function() while_primary_serves(function() program_steps.stop(ctx, backup, before) end) end)
  ctx:section("2.4.4.2", { deviation = "Uploads the package first." },
    function() folder_steps.set_aside(ctx, backup, settings) end)
  ctx:section("2.4.4.3", function() folder_steps.unpack(ctx, backup, settings) end)
  ctx:section("2.4.4.5", { deviation = "Does 2.4.4.4 to 2.4.4.7 together, and sets the owner (2.4.4.3) last." },
    function() folder_steps.configure(ctx, backup, settings) end)
  ctx:section("2.4.4.8", function()
    program_steps.start(ctx, backup, after)
    node_upgrade.require_licence(ctx, upgrade, backup)
  end)
end

local function upgrade_primary(ctx, world, upgrade)
  local primary, backup, settings = world.primary, world.backup, upgrade.settings[world.primary.name]
  local function confirm()
    local sessions = pair_checks.sessions(world)
    if not sessions then return end
    ctx:confirm("switch", { text = ("Now %s takes over from %s. %s Is the traffic low?"):format(backup.name,
      primary.name, pair_checks.effects(sessions)) })
  end

  pair_steps.await_well(ctx, world.pair, primary, world.ports)
  switch_steps.switch(ctx, world.pair, primary, node_upgrade.goal_before(upgrade, primary, SERVING), world.ports,
    "remove the cause and resume, or abandon this run and upgrade with --downtime and without --sql, which has run",
    confirm)
  ctx:section("2.4.5.3", { deviation = "Uploads the package first." },
    function() folder_steps.set_aside(ctx, primary, settings, { keep = true }) end)
  ctx:section("2.4.5.4", function() folder_steps.unpack(ctx, primary, settings, { keep = true }) end)
  ctx:section("2.4.5.6", { deviation = "Does 2.4.5.5 to 2.4.5.8 together, and sets the owner (2.4.5.4) last." },
    function() folder_steps.configure(ctx, primary, settings, { keep = true }) end)
  ctx:group("rebuild", function()
    pair_steps.rebuild(ctx, world.pair, backup, { ports = world.ports, version = upgrade.to,
      user = world.before[primary.name].user, settings = upgrade.settings })
  end)
  node_upgrade.require_licence(ctx, upgrade, primary)
  ctx:log(("%s serves now, and %s is its backup; hotdb.pair.switch swaps them again"):format(backup.name, primary.name))
end

local function without_downtime(ctx, world, upgrade, allowed)
  ctx:section("2.4.1", function() config_checks.check_rule(ctx, upgrade.verdicts, allowed) end)
  local switches = is_pending(upgrade, world.primary)
  upgrade.rollback_in_turn = ("A rollback restores the old version on %s."):format(world.backup.name)
    .. (switches and "\nPoint of no return: the switch. After it, a rollback is refused." or "")
  local check = switches and pair_steps.configuration_check() or nil
  node_upgrade.confirm(ctx, upgrade, switches and pair_checks.effects(world.before[world.primary.name].sessions)
    .. " The roles are swapped after it." or "Nothing: only the backup is upgraded.",
    check and { "Check first:", check })

  ctx:section("2.4.2", function() pair_steps.reload_config(ctx, world) end)
  ctx:section("2.4.3", function() config_steps.upgrade(ctx, upgrade, { keep = true }) end)
  if is_pending(upgrade, world.backup) then
    ctx:section("2.4.4", function() ctx:group("backup", function() upgrade_backup(ctx, world, upgrade) end) end)
  end
  if switches then
    ctx:section("2.4.5", function() ctx:group("primary", function() upgrade_primary(ctx, world, upgrade) end) end)
  end
end

local function run(ctx, p)
  local form = p.downtime and "pair with downtime" or "pair without downtime"
  local package = node_upgrade.open_package(ctx, p, "node")
  local world = pair_checks.open(ctx, p.nodes, function(world)
    local differs = node_upgrade.check(ctx, world.pair.nodes, world.before, form, package, p)
    if differs and not p.downtime then pair_checks.require_switchable(ctx, world) end
  end)
  world.address = ctx:fact("virtual address", function() return world.pair:address() end)
  local upgrade = node_upgrade.open(ctx, { world.primary, world.backup }, package, world.before)
  if #upgrade.pending == 0 then
    return ctx:log(("%s and %s have version %s already"):format(world.primary.name, world.backup.name, upgrade.to))
  end
  node_upgrade.prepare(ctx, upgrade, p)
  if p.downtime then with_downtime(ctx, world, upgrade) else without_downtime(ctx, world, upgrade, p.allow) end
  health.close(ctx, { hosts = world.hosts, programs = upgrade.nodes, before = world.before, version = upgrade.to,
    pair = world, primary = not p.downtime and is_pending(upgrade, world.primary) and world.backup or world.primary })
end

local params = node_upgrade.params()
params.nodes = param.hosts { doc = "both compute nodes of the pair" }
params.downtime = param.boolean { default = false, doc = "stop both nodes meanwhile" }
params.allow = node_upgrade.allow_param("without downtime")

return procedure.define {
  summary = "Upgrade a pair of compute nodes of HotDB",
  source = "HotDB Server upgrade handbook, primary and backup",
  command_timeout = "60s",
  forbid_skips = "two compute nodes could serve as the primary",
  params = params,
  uses = { ssh = "change", mysql = "change", ["local"] = "observe" },
  on_failure = "ask",
  run = run,
}
