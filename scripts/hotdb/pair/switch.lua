-- opshost run hotdb.pair.switch --inventory FILE --nodes HOST,HOST: gives the virtual address to the backup, and
-- rebuilds the pair with the roles swapped.
local environment = require "hotdb.lib.program.environment"
local health = require "hotdb.lib.checks.health"
local pair_checks = require "hotdb.lib.checks.pair"
local pair_steps = require "hotdb.steps.pair"
local precondition = require "hotdb.lib.precondition"
local probes = require "hotdb.lib.program.probes"
local procedure = require "ops.procedure"
local switch_steps = require "hotdb.steps.switch"
local param = procedure.param

local function run(ctx, p)
  local world = pair_checks.open(ctx, p.nodes, function(world)
    local state = world.before[world.primary.name]
    precondition.check(ctx, world.primary.name .. " answers", state.version ~= nil, state.problem or "it does not run")
    pair_checks.require_switchable(ctx, world)
  end)
  local primary, backup = world.primary, world.backup
  local before = world.before[primary.name]
  environment.review(ctx, { primary })
  ctx:section("2.4.2", function() pair_steps.reload_config(ctx, world) end)
  local check = pair_steps.configuration_check()
  local function confirm()
    local sessions = pair_checks.sessions(world)
    if not sessions then return end
    ctx:confirm("begin", { text = ("The compute node on %s stops, and %s takes over. %s Begin?"):format(primary.name,
      backup.name, pair_checks.effects(sessions) .. (check and " " .. check or "")) })
  end
  switch_steps.switch(ctx, world.pair, primary, {
    ports = before.ports, version = before.version, log_sizes = before.log_sizes, user = before.user,
    open = probes.SERVING.open, closed = probes.SERVING.closed,
  }, world.ports, "remove the cause and resume", confirm)
  ctx:group("rebuild", function()
    pair_steps.rebuild(ctx, world.pair, backup,
      { ports = world.ports, log_sizes = before.log_sizes, user = before.user })
  end)
  ctx:log(("%s serves, and %s can take over"):format(backup.name, primary.name))
  health.close(ctx, { hosts = world.hosts, programs = world.pair.nodes, before = world.before, pair = world,
    primary = backup })
end

return procedure.define {
  summary = "Switch a pair of compute nodes of HotDB over",
  source = "HotDB Server upgrade handbook, switch of the primary",
  command_timeout = "60s",
  forbid_skips = "two compute nodes could serve as the primary",
  params = { nodes = param.hosts { doc = "both compute nodes of the pair" } },
  uses = { ssh = "change", mysql = "change", ["local"] = "observe" },
  run = run,
}
