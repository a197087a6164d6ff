-- opshost run hotdb.upgrade.cluster --inventory FILE --package FILE --sql FILE,... [--downtime]: upgrades a cluster of
-- three or more compute nodes. Without --downtime one node after the other, the primary last, while the others serve.
local balancer = require "hotdb.lib.balancer"
local cluster = require "hotdb.lib.cluster"
local config_steps = require "hotdb.lib.config_steps"
local health = require "hotdb.lib.checks.health"
local node_upgrade = require "hotdb.lib.node_upgrade"
local patience = require "hotdb.lib.patience"
local precondition = require "hotdb.lib.precondition"
local preflight = require "hotdb.lib.preflight"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.lib.program_steps"
local resumes = require "hotdb.lib.resumes"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local snapshot = require "hotdb.lib.snapshot"
local param = procedure.param

local SERVING = program_steps.SERVING
-- A node opens its service port when it knows a majority and a primary, so the first ones of a start have none.
local STARTED = program_steps.STARTED

-- All nodes but one, and the view of that one: {name, host}.
local function without(upgrade, node)
  local others = {}
  for _, other in ipairs(upgrade.nodes) do
    if other ~= node then others[#others + 1] = other end
  end
  return others, { name = node.name, host = upgrade.before[node.name].cluster.host }
end

-- The name of the primary. For facts: what is recorded is what the members agree on.
local function primary_now(ctx, upgrade)
  local agree, seen, primary = cluster.agree(cluster.look(upgrade.nodes, upgrade.before))
  return agree and primary or ctx:refuse("the members of the cluster do not agree; resume when they do", seen)
end

-- Waits until all members see each other and one primary.
local function await_whole(ctx, upgrade, name)
  ctx:wait(name, function()
    local agree, seen = cluster.agree(cluster.look(upgrade.nodes, upgrade.before))
    if not agree then return agree, seen end
    for _, node in ipairs(upgrade.nodes) do
      local port = upgrade.before[node.name].ports.service
      if not node.machine:port_answers(port) then
        return false, ("the service port %d of %s does not answer"):format(port, node.name)
      end
    end
    return agree, seen
  end, { timeout = site.times.election, recheck = false })
end

-- With downtime -------------------------------------------------------------------------------------------------------

local function start_all(ctx, upgrade)
  config_steps.while_level(ctx, upgrade.config, function()
    ctx:each(upgrade.nodes, {}, function(node)
      program_steps.start(ctx, node, node_upgrade.goal_after(upgrade, node, STARTED, "The cluster lacks this member"))
    end)
  end)
  await_whole(ctx, upgrade, "all nodes are members again")
  for _, node in ipairs(upgrade.nodes) do node_upgrade.require_licence(ctx, upgrade, node) end
end

local function upgrade_together(ctx, upgrade, primary)
  local last
  for _, node in ipairs(upgrade.nodes) do
    if node.name == primary then last = node end
  end
  for _, node in ipairs((without(upgrade, last))) do
    program_steps.stop(ctx, node, node_upgrade.goal_before(upgrade, node, STARTED))
  end
  program_steps.stop(ctx, last, node_upgrade.goal_before(upgrade, last, STARTED))
  node_upgrade.replace_together(ctx, upgrade)
  node_upgrade.end_way_back(ctx, upgrade, ", and start the nodes that do not run")
  ctx:group("start", function() start_all(ctx, upgrade) end)
end

-- Without downtime ----------------------------------------------------------------------------------------------------

-- The next node to upgrade, which is the primary only if no other is left: an election may have moved it.
local function next_node(ctx, upgrade, pending, place)
  local name = ctx:fact("node " .. place, function()
    local primary = primary_now(ctx, upgrade)
    for _, node in ipairs(pending) do
      if node.name ~= primary then return node.name end
    end
    return pending[1].name
  end)
  for i, node in ipairs(pending) do
    if node.name == name then return table.remove(pending, i) end
  end
end

local function confirm_sessions(ctx, upgrade, node)
  local sessions = ctx:fact("sessions", function()
    return node:manager(upgrade.before[node.name].ports.manager):sessions()
  end)
  if sessions.count == 0 or program_steps.is_gone(node) then return end
  ctx:confirm("end sessions", {
    text = ("%s still has %d sessions, %d of them with an active statement or transaction. They will break. Stop the "
      .. "node?"):format(node.name, sessions.count, sessions.running),
  })
end

-- Whether the others serve without a node.
local function others_serve(upgrade, node)
  local majority, count = cluster.has_majority_without_one(#upgrade.nodes, upgrade.before[node.name].cluster.size)
  if not majority then return majority, count end
  local others, leaving = without(upgrade, node)
  return cluster.agree(cluster.look(others, upgrade.before), leaving)
end

-- The same in a rollback. A member that it has just restarted may still be joining, so members that answer get time to
-- agree. A node that does not run has no vote to lose, and its undos bring a member back.
local function may_stop_in_rollback(upgrade, node)
  if #node:processes() == 0 then return true, node.name .. " does not run" end
  local _, serve, seen = patience.look(site.times.election, function()
    local serve, seen = others_serve(upgrade, node)
    return serve or not cluster.all_answer(cluster.look((without(upgrade, node)), upgrade.before)), serve, seen
  end)
  return serve, seen
end

-- Calls `body`, an undo that takes a node out of service.
local function guard_undo(ctx, upgrade, node, body)
  -- A guard checks only before a change, and the body may first ask a person to drain the node.
  if not ctx.planning then
    local serve, seen = may_stop_in_rollback(upgrade, node)
    if not serve then
      ctx:refuse(("%s is not stopped, because the cluster could lose its majority without it. Repair the other "
        .. "members, then roll back again. To accept an outage, stop %s yourself first"):format(node.name, node.name),
        seen)
    end
  end
  ctx:guard("the others serve", function() return may_stop_in_rollback(upgrade, node) end, function()
    -- The old version starts only with config databases that are in sync.
    config_steps.while_level(ctx, upgrade.config, body)
  end)
end

-- Waits until the others have a primary among them. If they elect none, the old version is started again: nothing has
-- been replaced yet. Returns that failure.
local function await_election(ctx, upgrade, node, member)
  local others, leaving = without(upgrade, node)
  local _, failure = ctx:try("election", function()
    ctx:wait("the others have a primary", function()
      local agree, seen, primary = cluster.agree(cluster.look(others, upgrade.before), leaving)
      return agree and primary ~= node.name, seen
    end, { timeout = site.times.election })
  end, { "procedure.goal" })
  if not failure then return end
  local goal = node_upgrade.goal_before(upgrade, node, SERVING)
  goal.step = "start the old version again"
  member:guard_start(goal)
  program_steps.start(ctx, node, goal)
  member:restore()
  return failure
end

local function upgrade_member(ctx, upgrade, node)
  local member = balancer.member(ctx, node, upgrade.before[node.name].ports.service,
    function(body) guard_undo(ctx, upgrade, node, body) end)
  local before = node_upgrade.goal_before(upgrade, node, SERVING)
  local after = node_upgrade.goal_after(upgrade, node, SERVING, "The other members serve")
  member:drain(before)
  member:guard_start(after)
  confirm_sessions(ctx, upgrade, node)
  ctx:guard("the others serve", function() return others_serve(upgrade, node) end, function()
    program_steps.stop(ctx, node, before)
  end)
  local failure = await_election(ctx, upgrade, node, member)
  if failure then return failure end
  node_upgrade.replace(ctx, upgrade, node)
  config_steps.while_level(ctx, upgrade.config, function() program_steps.start(ctx, node, after) end)
  await_whole(ctx, upgrade, "it is a member again")
  node_upgrade.require_licence(ctx, upgrade, node)
  member:restore()
end

local function upgrade_in_turn(ctx, upgrade)
  node_upgrade.change_config_db(ctx, upgrade, { keep = true })
  local pending = { unpack(upgrade.pending) }
  for place = 1, #pending do
    local node = next_node(ctx, upgrade, pending, place)
    ctx:group(node.name, function()
      resumes.until_success(ctx, function() return upgrade_member(ctx, upgrade, node) end, function(failure)
        ctx:refuse(("the other nodes could not elect a primary without %s, so it was started again with its old "
          .. "version. Remove the cause and resume, or abandon this run and upgrade with --downtime"):format(node.name),
          failure.message)
      end)
    end)
  end
end

-- Both ----------------------------------------------------------------------------------------------------------------

-- Refuses nodes that are no whole cluster, before their states are recorded.
local function check_cluster(ctx, nodes, before, downtime)
  local states = {}
  for i, node in ipairs(nodes) do states[i] = before[node.name] end
  precondition.check(ctx, "the nodes are one cluster", cluster.are_one(states))
  precondition.check(ctx, "all members see each other and one primary", cluster.agree(cluster.look(nodes, before)))
  if downtime then return end
  precondition.check(ctx, "a majority is left without any one node",
    cluster.has_majority_without_one(#states, states[1].cluster.size))
end

local function effects(upgrade, primary, downtime)
  local sessions, running = 0, 0
  for _, state in pairs(upgrade.before) do
    sessions, running = sessions + state.sessions.count, running + state.sessions.running
  end
  local count = ("%d sessions, %d of them with an active statement or transaction"):format(sessions, running)
  if downtime then
    return "all nodes are stopped: " .. count .. ", end; no client can connect until the new version serves"
  end
  return ("each node is stopped once, %s as the primary last: the sessions there break, and for a moment there is no "
    .. "primary; now there are %s. Choose a time of low traffic"):format(primary, count)
end

local function run(ctx, p)
  local hosts, chosen = preflight.hosts(ctx, { node = p.nodes }, preflight.NODES), {}
  for i, name in ipairs(p.nodes) do chosen[i] = site_access.host(hosts, "nodes", name) end
  local form = p.downtime and "cluster with downtime" or "cluster without downtime"
  local nodes, package = site_access.programs(chosen, "node"), node_upgrade.open_package(ctx, p, "node")
  local upgrade = node_upgrade.open(ctx, nodes, package, snapshot.take(ctx, nodes, function(states)
    local differs = node_upgrade.check(ctx, nodes, states, form, package, p)
    if differs then check_cluster(ctx, nodes, states, p.downtime) end
  end))
  if #upgrade.pending == 0 then
    ctx:log("all nodes have version " .. upgrade.to .. " already")
    return
  end
  local primary = ctx:fact("primary", function() return primary_now(ctx, upgrade) end)
  node_upgrade.prepare(ctx, upgrade, p)
  if p.downtime then
    node_upgrade.require_alone(ctx, upgrade, hosts, "stop it first")
  else
    config_steps.check_rule(ctx, upgrade.verdicts, p.allow)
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
params.allow = param.strings {
  default = {}, doc = "without downtime: statements to accept although the compatibility check refuses them, as "
    .. "FILE:LINE",
}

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
