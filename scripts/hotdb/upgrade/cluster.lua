-- opshost run hotdb.upgrade.cluster --inventory FILE --package FILE --sql FILE,... [--downtime]: upgrades a cluster of
-- three or more compute nodes. Without --downtime one node after the other, the primary last, while the others serve.
local balancer = require "hotdb.steps.balancer"
local cluster = require "hotdb.lib.cluster"
local config_checks = require "hotdb.lib.checks.config_db"
local config_steps = require "hotdb.steps.config_db"
local folder_steps = require "hotdb.steps.folder"
local health = require "hotdb.lib.checks.health"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local preflight = require "hotdb.lib.checks.preflight"
local probes = require "hotdb.lib.program.probes"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.steps.program"
local resumes = require "hotdb.lib.resumes"
local site = require "hotdb.site"
local snapshot = require "hotdb.lib.snapshot"
local param = procedure.param

local SERVING = probes.SERVING
-- A node opens its service port when it knows a majority and a primary, so the first ones of a start have none.
local STARTED = probes.STARTED

local function upgrade_together(ctx, upgrade, primary)
  local last = ops.list.filter(upgrade.nodes, function(node) return node.name == primary end)[1]
  ctx:section("2.5.1", function()
    for _, node in ipairs((cluster.without(upgrade, last))) do
      program_steps.stop(ctx, node, node_upgrade.goal_before(upgrade, node, STARTED))
    end
    program_steps.stop(ctx, last, node_upgrade.goal_before(upgrade, last, STARTED))
  end)
  ctx:guard("no node runs", function() return node_upgrade.nothing_runs(upgrade) end, function()
    ctx:section("2.5.2", function() config_steps.upgrade(ctx, upgrade) end)
    ctx:section("2.5.3", { deviation = "Replaces the folders of all nodes at the same time." }, function()
      ctx:each(upgrade.pending, {}, function(node) folder_steps.replace_node(ctx, upgrade, node) end)
    end)
  end, { in_rollback = false })
  node_upgrade.end_way_back(ctx, upgrade, ", and start the nodes that do not run")
  ctx:section("2.5.4", function()
    ctx:group("start", function()
      config_checks.while_level(ctx, upgrade.config, function()
        ctx:each(upgrade.nodes, {}, function(node)
          local goal = node_upgrade.goal_after(upgrade, node, STARTED, "The cluster lacks this member")
          program_steps.start(ctx, node, goal)
        end)
      end)
      ctx:wait("all nodes are members again", function() return cluster.are_complete(upgrade) end,
        { host = false, timeout = site.times.election, recheck = false })
      for _, node in ipairs(upgrade.nodes) do node_upgrade.require_licence(ctx, upgrade, node) end
    end)
  end)
end

local function confirm_sessions(ctx, upgrade, node)
  local sessions = ctx:fact("sessions", function()
    return node:manager(upgrade.before[node.name].ports.manager):sessions()
  end)
  if sessions.count == 0 or probes.is_gone(node) then return end
  ctx:confirm("end sessions", {
    text = ("%s still has %d sessions, %d of them with an active statement or transaction. They will break. Stop the "
      .. "node?"):format(node.name, sessions.count, sessions.running),
  })
end

-- Waits until the others have a primary among them. If they elect none, the old version is started again: nothing has
-- been replaced yet. Returns that failure.
local function await_election(ctx, upgrade, node, member)
  local others, leaving = cluster.without(upgrade, node)
  local _, failure = ctx:try("election", function()
    ctx:wait("the others have a primary", function()
      local agree, seen, primary = cluster.agree(cluster.look(others, upgrade.before), leaving)
      return agree and primary ~= node.name, seen
    end, { host = node.name, timeout = site.times.election })
  end, { "procedure.goal" })
  if not failure then return end
  local goal = node_upgrade.goal_before(upgrade, node, SERVING)
  goal.step = "start the old version again"
  balancer.guard_start(member, goal)
  program_steps.start(ctx, node, goal)
  balancer.restore(ctx, member)
  return failure
end

