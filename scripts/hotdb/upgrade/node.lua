-- opshost run hotdb.upgrade.node --inventory FILE --target HOST --package FILE --sql FILE,...: upgrades a single
-- compute node, with downtime. If it fails, the old version serves again, with its config database as before. Other
-- single nodes may work with the same config database: --together HOST,... upgrades them in the same run.
local build = require "hotdb.lib.build"
local config_steps = require "hotdb.steps.config_db"
local config_users = require "hotdb.lib.config_users"
local folder_steps = require "hotdb.steps.folder"
local health = require "hotdb.lib.checks.health"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local pair_checks = require "hotdb.lib.checks.pair"
local precondition = require "hotdb.lib.precondition"
local preflight = require "hotdb.lib.checks.preflight"
local probes = require "hotdb.lib.program.probes"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.steps.program"
local resumes = require "hotdb.lib.resumes"
local snapshot = require "hotdb.lib.snapshot"
local param = procedure.param
local SERVING = probes.SERVING

-- The SQL goes to the config database of the first node.
local function check_config_db(ctx, upgrade)
  for i = 2, #upgrade.nodes do
    local node = upgrade.nodes[i]
    ctx:require(("%s has the config database of %s"):format(node.name, upgrade.nodes[1].name), function()
      local uses = config_users.uses(upgrade.config.db, node)
      return uses, uses and "it uses it" or "it uses another one; upgrade it in a run of its own"
    end)
  end
end

local function start(ctx, upgrade)
  for _, node in ipairs(upgrade.nodes) do
    -- A start may fail long after the node has begun to serve, as in a site's hook.
    local may_roll_back = upgrade.has_just_started
    upgrade.has_just_started = false
    program_steps.start(ctx, node, node_upgrade.goal_after(upgrade, node, SERVING))
    upgrade.has_just_started = may_roll_back
    node_upgrade.require_licence(ctx, upgrade, node)
  end
end

local function run(ctx, p)
  local names = { p.target, unpack(ops.list.filter(p.together, function(name) return name ~= p.target end)) }
  local nodes, hosts = preflight.programs(ctx, "node", names, preflight.NODES)
  local package = node_upgrade.open_package(ctx, p, "node")
  local upgrade = node_upgrade.open(ctx, nodes, package, snapshot.take(ctx, nodes, function(states)
    if not node_upgrade.check(ctx, nodes, states, "single node", package, p) then return end
    for _, node in ipairs(nodes) do
      precondition.check(ctx, node.name .. " is a single node", pair_checks.is_single(node, states[node.name]))
    end
  end))
  if #upgrade.pending == 0 then
    for _, node in ipairs(nodes) do
      ctx:log(("%s has version %s already"):format(node.name, build.of(upgrade.before[node.name])))
    end
    return
  end
  node_upgrade.prepare(ctx, upgrade, p)
  check_config_db(ctx, upgrade)
  node_upgrade.require_alone(ctx, upgrade, hosts, "upgrade it in the same run (--together HOST), or stop it first")
  node_upgrade.confirm(ctx, upgrade, node_upgrade.downtime(upgrade, nodes))

  ctx:section("2.2.1", function()
    for _, node in ipairs(nodes) do program_steps.stop(ctx, node, node_upgrade.goal_before(upgrade, node, SERVING)) end
  end)
  ctx:guard("no node runs", function() return node_upgrade.nothing_runs(upgrade) end, function()
    ctx:section("2.2.2", function() config_steps.upgrade(ctx, upgrade) end)
    ctx:each(upgrade.pending, {}, function(node) folder_steps.replace_node(ctx, upgrade, node) end)
  end, { in_rollback = false })
  node_upgrade.end_way_back(ctx, upgrade, " to leave it so")
  -- This procedure rolls a failure back at once; a resume comes later. Of several nodes the first ones serve while the
  -- last one fails.
  upgrade.has_just_started = resumes.is_first_pass(ctx, "start") and #nodes == 1
  ctx:section("2.2.5", function() start(ctx, upgrade) end)
  for _, node in ipairs(upgrade.pending) do
    ctx:log(("%s serves with version %s; the old one is in %s"):format(node.name, upgrade.to,
      node:old_folder(upgrade.before[node.name].version)))
  end
  upgrade.has_just_started = false
  health.close(ctx, { hosts = hosts, programs = nodes, before = upgrade.before, version = upgrade.to,
    each_serves = true })
end

local params = node_upgrade.params()
params.target = param.host { doc = "the compute node" }
params.together = param.hosts {
  default = {}, doc = "other single nodes with the same config database, to upgrade in the same run",
}

return procedure.define {
  summary = "Upgrade a single compute node of HotDB, with downtime",
  source = "HotDB Server upgrade handbook, single node",
  command_timeout = "60s",
  params = params,
  uses = { ssh = "change", mysql = "change", ["local"] = "observe" },
  on_failure = "rollback",
  run = run,
}
