-- opshost run hotdb.upgrade.pair --inventory FILE --nodes HOST,HOST --package FILE --sql FILE,... [--downtime]:
-- upgrades both compute nodes of a pair. Without --downtime clients lose their connections once, and the roles are
-- swapped after it.
local config_steps = require "hotdb.lib.config_steps"
local health = require "hotdb.lib.checks.health"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local pair_steps = require "hotdb.lib.pair_steps"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.lib.program_steps"
local switch_steps = require "hotdb.lib.switch_steps"
local param = procedure.param

local SERVING, WAITING = program_steps.SERVING, program_steps.WAITING

local function is_pending(upgrade, node) return ops.list.contains(upgrade.pending, node) end

-- With downtime -------------------------------------------------------------------------------------------------------

-- A primary with VIP in its server.xml goes offline without that address, so it serves only after keepalived's start.
local function before_keepalived(world)
  return (world.before[world.primary.name].vip or "") ~= "" and program_steps.STARTED or SERVING
end

local function stop_both(ctx, world, upgrade)
  local function stop(node, roles, options)
    pair_steps.stop_keepalived(ctx, world.pair, node, options)
    program_steps.stop(ctx, node, node_upgrade.goal_before(upgrade, node, roles))
  end
  local function serves()
    return world.pair:serves(world.primary, world.address, world.ports[world.primary.name].service)
  end
  -- The primary may have failed since the checks, and then the backup serves.
  ctx:guard("clients reach " .. world.primary.name, serves, function() stop(world.backup, WAITING) end)
  stop(world.primary, before_keepalived(world), { serves = serves })
end

local function start_both(ctx, world, upgrade)
  local primary, backup = world.primary, world.backup
  local function is_free()
    local stopped, seen = program_steps.is_stopped(backup, world.ports[backup.name])
    return stopped, backup.name .. ": " .. seen
  end
  node_upgrade.end_way_back(ctx, upgrade, (", remove what keeps %s from starting, and use hotdb.pair.rebuild"):format(
    backup.name))
  ctx:guard(backup.name .. " is stopped", is_free, function()
    program_steps.start(ctx, primary,
      node_upgrade.goal_after(upgrade, primary, before_keepalived(world), "No node serves clients"))
    node_upgrade.require_licence(ctx, upgrade, primary)
    pair_steps.start_keepalived(ctx, world.pair, primary)
  end)
  pair_steps.await_service(ctx, world.pair, primary, world.address, world.ports[primary.name].service)
  program_steps.start(ctx, backup,
    node_upgrade.goal_after(upgrade, backup, WAITING, primary.name .. " serves, but the pair has no failover"))
  node_upgrade.require_licence(ctx, upgrade, backup)
  pair_steps.start_keepalived(ctx, world.pair, backup)
  pair_steps.await_well(ctx, world.pair, primary, world.ports, world.problems)
end

local function with_downtime(ctx, world, upgrade)
  local sessions = world.before[world.primary.name].sessions
  ctx:require("clients reach " .. world.primary.name, function()
    return world.pair:serves(world.primary, world.address, world.ports[world.primary.name].service)
  end, { recheck = false })
  world.problems = ctx:fact("problems before", function() return world.pair:problems(world.primary, world.ports) end)
  ctx:require("the nodes keep their roles", function() return world.pair:has_roles(world.primary, world.ports) end)
  node_upgrade.require_alone(ctx, upgrade, world.hosts, "stop it first")
  node_upgrade.confirm(ctx, upgrade, ("%d sessions end, %d of them with an active statement or transaction; no client "
    .. "can connect until the new version serves"):format(sessions.count, sessions.running))
  ctx:group("stop", function() stop_both(ctx, world, upgrade) end)
  node_upgrade.replace_together(ctx, upgrade)
  ctx:group("start", function() start_both(ctx, world, upgrade) end)
end

-- Without downtime ----------------------------------------------------------------------------------------------------