local function upgrade_member(ctx, upgrade, node)
  local member = balancer.member(node, upgrade.before[node.name].ports.service,
    function(body) cluster.guard_undo(ctx, upgrade, node, body) end)
  local before = node_upgrade.goal_before(upgrade, node, SERVING)
  local after = node_upgrade.goal_after(upgrade, node, SERVING, "The other members serve")
  balancer.drain(ctx, member, before)
  balancer.guard_start(member, after)
  confirm_sessions(ctx, upgrade, node)
  ctx:guard("the others serve", function() return cluster.others_serve(upgrade, node) end, function()
    program_steps.stop(ctx, node, before)
  end, { in_rollback = false })
  local failure = await_election(ctx, upgrade, node, member)
  if failure then return failure end
  folder_steps.replace_node(ctx, upgrade, node)
  config_checks.while_level(ctx, upgrade.config, function() program_steps.start(ctx, node, after) end)
  ctx:wait("it is a member again", function() return cluster.are_complete(upgrade) end,
    { host = node.name, timeout = site.times.election, recheck = false })
  node_upgrade.require_licence(ctx, upgrade, node)
  balancer.restore(ctx, member)
end

local function upgrade_in_turn(ctx, upgrade)
  ctx:section("2.6.2", function() config_steps.upgrade(ctx, upgrade, { keep = true }) end)
  ctx:section("2.6.3", {
    deviation = "Repeats for each node, the primary last (2.6.4, 2.6.5). Each leaves the load balancer meanwhile.",
  }, function()
    local pending = { unpack(upgrade.pending) }
    for place = 1, #pending do
      local node = cluster.next_node(ctx, upgrade, pending, place)
      ctx:group(node.name, function()
        resumes.until_success(ctx, function() return upgrade_member(ctx, upgrade, node) end, function(failure)
          ctx:refuse(("the other nodes could not elect a primary without %s, so it was started again with its old "
            .. "version. Remove the cause and resume, or abandon this run and upgrade with --downtime")
            :format(node.name), failure.message)
        end)
      end)
    end
  end)
end

local function effects(upgrade, primary, downtime)
  local count = ("%d sessions, %d of them with an active statement or transaction"):format(
    node_upgrade.count_sessions(upgrade, upgrade.nodes))
  if downtime then
    return "all nodes are stopped: " .. count .. ", end; no client can connect until the new version serves"
  end
  return ("each node is stopped once, %s as the primary last: the sessions there break, and for a moment there is no "
    .. "primary; now there are %s. Choose a time of low traffic"):format(primary, count)
end

local function run(ctx, p)
  local nodes, hosts = preflight.programs(ctx, "node", p.nodes, preflight.NODES)
  local form = p.downtime and "cluster with downtime" or "cluster without downtime"
  local package = node_upgrade.open_package(ctx, p, "node")
  local upgrade = node_upgrade.open(ctx, nodes, package, snapshot.take(ctx, nodes, function(states)
    local differs = node_upgrade.check(ctx, nodes, states, form, package, p)
    if differs then cluster.check(ctx, nodes, states, p.downtime) end
  end))
  if #upgrade.pending == 0 then return ctx:log("all nodes have version " .. upgrade.to .. " already") end
  local primary = ctx:fact("primary", function() return cluster.primary_now(ctx, upgrade) end)
  node_upgrade.prepare(ctx, upgrade, p)
  if p.downtime then
    node_upgrade.require_alone(ctx, upgrade, hosts, "stop it first")
  else
    ctx:section("2.6.1", function() config_checks.check_rule(ctx, upgrade.verdicts, p.allow) end)
    upgrade.rollback_in_turn = "A rollback restores the old version on one node after the other. Each leaves the "
      .. "load balancer meanwhile, and is stopped only while the others serve."
  end
  node_upgrade.confirm(ctx, upgrade, effects(upgrade, primary, p.downtime))
  if p.downtime then upgrade_together(ctx, upgrade, primary) else upgrade_in_turn(ctx, upgrade) end
  ctx:log("all nodes serve with version " .. upgrade.to)
  health.close(ctx, { hosts = hosts, programs = nodes, before = upgrade.before, version = upgrade.to })
end

local params = node_upgrade.params()
params.nodes = param.hosts { default = { "@" .. site.groups.nodes }, doc = "all compute nodes of the cluster" }
params.downtime = param.boolean { default = false, doc = "stop all nodes at once" }
params.allow = node_upgrade.allow_param("without downtime")

return procedure.define {
  summary = "Upgrade a cluster of HotDB compute nodes",
  source = "HotDB Server upgrade handbook, cluster",
  command_timeout = "60s",
  forbid_skips = "the cluster could lose its majority",
  params = params,
  -- http is for the site's own functions.
  uses = { ssh = "change", mysql = "change", ["local"] = "observe", http = "change" },
  on_failure = "ask",
  run = run,
}
