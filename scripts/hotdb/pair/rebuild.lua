-- opshost run hotdb.pair.rebuild --inventory FILE --nodes HOST,HOST: after a switch or a failure, makes the compute
-- node with the virtual address the primary, and the other one its backup. Until then the pair has no failover.
local config_db = require "hotdb.lib.config_db"
local environment = require "hotdb.lib.program.environment"
local health = require "hotdb.lib.checks.health"
local pair_checks = require "hotdb.lib.checks.pair"
local pair_steps = require "hotdb.steps.pair"
local procedure = require "ops.procedure"
local param = procedure.param

local function run(ctx, p)
  local world = pair_checks.open(ctx, p.nodes)
  local primary, backup = world.primary, world.backup
  local problems = ctx:fact("problems", function()
    -- A rebuild would not remove this problem.
    local db, unusable = config_db.open(primary, nil, true)
    if not db then ctx:refuse(unusable) end
    return world.pair:problems(primary, world.ports, function() return db end)
  end)
  if #problems == 0 then
    return ctx:log(("the pair is healthy: %s serves, and %s can take over"):format(primary.name, backup.name))
  end
  environment.review(ctx, { backup })
  ctx:confirm("begin", {
    text = ("%s has the virtual address and becomes the permanent primary; its connections stay. %s is restarted as "
      .. "its backup. What is wrong now:\n  %s\nBegin?"):format(primary.name, backup.name,
      table.concat(problems, "\n  ")),
  })
  pair_steps.rebuild(ctx, world.pair, primary,
    { ports = world.ports, log_sizes = world.before[backup.name].log_sizes, user = world.before[primary.name].user })
  ctx:log(("%s serves, and %s can take over"):format(primary.name, backup.name))
  health.close(ctx, { hosts = world.hosts, programs = world.pair.nodes, before = world.before, pair = world,
    primary = primary })
end

return procedure.define {
  summary = "Rebuild a pair of compute nodes of HotDB after a switch or a failure",
  source = "HotDB Server upgrade handbook, high availability rebuild",
  command_timeout = "60s",
  forbid_skips = "two compute nodes could serve as the primary",
  params = { nodes = param.hosts { doc = "both compute nodes of the pair" } },
  uses = { ssh = "change", mysql = "change", ["local"] = "observe" },
  run = run,
}