local function upgrade_backup(ctx, world, upgrade)
  local primary, backup = world.primary, world.backup
  local before = node_upgrade.goal_before(upgrade, backup, WAITING)
  local after = node_upgrade.goal_after(upgrade, backup, WAITING,
    primary.name .. " serves, but the pair has no failover")
  -- The primary may have failed since the checks, and then the backup serves.
  local function while_primary_serves(stop)
    ctx:guard("clients reach " .. primary.name, function()
      return world.pair:serves(primary, world.address, world.ports[primary.name].service)
    end, stop)
  end
  program_steps.protect(backup, switch_steps.only_before_switch(ctx, world.pair, primary))
  -- The old version starts only with config databases that are in sync.
  function after.around_undo(stop)
    while_primary_serves(function() config_steps.while_level(ctx, upgrade.config, stop) end)
  end
  before.impact = "no failover while this node is stopped"
  while_primary_serves(function() program_steps.stop(ctx, backup, before) end)
  node_upgrade.replace(ctx, upgrade, backup)
  program_steps.start(ctx, backup, after)
  node_upgrade.require_licence(ctx, upgrade, backup)
end

local function upgrade_primary(ctx, world, upgrade)
  local primary, backup = world.primary, world.backup
  pair_steps.await_well(ctx, world.pair, primary, world.ports)
  local function confirm()
    local sessions = switch_steps.sessions(world)
    if not sessions then return end
    ctx:confirm("switch", { text = ("Now %s takes over from %s. %s Is the traffic low?"):format(backup.name,
      primary.name, switch_steps.effects(sessions)) })
  end
  switch_steps.switch(ctx, world.pair, primary, node_upgrade.goal_before(upgrade, primary, SERVING), world.ports,
    "remove the cause and resume, or abandon this run and upgrade with --downtime and without --sql, which has run",
    confirm)
  node_upgrade.replace(ctx, upgrade, primary, { keep = true })
  ctx:group("rebuild", function()
    pair_steps.rebuild(ctx, world.pair, backup, { ports = world.ports, version = upgrade.to,
      user = world.before[primary.name].user, settings = upgrade.settings })
  end)
  node_upgrade.require_licence(ctx, upgrade, primary)
  ctx:log(("%s serves now, and %s is its backup; hotdb.pair.switch swaps them again"):format(backup.name, primary.name))
end

local function without_downtime(ctx, world, upgrade, allowed)
  config_steps.check_rule(ctx, upgrade.verdicts, allowed)
  local switches = is_pending(upgrade, world.primary)
  upgrade.rollback_in_turn = ("A rollback restores the old version on %s."):format(world.backup.name)
    .. (switches and "\nPoint of no return: the switch. After it, a rollback is refused." or "")
  local check = switches and pair_steps.configuration_check() or nil
  node_upgrade.confirm(ctx, upgrade, switches and switch_steps.effects(world.before[world.primary.name].sessions)
    .. " The roles are swapped after it." or "Nothing: only the backup is upgraded.",
    check and { "Check first:", check })
  pair_steps.reload_config(ctx, world)
  node_upgrade.change_config_db(ctx, upgrade, { keep = true })
  if is_pending(upgrade, world.backup) then
    ctx:group("backup", function() upgrade_backup(ctx, world, upgrade) end)
  end
  if switches then
    ctx:group("primary", function() upgrade_primary(ctx, world, upgrade) end)
  end
end

local function run(ctx, p)
  local form = p.downtime and "pair with downtime" or "pair without downtime"
  local package = node_upgrade.open_package(ctx, p, "node")
  local world = pair_steps.open(ctx, p.nodes, function(world)
    local differs = node_upgrade.check(ctx, world.pair.nodes, world.before, form, package, p)
    if differs and not p.downtime then switch_steps.check(ctx, world) end
  end)
  world.address = ctx:fact("virtual address", function() return world.pair:address() end)
  local upgrade = node_upgrade.open(ctx, { world.primary, world.backup }, package, world.before)
  if #upgrade.pending == 0 then
    ctx:log(("%s and %s have version %s already"):format(world.primary.name, world.backup.name, upgrade.to))
    return
  end
  node_upgrade.prepare(ctx, upgrade, p)
  if p.downtime then with_downtime(ctx, world, upgrade) else without_downtime(ctx, world, upgrade, p.allow) end
  health.close(ctx, { hosts = world.hosts, programs = upgrade.nodes, before = world.before, version = upgrade.to,
    pair = world, primary = not p.downtime and is_pending(upgrade, world.primary) and world.backup or world.primary })
end

local params = node_upgrade.params()
params.nodes = param.hosts { doc = "both compute nodes of the pair" }
params.downtime = param.boolean { default = false, doc = "stop both nodes meanwhile" }
params.allow = param.strings {
  default = {}, doc = "without downtime: statements to accept although the compatibility check refuses them, as "
    .. "FILE:LINE",
}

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
