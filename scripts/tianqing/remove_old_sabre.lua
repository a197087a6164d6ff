-- opshost run tianqing.remove_old_sabre --inventory FILE --target CLUSTER: deletes the old sabre of a site that was
-- first installed before version 10.5.0.3000, where it keeps the new one from starting. tianqing.upgrade does this,
-- too.
local environment = require "tianqing.steps.environment"
local health = require "tianqing.lib.checks.health"
local procedure = require "ops.procedure"
local site_access = require "tianqing.lib.site_access"
local param = procedure.param

local function run(ctx, p)
  local world = site_access.open(ctx, p.target)
  site_access.check_nodes(ctx, world)
  environment.delete_old_sabre(ctx, world)
  health.report(ctx, world)
end

return procedure.define {
  summary = "Delete the old sabre, whose ports clash with the new one",
  source = "Tianqing V10 cluster upgrade guide 3",
  command_timeout = "60s",
  params = { target = param.host { doc = "the cluster: a host of the inventory" } },
  uses = { ssh = "change", k8s = "destroy", ["local"] = "observe" },
  run = run,
}
