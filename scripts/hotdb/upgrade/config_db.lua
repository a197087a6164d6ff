-- opshost run hotdb.upgrade.config_db --inventory FILE --target HOST --to VERSION --sql FILE,...: upgrades the config
-- database of the compute nodes alone, for nodes that are upgraded by hand. The other upgrades do it themselves.
local config_checks = require "hotdb.lib.checks.config_db"
local config_steps = require "hotdb.steps.config_db"
local config_users = require "hotdb.lib.config_users"
local health = require "hotdb.lib.checks.health"
local node_upgrade = require "hotdb.lib.node_upgrade"
local ops = require "ops"
local page = require "hotdb.lib.page"
local preflight = require "hotdb.lib.checks.preflight"
local procedure = require "ops.procedure"
local site_access = require "hotdb.lib.site_access"
local snapshot = require "hotdb.lib.snapshot"
local sql_files = require "hotdb.lib.sql_files"
local param = procedure.param

-- The compute nodes that run with the database, or may: a list of names. The second result is for
-- `config_users.ask_about`.
local function find_running(db, hosts)
  local found, unknown = config_users.find(db, hosts, {})
  return site_access.names(ops.list.filter(found, function(one) return one.runs end)), unknown
end

local function run(ctx, p)
  local opened, hosts = preflight.programs(ctx, "node", { p.target }, preflight.CONFIG_DB)
  local node = opened[1]
  local state = ctx:fact("before", function()
    local seen = snapshot.of_node(node)
    if p.from or seen.version then return seen end
    ctx:refuse(("the node on %s does not run, so its version is not known; start it, or give it with --from"):format(
      node.name))
  end)
  local from = p.from or state.version
  local config = config_checks.find(ctx, node, { allow = p.allow,
    hosts = site_access.names(site_access.select(hosts, "nodes")),
    manager = state.version and function() return node:manager(state.ports.manager) end or nil })
  local files, shown = config_checks.read_files(ctx, p.sql), config.db:shown(config.name)
  config_checks.check_files(ctx, config, files, from, p.to)
  config_checks.check_dump(ctx, config, node)
  local verdicts = config_checks.judge(ctx, config, files)
  -- Recorded only if the SQL fits: after a refusal nodes may be stopped, and a resume looks again.
  local nodes = ctx:fact("running nodes", function()
    local names, unknown = find_running(config.db, hosts)
    if #names > 0 then config_checks.refuse_by_rule(ctx, verdicts, p.allow) end
    return { names = names, unknown = unknown }
  end)
  local keep = #nodes.names > 0
  if keep then
    config_checks.check_rule(ctx, verdicts, p.allow)
  else
    config_users.ask_about(ctx, nodes.unknown, shown)
  end
  page.sign(ctx, ("Upgrade of %s from %s to %s"):format(config.database, from, p.to), {
    { "Compute nodes that run meanwhile:", table.concat(nodes.names, ", ") },
    { "Rollback:", keep and "Point of no return: the first statement. Nodes run, so its changes stay."
      or "A rollback restores the config database while no node runs." },
    { ("SQL for %s:"):format(shown), sql_files.page(verdicts, keep) },
  })

  local function none_runs()
    local names = find_running(config.db, hosts)
    return #names == 0, #names == 0 and "no node runs" or table.concat(names, ", ") .. " runs"
  end
  local function change()
    local dump = config_steps.back_up(ctx, config, node, from)
    if keep then
      ctx:point_of_no_return("SQL beside running nodes", ("the backup %s on %s lacks what the running nodes have "
        .. "changed since"):format(dump.path, node.name))
    end
    config_steps.apply(ctx, config, files, dump, { keep = keep, none_runs = none_runs })
    config_steps.await_others(ctx, config)
    ctx:log(("%s has the schema of %s; the dump of before is %s on %s"):format(config.database, p.to, dump.path,
      node.name))
  end
  -- The rule was not asked about SQL for nodes that are stopped: they have to stay so.
  ctx:section("2.2.2", function()
    if keep then change() else ctx:guard("no node runs", none_runs, change, { in_rollback = false }) end
  end)
  health.close(ctx, { hosts = hosts, programs = { node }, before = { [node.name] = state },
    switched_off = { [node.name] = not ops.list.contains(nodes.names, node.name) } })
end

return procedure.define {
  summary = "Upgrade the config database of HotDB's compute nodes",
  source = "HotDB Server upgrade handbook, config database",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "a compute node, whose configuration names the database" },
    from = param.string { optional = true, doc = "the version before; default: the one that runs" },
    to = param.string { doc = "the version to upgrade to, such as 2.5.4" },
    sql = param.strings { doc = "the vendor's SQL files, in their order" },
    allow = node_upgrade.allow_param("while nodes run"),
  },
  uses = { ssh = "change", mysql = "change", ["local"] = "observe" },
  on_failure = "ask",
  run = run,
}
